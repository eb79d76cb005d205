#include "resources/types/vm/state.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char *const kind_names[STATE_KINDS] = {
    [STATE_RAN] = "ran",       [STATE_SAVING] = "saving", [STATE_SAVED] = "saved",
    [STATE_MOVING] = "moving", [STATE_MOVED] = "moved",
};

struct entry {
    struct state_file file;
    enum state_kind kind;
    struct entry *next;
};

/* Read the name of a file; false if it is none of this guest's. */
static bool parse(const struct state *s, const char *name, struct entry *ret)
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

static bool list(const struct state *s, struct entry **ret)
{
    DIR *folder = opendir(s->folder);
    struct entry *first = NULL, parsed;
    const struct dirent *found;
    int error;

    if (folder == NULL)
        return false;
    while (errno = 0, (found = readdir(folder)) != NULL) {
        if (!parse(s, found->d_name, &parsed))
            continue;
        parsed.file.path = arena_printf(s->arena, "%s/%s", s->folder, found->d_name);
        parsed.next = first;
        first = arena_alloc(s->arena, sizeof *first);
        *first = parsed;
    }
    error = errno;
    closedir(folder);
    errno = error;
    *ret = first;
    return error == 0;
}

static bool sync_path(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC), error;

    if (fd < 0)
        return false;
    error = fsync(fd) == 0 ? 0 : errno;
    close(fd);
    errno = error;
    return error == 0;
}

static bool remove_file(const char *path)
{
    return unlink(path) == 0 || errno == ENOENT;
}

bool state_read(const struct state *s, struct state_files *ret)
{
    struct entry *entries;
    uint64_t ran = 0;

    if (!list(s, &entries))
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

/* The mark comes before the list: of two owners that do this at once, the earlier one sees the
 * later one's mark, or the later one removes what the earlier one has made. */
bool state_use_up(const struct state *s)
{
    const char *ran = state_path(s, STATE_RAN, 0);
    struct entry *entries;

    if (!state_mark(ran) || !sync_path(s->folder) || !list(s, &entries))
        return false;
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        errno = ESTALE;
        if (e->file.token > s->token)
            return false;
    }
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        if (strcmp(e->file.path, ran) != 0 && !remove_file(e->file.path))
            return false;
    }
    return sync_path(s->folder);
}

const char *state_path(const struct state *s, enum state_kind kind, uint64_t ticket)
{
    return arena_printf(s->arena, "%s/%s.%" PRIu64 ".%s%s", s->folder, s->guest, s->token,
                        kind_names[kind],
                        ticket != 0 ? arena_printf(s->arena, "-%" PRIu64, ticket) : "");
}

bool state_mark(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    return fd >= 0 && close(fd) == 0;
}

/* libvirt begins the file with "LibvirtQemudPart", and changes that as its last step. */
bool state_is_complete(const char *path)
{
    static const char complete[] = "LibvirtQemudSave";
    char head[sizeof complete] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool has_head = fd >= 0 && read(fd, head, sizeof head - 1) == sizeof head - 1;

    if (fd >= 0)
        close(fd);
    return has_head && strcmp(head, complete) == 0;
}

bool state_commit(const struct state *s, const char *from, const char *to)
{
    return sync_path(from) && rename(from, to) == 0 && sync_path(s->folder);
}

bool state_abandon(const struct state *s)
{
    struct entry *entries;

    if (!list(s, &entries))
        return false;
    for (const struct entry *e = entries; e != NULL; e = e->next) {
        if (e->file.token == s->token && (e->kind == STATE_SAVING || e->kind == STATE_MOVING) &&
            !remove_file(e->file.path))
            return false;
    }
    return true;
}
