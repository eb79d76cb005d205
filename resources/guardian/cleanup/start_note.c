#include "resources/guardian/cleanup/start_note.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/os/reset_mark.h"
#include "base/text.h"
#include "net/msgpack.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/os/logs/rename.h"

enum { NOTE_BYTES_MAX = 4 << 20 };

static const char *parent_of(const char *path, struct arena *a)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? arena_strndup(a, path, (size_t)(slash - path)) : ".";
}

/* A node in a container keeps the kernel's boot id at its restart, but gets another process 1. */
static const char *boot_suffix(struct arena *a)
{
    struct hold init = {0};
    char boot[BOOT_ID_BYTES];

    boot_id(boot);
    hold_process_init(&init, 1);
    const char *both = arena_printf(a, "%s %" PRIu64, boot, init.process.start_ticks);
    return arena_printf(a, "-%016" PRIx64, digest_bytes(both, strlen(both)));
}

const char *start_note_path(const char *dir, uint64_t id, struct arena *a)
{
    return arena_printf(a, "%s/started/%" PRIu64 "%s", dir, id, boot_suffix(a));
}

bool start_note_write(const char *path, const struct bytes *note)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *notes = parent_of(path, &a);

    return (mkdir(notes, 0700) == 0 ? file_sync(parent_of(notes, &a)) : errno == EEXIST) &&
           file_replace(path, note->data, note->len,
                        (struct file_options){.suffix = ".new", .durability = FILE_SYNC_DIRECTORY});
}

void start_note_remove(const char *path)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (unlink(path) == 0)
        (void)file_sync(parent_of(path, &a));
}

const struct value *start_note_read(const char *path, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    const struct value *note;

    if (!file_load(path, 0, NOTE_BYTES_MAX, &encoded) || encoded.len == 0 ||
        msgpack_read(encoded.data, encoded.len, a, &note) != 0)
        note = NULL;
    return note;
}

/* List the notes in `notes` whose names begin with `prefix`, and do not have the suffix `boot`. */
static const char **list_other_boots(const char *notes, const char *prefix, const char *boot,
                                     struct arena *a)
{
    struct dirent **entries = NULL;
    int count = scandir(notes, &entries, NULL, NULL);
    const char **paths = arena_alloc(a, (count > 0 ? (size_t)count + 1 : 1) * sizeof *paths);

    for (int i = 0, found = 0; i < count; i++) {
        const char *name = entries[i]->d_name, *suffix = strchr(name, '-');

        if (suffix != NULL && strchr(name, '.') == NULL && text_starts_with(name, prefix) &&
            strcmp(suffix, boot) != 0)
            paths[found++] = arena_printf(a, "%s/%s", notes, name);
        free(entries[i]);
    }
    free(entries);
    return paths;
}

const char **start_note_list_stale(const char *dir, struct arena *a)
{
    return list_other_boots(arena_printf(a, "%s/started", dir), "", boot_suffix(a), a);
}

static const char **list_stale_beside(const char *path, struct arena *a)
{
    const char *name = basename(path), *boot = strchr(name, '-');

    return list_other_boots(parent_of(path, a), arena_strndup(a, name, (size_t)(boot + 1 - name)),
                            boot, a);
}

/* Wait for the lock of a note. Returns its descriptor, or -1 with errno; ENOENT if the note is gone
 * by then. */
static int lock_note(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return -1;
    while (flock(fd, LOCK_EX) != 0 && errno == EINTR)
        continue;
    if (access(path, F_OK) == 0)
        return fd;
    close(fd);
    errno = ENOENT;
    return -1;
}

bool start_note_has_stale(const char *path)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    return list_stale_beside(path, &a)[0] != NULL;
}

bool start_note_await_stale(const char *path)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool is_left = false;

    for (const char **stale = list_stale_beside(path, &a); *stale != NULL; stale++) {
        int lock = lock_note(*stale);

        is_left |= lock >= 0;
        if (lock >= 0)
            close(lock);
    }
    return is_left;
}

void start_note_remove_stale(const char *path)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    for (const char **stale = list_stale_beside(path, &a); *stale != NULL; stale++) {
        int lock = lock_note(*stale);

        start_note_remove(*stale);
        if (lock >= 0)
            close(lock);
    }
}

int start_note_stop_main(const char *stale_path, start_note_stop stop)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    int lock = lock_note(stale_path), status = STALE_NOTE_SUPERSEDED;

    if (lock < 0 && errno == ENOENT)
        return STALE_NOTE_GONE;
    const struct value *note = lock >= 0 ? start_note_read(stale_path, &a) : NULL;
    const char *dir = parent_of(parent_of(stale_path, &a), &a);
    uint64_t id = value_number(note, "id");

    if (access(start_note_path(dir, id, &a), F_OK) != 0) {
        const char *log = log_find_for_resource(&a, arena_printf(&a, "%s/resources", dir),
                                                value_text(note, "resource"), id);
        const struct stale_note stale = {note, dir, log};
        const char *why = note != NULL ? stop(&stale, &a) : "its note cannot be read";

        if (why == NULL)
            start_note_remove(stale_path);
        else
            puts(why);
        status = why == NULL ? STALE_NOTE_GONE : STALE_NOTE_FAILED;
    }
    if (lock >= 0)
        close(lock);
    return status;
}
