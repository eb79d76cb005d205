/* A file with the addresses of the other members, for programs on this machine that do not have the
 * state: the supervisor of a daemon that is gone (exit_and_restart_notices.h).
 *
 *   DATA/peers   "ID ADDRESS NAME", a line for each member but this one
 *   DATA/self    that line for this member, and "LEVEL WITNESS CLUSTER", for `holdfastd --check`
 *
 * The file may be outdated. If a call reaches the wrong node, that node refuses it (peer.hello), so
 * a wrong line costs only a call. When the members change, a thread writes the file, since the disk
 * may hang. */
#ifndef HOLDFAST_NODE_HOST_PEERS_FILE_H
#define HOLDFAST_NODE_HOST_PEERS_FILE_H

#include <stdint.h>

#include "groupmgr/groupmgr.h"

struct peers_file;

/* `data_dir` is borrowed until peers_file_close(). */
struct peers_file *peers_file_open(const char *data_dir, uint32_t self);
/* Write the members of `c`, unless the file has them already. Do nothing if `c` lacks this
 * node, for example after a restart until the log is applied. Does not wait for the disk. Loop
 * thread. */
void peers_file_keep(struct peers_file *d, const struct cluster *c);
/* Wait until the last change is written, and free `d`. The file stays. NULL is fine. */
void peers_file_close(struct peers_file *d);

enum { PEERS_FILE_ADDRESS_BYTES = 300 };

struct peers_file_entry {
    uint32_t id;
    char address[PEERS_FILE_ADDRESS_BYTES];
    char name[NAME_BYTES_MAX + 1];
};

/* Read the file in `data_dir`; unreadable lines are skipped. Returns the number of entries. */
unsigned peers_file_read(const char *data_dir, struct peers_file_entry ret[NODES_MAX]);

/* This node as the cluster last knew it. */
struct peers_file_self {
    struct peers_file_entry entry;
    char cluster[NAME_BYTES_MAX + 1];
    uint32_t level; /* The cluster's functional level. */
    bool witness;
};

/* Read what `data_dir` has about node `id`. Returns false, and zeroes *ret, if it has nothing. */
bool peers_file_read_self(const char *data_dir, uint32_t id, struct peers_file_self *ret);

/* The texts of the two files, for a child of the daemon: the files may be a pulse behind. */
struct peers_file_texts {
    char *others, *own; /* The caller frees both. */
};
struct peers_file_texts peers_file_format(const struct cluster *c, uint32_t self);
unsigned peers_file_parse(const char *others, struct peers_file_entry ret[NODES_MAX]);
bool peers_file_parse_self(const char *own, uint32_t id, struct peers_file_self *ret);

#endif
