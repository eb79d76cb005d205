#include "groupmgr/state/group_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

enum { CAPACITY_MIN = 8 };

static void reserve_for_append(struct group_list *list)
{
    size_t before = list->storage != NULL ? (size_t)(list->groups - list->storage) : 0;

    if (before + list->count < list->size)
        return;
    if (before > list->size / 2) {
        memmove(list->storage, list->groups, list->count * sizeof(struct group_record *));
    } else {
        list->size = list->size == 0 ? CAPACITY_MIN : 2 * list->size;
        list->storage = xrealloc(list->storage, list->size * sizeof(struct group_record *));
        if (before > 0)
            memmove(list->storage, list->storage + before,
                    list->count * sizeof(struct group_record *));
    }
    list->groups = list->storage;
}

void group_list_insert(struct group_list *list, unsigned at, struct group_record *g)
{
    reserve_for_append(list);
    memmove(&list->groups[at + 1], &list->groups[at],
            (list->count - at) * sizeof(struct group_record *));
    list->groups[at] = g;
    list->count++;
}

void group_list_remove(struct group_list *list, unsigned at)
{
    list->count--;
    if (at <= list->count / 2) {
        memmove(&list->groups[1], &list->groups[0], at * sizeof(struct group_record *));
        list->groups++;
    } else {
        memmove(&list->groups[at], &list->groups[at + 1],
                (list->count - at) * sizeof(struct group_record *));
    }
}

void group_list_release(struct group_list *list)
{
    free(list->storage);
    memset(list, 0, sizeof *list);
}
