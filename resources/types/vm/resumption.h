/* Finds the guest's files (state.h, record/kept.h), and the state to resume. Valid for one call.
 *
 * Each resource has a directory of its own in StatePath, whose name the cluster has chosen
 * (groupmgr/state/snapshot/state_paths.h). A guest that is handed over again gets a new one.
 *
 * Invariants:
 *
 * 1. A guest never uses the files of another resource, whatever the names of the two guests are.
 * 2. Once the cluster knows that the directory exists, only a node that sees it starts the guest.
 *    Any other would boot it with a blank TPM and blank UEFI variables, and then store those.
 * 3. Before a guest runs, nothing is left that its resource could resume later, whatever StatePath
 *    and Domain will be then. The cluster names the former StatePaths until the guest is online.
 *
 * STORED(0.5.0): the files were in StatePath itself, and began with the guest's name. They still
 * are below functional level 8, where that release's driver must find them. They count unless their
 * `ran` names another resource. The first start at level 8 consumes them as it does those of a
 * former StatePath, so that no separate migration can be interrupted. */
#ifndef HOLDFAST_RESOURCES_VM_RESUMPTION_H
#define HOLDFAST_RESOURCES_VM_RESUMPTION_H

#include "resources/types/vm/guest.h"

/* Nine StatePaths at most each have the directory, and files under two names. */
constexpr unsigned RESUMPTION_PLACES_MAX = 9 * 3;

struct place {
    struct state state;
    struct state_files files; /* Empty if they are another resource's. */
};

struct resumption {
    struct guest *guest;
    /* Where the guest may have files. If StatePath is set, this run uses the first place. */
    struct place places[RESUMPTION_PLACES_MAX];
    unsigned place_count;
    const char *unseen;         /* A directory of the guest that this node lacks; NULL: none. */
    uint64_t ran_token;         /* The highest fencing token of a `ran` marker file; 0: none. */
    const struct state *source; /* The place with a `saved` or `moved` file; NULL: none. */
    struct state_files files;   /* The files of `source`. */
    /* Why the guest's memory is lost unless `source` restores it; NULL: it was not to be kept. */
    const char *loss;
    const char *noted_loss; /* Reason for losing the guest's memory, if this owner recorded one. */
    bool is_under_way;      /* This owner has created a `resuming` marker file. */
    bool is_known;          /* The `ran` marker file of the guest's last run was found. */
};

/* Read the present and former StatePaths. `former_name`, unless NULL, is a name that the guest had
 * before. Returns false, with errno, if the present StatePath is unreadable. Changes nothing. */
bool resumption_read(struct guest *g, const char *former_name, struct resumption *ret);
/* Like resumption_read(), for the owner. Also fails if a later owner has left a file. */
enum driver_outcome find_saved_state_to_resume(struct guest *g, const char *former_name,
                                               struct resumption *ret);
/* Get the number of the run that has left the state in `r->source`; 0: unknown. */
uint64_t resumption_run_of_state(const struct resumption *r);
/* Record in all places that the guest runs. `loss` is the memory loss that the start reports, or
 * NULL; a driver that repeats the start finds it as `noted_loss`. */
enum driver_outcome invalidate_saved_state(const struct resumption *r, const char *loss);
/* Keep a `resuming` marker file while the guest's memory exists only in the paused QEMU, until the
 * guest runs. If the guest is killed meanwhile, the next start reports the loss. */
enum driver_outcome set_resuming_marker(const struct resumption *r);
void clear_resuming_markers(const struct resumption *r);
/* Get the text for this resource's `ran` marker file; `loss` may be NULL. */
const char *format_last_run_marker(const struct guest *g, const char *loss);

#endif
