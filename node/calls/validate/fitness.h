/* Compares a valid configuration file with the machine, the data directory and the running daemon:
 * could the node come back with this file? The results are warnings, since the file may be meant
 * for a later state of the machine. Blocks, so the daemon runs it in a child process. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_FITNESS_H
#define HOLDFAST_NODE_CALLS_VALIDATE_FITNESS_H

#include "groupmgr/groupmgr.h"
#include "node/calls/validate/findings.h"
#include "node/host/config/config.h"

/* The settings that the running daemon uses, as opposed to those in the file. */
struct running_config {
    const char *data_dir;
    struct address listen;
    const char *others, *own; /* The cluster members, as peers_file_format() gives them. */
};

/* Add a finding to `l` for each setting that does not fit this machine. `running` is NULL if the
 * caller is not the node's daemon. Returns false if the node certainly cannot become a member. */
bool check_config_fits_machine(const struct config *file, const struct running_config *running,
                               struct findings *l);

/* Write the input of `holdfastd --validate`, from the daemon's settings and the cluster state. */
void write_config_check_request(const struct config *running, const struct cluster *c,
                                struct bytes *out);
/* Run `holdfastd --validate`: read the daemon's settings from stdin, check the file, and print the
 * fields of findings_write() and write_settings_to_compare(). Returns the exit status. */
int serve_config_check_request(const struct config *file);

#endif
