#include "resources/types/vm/state.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"

enum { NOTE_BYTES_MAX = 4096 };

static const char *const kind_names[STATE_KINDS] = {
    [STATE_RAN] = "ran",       [STATE_STOPPING] = "stopping", [STATE_RESUMING] = "resuming",
    [STATE_SAVING] = "saving", [STATE_SAVED] = "saved",       [STATE_ASIDE] = "aside",
    [STATE_DISKS] = "disks",   [STATE_MOVING] = "moving",     [STATE_MOVED] = "moved",
};

struct entry {
    struct state_file file;
    enum state_kind kind;
    struct entry *next;
};

/* Parse the name of a state file; false if the file does not belong to this guest. */
static bool parse_file_name(const struct state *s, const char *name, struct entry *ret)
{
    size_t len = strlen(s->guest);
    char *at;

    if (strncmp(name, s->guest, len) != 0 || name[len] != '.' ||
        !isdigit((unsigned char)name[len + 1]))
        return false;
    *ret = (struct entry){.file.token = strtoull(name + len + 1, &at, 10)};
    if (*at++ != '.')
        return false;
    len = strcspn(at, "-");
    while (ret->kind < STATE_KINDS &&
           (strlen(kind_names[ret->kind]) != len || memcmp(at, kind_names[ret->kind], len) != 0))
        ret->kind++;
    at += len;
    if (*at == '-' && ret->kind >= STATE_MOVING)
        ret->file.ticket = strtoull(at + 1, &at, 10);
    return ret->kind < STATE_KINDS && *at == '\0';
}

static bool list_state_files(const struct state *s, struct entry **ret)
{
    DIR *dir = opendir(s->dir);
    struct entry *first = NULL, parsed;
    const struct dirent *found;
    int error;

    if (dir == NULL)
        return false;
    while (errno = 0, (found = readdir(dir)) != NULL) {
        if (!parse_file_name(s, found->d_name, &parsed))
            continue;
        parsed.file.path = arena_printf(s->arena, "%s/%s", s->dir, found->d_name);
        parsed.next = first;
        first = arena_alloc(s->arena, sizeof *first);
        *first = parsed;
    }
    error = errno;
    closedir(dir);
    errno = error;
    *ret = first;
    return error == 0;
}

static bool create_marker(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    return fd >= 0 && close(fd) == 0;
}

static bool remove_file(const char *path)
{
    return unlink(path) == 0 || errno == ENOENT;
}

bool state_read_files(const struct state *s, struct state_files *ret)
{
    struct entry *entries;
    uint64_t ran = 0;

    if (!list_state_files(s, &entries))
        return false;
    *ret = (struct state_files){0};
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        if (e->kind == STATE_RAN && e->file.token > ran)
            ran = e->file.token;
        if (e->file.token > s->token)
            ret->later = e->file.path;
    }
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        if (e->file.token >= ran && e->file.token >= ret->newest[e->kind].token)
            ret->newest[e->kind] = e->file;
    }
    return true;
}

/* Create the `ran` marker before listing the files: of two owners that do this at once, the earlier
 * one sees the later one's marker, or the later one removes the earlier one's files. */
bool state_mark_guest_running(const struct state *s, const char *note)
{
    const char *ran = state_path(s, STATE_RAN, 0);
    struct entry *entries;

    if (!create_marker(ran) || !file_sync(s->dir) || !list_state_files(s, &entries))
        return false;
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        errno = ESTALE;
        if (e->file.token > s->token)
            return false;
    }
    state_write_marker_text(ran, note);
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        bool stays =
            e->file.token == s->token &&
            (e->kind == STATE_RAN || e->kind == STATE_STOPPING || e->kind == STATE_RESUMING);

        if (!stays && !remove_file(e->file.path))
            return false;
    }
    return file_sync(s->dir);
}

bool state_set_marker(const struct state *s, enum state_kind kind)
{
    return create_marker(state_path(s, kind, 0)) && file_sync(s->dir);
}

bool state_clear_marker(const struct state *s, enum state_kind kind)
{
    return remove_file(state_path(s, kind, 0));
}

const char *state_path(const struct state *s, enum state_kind kind, uint64_t ticket)
{
    return arena_printf(s->arena, "%s/%s.%" PRIu64 ".%s%s", s->dir, s->guest, s->token,
                        kind_names[kind],
                        ticket != 0 ? arena_printf(s->arena, "-%" PRIu64, ticket) : "");
}

bool state_write_marker_text(const char *path, const char *note)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    bool written = fd >= 0 && dprintf(fd, "%s", note) >= 0;

    return fd >= 0 && close(fd) == 0 && written;
}

const char *state_read_marker_text(const struct state *s, const char *path)
{
    int fd = path != NULL ? open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
    char note[NOTE_BYTES_MAX];
    ssize_t len;

    if (fd < 0)
        return "";
    len = read(fd, note, sizeof note);
    close(fd);
    return len > 0 ? arena_strndup(s->arena, note, (size_t)len) : "";
}

/* libvirt begins the file with "LibvirtQemudPart", and changes that as its last step. */
bool state_save_is_complete(const char *path)
{
    static const char complete[] = "LibvirtQemudSave";
    char head[sizeof complete];

    return file_read_prefix(path, head, sizeof head) > 0 && strcmp(head, complete) == 0;
}

bool state_sync_and_rename(const struct state *s, const char *from, const char *to)
{
    return file_sync(from) && rename(from, to) == 0 && file_sync(s->dir);
}

bool remove_partial_saved_state(const struct state *s)
{
    struct entry *entries;

    if (!list_state_files(s, &entries))
        return false;
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        if (e->file.token == s->token && (e->kind == STATE_SAVING || e->kind == STATE_MOVING) &&
            !remove_file(e->file.path))
            return false;
    }
    return true;
}
