/* `holdfastd --salvage`: gets a node back whose log has an entry that crashes every daemon.
 *
 * The log is applied in a child process, to find that entry. With the operator's consent the data
 * directory is copied, and the log is truncated before that entry. The shorter log must never
 * rejoin the other nodes in the same epoch: two entries would have one index. So a marker file is
 * written before the truncation (recovery_note_salvage()), and the node stays out of Raft until
 * `holdfast cluster recover` begins a new epoch with it. That call refuses if the other nodes can
 * go on, and waits out their leases.
 *
 * Each step can be repeated after a crash. */
#ifndef HOLDFAST_NODE_SALVAGE_H
#define HOLDFAST_NODE_SALVAGE_H

#include <stdint.h>

struct config;

struct salvage_request {
    bool confirmed;  /* false: only show what would be done. */
    uint64_t before; /* Also drop this Raft entry and all later ones; 0: none. */
};

/* Run `holdfastd --salvage`: print what was found and done, and return the exit status. Blocks. */
int salvage_run(const struct config *config, struct salvage_request request);

#endif
