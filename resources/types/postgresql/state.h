/* What the copies of a replicated PostgreSQL know of each other, and its text in attributes.
 * rules.h has the invariants. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STATE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STATE_H

#include "base/value.h"

enum { COPIES_MAX = 64 };

/* A set of copies has one bit for each position in the view. */
#define COPY_BIT(position) (UINT64_C(1) << (position))

/* In the record: each acknowledged commit is on `quorum` of the members. As the server's setting:
 * each commit waits for that many. */
struct standbys {
    uint64_t members;
    uint64_t quorum;
    uint64_t is_lossy; /* Asynchronous: a member may take over although it may lack commits. */
};

/* The cluster's record of the database. */
struct record {
    uint64_t version;  /* Grows with each write; 0: there is no record. */
    uint64_t system;   /* The system identifier. */
    uint64_t major;    /* PostgreSQL's major version. */
    uint64_t lineage;  /* Changes with each forced promotion. */
    uint64_t timeline; /* 0: the promotion of `primary` has not finished. */
    unsigned primary;  /* The last primary. */
    struct standbys standbys;
};

enum copy_role {
    ROLE_UNKNOWN,
    ROLE_EMPTY, /* The copy has no usable data. */
    ROLE_CLONING,
    ROLE_REWINDING,
    ROLE_STARTING,
    ROLE_DETACHED, /* A standby that does not stream. */
    ROLE_STANDBY,
    ROLE_STOPPED, /* The data directory is that of a primary, whose server does not run. */
    ROLE_PRIMARY,
};

/* The status that a copy publishes. */
struct copy_report {
    enum copy_role role;
    uint64_t system, lineage, timeline;
    /* A promise: until the record has another version than this, the copy receives nothing from a
     * primary, and so acknowledges nothing. 0: none. */
    uint64_t fenced;
    uint64_t position; /* With `fenced`: the end of its WAL. */
    uint64_t is_exact; /* `position` is the end of a whole WAL record. */
    uint64_t refused;  /* The primary rejects the copy's connections. */
    /* These are only shown. */
    uint64_t lag_bytes, progress, restart, waiting, synchronous;
};

struct copy {
    const char *node;
    const char *hosts; /* Addresses, with commas between them. */
    bool is_wanted, runs;
    bool is_promoted; /* The promotion is on its node, perhaps starting or stopping. */
    bool has_score;
    uint64_t accepts_loss;     /* The operator's consent: see rules_consent_value(). */
    struct copy_report report; /* All zero unless the copy runs. */
};

struct view {
    struct record record;
    struct copy copies[COPIES_MAX];
    unsigned count;
    unsigned self; /* Its report is the newest, even if that is not published yet. */
};

/* Texts are words of KEY=VALUE. Readers skip keys that they do not know. */
const char *report_format(const struct copy_report *r, struct arena *a);
struct copy_report report_parse(const char *text);
const char *record_format(const struct view *v, const struct record *r, struct arena *a);
/* Set the record of `v`. A node that it names, and that has no copy any more, is added to the view
 * as one that does not run. Returns false if the text is no record. */
bool record_parse(struct view *v, const char *text, struct arena *a);

/* Get the nodes of `members`, each between two `quote`, with commas between them. */
const char *copies_format(const struct view *v, uint64_t members, const char *quote,
                          struct arena *a);
/* Get the position of the copy on `node`; -1 if there is none. */
int copy_find(const struct view *v, const char *node);

/* Convert to and from the server's synchronous_standby_names. A text that setting_format() cannot
 * have made gives a setting that equals no other and promises nothing. */
const char *setting_format(const struct view *v, struct standbys s, struct arena *a);
struct standbys setting_parse(const struct view *v, const char *text, struct arena *a);

/* Read a position such as "0/16B3748"; 0 if `text` is none. */
uint64_t position_parse(const char *text);

#endif
