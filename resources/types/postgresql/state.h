/* The state that the copies of a replicated PostgreSQL share, and its encoding in cluster
 * attributes. rules.h has the invariants. Pure. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_STATE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_STATE_H

#include "base/value.h"

enum {
    COPIES_MAX = 64,
    SEGMENT_NAME_LENGTH = 24,
    /* The version of the drivers' protocol. A driver of 0.5.0 reads it in each report. */
    DRIVER_PROTOCOL = 2,
};

/* A set of PostgreSQL instances is a bitmask over the indexes of `copies` in struct view. */
#define COPY_BIT(position) (UINT64_C(1) << (position))

/* A set of synchronous standbys. In the replication record, each acknowledged commit is on `quorum`
 * of the members. In synchronous_standby_names, each commit waits for that many. */
struct standbys {
    uint64_t members;
    uint64_t quorum;
    uint64_t is_lossy; /* Asynchronous: a member may take over although it may lack commits. */
};

/* A part of the record, from the claim of a promotion until it has standbys again: invariant 7. */
struct handover {
    uint64_t timeline;        /* The former primary's timeline; 0: there is no handover. */
    uint64_t position;        /* Each earlier commit lies before this position of `timeline`. */
    struct standbys standbys; /* Each commit of the new primary waits for these. */
};

/* The replication record: what the cluster stores about the database and its last primary. */
struct record {
    uint64_t version;  /* Grows with each write; 0: there is no record. */
    uint64_t system;   /* The system identifier. */
    uint64_t major;    /* PostgreSQL's major version. */
    uint64_t lineage;  /* Copies of another lineage are set aside, and never rewound. */
    uint64_t timeline; /* The primary's timeline; 0: its promotion has not finished. */
    unsigned primary;  /* The last primary. */
    struct standbys standbys;
    /* STORED(0.3.0): the record's text lacked the members below, which then are 0. */
    uint64_t epoch;          /* The cluster's epoch at the last write; 0: unknown. */
    uint64_t first_timeline; /* The record knows nothing about commits on earlier timelines. */
    uint64_t is_restoring;   /* The unfinished promotion is the recovery of a restored backup. */
    struct handover handover;
    /* A copy of `former_lineage` belongs to `lineage` too, unless it is past `shared_timeline`. */
    uint64_t former_lineage, shared_timeline;
    /* A forced promotion has begun `lineage` with a copy of `former_lineage` on this timeline.
     * STORED(0.4.0): the record's text lacked this member, which then is 0. */
    uint64_t forced_timeline;
};

enum copy_role {
    ROLE_UNKNOWN,
    ROLE_EMPTY, /* The copy has no usable data. */
    ROLE_CLONING,
    ROLE_REWINDING,
    ROLE_RESTORED, /* The data directory is a restored backup, which waits for its recovery. */
    ROLE_STARTING,
    ROLE_DETACHED, /* A standby that does not stream. */
    ROLE_STANDBY,
    ROLE_STOPPED, /* The data directory is that of a primary, whose server does not run. */
    ROLE_PRIMARY,
};

/* The parts of what clients meet at a server. The report has a digest of each, or one of the two
 * values below. */
enum served_part { SERVED_TLS, SERVED_SETTINGS, SERVED_ACCESS, SERVED_PARTS };
enum {
    SERVED_UNKNOWN,
    SERVED_BROKEN, /* The server cannot load the part, or cannot serve clients with it. */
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
    /* The standby gets no WAL, and another standby answers its logins, but the primary does not. */
    uint64_t is_cut_off;
    uint64_t waiting; /* The primary's commits have waited for some seconds. */
    uint64_t protocol;
    uint64_t is_closed; /* New clients cannot log in to the server. */
    uint64_t served[SERVED_PARTS];
    uint64_t is_unlike;  /* A part has been broken, or unlike the primary's, for some seconds. */
    uint64_t extensions; /* A digest of the extensions and libraries that the node has. */
    uint64_t lacks_extension; /* A database has installed one that the node does not have. */
    uint64_t has_target;      /* The recovery of a restored backup is to end at a chosen point. */
    /* A digest of the names of the failover slots: those that a primary has, or those that a
     * standby could continue. 0: none. */
    uint64_t failover_slots;
    uint64_t lacks_slots;  /* The standby's `failover_slots` differ from the primary's. */
    uint64_t offers_slots; /* The server has a slot through which each other copy can stream. */
    /* Where the last WAL record begins, if the primary has shut down for a switchover. 0: it has
     * not, or its server runs again. */
    uint64_t last_record;
    uint64_t
        skipped; /* As in struct database. Only the copy itself needs it: it is not published. */
    /* The members below are for display only. */
    uint64_t lag_bytes, progress, restart, synchronous, distant;
};

