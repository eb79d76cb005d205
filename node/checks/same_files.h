/* Hashes the files that must be equal on a resource's possible owners (SameFiles). Loop thread.
 *
 * The results are a struct check_results with hashes as texts, by resource id (one for all
 * instances of a clone). Guesses at a secret can be tested against its hash, so hashes go only to
 * other nodes, and into no view or log. */
#ifndef HOLDFAST_NODE_CHECKS_SAME_FILES_H
#define HOLDFAST_NODE_CHECKS_SAME_FILES_H

#include "node/checks/standby.h"

struct same_files_run;

/* Start hashing the SameFiles; NULL: there are none. `done` is called once, later. `hashes` lacks
 * the resources that the run has not finished, and is valid during the call. */
typedef void (*same_files_done)(const struct check_results *hashes, bool is_whole, void *data);
struct same_files_run *same_files_start(const struct standby_config *config, same_files_done done,
                                        void *data);
void same_files_kill(struct same_files_run *run);

/* Write the map entry `files` with the file hashes of `node`. Returns the number of items. */
unsigned same_files_write(const struct check_results *hashes, uint32_t node, struct sink *s);
/* Parse the file hashes that `node` has sent in the untrusted `map`, and add them to `hashes`. */
void same_files_read(struct check_results *hashes, uint32_t node, const struct value *map);
/* Get the hash (FILE_HASH_CHARS long) of file number `position` of `r` on `node`; NULL: unknown. */
const char *same_files_hash(const struct check_results *hashes, uint32_t node,
                            const struct resource *r, unsigned position);

#endif
