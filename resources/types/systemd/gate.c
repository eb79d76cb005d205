#include "resources/types/systemd/gate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <systemd/sd-login.h>
#include <unistd.h>

#include "resources/driver/secrets.h"

#define PERMITS "/run/holdfast-permits"
#define DROP_IN "zz-holdfast.conf" /* Drop-ins apply in the order of their names. */

static const char *permit_path(struct driver *d, const char *unit, const char *ending)
{
    return arena_printf(&d->call, PERMITS "/%s.%s", unit, ending);
}

static const char *drop_in_folder(const char *unit, struct arena *a)
{
    return arena_printf(a, "/run/systemd/system/%s.d", unit);
}

const char *gate_node_unit(struct arena *a)
{
    const char *name = "";
    char *unit = NULL;

    if (sd_pid_get_unit(0, &unit) >= 0 && strcmp(strrchr(unit, '.'), ".service") == 0)
        name = arena_printf(a, "%s", unit);
    free(unit);
    return name;
}

bool gate_reserve(struct driver *d, const char *unit)
{
    int fd;

    if (mkdir(PERMITS, 0755) != 0 && errno != EEXIST)
        return false;
    fd = open(permit_path(d, unit, "lock"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return true; /* The descriptor stays open until the process ends. */
    close(fd);
    return false;
}

static bool file_has(const char *path, const char *text, struct arena *a)
{
    char *found = arena_alloc(a, strlen(text) + 1);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -1 : read(fd, found, strlen(text) + 1);

    if (fd >= 0)
        close(fd);
    return len == (ssize_t)strlen(text) && memcmp(found, text, (size_t)len) == 0;
}

static bool file_write(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    bool written = fd >= 0 && dprintf(fd, "%s", text) == (int)strlen(text);

    if (fd >= 0)
        close(fd);
    return written;
}

/* Get the lines that have systemd copy the secrets into the unit's own $CREDENTIALS_DIRECTORY. */
static const char *credential_lines(struct driver *d)
{
    const char *lines = "";

    for (const char **item = driver_strings(d, "Secrets"); *item != NULL; item++) {
        int len = (int)strcspn(*item, "=");

        lines = arena_printf(&d->call, "%sLoadCredential=%.*s:%s/%.*s\n", lines, len, *item,
                             driver_credentials(), len, *item);
    }
    return lines;
}

bool gate_install(struct driver *d, const char *unit)
{
    const char *folder = drop_in_folder(unit, &d->call);
    const char *path = arena_printf(&d->call, "%s/" DROP_IN, folder);
    const char *draft = arena_printf(&d->call, "%s.new", path);
    /* Before= has systemd stop Holdfast first at a shutdown, and Holdfast then moves the group. */
    const char *text =
        arena_printf(&d->call,
                     "# Holdfast starts and stops this unit: see `holdfast resource list`.\n"
                     "# To release it, remove this file and run `systemctl daemon-reload`.\n"
                     "[Unit]\n"
                     "AssertPathExists=" PERMITS "/%%n.start\n"
                     "Before=%s\n"
                     "[Service]\n"
                     "Restart=no\n"
                     "RestartForceExitStatus=\n"
                     "StandardInput=file:" PERMITS "/%%n.exec\n%s",
                     gate_node_unit(&d->call), credential_lines(d));

    if (file_has(path, text, &d->call))
        return true;
    return (mkdir(folder, 0755) == 0 || errno == EEXIST) && file_write(draft, text) &&
           rename(draft, path) == 0;
}

bool gate_is_loaded(const struct service *s, struct arena *a)
{
    const char *path = arena_printf(a, "%s/" DROP_IN, drop_in_folder(s->id, a));

    for (const char **loaded = s->drop_in_paths; *loaded != NULL; loaded++)
        if (strcmp(*loaded, path) == 0)
            return strcmp(s->standard_input, "file") == 0;
    return false;
}

static bool hold_permit(struct driver *d, const char *path)
{
    struct hold hold = {.kind = HOLD_PERMIT};

    snprintf(hold.path, sizeof hold.path, "%s", path);
    return holds_take(d->holds, &hold);
}

bool gate_open(struct driver *d, const char *unit)
{
    const char *start = permit_path(d, unit, "start");

    return hold_permit(d, start) && hold_permit(d, permit_path(d, unit, "exec")) &&
           gate_allow_commands(d, unit) && file_write(start, "");
}

bool gate_close(struct driver *d, const char *unit)
{
    return unlink(permit_path(d, unit, "start")) == 0 || errno == ENOENT;
}

bool gate_allow_commands(struct driver *d, const char *unit)
{
    return symlink("/dev/null", permit_path(d, unit, "exec")) == 0 || errno == EEXIST;
}
