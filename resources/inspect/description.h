/* A description says what a service needs of a node, and what one node has of it. The owner's
 * description, encoded, is the specification. A standby describes the same subjects in the same
 * order, and verdicts.h compares the two. Pure. Strings are never NULL, and live in an arena. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DESCRIPTION_H
#define HOLDFAST_RESOURCES_INSPECT_DESCRIPTION_H

#include "base/bytes.h"
#include "base/value.h"

/* The numbers of the enums in this file travel between nodes. Only add to them. */
enum path_kind : uint32_t {
    PATH_UNKNOWN, /* The path was not examined: it may be on the group's storage. */
    PATH_MISSING,
    PATH_FILE,
    PATH_DIRECTORY,
    PATH_SPECIAL,     /* A socket, pipe or device. */
    PATH_UNREACHABLE, /* Holdfast may not enter a directory on the way. */
    PATH_BROKEN,      /* The file system hangs or fails. */
};

enum path_trait {
    TRAIT_EMPTY = 1 << 0,
    TRAIT_READ_ONLY = 1 << 1,
    TRAIT_NOEXEC = 1 << 2,
    TRAIT_SHARED = 1 << 3,    /* The file system is a network or cluster one. */
    TRAIT_UNMOUNTED = 1 << 4, /* The owner's mount point is in this node's fstab, and unused. */
    TRAIT_EXPIRED = 1 << 5,
    TRAIT_IN_LOADER_CACHE = 1 << 6,
    TRAIT_DANGLING = 1 << 7, /* The path is a symbolic link to nothing. */
    TRAIT_OUTDATED = 1 << 8, /* With USE_COMPILED: the source is newer. */
};

enum supply { SUPPLY_ENOUGH, SUPPLY_LOW, SUPPLY_NONE };

/* The facts of a path on one node. Of a missing directory to write in, `allowed`, the mount and the
 * supplies are those of the nearest directory above it. */
struct path_facts {
    enum path_kind kind;
    uint32_t traits; /* enum path_trait */
    /* The path without links. If it is missing or broken: the topmost path that is. */
    const char *real;
    uint32_t allowed; /* The R_OK, W_OK and X_OK that the account needs and has. */
    uint32_t mode;
    const char *user, *group;
    const char *closed_directory; /* The topmost one above it that other users may not enter. */
    uint64_t contents;            /* A hash; 0: unknown. */
    uint64_t capabilities;        /* A hash; 0: none. */
    uint64_t expiry;              /* With TRAIT_EXPIRED: seconds since 1970. */
    const char *mount_point;
    const char *export;     /* With TRAIT_SHARED: the server's directory. */
    uint32_t space, inodes; /* enum supply */
    const char *entries;    /* With USE_INCLUDES: the names of its files, each before a slash. */
};

enum path_role : uint32_t {
    ROLE_INPUT,            /* The service reads, runs, lists or names it. */
    ROLE_LINK,             /* A symbolic link that leads to an input. */
    ROLE_OUTPUT_DIRECTORY, /* The service writes or works in it. */
    ROLE_OUTPUT_FILE,      /* The service writes it. It need not exist before. */
    ROLE_ABSENT,           /* The service would read it, if the owner had it. */
    ROLE_COUNT,
    ROLE_SAME = 64, /* SameFiles names it. survey.c compares these, apart from the others. */
};

enum path_use {
    USE_UNSURE = 1 << 0,        /* The start may work without it, or may create it. */
    USE_PRESENCE_ONLY = 1 << 1, /* The contents differ between healthy nodes. */
    USE_PREPARED = 1 << 2,      /* The start creates this directory, and sets its owner. */
    USE_CREATED = 1 << 3,       /* The service creates this directory if it may. */
    USE_INCLUDES = 1 << 4,      /* The service reads every file of some kind in this directory. */
    USE_ANY_SUFFIX = 1 << 5,    /* With USE_INCLUDES: it may also read files of other kinds. */
    USE_NAMED = 1 << 6,         /* The service has not opened it, but its settings name it. */
    USE_CODE = 1 << 7,          /* The file is run, or mapped as a library. */
    USE_COMPILED = 1 << 8,      /* The file is made from the one that lacks its suffix. */
    USE_BY_SCRIPT = 1 << 9,     /* With USE_PREPARED: the start may leave one that exists as is. */
    USE_SPARED = 1 << 10,       /* With USE_UNSURE: a start has succeeded without access to it. */
};

struct described_path {
    const char *path;
    enum path_role role;
    uint32_t use;     /* Bits of enum path_use. */
    uint32_t account; /* An index of `accounts`. */
    /* With USE_INCLUDES: the suffixes of the files that are read, or with USE_ANY_SUFFIX of those
     * that are not. Each stands before a slash. */
    const char *suffixes;
    struct path_facts facts;
};

/* Lists of groups have each name before a slash. */
struct described_account {
    const char *user;       /* Empty: it has no lasting name, and is not compared. */
    uint32_t is_privileged; /* File permissions do not bind it. */
    uint32_t exists;
    uint32_t uid;
    uint64_t login;           /* A hash of its home directory and shell. */
    const char *member_of;    /* The groups that the node's group database gives the user. */
    const char *given_groups; /* The existing groups that the service gets in other ways. */
    const char *unused;       /* Empty. It keeps its place in the encoding. */
};

/* A user or group that owns files on the group's storage. */
struct described_owner {
    const char *name;
    uint32_t is_group;
    uint32_t id;         /* The number that the node gives the name; 0: it lacks the name. */
    uint32_t is_needed;  /* The service's own access to files depends on that number. */
    const char *storage; /* The mount point. */
    const char *rival;   /* Not encoded. A standby's name for the owner's number; NULL: none. */
};

enum listen_state : uint32_t { LISTEN_POSSIBLE, LISTEN_PORT_TAKEN, LISTEN_NO_ADDRESS };

struct described_port {
    uint32_t is_udp, number;
    const char *address;
    uint32_t is_configured; /* The service's settings name `address`, which does not float. */
    const char *named_in;   /* With `is_configured`: the file that does, or "" for the command. */
    enum listen_state state;
};

/* A host name that the service's settings mention. */
struct described_host {
    const char *name;
    uint64_t addresses; /* A hash of what /etc/hosts has for it; 0: nothing. */
};

/* A path that the service does not need of a node. With USE_PREPARED, the service or its group
 * provides it to others. Any other `use` is what a start has shown, and outlasts the run. */
struct needless_path {
    const char *path;
    uint32_t use;
};

struct description {
    uint64_t taken_ms;
    uint64_t run; /* As in the record; 0: there is none. */
    const char *gap, *group;
    struct described_account *accounts;
    struct described_path *paths; /* Sorted by path. */
    struct described_port *ports;
    struct described_host *hosts;
    struct described_owner *file_owners;
    struct needless_path *needless;
    uint32_t account_count, path_count, port_count, host_count, file_owner_count, needless_count;
};

/* Get facts about which nothing is known. */
struct path_facts path_facts_unknown(void);
/* Such a `list` has each name before a slash. */
bool slash_list_has(const char *list, const char *name);
/* Copy the first name of `*list` into the arena, and advance. Returns false at the end. */
bool slash_list_next(const char **list, struct arena *a, const char **ret);

/* Append the encoded description to `out`. Equal descriptions give equal bytes. */
void description_encode(const struct description *d, struct bytes *out);
/* Decode any bytes into the arena. Returns false if they are no description. */
bool description_decode(const void *data, size_t len, struct arena *a, struct description *ret);

#endif
