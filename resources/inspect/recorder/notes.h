/* Collects the paths and ports of one service within limits, and stores them as its record. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_NOTES_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_NOTES_H

#include <netinet/in.h>
#include <uthash.h>

#include "resources/inspect/recorder/accounts.h"

/* How a path was seen. */
enum sighting {
    SEEN_LOADING, /* In an event, while the service started or reloaded. */
    SEEN_WORKING, /* In an event of a worker process, which may be serving clients already. */
    SEEN_OPEN,    /* In /proc. The process may have inherited the file from another account. */
};

struct noted_path {
    unsigned use;
    bool is_loaded; /* The path was SEEN_LOADING, so a reload may follow its change. */
    const struct record_account *account;
    UT_hash_handle hh;
    char path[];
};

struct noted_port {
    bool is_udp;
    uint16_t port;
    char address[INET6_ADDRSTRLEN];
};

enum { WORKER_ACCOUNTS_MAX = 4 };

/* A zeroed struct is valid. */
struct notes {
    struct noted_path *paths;
    struct directory_tally *directories;
    unsigned written_count, working_count;
    const struct record_account *workers[WORKER_ACCOUNTS_MAX];
    struct noted_port *ports;
    unsigned port_count;
    uint64_t started_ms; /* As in struct start_record. */
    char *gap;
    bool has_changed; /* Since the last notes_store(). */
};

/* Note a use of a path. Returns true if the path is new. Beyond the limits for data files, the
 * directory is noted in their place. */
bool notes_add(struct notes *n, const char *path, unsigned use,
               const struct record_account *account, enum sighting how);
const struct noted_path *notes_find(const struct notes *n, const char *path);
/* Note the account of a process, which may open files only later, when a client asks. */
void notes_add_worker(struct notes *n, const struct record_account *account);
/* Replace the ports. The caller's array is sorted. */
void notes_set_ports(struct notes *n, struct noted_port *ports, unsigned count);
/* Say what was not seen. The first gap stays. */
void notes_set_gap(struct notes *n, const char *clause);

/* Write the record. Returns false with errno. */
bool notes_store(struct notes *n, const char *dir, uint64_t id, uint64_t run);
/* Fill empty notes from the stored record, if that is of the given run. */
bool notes_load(struct notes *n, const char *dir, uint64_t id, uint64_t run, struct accounts *all);
void notes_release(struct notes *n);

#endif