struct copy {
    const char *node;
    const char *hosts;     /* Where others reach the node, with commas between the entries. */
    const char *addresses; /* All of the node's own IP addresses, likewise. */
    bool is_wanted;        /* No operator has taken the copy offline. Its node may be away. */
    bool runs;
    bool has_hung;    /* The copy has failed by a timeout, and is not back yet. Its node is up. */
    bool is_distant;  /* The property AsynchronousNodes names the node. */
    bool is_target;   /* The promotion resource is being moved to this node. */
    bool is_promoted; /* The promotion resource is on this node, perhaps starting or stopping. */
    bool has_score;
    uint64_t accepts_loss;     /* The operator's consent: see rules_data_loss_consent_value(). */
    struct copy_report report; /* All zero unless the copy runs. */
};

struct view {
    struct record record;
    struct copy copies[COPIES_MAX];
    unsigned count;
    unsigned self;        /* This node's copy, whose status may be newer than the published one. */
    uint64_t index;       /* The last applied entry of the cluster's log. */
    uint64_t epoch;       /* Grows with each forced recovery of the cluster; 0: unknown. */
    const char *floating; /* The floating IPs of the promotion's group, with commas between them. */
};

/* Attribute values consist of KEY=VALUE words. Parsers skip unknown keys. */
struct field {
    const char *key; /* NULL marks the end of a list of fields. */
    size_t offset;   /* Offset of the field's uint64_t in its struct. */
};
/* Get what follows "KEY=" in `text`, up to the end of the text; "" if the key is missing. */
const char *attribute_field(const char *text, const char *key);
/* Append the fields of `object` that are not 0, and read them. */
const char *attribute_append_numbers(const char *text, const struct field *fields,
                                     const void *object, struct arena *a);
void attribute_parse_numbers(const char *text, const struct field *fields, void *object);

const char *status_format(const struct copy_report *r, struct arena *a);
struct copy_report status_parse(const char *text);
const char *replication_record_format(const struct view *v, const struct record *r,
                                      struct arena *a);
/* Parse the replication record into `v`. A node that it names and that no longer has a copy is
 * added to `v` as a stopped copy. Returns false if the text is invalid. */
bool replication_record_parse(struct view *v, const char *text, struct arena *a);

/* Return whether two values of `served` are digests, and differ. */
bool served_parts_differ(uint64_t one, uint64_t other);
/* Get the name of a part in which clients would lose by a move from `primary` to `target`, as in
 * "its TLS"; NULL if there is none. A part that is broken on the primary prevents no move. */
const char *served_find_obstacle(const struct copy_report *primary,
                                 const struct copy_report *target);

/* Format the node names of `members` as a comma-separated list. */
const char *format_nodes(const struct view *v, uint64_t members, struct arena *a);
/* Get the index in `v->copies` of the copy on `node`; -1 if there is none. */
int copy_find(const struct view *v, const char *node);

/* Get the application_name with which a copy streams. PostgreSQL counts any standby that has a
 * listed name, so the name has a suffix that no standby outside the set will have by chance. */
const char *standby_name(const struct view *v, unsigned copy, struct arena *a);
/* Convert to and from the server's synchronous_standby_names. A value that Holdfast has not written
 * parses as a set that equals no other, and guarantees no synchronous commit. */
const char *standbys_format(const struct view *v, struct standbys s, struct arena *a);
struct standbys standbys_parse(const struct view *v, const char *text, struct arena *a);

/* Parse a WAL position such as "0/16B3748"; 0 if `text` is not one. */
uint64_t wal_position_parse(const char *text);
/* Get the position at which `timeline` was left, by the text of the history file of a later
 * timeline; 0 if it is no ancestor of that one. */
uint64_t history_fork_position(const char *history, uint64_t timeline);

#endif
