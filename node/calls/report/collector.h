/* `holdfastd --report`: collects one node's part of a bug report, as api/report.h describes. The
 * collector is a separate process, because disks may hang, and because it must also work without a
 * daemon or a valid configuration file.
 *
 * Invariant: no file leaves the node unredacted. All secrets are gathered before the first file is
 * written, and part.c, which alone writes, redacts everything. Only named sources are collected:
 * never keys, the Raft log, the registry, alert programs, or a process's environment. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_COLLECTOR_H
#define HOLDFAST_NODE_CALLS_REPORT_COLLECTOR_H

/* Collect this node's part of a bug report. Returns the process's exit status. */
int collector_run(const char *config_path);

#endif
