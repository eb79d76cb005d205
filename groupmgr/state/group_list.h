/* An array of groups, in an order that the caller maintains. Private to groupmgr.
 *
 * Callers that work through a list remove groups from its beginning. This costs as little as adding
 * a group at the end, since a removal moves only the shorter side of the list. */
#ifndef HOLDFAST_GROUPMGR_GROUP_LIST_H
#define HOLDFAST_GROUPMGR_GROUP_LIST_H

struct group_record;

struct group_list {
    struct group_record **groups; /* Points into `storage`. */
    unsigned count;
    struct group_record **storage; /* The allocated array, owned by the list. */
    unsigned size;
};

/* Insert group `g` at index `at`, from 0 to count. */
void group_list_insert(struct group_list *list, unsigned at, struct group_record *g);
void group_list_remove(struct group_list *list, unsigned at);
void group_list_release(struct group_list *list);

#endif
