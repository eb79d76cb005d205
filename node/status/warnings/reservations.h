/* The reasons why the cluster cannot promise that a failover works, although none is predicted to
 * fail. Each claim of readiness consults them: the overview's verdict, the risk, the validation and
 * the dry run. So all claims are equally wide, and no wider than the checks.
 *
 * The list has a bounded length, and borrows nothing, so another thread may read it. */
#ifndef HOLDFAST_NODE_STATUS_WARNINGS_RESERVATIONS_H
#define HOLDFAST_NODE_STATUS_WARNINGS_RESERVATIONS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

struct check_record;
struct standby;

/* The kinds of reservation, the most telling first. */
enum reservation_kind {
    RESERVATION_FINDING, /* A check on a standby has found a fault or a difference. */
    RESERVATION_UNSEEN,  /* A check is not possible. */
    RESERVATION_PENDING, /* A check has yet to be made. */
};

struct reservation {
    enum reservation_kind kind;
    uint32_t node;     /* The standby. */
    uint64_t resource; /* 0: any resource that the node would take over. */
    const char *text;  /* "n2 could not compare the files of resource app" */
};

/* A zeroed struct is an empty list. */
struct reservations {
    struct reservation *items; /* Owned, and sorted by kind. */
    unsigned count, capacity;
    struct arena arena;
};

/* The words with which a narrowed claim ends. */
#define SEE_READINESS "see `holdfast cluster readiness`"

/* Collect the reservations from the results of CHECK_RESOURCES in `rec`, which may be NULL. */
void reservations_derive(const struct cluster *c, const struct check_record *rec,
                         struct reservations *ret);
/* Like reservations_derive(), with what `s` knows now. `s` may be NULL. Loop thread. */
void reservations_collect(const struct cluster *c, const struct standby *s,
                          struct reservations *ret);
/* Format `first`, one of `count` reservations, as a clause that points to the details. */
const char *reservation_describe(const struct reservation *first, unsigned count, struct arena *a);
void reservations_release(struct reservations *l);

/* Return whether `n` is a node that may have to take over `r`, or to restart it as a copy. */
bool node_stands_by_for(const struct node *n, const struct resource *r);

#endif
