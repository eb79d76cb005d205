/* What the deeper standby checks need to act as a service of this node. These functions block. */
#ifndef HOLDFAST_RESOURCES_STANDBY_SERVICE_H
#define HOLDFAST_RESOURCES_STANDBY_SERVICE_H

#include <sys/types.h>

#include "base/value.h"

/* All pointers are borrowed. Lists end with NULL. All members but `question` may be NULL. */
struct standby_service {
    const struct value *question;
    const char *user, *group;                /* Empty: those of Holdfast. */
    const char *const *supplementary_groups; /* In addition to those of `user`. */
    const char *const *environment;          /* Each NAME=VALUE. */
    const char *const *environment_files;    /* The path of an optional file begins with "-". */
    const char *working_directory;
    const char *const *managed_directories; /* A start creates these, and sets their owner. */
    bool may_prepare; /* A start may first create or mount files, or change their permissions. */
};

/* Describe why the dynamic loader cannot load `program` or its interpreter, in the arena; NULL if
 * it can, if that is unknown, or if the check is not thorough. No code of the program runs. */
const char *standby_check_libraries(const struct standby_service *s, const char *program,
                                    struct arena *a);
/* Return whether a check may run or load `real_path`, which has no symbolic links, with the rights
 * of `uid`. Root runs nothing that another user could change or replace. */
bool standby_may_run_as(uid_t uid, const char *real_path);
/* Take on the service's user and groups permanently. Call it only after a fork. */
bool standby_become_service_user(const struct standby_service *s);
/* Add the service's variables to this process's environment, permanently. */
void standby_load_service_environment(const struct standby_service *s);

#endif
