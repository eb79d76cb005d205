/* Finds the state to resume: the files that the guest has left in StatePath (state.h), also in a
 * former StatePath, and the files of a guest that Domain named before. Valid for one call.
 *
 * Invariant: before a guest runs, nothing is left that its resource could resume later, whatever
 * StatePath and Domain will be then. The cluster names the former directories until the guest is
 * online. Each `ran` names its resource, so a start finds the former guest. */
#ifndef HOLDFAST_RESOURCES_VM_RESUMPTION_H
#define HOLDFAST_RESOURCES_VM_RESUMPTION_H

#include "resources/types/vm/guest.h"

enum { RESUMPTION_DIRS_MAX = 9 }; /* The cluster names up to eight former ones. */

struct resumption {
    struct guest *guest;
    struct state dirs[RESUMPTION_DIRS_MAX]; /* Readable directories, the present one last. */
    unsigned dir_count;
    uint64_t ran_token;         /* The highest token of a `ran`; 0: none. */
    const struct state *source; /* The directory with a `saved` or `moved` file; NULL: none. */
    struct state_files files;   /* The files of `source`. */
    /* Why the guest's memory is lost unless `source` brings it back; NULL: none was to be kept. */
    const char *loss;
    const char *noted_loss; /* Last argument of resumption_consume() under this owner. */
    bool is_under_way;      /* This owner has made a `resuming`. */
    bool is_known;          /* This resource is the last one that has run the guest. */
};

/* Read the directories. Changes nothing. */
enum driver_outcome resumption_find_state(struct guest *g, struct resumption *ret);
/* Keep the states of this resource's former guests from being resumed: they may have the same disks
 * as this guest. `*ret_loss` then says what was set aside, or is NULL. */
enum driver_outcome resumption_set_aside(const struct resumption *r, const char **ret_loss);
/* Record in all directories that the guest runs. `loss` is what the start reports, or NULL; a
 * driver that repeats the call finds it as `noted_loss`. */
enum driver_outcome resumption_consume(const struct resumption *r, const char *loss);
/* Keep a `resuming` file while only the held guest has its memory: from before resumption_consume()
 * until the guest runs. If the guest is killed meanwhile, the next start reports the loss. */
enum driver_outcome resumption_set_marker(const struct resumption *r);
void resumption_clear_marker(const struct resumption *r);
/* Get the note for a `ran` of this resource; `loss` may be NULL. */
const char *resumption_note(const struct guest *g, const char *loss);

#endif
