#ifndef HOLDFAST_CLIENTS_CLI_REPORT_PRIVATE_H
#define HOLDFAST_CLIENTS_CLI_REPORT_PRIVATE_H

#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/report/archive.h"

/* One run of the command. Texts and trees are in the arena of `cli`. */
struct bug_report {
    struct cli *cli;
    const char *name;            /* Of the archive's top directory. */
    uint64_t since_ms, until_ms; /* until_ms 0: the span has no end. */
    uint64_t deadline_ms;        /* Of clock_boot_ms(). */
    struct bytes definition;     /* Packed, and not yet redacted; empty: there is none. */
    struct archive archive;
    bool has_definition;  /* In the archive. */
    struct value nodes;   /* The names of the nodes whose part is in the archive. */
    struct value absent;  /* A map from the names of other nodes to why, as an error code. */
    struct value missing; /* An array of {node, reason, subject, text}. */
    struct value review;  /* The files that may hold a password, as paths in the archive. */
};

/* Add the data that `node` has sent to the archive. `node` NULL: the data is this machine's, and
 * names its node. `is_plain`: the options --with-... have not reached the node. */
void report_add_node_part(struct bug_report *r, const char *node, const struct bytes *part,
                          bool is_plain);
/* Complete `missing`, add the manifest to the archive, and return the manifest. */
struct value report_add_manifest(struct bug_report *r);

/* Fetch the nodes' data, without printing errors. report_fetch_cluster() returns 0, or the error of
 * the contacted node. report_fetch_local() returns 0, or why the collector has sent nothing. */
uint32_t report_fetch_cluster(struct bug_report *r);
uint32_t report_fetch_local(struct bug_report *r, const char *holdfastd, const char *config);

#endif
