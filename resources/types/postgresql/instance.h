/* The state of the driver of one copy, which all files of the driver share. A driver may be
 * replaced at any time, so nothing here is needed for safety that the cluster or a file does not
 * have, too.
 *
 * The driver has the effective user of the database, so that root never follows a symbolic link of
 * that user. Only calls of the daemon and new processes begin as root. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_INSTANCE_H
#define HOLDFAST_RESOURCES_POSTGRESQL_INSTANCE_H

#include <limits.h>

#include "resources/driver/driver.h"
#include "resources/types/postgresql/rules.h"

/* The role of the database with which copies connect to each other. */
#define REPLICATION_USER "holdfast_replication"

enum topic { TOPIC_REPLICATION, TOPIC_HEALTH, TOPIC_SETTINGS, TOPIC_DATA };

/* What the data directory holds. All is 0 if it has no usable database. */
struct database {
    uint64_t system, major, lineage, timeline;
    bool is_standby;
};

struct instance {
    struct driver *d;
    const char *user;
    const char *data; /* The data directory. */
    const char *work; /* DATA.holdfast, for Holdfast's own files. */
    char bin[PATH_MAX];
    struct database database;
    struct copy_report report;
    bool is_behind; /* See FITNESS_BEHIND. */
    bool is_busy;   /* Something is about to change: poll again soon. */

    /* These are valid from cluster_read() until the next, or the end of the call. */
    struct view view;
    const char *password; /* "": the cluster has none yet. */
    struct arena arena;
};

/* Look the user up, and become it. Returns false with errno. */
bool account_switch_to_user(struct instance *in);
/* Become root, or the user again. Does nothing if the monitor does not run as root. */
void account_become_root(bool as_root);
const char *account_home(void);

/* Get the newest value of a property that is a number. */
uint32_t instance_number(const struct instance *in, const char *name);
/* Format a text that lives as long as `in->view`. */
#define instance_text(in, ...) arena_printf(&(in)->arena, __VA_ARGS__)
/* Read a small file, and append a NUL; NULL with errno. */
char *instance_read(struct instance *in, const char *path);
/* Get the time since `since_ms`, by clock_boot_ms(). */
uint64_t elapsed_ms(uint64_t since_ms);

#endif
