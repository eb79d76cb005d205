/* The configuration with which the server runs. It is in DATA.holdfast:
 *
 *   postgresql.conf  Holdfast's defaults, a copy of the node's own files, and the property Settings
 *   role.conf        whom the server follows, and which standbys its commits wait for
 *   pg_hba.conf      Holdfast's own rules, the property Access, and a copy of the node's own file
 *   started.conf     the last postgresql.conf with which the server has started
 *   refused.conf     the last one with which it has not
 *   pgpass            the password of REPLICATION_USER
 *
 * Invariant: the server has accepted what these files hold. It ignores a whole reload if any file
 * has an error, so a saved typing error in an included file would keep a standby from being fenced.
 *
 * A function that returns a text returns NULL, or else what is wrong. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SETTINGS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SETTINGS_H

#include "resources/types/postgresql/instance.h"

/* A setting such as max_connections, which a standby needs at least as high as its primary. */
struct limit {
    const char *name;
    const char *label; /* The setting's label in the output of pg_controldata. */
    uint64_t preset;
};
enum { LIMIT_COUNT = 5 };
extern const struct limit settings_limits[LIMIT_COUNT];

/* Bring postgresql.conf up to date, unless the server's parser refuses the new text. Sets
 * *ret_changed if the server must reload. */
const char *settings_update(struct instance *in, bool *ret_changed);
/* Get the text that pg_hba.conf should have. Only a running server can check it. */
const char *settings_hba_text(struct instance *in);
/* Write a file in DATA.holdfast if its text differs, and in that case set *ret_changed. */
const char *settings_write(struct instance *in, const char *name, const char *text,
                           bool *ret_changed);
/* Get the text of role.conf for a standby that follows `conninfo`, which may be "". */
const char *settings_standby_conf(struct instance *in, const char *conninfo);
const char *settings_primary_conf(struct instance *in, struct standbys setting);
/* Write all configuration files for a start, and get the server's command line in *ret. */
const char *settings_prepare_start(struct instance *in, const char *role, const char *const **ret);

/* Record whether the started server has answered. Some settings pass the parser and still prevent a
 * start, such as a missing library; the next start then uses the last good postgresql.conf. */
void settings_record_start_result(struct instance *in, bool has_answered);

/* Get the connection string for REPLICATION_USER at the node of `copy`, and keep pgpass current. */
const char *settings_conninfo(struct instance *in, const struct copy *copy, uint32_t timeout_ms);

#endif
