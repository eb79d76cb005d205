#include "resources/types/postgresql/tablespaces.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"

/* File in DATA.holdfast with a line for each directory. */
#define TABLESPACES_FILE "tablespaces"

static bool has_line(struct instance *in, const char *lines, const char *line)
{
    return strstr(instance_text(in, "\n%s", lines), instance_text(in, "\n%s\n", line)) != NULL;
}

/* Each major version has its own directory below the location of a tablespace. */
static const char *list_directories_in_use(struct instance *in)
{
    const char *lines = "";
    char path[PATH_MAX];
    glob_t found;

    if (glob(instance_text(in, "%s/pg_tblspc/*/PG_%" PRIu64 "_?????????", in->data,
                           in->database.major),
             0, NULL, &found) != 0)
        return lines;
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (realpath(found.gl_pathv[i], path) != NULL)
            lines = instance_text(in, "%s%s\n", lines, path);
    globfree(&found);
    return lines;
}

void tablespaces_remember(struct instance *in)
{
    char *rest = instance_read_file(in, work_path(in, TABLESPACES_FILE));
    const char *lines = list_directories_in_use(in);

    for (const char *path = NULL; (path = strsep(&rest, "\n")) != NULL;)
        if (path[0] == '/' && !has_line(in, lines, path) && access(path, F_OK) == 0)
            lines = instance_text(in, "%s%s\n", lines, path);
    settings_write(in, TABLESPACES_FILE, lines, &(bool){false});
}

/* A clone or a rewind has all tablespaces, and the others belong to a replaced data directory. */
static bool is_restored_as_standby(struct instance *in)
{
    const char *label = instance_read_file(in, instance_text(in, "%s/backup_label", in->data));

    return label != NULL && !has_line(in, label, "LABEL: " CLONE_LABEL) &&
           !has_line(in, label, "BACKUP METHOD: pg_rewind");
}

const char *tablespaces_set_leftovers_aside(struct instance *in)
{
    if (!in->database.is_restored && !is_restored_as_standby(in))
        return NULL;
    char *rest = instance_read_file(in, work_path(in, TABLESPACES_FILE));
    const char *in_use = list_directories_in_use(in);

    for (const char *path = NULL; (path = strsep(&rest, "\n")) != NULL;) {
        if (path[0] != '/' || has_line(in, in_use, path) || access(path, F_OK) != 0)
            continue;
        const char *aside = directory_replaced_name(in, path);

        if (rename(path, aside) != 0)
            return instance_text(in,
                                 "%s has files of the former database, and cannot be renamed (%s): "
                                 "move it aside",
                                 path, strerror(errno));
        driver_log("a tablespace that the backup does not have was moved to %s", aside);
    }
    return NULL;
}
