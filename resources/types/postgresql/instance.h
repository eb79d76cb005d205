/* The state of the driver of one copy, shared by all its source files. A driver may be replaced at
 * any time, so whatever safety depends on is also stored in the cluster or in a file.
 *
 * The driver has the effective user of the database, so that root never follows a symbolic link of
 * that user. Only calls of the daemon and new processes begin as root. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_INSTANCE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_INSTANCE_H

#include <limits.h>

#include "resources/driver/driver.h"
#include "resources/types/postgresql/notices.h"
#include "resources/types/postgresql/rules.h"

/* The PostgreSQL role with which the replicas connect to each other. */
#define REPLICATION_USER "holdfast_replication"

/* Facts about the database in the data directory. All zero if there is no usable database. */
struct database {
    uint64_t system, major, lineage, timeline;
    /* The timeline of the newest WAL segment. If it is older than `timeline`, the copy may have
     * diverged: a WAL receiver fetches the history of whichever primary it reaches. */
    uint64_t wal_timeline;
    uint64_t skipped; /* How many numbers just before `timeline` were skipped: timelines.h. */
    bool is_standby;
    bool is_restored; /* The directory is a backup that has not been recovered, and no standby. */
    bool is_prepared; /* The restored backup asks for a recovery from the archive. */
};

struct instance {
    struct driver *d;
    const char *user;
    const char *data; /* The data directory. */
    const char *work; /* DATA.holdfast, for Holdfast's own files. */
    /* In the rehearsal of a take-over, the directory that has the postgresql.auto.conf to edit.
     * Nothing outside that and `work` may then be written. NULL: this is a real copy. */
    const char *trial_data;
    char bin[PATH_MAX];
    struct database database;
    struct copy_report report;
    bool is_behind; /* This last primary lacks WAL that it once had: its disk was restored. */
    bool is_busy;   /* A change is in progress, so the driver should poll again soon. */

    /* The members below are valid until the next cluster_read_state() or the call's end. */
    struct view view;
    const char *password; /* Password of REPLICATION_USER; "": not generated yet. */
    struct arena arena;
};

/* Look up the database's system user, and become that user. Returns false with errno. */
bool account_switch_to_user(struct instance *in);
/* Become root, or the database user again. Does nothing unless Holdfast runs as root. */
void account_become_root(bool as_root);
const char *account_home(void);

/* Get the newest value of a property, which may have changed since the copy's start. */
uint32_t instance_get_numeric_property(const struct instance *in, const char *name);
const char *instance_get_text_property(struct instance *in, const char *name);
const char **instance_get_list_property(struct instance *in, const char *name);
/* Format a string in the instance's arena; it lives as long as `in->view`. */
#define instance_text(in, ...) arena_printf(&(in)->arena, __VA_ARGS__)
/* Read a small file, and append a NUL; NULL with errno. */
char *instance_read_file(struct instance *in, const char *path);
uint64_t elapsed_ms(uint64_t since_ms);
/* Get the time since a reading of driver_clock_ms(), without the wait for a CPU. Every limit that
 * kills the server counts this. What concerns the other copies counts real time. */
static inline uint64_t counted_ms(uint64_t since_ms)
{
    return driver_clock_ms() - since_ms;
}
/* How long the clock keeps sampling after a sign that the server may hang. */
enum { SUSPICION_MS = 10000 };

#endif
