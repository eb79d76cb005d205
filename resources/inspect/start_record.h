/* The record of what a service has opened while it started and reloaded on this node.
 *
 * The recorder process writes one file for each resource, DATA/observed/ID.record. A record is a
 * cache: a damaged or missing one only means that less can be compared. The functions block while
 * the disk hangs. Any thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_START_RECORD_H
#define HOLDFAST_RESOURCES_INSPECT_START_RECORD_H

#include <stdint.h>

#include "base/value.h"

#define OBSERVED_DIRECTORY "observed" /* In the data directory. */

enum { RECORD_PATHS_MAX = 4000, RECORD_ACCOUNTS_MAX = 32, RECORD_PORTS_MAX = 64 };

/* The uses that a service makes of a path. The values are stored. */
enum record_use {
    RECORD_READ = 1,      /* Opened. With RECORD_WRITE, it may have been opened only to write. */
    RECORD_RUN = 2,       /* Executed, or mapped as code. */
    RECORD_LIST = 4,      /* A directory was opened. */
    RECORD_WRITE = 8,     /* Written or created. For a directory: files in it were. */
    RECORD_DEFINES = 16,  /* Read on the service's behalf: unit files, environment files. */
    RECORD_WORKS_IN = 32, /* A working directory. */
};

/* The identity of a process just after it has opened a file. The process may have had more
 * privileges during the call, so the account may be unable to open that file on the owner, too. */
struct record_account {
    const char *user;          /* A name, or a decimal id that has no name. */
    const char *const *groups; /* Likewise; the primary group is first. */
    unsigned group_count;
    bool overrides_permissions; /* File modes do not bind the process, as for root. */
};

struct record_path {
    const char *path; /* Absolute, without symbolic links. The file may be gone by now. */
    unsigned use;     /* Bits of enum record_use. */
    unsigned account; /* Index into `accounts`. */
};

/* A socket on which the service listens. */
struct record_port {
    const char *protocol; /* "tcp" or "udp". */
    const char *address;  /* Numeric; "0.0.0.0" or "::" for all addresses. */
    uint16_t port;
};

struct start_record {
    uint64_t run;      /* The resource's `operation` of the start. */
    uint64_t taken_ms; /* By clock_wall_ms(). */
    /* The wall time just before the start; if that was not seen, when the service was found. */
    uint64_t started_ms;
    const char *gap; /* A clause that says what was not seen, or "". */
    const struct record_account *accounts;
    const struct record_path *paths; /* Each path once, in the order of first use. */
    const struct record_port *ports;
    unsigned account_count, path_count, port_count;
};

/* Read the record of resource `id` into the arena. `dir` is DATA/observed. Returns false if the
 * file is missing or damaged. */
bool start_record_read(const char *dir, uint64_t id, struct arena *a, struct start_record *ret);
/* Replace the record atomically, without a sync. Creates `dir`. Returns false with errno. */
bool start_record_write(const char *dir, uint64_t id, const struct start_record *r);

#endif
