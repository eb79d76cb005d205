/* Finds programs and files that root would use for a resource, although another user can change
 * them. That user could then become root on the node. These functions read this machine's files,
 * and may block. */
#ifndef HOLDFAST_RESOURCES_ROOT_TRUST_H
#define HOLDFAST_RESOURCES_ROOT_TRUST_H

#include "resources/schema/types.h"

/* Get the first of `path` and its directories, before and after symbolic links, that a user other
 * than root can change; NULL: there is none. */
const char *find_path_open_to_other_users(const char *path, struct arena *a);
/* Describe such a program of the shell command `line`, which root runs for `property`; NULL: it
 * has none. `user_property` names the property that would make another user run the command. */
const char *describe_untrusted_command(const char *property, const char *line,
                                       const char *user_property, struct arena *a);
/* Describe the first such program or file of a resource, with the remedy; NULL: it has none. */
const char *describe_untrusted_file(const struct type *t, const struct value *properties,
                                    struct arena *a);

#endif
