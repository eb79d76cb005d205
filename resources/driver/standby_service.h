/* The deeper standby checks of a service that runs a program of this node: whether the program can
 * be loaded, and whether its files are usable.
 *
 * An expired certificate or a read-only directory may be harmless, since the service may not use
 * the one, or not write to the other. So a check whose input has `observe` only prints what it
 * sees, and the daemon compares that with what the owner sees (node/checks/standby_compare.h):
 *
 *   seen=KEY VALUE TEXT
 *
 * KEY, in hexadecimal, identifies the subject on all nodes. TEXT is empty unless VALUE, a decimal
 * number, may be a fault. TEXT quotes nothing from the service's configuration files.
 *
 * These functions block, and do their work in a child that has become the service's user. */
#ifndef HOLDFAST_RESOURCES_STANDBY_SERVICE_H
#define HOLDFAST_RESOURCES_STANDBY_SERVICE_H

#include <sys/types.h>

#include "base/value.h"

#define STANDBY_SEEN "seen="
/* A TEXT with this beginning is only a notice: each node may build its own image. */
#define STANDBY_OTHER_IMAGE "the group's owner has another image under the name "

/* All pointers are borrowed. Lists end with NULL. All members but `question` may be NULL. */
struct standby_service {
    const struct value *question;
    const char *user, *group;                /* Empty: those of Holdfast. */
    const char *const *supplementary_groups; /* In addition to those of `user`. */
    /* The name of the program or unit. /etc/NAME.conf and /etc/NAME/NAME.conf are its default
     * configuration. */
    const char *name;
    const char *const *arguments;         /* Texts that may contain the paths of its files. */
    const char *const *environment;       /* Each NAME=VALUE. */
    const char *const *environment_files; /* The path of an optional file begins with "-". */
    const char *working_directory;
    const char *const *managed_directories; /* A start creates these, and sets their owner. */
    const char *data_user;                  /* Owns the service's data; NULL: `user`. */
    bool may_prepare; /* A start may first create or mount files, or change their permissions. */
    bool has_earlier_commands; /* The service's user may first create directories. */
};

/* Describe why the dynamic loader cannot load `program` or its interpreter, in the arena; NULL if
 * it can, if that is unknown, or if the check is not thorough. No code of the program runs. */
const char *standby_check_libraries(const struct standby_service *s, const char *program,
                                    struct arena *a);
/* Print the observations to standard output, if the check's input has `observe`. */
void standby_observe_service(const struct standby_service *s);
/* Print one observation, for a service that runs no program of this node. Does not fork. */
void standby_print_observation(const char *subject, uint64_t value, const char *text);
/* Return whether the service's arguments or configuration files contain `text`. Unlike the
 * functions above, this reads the files as the caller's user. */
bool standby_service_mentions(const struct standby_service *s, const char *text);

/* Note in `s` what the shell command `line` may do before it runs the service's program. */
void standby_allow_for_earlier_commands(struct standby_service *s, const char *line);
/* Return whether a check may run or load `real_path`, which has no symbolic links, with the rights
 * of `uid`. Root runs nothing that another user could change or replace. */
bool standby_may_run_as(uid_t uid, const char *real_path);
/* Take on the service's user and groups permanently. Call it only after a fork. */
bool standby_become_service_user(const struct standby_service *s);
/* Add the service's variables to this process's environment, permanently. */
void standby_load_service_environment(const struct standby_service *s);

#endif
