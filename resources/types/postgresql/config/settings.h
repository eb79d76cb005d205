/* The configuration with which the server runs. It is in DATA.holdfast:
 *
 *   postgresql.conf  Holdfast's defaults, a copy of the node's own files, and the property Settings
 *   role.conf        whom the server follows, and which standbys its commits wait for
 *   pg_hba.conf      who may connect: access.h
 *   pg_ident.conf    which users of the system may connect as which role: access.h
 *   superuser        the role as which the driver logs in: access.h
 *   login.conf       where the server has its sockets (sockets.h), and its pg_ident.conf
 *   retention.conf   how much WAL the slots may keep: retention.h
 *   capture.conf     what failover slots need: capture.h
 *   archive.conf     delays the archiving of a new timeline: archive.h
 *   spool.conf       keeps the server from overwriting WAL that the archive lacks: spool.h
 *   started.conf     the last postgresql.conf with which the server has started or worked
 *   refused.conf     the last one with which it has not started
 *   pgpass           the password of REPLICATION_USER
 *
 * Invariant: the server has accepted what these files hold. It ignores a whole reload if any file
 * has an error, so a saved typing error in an included file would keep a standby from being fenced.
 *
 * A function that returns a text returns NULL, or else what is wrong. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SETTINGS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SETTINGS_H

#include "resources/types/postgresql/instance.h"

#define SETTINGS_HEADING \
    "# Holdfast writes this file. Change the resource's properties, or the node's own file.\n"

#define SPOOL_SETTINGS "spool.conf"

enum { FAILOVER_SLOTS_MAJOR = 17 }; /* The first version of PostgreSQL that has them. */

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
/* Write a file in DATA.holdfast if its text differs, and in that case set *ret_changed. */
const char *settings_write(struct instance *in, const char *name, const char *text,
                           bool *ret_changed);
/* Get the value of a setting in the property Settings; NULL if it is not there. */
const char *settings_given_value(struct instance *in, const char *name);
/* Get the value that ALTER SYSTEM has given a setting; NULL: none. */
const char *settings_altered_value(struct instance *in, const char *name);
/* Get the value that ALTER SYSTEM, Settings or the node's files give a setting; NULL: none. */
const char *settings_configured_value(struct instance *in, const char *name);
/* Return whether the server archives as a standby, too. */
bool settings_archive_always(struct instance *in);
/* Get the value that the server's last command line has given a setting for the driver's login;
 * NULL: none. */
const char *settings_value_at_start(struct instance *in, const char *name);
/* Get the user's restore_command; "": there is none. The server has it only while it needs the
 * archive, so that no failover waits for a repository that is slow or away. */
const char *settings_restore_command(struct instance *in);
/* Get a restore_command that fetches no file of a timeline after `timeline`; "": there is none. The
 * archive may have such timelines, as from the trial of a restore, and a server would follow them.
 */
const char *settings_restore_command_up_to(struct instance *in, uint64_t timeline);
/* Return whether the files of a prepared recovery name a point at which it is to end. */
bool settings_have_recovery_target(struct instance *in);

/* Where a standby gets WAL from. A zeroed struct stands for nowhere. */
struct upstream {
    const char *conninfo, *slot;
    bool uses_archive;
};
/* Get the text of role.conf. */
const char *settings_standby_conf(struct instance *in, struct upstream upstream);
const char *settings_primary_conf(struct instance *in, struct standbys setting);
/* Write all configuration files for a start, and get the server's command line in *ret. */
const char *settings_prepare_start(struct instance *in, const char *role, const char *const **ret);

/* Record whether the started server has answered. Some settings pass the parser and still prevent a
 * start, such as a missing library; the next start then uses the last good postgresql.conf. */
void settings_record_start_result(struct instance *in, bool has_answered);
/* Give the refused configuration another try: the data, which is now repaired, may have been what
 * kept the server from starting. */
void settings_forget_refusal(struct instance *in);
/* Record that the running server works with postgresql.conf, so that a failed start undoes no
 * setting that a reload has put in force. `held`: lines with the present values of the settings
 * that wait for a restart. A text counts at the second call in a row, when its reload is over. */
void settings_record_reload(struct instance *in, const char *held);

#endif
