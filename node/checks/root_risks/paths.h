/* Finds out whether a user other than root can change a file, or the path to it. These functions
 * read this machine's files, and may block. Any thread. Results are in the arena. */
#ifndef HOLDFAST_NODE_CHECKS_ROOT_RISKS_PATHS_H
#define HOLDFAST_NODE_CHECKS_ROOT_RISKS_PATHS_H

#include "base/value.h"

/* What only root may be able to change. */
enum path_demand {
    DEMAND_PATH,    /* Where the path leads. The file itself may belong to anybody. */
    DEMAND_CONTENT, /* Also what the file or directory contains, even if it is missing now. */
    DEMAND_PROGRAM, /* The same, for a file that root runs. */
};

struct exposure {
    const char *path;     /* What root uses. */
    const char *writable; /* The last file or directory on its way that another user can change. */
    bool is_program;
};

/* Follow `path` and its symbolic links as the kernel does. NULL: it is safe, or not absolute. */
const struct exposure *find_exposed_path(const char *path, enum path_demand demand,
                                         struct arena *a);
/* The same for an environment file. After a "-" it is optional, so its absence raises no other
 * alarm: then nobody else must be able to create it either. */
const struct exposure *find_exposed_environment_file(const char *item, enum path_demand demand,
                                                     struct arena *a);
/* Get the text of a regular file of at most 1 MiB; "" for anything else. */
char *read_configuration_file(const char *path, struct arena *a);
/* Return whether the setting `user` means root, as an empty one does. Pure. */
bool user_is_root(const char *user);

#endif
