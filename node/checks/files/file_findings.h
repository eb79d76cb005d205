/* Findings of the comparisons of a service's files, on one node or on all. A finding names a
 * path, and never has contents or hashes, so every reader may see it. Pure; any thread. */
#ifndef HOLDFAST_NODE_CHECKS_FILES_FILE_FINDINGS_H
#define HOLDFAST_NODE_CHECKS_FILES_FILE_FINDINGS_H

#include "base/value.h"
#include "node/checks/coverage.h"

enum file_finding_kind {
    FILE_FINDING_UNFIT,        /* A standby lacks something that the owner's start has used. */
    FILE_FINDING_DIFFERS,      /* A standby has a file with other contents. */
    FILE_FINDING_STAYS_BEHIND, /* The owner writes data that a move would leave there. */
    FILE_FINDING_KIND_COUNT
};

enum {
    FILE_FINDINGS_PER_RESOURCE_MAX = 8, /* Of each kind. */
    FILE_FINDINGS_PER_NODE_MAX = 128,   /* Of each kind. */
    FILE_FINDING_BYTES_MAX = 1000,      /* Of a path, and of a text. */
};

struct file_finding {
    uint32_t node;
    uint64_t resource;
    enum file_finding_kind kind;
    enum coverage_topic topic; /* Known only on the node that has made the finding. */
    unsigned rank;             /* 0: the most telling one of its resource and kind. */
    unsigned omitted;  /* How many findings of this node and kind were cut off after this one. */
    bool is_confirmed; /* A second look has found it again. */
    char *path;        /* Owned; "" if the finding has none that could be accepted. */
    char *text;        /* Owned: "the file /opt/app/main.py is missing". */
    char *new_text;    /* Owned, or NULL: the last look's other text, which awaits a second look. */
};

/* A zeroed struct is an empty list. */
struct file_findings {
    struct file_finding *items;
    unsigned count, capacity;
};

struct file_finding *file_findings_add(struct file_findings *l, const struct file_finding *f);
void file_findings_drop_node(struct file_findings *l, uint32_t node);
void file_findings_release(struct file_findings *l);

/* Confirm those findings of `fresh` that were confirmed in `last`, or that `last` has at all if
 * this `is_second_look`. A text may cover several files, of which one is just being edited on all
 * nodes. So a new text needs a second look too, and the finding keeps its old one until
 * then. Returns whether something awaits a second look. */
bool file_findings_confirm(struct file_findings *fresh, const struct file_findings *last,
                           bool is_second_look);
/* Return whether the two lists have the same confirmed findings, with the same texts. */
bool file_findings_confirmed_equal(const struct file_findings *a, const struct file_findings *b);
/* Return whether `text`, the result of another check, names the file of `f`, or is its text. */
bool file_finding_is_named_in(const struct file_finding *f, const char *text);

/* Get the setting by which `holdfast resource set` accepts the path of `f`, quoted for a shell, in
 * the arena: "MayDiffer+=/etc/app.conf". */
const char *file_finding_acceptance(const struct file_finding *f, struct arena *a);

/* Sort one node's findings by kind and rank, and cut each kind to FILE_FINDINGS_PER_NODE_MAX. So
 * every resource keeps its first finding before any keeps a second. */
void file_findings_limit(struct file_findings *l);

/* Parse the findings in a line of output of resources/inspect/survey.h. Release the
 * result. */
struct file_findings file_findings_from_survey(const struct value *result, uint32_t node,
                                               unsigned per_kind_max);
/* Write those of `node` as the pair `findings` of a map. */
void file_findings_write(const struct file_findings *l, uint32_t node, struct sink *s);
/* Add what `node` has written into `map`, which may be malformed. */
void file_findings_read(struct file_findings *l, uint32_t node, const struct value *map);

#endif
