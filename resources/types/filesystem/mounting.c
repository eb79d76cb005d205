#include "resources/types/filesystem/mounting.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "resources/driver/program.h"
#include "resources/driver/secrets.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/schema/quote.h"

enum {
    FSCK_REPAIRED = 1 | 2, /* Bits of the exit status: fsck(8). */
    FSCK_COULD_NOT_WORK = 8,
    PROGRESS_PAUSE_MS = 250,
};

/* Append the sbin directories, which a daemon's PATH may lack. */
static char *build_search_path(struct driver *d)
{
    const char *path = getenv("PATH");

    return arena_printf(&d->call, "%s:/usr/sbin:/sbin", path != NULL ? path : "/usr/bin:/bin");
}

static const char *const *build_tool_environment(struct driver *d)
{
    const char **all = arena_alloc(&d->call, 2 * sizeof *all);

    all[0] = arena_printf(&d->call, "PATH=%s", build_search_path(d));
    return all;
}

static bool program_is_installed(struct driver *d, const char *program)
{
    for (char *rest = build_search_path(d); rest != NULL;)
        if (access(arena_printf(&d->call, "%s/%s", strsep(&rest, ":"), program), X_OK) == 0)
            return true;
    return false;
}

static bool fsck_is_needed(struct driver *d, const struct source *s)
{
    return driver_number(d, "Fsck") != 0 && filesystem_needs_fsck(s->type) &&
           !list_has(driver_text(d, "Options"), "ro");
}

enum driver_outcome mounting_check_programs(struct driver *d, const struct source *s)
{
    const char *needed = "mount";

    if (!s->is_bind && fsck_is_needed(d, s))
        needed = arena_printf(&d->call, "fsck.%s", s->type);
    /* The kernel needs no mount.nfs helper if Options has the server's address. */
    if (!s->is_bind && filesystem_is_nfs(s->type, s->name) &&
        strstr(driver_text(d, "Options"), "addr=") == NULL)
        needed = "mount.nfs";
    if (program_is_installed(d, needed))
        return DRIVER_DONE;
    return driver_set_answer(DRIVER_NOT_HERE, ERROR_FILE_NOT_FOUND,
                             "this node has no %s: install it", needed);
}

/* Pass on what `e2fsck -C` writes, a line "PASS DONE ALL DEVICE" for each step. Runs in a thread,
 * while the driver waits for e2fsck. */
static void *relay_fsck_progress(void *file)
{
    uint64_t next_ms = 0;
    char line[256];

    while (fgets(line, sizeof line, file) != NULL) {
        unsigned long pass, done, all;

        if (clock_boot_ms() < next_ms || sscanf(line, "%lu %lu %lu", &pass, &done, &all) != 3)
            continue;
        driver_progress(UNLIMITED_MS, "fsck, which is in pass %lu at %lu of %lu", pass, done, all);
        next_ms = clock_boot_ms() + PROGRESS_PAUSE_MS;
    }
    return NULL;
}

/* Run fsck.TYPE directly, not through fsck(8): only a direct child dies with the driver. */
static void run_fsck(struct driver *d, const struct source *s, struct program_result *ret)
{
    const char *argv[] = {arena_printf(&d->call, "fsck.%s", s->type), "-p", s->name, NULL, NULL};
    const struct program fsck = {
        .argv = argv, .environment = build_tool_environment(d), .limit_ms = UNLIMITED_MS};
    FILE *progress = NULL;
    pthread_t thread;
    int ends[2];

    driver_progress(UNLIMITED_MS, "fsck of %s", s->name);
    if (strncmp(s->type, "ext", 3) != 0 || pipe(ends) != 0) {
        program_run(&fsck, ret);
        return;
    }
    progress = fdopen(ends[0], "r");
    bool shows =
        progress != NULL && pthread_create(&thread, NULL, relay_fsck_progress, progress) == 0;
    if (shows) {
        argv[2] = arena_printf(&d->call, "-C%d", ends[1]);
        argv[3] = s->name;
    }
    program_run(&fsck, ret);
    close(ends[1]);
    if (shows)
        pthread_join(thread, NULL);
    if (progress != NULL)
        fclose(progress);
    else
        close(ends[0]);
}

