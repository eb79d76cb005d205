/* The owner's view of a running service, from which it describes the service: the record, the files
 * as they are now, and the texts among them. Blocks. */
#ifndef HOLDFAST_RESOURCES_INSPECT_SERVICE_VIEW_H
#define HOLDFAST_RESOURCES_INSPECT_SERVICE_VIEW_H

#include "resources/inspect/inspection.h"
#include "resources/inspect/mentions.h"

/* A recorded path that still exists, outside the group's storage. */
struct used_path {
    const char *path;
    const struct found_path *found;
    unsigned use; /* enum record_use */
    unsigned account;
};

/* Everything lives in the inspector's arena. */
struct service_view {
    struct inspector *in;
    const struct value *request; /* The resource's map of survey.h. */
    const char *data_directory;  /* Holdfast's own. */
    const struct start_record *record;
    uint64_t started_ms;
    struct described_account *accounts;
    struct identity *identities;
    unsigned account_count;
    struct used_path *used; /* Sorted by path. */
    unsigned used_count;
    struct mentions mentions;
};

struct service_view service_view_build(struct inspector *in, const char *dir,
                                       const struct value *request,
                                       const struct start_record *record);

/* Get the recorded use of a path without links; NULL if it has none. */
const struct used_path *service_view_find(const struct service_view *v, const char *path);
/* Return whether the service has opened `directory`, or anything below it. */
bool service_view_uses_below(const struct service_view *v, const char *directory);
/* Return whether `f` exists, and is neither Holdfast's nor provided by a dependency. */
bool service_view_covers(const struct service_view *v, const struct found_path *f);
/* Return whether an account has the `access` F_OK, R_OK or W_OK to `f`. */
bool service_view_allows(const struct service_view *v, unsigned account, const struct found_path *f,
                         int access);
/* Return whether one of the service's accounts other than root owns `f`. */
bool service_view_user_owns(const struct service_view *v, const struct found_path *f);
/* Return whether systemd creates `path`, or a directory above it, for the service. */
bool service_view_is_managed(const struct service_view *v, const char *path);
/* Follow a mention to what it names: a path, or a program in the usual PATH that the service has
 * run. `trail` gets the links on the way. Returns NULL if it names nothing. */
const struct found_path *service_view_resolve(const struct service_view *v, const struct mention *m,
                                              struct link_trail *trail);

#endif
