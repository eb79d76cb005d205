/* The facts found so far about the service that is being discovered (protocol.h). Everything
 * lives in one arena. The functions of this directory block. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_SUBJECT_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_SUBJECT_H

#include "net/message.h"
#include "resources/inspect/discovery/protocol.h"
#include "resources/inspect/mentions.h"
#include "resources/inspect/path_lookup.h"
#include "resources/inspect/recorder/notes.h"

enum { TEXT_SET_MAX = 64, SUBJECT_ACCOUNTS_MAX = 8 };
/* A distribution fixes the ids below the first of these, and people have those from the second. */
enum { ID_FIRST_ALLOCATED = 100, ID_FIRST_PERSON = 1000, ID_LAST_PERSON = 60000 };

/* Distinct strings in the order of their addition. A zeroed struct is empty. */
struct text_set {
    const char *items[TEXT_SET_MAX];
    unsigned count;
};

/* Add a borrowed string, unless the set has it or is full. */
void text_set_add(struct text_set *set, const char *text);
void text_set_add_all(struct text_set *set, const struct text_set *more);
/* Add a text in which control characters are made visible. */
[[gnu::format(printf, 3, 4)]] void text_set_add_sentence(struct text_set *set, struct arena *a,
                                                         const char *format, ...);
bool text_set_has(const struct text_set *set, const char *text);
/* Join the first few strings with commas, and count the others. */
const char *text_set_join(const struct text_set *set, struct arena *a);
/* Write the set as a pair of a map. */
void text_set_write(const struct text_set *set, const char *key, struct sink *out);

/* Find `word` in `text` where no letter or digit adjoins it, ignoring case; NULL if nowhere. */
const char *text_find_word(const char *text, const char *word);

struct data_directory {
    const char *path;
    const char *reason;       /* A clause that says why the directory counts as data. */
    const char *target;       /* The directory's path in a container; NULL for other services. */
    const char *other_writer; /* A process outside the service that writes there, or NULL. */
    bool is_guess;            /* The service was not seen to use it, and does not declare it. */
    bool is_shared;           /* All nodes are known to be able to mount the directory. */
    bool is_in_layer;
    bool is_crowded; /* The directory has files of other programs, and so cannot move. */
};

struct subject_account {
    uid_t uid;
    gid_t gid;
};

/* A service of several units has a subject for each. The first one also stands for the whole. */
struct subject {
    struct arena *a;
    const struct value *question; /* The input of protocol.h. */
    struct path_lookup *lookup;
    const char *type, *name;
    bool is_running;
    /* Other instances of the same program may run on this node, so its usual paths and sockets
     * say nothing about this one. */
    bool is_one_of_many;
    uint64_t started_ms; /* By the wall clock; 0: unknown. */
    struct sink *answer; /* The map of protocol.h. */

    struct bytes pids;        /* Of pid_t. */
    struct text_set programs; /* The file names of the processes' executables. */
    struct subject_account accounts[SUBJECT_ACCOUNTS_MAX]; /* Without root. */
    unsigned account_count;
    bool runs_as_root; /* Some process does, and so may write anywhere for any client. */
    bool uses_pam;
    struct noted_port ports[RECORD_PORTS_MAX];
    unsigned port_count;
    struct mentions mentions;

    struct data_directory data[DISCOVERY_DIRECTORIES_MAX];
    unsigned data_count;
    struct text_set disposable; /* The directories of its logs, caches and temporary files. */
    struct text_set doubtful;   /* Directories that may have data, but without a sign of it. */
    struct text_set homes;      /* As in protocol.h. */
    struct text_set notes, gaps;
    struct text_set refusals; /* Why no definition can be proposed. The first one is reported. */

    /* Of a unit. */
    const char *shown;   /* As in unit.h. */
    const char *package; /* Or NULL. */
    const char *tie;     /* A clause that says why it has joined; NULL: the user has named it. */
    bool is_managed, is_left_out, is_infrastructure;
    struct text_set packaged;                /* The paths that belong to its package alone. */
    struct text_set listens_at, connects_to; /* Endpoints as in sockets.h. */
    struct text_set watched; /* The paths and endpoints that the watcher has recorded. */
    struct text_set needs;   /* Names of other units of the service. */

    /* Of the whole. The first `unit_count` are the service's, beginning with this subject, of
     * whatever type. The other units that run on the node follow, up to `examined_count`. */
    struct subject *units[DISCOVERY_UNITS_MAX + TEXT_SET_MAX];
    unsigned unit_count, examined_count;
    struct text_set named; /* The ids of the units that the user has named. */
};

/* Each takes a format as printf() does, for whole sentences. */
#define subject_refuse(s, ...) text_set_add_sentence(&(s)->refusals, (s)->a, __VA_ARGS__)
#define subject_note(s, ...) text_set_add_sentence(&(s)->notes, (s)->a, __VA_ARGS__)
#define subject_gap(s, ...) text_set_add_sentence(&(s)->gaps, (s)->a, __VA_ARGS__)

/* Say that a writable volume is left behind, because it is a directory such as /srv. */
void subject_gap_common_volume(struct subject *s, const char *path);

void subject_add_account(struct subject *s, uid_t uid, gid_t gid);
/* Add a directory with data. Of two that contain each other, the upper one stays. */
void subject_add_data(struct subject *s, struct data_directory added);
bool subject_data_contains(const struct subject *s, const char *path);
/* Take the processes from a cgroup, which is a path as in /proc/PID/cgroup. */
void subject_list_processes(struct subject *s, const char *cgroup);

bool noted_port_is_loopback(const struct noted_port *p);

/* Return whether `text` can stand in a shell command that root will paste. */
bool text_is_printable(const char *text);

/* The outcome of the search for a service of one type. */
enum subject_search {
    SUBJECT_ABSENT,
    SUBJECT_UNREACHABLE, /* The manager of this type does not answer. */
    SUBJECT_STOPPED,
    SUBJECT_RUNNING,
};

#endif