enum driver_outcome mounting_fsck_if_needed(struct driver *d, const struct source *s)
{
    struct program_result r;

    if (!fsck_is_needed(d, s))
        return DRIVER_DONE;
    run_fsck(d, s, &r);
    if (r.status >= 0 && (r.status & ~FSCK_REPAIRED) == 0)
        return DRIVER_DONE;
    if (r.error != 0)
        return driver_set_answer(DRIVER_NOT_HERE, error_from_errno(r.error),
                                 "fsck.%s %s: install it, or set Fsck=off", s->type,
                                 program_describe_result(&r, &d->call));
    if (r.status == FSCK_COULD_NOT_WORK)
        return driver_fail(
            ERROR_FILE_CORRUPT,
            "fsck.%s -p of %s %s: see the resource's log; first check that this node can read the "
            "device, since the file system may be sound, and in use elsewhere by now",
            s->type, driver_text(d, "Device"), program_describe_result(&r, &d->call));
    return driver_fail(ERROR_FILE_CORRUPT,
                       "fsck.%s -p of %s %s: see the resource's log, take the group offline, and "
                       "run fsck manually",
                       s->type, driver_text(d, "Device"), program_describe_result(&r, &d->call));
}

/* Get Options with the directory of the secrets in the place of "{secrets}". */
static char *expand_secrets_in_options(struct driver *d)
{
    static const char word[] = "{secrets}";
    const char *done = "", *rest = driver_text(d, "Options"), *at;

    for (; driver_credentials_dir() != NULL && (at = strstr(rest, word)) != NULL;
         rest = at + strlen(word))
        done = arena_printf(&d->call, "%s%.*s%s", done, (int)(at - rest), rest,
                            driver_credentials_dir());
    return arena_printf(&d->call, "%s%s", done, rest);
}

/* Leave out the mount option "loop": the driver has already attached the image file. */
static const char *strip_loop_option(struct driver *d)
{
    char *rest = expand_secrets_in_options(d);
    const char *options = "defaults", *option;

    if (!list_has(rest, "loop"))
        return rest[0] != '\0' ? rest : options;
    while ((option = strsep(&rest, ",")) != NULL)
        if (strcmp(option, "loop") != 0)
            options = arena_printf(&d->call, "%s,%s", options, option);
    return options;
}

/* An NFS mount gets its own superblock, so a forced unmount aborts no I/O of other mounts. */
static const char *build_mount_options(struct driver *d, const struct source *s)
{
    const char *options = strip_loop_option(d);

    if (s->is_bind || !filesystem_is_nfs(s->type, s->name) || strstr(options, "sharecache") != NULL)
        return options;
    return arena_printf(&d->call, "%s,nosharecache", options);
}

/* Errors of mount's helpers, such as mount.nfs, are about the properties. Any other line is the
 * output of a program that serves the file system. */
static const char *describe_helpers_output(const char *line, struct arena *a)
{
    bool is_public = line[0] == '\0' || text_starts_with(line, "mount.") ||
                     text_starts_with(line, "mount error");

    return is_public ? line : quote_private(line, a);
}

enum driver_outcome mounting_run_mount(struct driver *d, const struct source *s, const char *point)
{
    const char *argv[] = {
        "mount", "-o", build_mount_options(d, s), "--source", s->name, "--target", point, NULL,
        s->type, NULL};
    const struct program mount = {
        .argv = argv, .environment = build_tool_environment(d), .limit_ms = UNLIMITED_MS};
    struct program_result r;

    if (s->type[0] != '\0')
        argv[7] = "-t";
    driver_progress(UNLIMITED_MS, "the mount of %s", s->name);
    program_run(&mount, &r);
    if (r.status == 0)
        return DRIVER_DONE;
    const char *line = program_last_line(&r, "mount: ", &d->call);
    if (line[0] == '\0')
        line = describe_helpers_output(program_last_line(&r, "", &d->call), &d->call);
    return driver_fail(ERROR_RESOURCE_FAILED, "mount of %s %s%s%s", driver_text(d, "Device"),
                       program_describe_result(&r, &d->call), line[0] != '\0' ? ": " : "", line);
}
