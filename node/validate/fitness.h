/* Compares a valid configuration file with the machine, the data directory and the running daemon:
 * could the node come back with this file? The results are warnings, since the file may be meant
 * for a later state of the machine. Blocks, so the daemon runs it in a child process. */
#ifndef HOLDFAST_NODE_VALIDATE_FITNESS_H
#define HOLDFAST_NODE_VALIDATE_FITNESS_H

#include "groupmgr/groupmgr.h"
#include "node/config/config.h"
#include "node/validate/findings.h"

/* What the running daemon uses. */
struct running_config {
    const char *data_dir;
    struct address listen;
    const char *others, *own; /* The members in its state, as peers_file_format() gives them. */
};

/* Add what does not fit to `l`. `running` is NULL if the caller is not the node's daemon. Returns
 * false if the node certainly cannot become a member. */
bool fitness_check(const struct config *file, const struct running_config *running,
                   struct findings *l);

/* Write the child's input, for a daemon with the configuration `running` and the state `c`. */
void fitness_write_request(const struct config *running, const struct cluster *c,
                           struct bytes *out);
/* In the child: read that input, check the file, and print a map with the pairs of
 * findings_write() and agreement_write(). Returns the exit status. */
int fitness_serve_request(const struct config *file);

#endif
