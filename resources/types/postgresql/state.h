/* The state that the copies of a replicated PostgreSQL share, and its encoding in cluster
 * attributes. rules.h has the invariants. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STATE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STATE_H

#include "base/value.h"

enum { COPIES_MAX = 64 };

/* A set of PostgreSQL instances is a bitmask over the indexes of `copies` in struct view. */
#define COPY_BIT(position) (UINT64_C(1) << (position))

/* A set of synchronous standbys. In the replication record, each acknowledged commit is on `quorum`
 * of the members. In synchronous_standby_names, each commit waits for that many. */
struct standbys {
    uint64_t members;
    uint64_t quorum;
    uint64_t is_lossy; /* Asynchronous: a member may take over although it may lack commits. */
};

/* The replication record: what the cluster stores about the database and its last primary. */
struct record {
    uint64_t version;  /* Grows with each write; 0: there is no record. */
    uint64_t system;   /* The system identifier. */
    uint64_t major;    /* PostgreSQL's major version. */
    uint64_t lineage;  /* Changes with each forced promotion. */
    uint64_t timeline; /* The primary's timeline; 0: its promotion has not finished. */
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

/* The status that each PostgreSQL instance publishes as a node attribute. */
struct copy_report {
    enum copy_role role;
    uint64_t system, lineage, timeline;
    /* The standby promises to receive and acknowledge no WAL from a primary for as long as the
     * replication record has this version. 0: no promise. */
    uint64_t fenced;
    uint64_t position; /* The end of the copy's WAL; valid only with `fenced`. */
    uint64_t is_exact; /* `position` is the end of a whole WAL record. */
    uint64_t refused;  /* The primary rejects the copy's connections. */
    /* The members below are for display only. */
    uint64_t lag_bytes, progress, restart, waiting, synchronous;
};

struct copy {
    const char *node;
    const char *hosts; /* Addresses, with commas between them. */
    bool is_wanted, runs;
    bool is_promoted; /* The promotion resource is on this node, perhaps starting or stopping. */
    bool has_score;
    uint64_t accepts_loss;     /* The operator's consent: see rules_data_loss_consent_value(). */
    struct copy_report report; /* All zero unless the copy runs. */
};

struct view {
    struct record record;
    struct copy copies[COPIES_MAX];
    unsigned count;
    unsigned self; /* This node's copy, whose status may be newer than the published one. */
};

/* Attribute values consist of KEY=VALUE words. Parsers skip unknown keys. */
const char *status_format(const struct copy_report *r, struct arena *a);
struct copy_report status_parse(const char *text);
const char *replication_record_format(const struct view *v, const struct record *r,
                                      struct arena *a);
/* Parse the replication record into `v`. A node that it names and that no longer has a copy is
 * added to `v` as a stopped copy. Returns false if the text is invalid. */
bool replication_record_parse(struct view *v, const char *text, struct arena *a);

/* Format the node names of `members` as a comma-separated list, each enclosed in `quote`. */
const char *format_nodes(const struct view *v, uint64_t members, const char *quote,
                         struct arena *a);
/* Get the index in `v->copies` of the copy on `node`; -1 if there is none. */
int copy_find(const struct view *v, const char *node);

/* Convert to and from the server's synchronous_standby_names. A value that Holdfast has not written
 * parses as a set that equals no other, and guarantees no synchronous commit. */
const char *standbys_format(const struct view *v, struct standbys s, struct arena *a);
struct standbys standbys_parse(const struct view *v, const char *text, struct arena *a);

/* Parse a WAL position such as "0/16B3748"; 0 if `text` is not one. */
uint64_t wal_position_parse(const char *text);

#endif
