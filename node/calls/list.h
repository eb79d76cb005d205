/* Lists of groups and resources: page by page, or as a whole that is built in batches. Part of the
 * API.
 *
 * Invariant: one loop iteration writes at most BATCH_OBJECTS objects and about BATCH_BYTES, and
 * only one whole list is being made at a time. So neither the time of an iteration nor the memory
 * grows with the size of the cluster or the number of clients. A list that takes more than one
 * batch is not a consistent snapshot: an object that changes meanwhile is listed in its old or its
 * new state. Only a resource that changes its group may be listed twice, or not at all. */
#ifndef HOLDFAST_NODE_CALLS_LIST_H
#define HOLDFAST_NODE_CALLS_LIST_H

#include "groupmgr/groupmgr.h"
#include "node/status/views/views.h"

struct api;
struct rpc_request;

enum { PAGE_OBJECTS_MAX = 1000, BATCH_OBJECTS = 4000, BATCH_BYTES = 512 << 10 };

struct list_options {
    const struct method *method;     /* The API call; authorized again before each batch. */
    bool resources;                  /* List resources; false: groups. */
    bool sets;                       /* Also list group sets (clones), or their resources. */
    uint64_t only;                   /* List only the resources of this group; 0: of all groups. */
    enum view_detail detail;         /* The level of detail for each object. */
    char prefix[NAME_BYTES_MAX + 1]; /* List only names with this prefix, ignoring case. */
    unsigned limit;                  /* Objects in a page; 0: the whole list. */
    uint64_t group;                  /* Cursor: continue after the group with this id. */
    uint64_t resource; /* Cursor: if not 0, continue in `group` after this resource. */
};

/* Parse the list parameters `detail`, `prefix`, `limit` and `after`. Returns NULL, or an error. */
const char *list_options_parse(struct list_options *w, const struct value *params);
void answer_list_call_in_batches(struct api *a, struct rpc_request *r,
                                 const struct list_options *w);

void lists_open(struct api *a);
/* Fail all unfinished list requests. */
void lists_close(struct api *a);
void lists_free(struct api *a); /* Call it after the event loop has exited. */

#endif
