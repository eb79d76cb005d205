/* The server that another manager runs in the data directory, or has run there last. These
 * functions only read, and block for a few seconds each. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_OLD_SERVER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_OLD_SERVER_H

#include "resources/types/postgresql/instance.h"
#include "resources/types/postgresql/sql.h"

/* The texts are in the instance's arena. */
struct old_server {
    pid_t pid; /* The postmaster; 0: the server is stopped. */
    uint32_t port;
    const char *socket_directory, *address; /* The first of each; "": none. */
    const char *program;                    /* The program of the last start; "": unknown. */
    const char *const *options;             /* The arguments of the last start. */
    bool is_holdfasts;                      /* Holdfast has made that start. */
    struct session session;                 /* A superuser's session, if `is_logged_in`. */
    bool is_logged_in;
};

struct old_server old_server_find(struct instance *in);
/* Log in to the running server as a superuser, with no more than the database's user has: its
 * identity, and its ~/.pgpass. Returns NULL, or why the driver's kind of login has failed. */
const char *old_server_log_in(struct instance *in, struct old_server *old);
/* Run a query in that session. If it fails, print that `subject` is unchecked, and return NULL. */
const struct session *old_server_query(struct instance *in, struct old_server *old,
                                       const char *query, const char *subject);
/* Get the value that the files and the last command line give a setting; NULL: unknown. */
const char *old_server_setting(struct instance *in, const struct old_server *old, const char *name);
/* Have PostgreSQL compute a setting for a start with `options`, in base units; NULL: unknown. */
const char *setting_for_options(struct instance *in, const char *const *options, const char *name);

#endif
