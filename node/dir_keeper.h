/* Restores the small files of the data directory if they vanish under the running daemon: the
 * directory itself, its lock, identity, member, epoch, peers, pid, marks and keys. The files in
 * raft/ are restored by consensus/storage/kept_files.h.
 *
 * A thread checks four times a second, since the disk may hang. A file that is there is not
 * overwritten, so the thread cannot undo what a file's owner writes meanwhile. Loop thread. */
#ifndef HOLDFAST_NODE_DIR_KEEPER_H
#define HOLDFAST_NODE_DIR_KEEPER_H

#include <uv.h>

struct data_dir;
struct dir_keeper;
struct keyring;
struct generation_store;

/* Start guarding the data directory against deleted files; blocks. All arguments are borrowed. */
struct dir_keeper *dir_keeper_open(uv_loop_t *loop, const char *dir, struct data_dir *data_dir,
                                   struct generation_store *marks, struct keyring *keyring);
void dir_keeper_close(struct dir_keeper *k);
/* Restore missing files one last time, and free `k`. Call after the event loop exits. Blocks. */
void dir_keeper_free(struct dir_keeper *k);

#endif
