/* The result of a check (table.h), and lists of results. Pure; any thread. */
#ifndef HOLDFAST_NODE_CHECKS_CHECK_RESULTS_H
#define HOLDFAST_NODE_CHECKS_CHECK_RESULTS_H

#include "base/disk_guard.h"
#include "base/value.h"
#include "node/checks/table.h"

/* The numbers travel between nodes of one release. The most telling defects come first. */
enum result_kind : uint8_t {
    RESULT_FACT, /* The result is no verdict, but has something that other nodes need to know. */
    RESULT_PASSED,
    RESULT_NOT_NEEDED,   /* There is nothing to check. */
    RESULT_NOT_POSSIBLE, /* The check applies, but could not be made. This narrows the claims. */
    RESULT_PENDING,
    /* All further kinds are faults. */
    RESULT_FAULT,
    RESULT_HAS_FALLBACK, /* A fence device fails, but another level works. */
    /* All further kinds are defects: faults of one resource on one node. */
    RESULT_CANNOT_START, /* A prerequisite is missing. */
    RESULT_NO_MOUNT,     /* The node lacks a file system that the service uses on its owner. */
    RESULT_UNFIT,        /* Something that the service needs is worse than on its owner. */
    RESULT_UNUSABLE,     /* The start would work, but clients could not use the resource. */
    RESULT_GUEST_MEMORY, /* A guest could boot, but could not be resumed or migrated there. */
    RESULT_NO_IMAGE,     /* The start would have to pull an image. */
    RESULT_NOT_SAME,     /* One of SameFiles is missing or differs. */
    RESULT_DIFFERS,      /* Another file differs from the owner's. */
    RESULT_KIND_COUNT
};

static inline bool result_is_fault(enum result_kind kind)
{
    return kind >= RESULT_FAULT;
}

static inline bool result_is_defect(enum result_kind kind)
{
    return kind >= RESULT_CANNOT_START;
}

/* Return whether a takeover would fail, or would not serve the clients. */
static inline bool result_spoils_takeover(enum result_kind kind)
{
    return kind >= RESULT_CANNOT_START && kind <= RESULT_GUEST_MEMORY;
}

/* Get the outcome that cluster.readiness shows for a kind: "not-possible". */
const char *result_outcome_name(enum result_kind kind);

/* Predicts how a disk would be protected from two writers if its resource started on a node. The
 * result's `text` gives the reason or, with DISK_GUARD_UNKNOWN, the missing prerequisite. */
struct guard_prediction {
    enum disk_fencing setting; /* The prediction holds only for this DiskFencing. */
    enum disk_guard guard;
    uint32_t flags;
};

struct check_result {
    uint32_t node; /* The node that has made the check. */
    enum check_id check;
    enum result_kind kind;
    uint8_t looks;     /* Private to the record: how often the fault has been found again. */
    bool has_new_text; /* Private to the record: the text awaits a second look. */
    /* The resource, or for a check of SCOPE_NODE perhaps another node; 0: the check as a whole. */
    uint64_t resource;
    unsigned rank;       /* 0: the most telling result of its resource and kind. */
    unsigned omitted;    /* How many results like this one were cut off after it. */
    uint64_t value;      /* A number whose meaning the check defines. */
    uint64_t checked_ms; /* By clock_boot_ms(). */
    /* In a list, these are owned and never null. Every user with read access may see those of a
     * fault: "the file /opt/app/main.py is missing", the path to accept, and what cures it. */
    const char *text, *path, *remedy;
    struct guard_prediction prediction;
};

/* A zeroed struct is an empty list. */
struct check_results {
    struct check_result *items;
    unsigned count, capacity;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): `result` is the name of a variable. */
#define RESULTS_EACH(result, list)                                                     \
    for (const struct check_result *result = (list)->count > 0 ? (list)->items : NULL; \
         result != NULL; result = result + 1 < (list)->items + (list)->count ? result + 1 : NULL)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Add a copy of `result`, whose texts may be null. */
struct check_result *check_results_append(struct check_results *l,
                                          const struct check_result *result);
/* Add a RESULT_FACT with a copy of `text`. */
struct check_result *check_results_add(struct check_results *l, uint32_t node, uint64_t resource,
                                       const char *text);
/* `from` may be null. */
void check_results_add_all(struct check_results *l, const struct check_results *from);
/* Sort by node and resource, and then put the most telling result first. */
void check_results_sort(struct check_results *l);
void check_results_drop_node(struct check_results *l, uint32_t node);
void check_results_release(struct check_results *l);

/* Get the first result of `node` for `resource` in the sorted list `l`, which may be null. */
const struct check_result *check_results_find(const struct check_results *l, uint32_t node,
                                              uint64_t resource);
/* Like check_results_find(), for the text alone. */
const char *check_results_find_text(const struct check_results *l, uint32_t node,
                                    uint64_t resource);
/* Get the first fault of the list; null if it has none. */
const struct check_result *check_results_first_fault(const struct check_results *l);
/* Return whether the lists say the same, whatever their times and the numbers in their faults. */
bool check_results_equal(const struct check_results *a, const struct check_results *b);

/* Return whether `text`, which may be null, names the file of `result`, or is its text. */
bool check_result_is_named_in(const struct check_result *result, const char *text);
/* Get the setting by which `holdfast resource set` accepts the path of `result`, quoted for a
 * shell, in the arena: "MayDiffer+=/etc/app.conf". */
const char *check_result_acceptance(const struct check_result *result, struct arena *a);

/* Write a result as a map, with its age in place of its time. */
void check_result_write(const struct check_result *result, struct sink *s);
/* Parse such a map, which may be malformed or null. The texts borrow from it. */
struct check_result check_result_read(const struct value *map, uint32_t node);
/* Like check_results_append(), for a result whose texts a service or another node has chosen. */
void check_results_append_foreign(struct check_results *l, struct check_result result);
/* Write the results of `node` as the pair `key` of a map. Returns their number. */
unsigned check_results_write(const struct check_results *l, uint32_t node, const char *key,
                             struct sink *s);
/* Add the results in the pair `key` of `map` (untrusted, or null) as those of `node`, and sort. */
void check_results_read(struct check_results *l, uint32_t node, const char *key,
                        const struct value *map);

#endif
