/* Finds the state to resume: the files that the guest has left in StatePath (state.h), also in a
 * former StatePath, and the files of a guest that Domain named before. Valid for one call.
 *
 * Invariant: before a guest runs, nothing is left that its resource could resume later, whatever
 * StatePath and Domain will be then. The cluster names the former directories until the guest is
 * online. Each `ran` names its resource, so a start finds the former guest. */
#ifndef HOLDFAST_RESOURCES_VM_RESUMPTION_H
#define HOLDFAST_RESOURCES_VM_RESUMPTION_H

#include "resources/types/vm/guest.h"

enum { RESUMPTION_DIRS_MAX = 9 }; /* The cluster remembers up to eight former StatePaths. */

struct resumption {
    struct guest *guest;
    struct state dirs[RESUMPTION_DIRS_MAX]; /* Readable directories, the present one last. */
    unsigned dir_count;
    uint64_t ran_token;         /* The highest fencing token of a GUEST.TOKEN.ran file; 0: none. */
    const struct state *source; /* The directory with a `saved` or `moved` file; NULL: none. */
    struct state_files files;   /* The files of `source`. */
    /* Why the guest's memory is lost unless `source` restores it; NULL: it was not to be kept. */
    const char *loss;
    const char *noted_loss; /* Reason for losing the guest's memory, if this owner recorded one. */
    bool is_under_way;      /* This owner has created a `resuming` marker file. */
    bool is_known;          /* This resource is the last one that has run the guest. */
};

/* Read the current and former StatePath directories of the guest. Changes nothing. */
enum driver_outcome find_saved_state_to_resume(struct guest *g, struct resumption *ret);
/* Set only the directories of `ret`, for a process that has no fencing token, and runs no guest.
 * Returns false if the present StatePath is unreadable. */
bool resumption_list_dirs(struct guest *g, struct resumption *ret);
/* Get the number of the run that has left the state in `r->source`; 0: unknown. */
uint64_t resumption_run_of_state(const struct resumption *r);
/* Keep the saved states of this resource's former guests from being resumed: they may have the same
 * disks as this guest. `*ret_loss` then says which state was set aside, or is NULL. */
enum driver_outcome set_aside_former_guest_states(const struct resumption *r,
                                                  const char **ret_loss);
/* Record in all StatePath directories that the guest runs. `loss` is the memory loss that the start
 * reports, or NULL; a driver that repeats the start finds it as `noted_loss`. */
enum driver_outcome invalidate_saved_state(const struct resumption *r, const char *loss);
/* Keep a `resuming` marker file while the guest's memory exists only in the paused QEMU, until the
 * guest runs. If the guest is killed meanwhile, the next start reports the loss. */
enum driver_outcome set_resuming_marker(const struct resumption *r);
void clear_resuming_markers(const struct resumption *r);
/* Get the text for this resource's GUEST.TOKEN.ran marker file; `loss` may be NULL. */
const char *format_last_run_marker(const struct guest *g, const char *loss);

#endif
