/* Finds the paths that a service's arguments and configuration files name. It knows no program's
 * syntax: a path is a word that begins with a slash, or ends like the name of a certificate. Lines
 * that begin with `include` are followed. Blocks, and opens only regular files. */
#ifndef HOLDFAST_RESOURCES_STANDBY_PATHS_H
#define HOLDFAST_RESOURCES_STANDBY_PATHS_H

#include "resources/driver/standby_service.h"

struct named_path {
    const char *path;
    const char *file; /* The configuration file that names `path`; NULL: an argument does. */
    unsigned line;
    const char *keyword; /* The word before the path; ">" after a shell's redirection. */
};

/* Either function may be NULL. Their arguments live as long as the arena. */
struct path_visitor {
    void (*path)(const struct named_path *p, void *data);
    void (*text)(const char *text, void *data); /* Gets each argument and each line. */
    void *data;
};

/* Visit a bounded number of files, and none below the group's mount points. */
void standby_visit_paths(const struct standby_service *s, const struct path_visitor *visitor,
                         struct arena *a);
/* Get the contents of a regular text file of at most 256 KiB, in the arena; NULL if it is none. */
char *standby_read_text_file(const char *path, struct arena *a);

#endif
