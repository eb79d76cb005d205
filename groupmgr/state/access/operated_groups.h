/* Stores the groups of a limited operator (struct operated_groups in access.h). Private to
 * groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_OPERATED_GROUPS_H
#define HOLDFAST_GROUPMGR_STATE_OPERATED_GROUPS_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

bool operated_groups_has(const struct operated_groups *list, uint64_t id);
/* Return whether `list` has every group of `part`. */
bool operated_groups_cover(const struct operated_groups *list, const struct operated_groups *part);
/* Add or remove the group `id`. The list may be so already. Removing returns whether it was not. */
void operated_groups_add(struct operated_groups *list, uint64_t id);
bool operated_groups_remove(struct operated_groups *list, uint64_t id);
struct operated_groups operated_groups_copy(const struct operated_groups *list);
void operated_groups_release(struct operated_groups *list);

/* Check that a grant may list the groups `names`. Returns 0, or an error code. */
[[nodiscard]] uint32_t operated_groups_check(const struct cluster *c, const struct name_list *names,
                                             struct reply *reply);
/* Make a list of `names`, which have passed the check. The caller releases it. */
struct operated_groups operated_groups_by_names(const struct cluster *c,
                                                const struct name_list *names);

/* Names of groups for a message: "web, db", or "web, db and 40 more". */
struct group_names {
    char text[200];
};
struct group_names operated_groups_text(const struct cluster *c,
                                        const struct operated_groups *list);

/* Write and read the snapshot field "operated". The caller releases what was read. */
void operated_groups_write(const struct operated_groups *list, struct field_writer *w);
struct operated_groups operated_groups_read(struct field_reader *r);
const char *verify_operated_groups(const struct cluster *c, const struct operated_groups *list);

#endif
