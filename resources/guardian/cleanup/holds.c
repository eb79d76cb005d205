#include "resources/guardian/cleanup/holds.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/os/limit_clock.h"
#include "base/os/pidfd.h"
#include "base/os/reset_mark.h"
#include "resources/guardian/cleanup/address.h"
#include "resources/guardian/cleanup/mount.h"
#include "resources/guardian/cleanup/process.h"
#include "resources/guardian/cleanup/route.h"

/* A cleanup record lies within one page, so a killed process writes all of it or nothing. */
_Static_assert(sizeof(struct hold) == 1024, "other versions read the table");

enum {
    ORDER_BYTES_MAX = 16 << 20,
    TABLE_BYTES = HOLDS_MAX * sizeof(struct hold),
    NOTE_LEASE_END = TABLE_BYTES, /* Offsets in the file. */
    NOTE_TIMELY_STOP = NOTE_LEASE_END + sizeof(uint64_t),
};

/* --------------------------------------------------------------------- files */

/* The directory must be private: a forged cleanup record could get any of our processes killed. */
static char *cleanup_directory_path(void)
{
    return geteuid() == 0 ? xstrdup("/run/holdfast-holds")
                          : xasprintf("/dev/shm/holdfast-holds-%u", (unsigned)geteuid());
}

const char *holds_describe_directory_error(int error, struct arena *a)
{
    char *dir = cleanup_directory_path();
    const char *remedy = error == EROFS   ? "; mount a tmpfs there"
                         : error == EPERM ? "; no other user may own it, or write to it"
                                          : "";
    const char *text = arena_printf(a, "cannot write the resource's cleanup record in %s: %s%s",
                                    dir, strerror(error), remedy);

    free(dir);
    return text;
}

char *ensure_holds_directory(void)
{
    char *dir = cleanup_directory_path();

    if ((mkdir(dir, 0700) == 0 || errno == EEXIST) && file_is_private_directory(dir))
        return dir;
    int error = errno;
    free(dir);
    errno = error;
    return NULL;
}

/* Get the name prefix of one monitor process's cleanup files. It depends on the boot id, since /run
 * of a container outlives a reboot. */
static char *cleanup_file_prefix(const char *dir)
{
    char boot[BOOT_ID_BYTES], *both;
    uint64_t digest;

    boot_id(boot);
    both = xasprintf("%s %s", boot, dir);
    digest = digest_bytes(both, strlen(both));
    free(both);
    return xasprintf("%016" PRIx64 "-", digest);
}

char *holds_file_path(const char *dir, uint64_t id)
{
    char *top = ensure_holds_directory(), *prefix, *path;

    if (top == NULL)
        return NULL;
    prefix = cleanup_file_prefix(dir);
    path = xasprintf("%s/%s%" PRIu64 ".holds", top, prefix, id);
    free(prefix);
    free(top);
    return path;
}

int holds_create_file(const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    /* Allocate the table now, so that removing a record cannot fail for lack of space. */
    int error = fd < 0 ? errno : posix_fallocate(fd, 0, HOLDS_FIRST_ORDER);

    if (error == 0)
        return fd;
    if (fd >= 0) {
        close(fd);
        unlink(path);
    }
    errno = error;
    return -1;
}

char **holds_list_leftover_files(const char *dir)
{
    char *top = cleanup_directory_path(), *prefix = cleanup_file_prefix(dir);
    DIR *list = file_is_private_directory(top) ? opendir(top) : NULL;
    struct bytes paths = BYTES_INIT;
    const struct dirent *entry;
    char *path;

    while (list != NULL && (entry = readdir(list)) != NULL) {
        const char *ending = strrchr(entry->d_name, '.');

        if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0 || ending == NULL ||
            strcmp(ending, ".holds") != 0)
            continue;
        path = xasprintf("%s/%s", top, entry->d_name);
        bytes_append(&paths, &path, sizeof path);
    }
    path = NULL;
    bytes_append(&paths, &path, sizeof path);
    if (list != NULL)
        closedir(list);
    free(prefix);
    free(top);
    return (char **)(void *)paths.data;
}

/* --------------------------------------------------------------------- table */

static void read_cleanup_records(int fd, struct hold table[HOLDS_MAX])
{
    if (pread(fd, table, TABLE_BYTES, 0) != TABLE_BYTES)
        memset(table, 0, TABLE_BYTES); /* The file was never completed. */
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        table[i].path[HOLD_PATH_BYTES - 1] = '\0';
}

static bool write_cleanup_record(int fd, unsigned slot, const struct hold *hold)
{
    return pwrite(fd, hold, sizeof *hold, (off_t)(slot * sizeof *hold)) == sizeof *hold;
}

static void clear_cleanup_record(int fd, unsigned slot)
{
    static const struct hold none;

    write_cleanup_record(fd, slot, &none);
}

static bool cleanup_records_equal(const struct hold *a, const struct hold *b)
{
    return a->kind == b->kind && memcmp(a->reserved, b->reserved, sizeof a->reserved) == 0 &&
           strcmp(a->path, b->path) == 0;
}

bool holds_add(int fd, const struct hold *hold)
{
    struct hold table[HOLDS_MAX];

    read_cleanup_records(fd, table);
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        if (cleanup_records_equal(&table[i], hold))
            return true;
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        if (table[i].kind == HOLD_NONE)
            return write_cleanup_record(fd, i, hold);
    errno = ENOSPC;
    return false;
}

bool holds_record_promoted_role(int fd, uint32_t budget_ms, bool is_granted)
{
    struct hold role;
    unsigned cursor = 0;

    memset(&role, 0, sizeof role);
    role.kind = HOLD_ROLE;
    role.role.budget_ms = budget_ms;
    role.role.is_granted = is_granted;
    return holds_next(fd, HOLD_ROLE, &cursor, NULL) ? write_cleanup_record(fd, cursor - 1, &role)
                                                    : holds_add(fd, &role);
}

void holds_drop(int fd, enum hold_kind kind)
{
    struct hold table[HOLDS_MAX];

    read_cleanup_records(fd, table);
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        if (table[i].kind == kind)
            clear_cleanup_record(fd, i);
}

void holds_drop_one_record(int fd, const struct hold *hold)
{
    struct hold table[HOLDS_MAX];

    read_cleanup_records(fd, table);
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        if (cleanup_records_equal(&table[i], hold))
            clear_cleanup_record(fd, i);
}

bool holds_find(int fd, enum hold_kind kind, struct hold *ret)
{
    unsigned cursor = 0;

    return holds_next(fd, kind, &cursor, ret);
}

bool holds_next(int fd, enum hold_kind kind, unsigned *cursor, struct hold *ret)
{
    struct hold table[HOLDS_MAX];

    read_cleanup_records(fd, table);
    for (unsigned i = *cursor; i < HOLDS_MAX; i++) {
        if (table[i].kind != kind)
            continue;
        if (ret != NULL)
            *ret = table[i];
        *cursor = i + 1;
        return true;
    }
    return false;
}

/* Get the cleanup record that is next to be undone, even if only a newer driver knows its kind. */
static bool find_first_cleanup_record(int fd, struct hold *ret)
{
    struct hold table[HOLDS_MAX];
    const struct hold *first = NULL;

    read_cleanup_records(fd, table);
    for (const struct hold *hold = table; hold < table + HOLDS_MAX; hold++)
        if (hold->kind != HOLD_NONE && (first == NULL || hold->kind < first->kind))
            first = hold;
    if (first != NULL && ret != NULL)
        *ret = *first;
    return first != NULL;
}

bool holds_are_empty(int fd)
{
    return !find_first_cleanup_record(fd, NULL);
}

/* ----------------------------------------------------------------- releasing */

static bool undo_cleanup_record(const struct hold *hold)
{
    switch (hold->kind) {
    case HOLD_PERMIT:
        return unlink(hold->path) == 0 || errno == ENOENT || errno == ENOTDIR;
    case HOLD_PROCESS:
        return hold_process_kill(hold);
    case HOLD_CGROUP:
        return hold_cgroup_kill(hold);
    case HOLD_ADDRESS:
        return hold_address_remove(hold);
    case HOLD_MOUNT:
        return hold_mount_force_unmount(hold);
    default:
        return false;
    }
}

/* Undo the cleanup records of all kinds before `until`, except those that need the driver. */
static bool undo_records_before_kind(int fd, enum hold_kind until, bool drop)
{
    struct hold table[HOLDS_MAX];
    bool all = true;

    read_cleanup_records(fd, table);
    for (unsigned kind = HOLD_NONE + 1; kind < until; kind++) {
        for (unsigned i = 0; i < HOLDS_MAX; i++) {
            if (table[i].kind != kind || kind == HOLD_UNDO || kind == HOLD_ROLE)
                continue;
            bool is_gone = undo_cleanup_record(&table[i]);

            all &= is_gone;
            if (is_gone && drop && kind == HOLD_ADDRESS)
                hold_routes_remove_file(&table[i]);
            if (is_gone && drop)
                clear_cleanup_record(fd, i);
        }
    }
    return all;
}

bool holds_run_all_cleanups(int fd, bool drop)
{
    return undo_records_before_kind(fd, HOLD_KIND_COUNT, drop);
}

void holds_run_nonblocking_cleanups(int fd)
{
    undo_records_before_kind(fd, HOLD_MOUNT, false);
}

void describe_pending_cleanup(int fd, char *text, size_t size)
{
    static const char *const names[HOLD_KIND_COUNT] = {
        [HOLD_PERMIT] = "the file ",
        [HOLD_CGROUP] = "the processes of cgroup ",
        [HOLD_ADDRESS] = "the resource's IP address",
        [HOLD_MOUNT] = "the file system at ",
        [HOLD_UNDO] = "a successful stop action",
        [HOLD_ROLE] = "a successful demote action",
    };
    struct hold hold;

    if (!find_first_cleanup_record(fd, &hold))
        text[0] = '\0';
    else if (hold.kind >= HOLD_KIND_COUNT)
        snprintf(text, size, "an object recorded by a newer version of the driver");
    else if (hold.kind == HOLD_PROCESS)
        snprintf(text, size, "process %d", (int)hold.process.pid);
    else if (hold.kind == HOLD_UNDO && strncmp(hold.path, "/sys/dev/block/", 15) == 0)
        snprintf(text, size, "whatever still uses the disk (see the resource's log)");
    else
        snprintf(text, size, "%s%s", names[hold.kind], hold.kind != HOLD_UNDO ? hold.path : "");
}

/* ---------------------------------------------------------------- suspending */

static bool is_in_recorded_cgroup(const struct hold table[HOLDS_MAX], pid_t pid)
{
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        if (table[i].kind == HOLD_CGROUP && !cgroup_lacks(table[i].path, pid))
            return true;
    return false;
}

static enum freeze_result freeze_or_remove_recorded(const struct hold table[HOLDS_MAX],
                                                    const struct hold *hold)
{
    switch (hold->kind) {
    case HOLD_PERMIT:
        return hold->permit.forbids_suspension != 0 ? FREEZE_FAILED : FREEZE_DONE;
    case HOLD_PROCESS:
        return is_in_recorded_cgroup(table, hold->process.pid) ? FREEZE_DONE : FREEZE_FAILED;
    case HOLD_CGROUP:
        return cgroup_freeze(hold->path);
    case HOLD_ADDRESS:
        return hold_address_remove(hold) ? FREEZE_DONE : FREEZE_FAILED;
    default:
        return hold->kind < HOLD_KIND_COUNT ? FREEZE_DONE : FREEZE_FAILED;
    }
}

enum freeze_result freeze_cgroups_and_remove_ips(int fd)
{
    struct hold table[HOLDS_MAX];
    enum freeze_result all = FREEZE_DONE;

    read_cleanup_records(fd, table);
    for (unsigned i = 0; i < HOLDS_MAX; i++)
        all = freeze_worse(all, freeze_or_remove_recorded(table, &table[i]));
    return all;
}

void holds_signal_and_remove_ips(int fd, int signal_number)
{
    struct hold table[HOLDS_MAX];

    read_cleanup_records(fd, table);
    for (const struct hold *hold = table; hold < table + HOLDS_MAX; hold++) {
        int process = hold->kind == HOLD_PROCESS ? hold_process_open(hold) : -1;

        if (hold->kind == HOLD_ADDRESS)
            hold_address_remove(hold);
        if (process < 0)
            continue;
        pidfd_kill(process, signal_number);
        close(process);
    }
}

bool prevent_thaw_of_cgroups(int fd)
{
    struct hold hold;

    for (unsigned cursor = 0; holds_next(fd, HOLD_CGROUP, &cursor, &hold);)
        if (!cgroup_seal(hold.path))
            return false;
    return true;
}

bool thaw_recorded_cgroups(int fd)
{
    struct hold hold;

    for (unsigned cursor = 0; holds_next(fd, HOLD_CGROUP, &cursor, &hold);)
        if (!cgroup_unseal(hold.path) || !cgroup_thaw(hold.path))
            return false;
    return true;
}

/* ------------------------------------------------------------------ programs */

/* The process group is stored as the open file's owner (fcntl(2)), which nothing else uses. The
 * kernel keeps the group itself there, not its number, so the record never names a later group with
 * the same number. */
void holds_record_program(int fd, pid_t group)
{
    fcntl(fd, F_SETOWN, -group);
}

void holds_kill_program(int fd)
{
    struct f_owner_ex owner;

    if (fcntl(fd, F_GETOWN_EX, &owner) == 0 && owner.type == F_OWNER_PGRP && owner.pid > 1)
        kill(-owner.pid, SIGKILL);
    holds_record_program(fd, 0);
}

/* ------------------------------------------------------ facts about the stop */

static uint64_t read_cleanup_file_field(int fd, off_t offset)
{
    uint64_t note;

    return pread(fd, &note, sizeof note, offset) == sizeof note ? note : 0;
}

static bool write_cleanup_file_field(int fd, off_t offset, uint64_t note)
{
    return pwrite(fd, &note, sizeof note, offset) == sizeof note;
}

void holds_record_lease_expiry(int fd, uint64_t at_ms)
{
    if (holds_lease_expiry_ms(fd) == 0)
        write_cleanup_file_field(fd, NOTE_LEASE_END, at_ms);
}

uint64_t holds_lease_expiry_ms(int fd)
{
    return read_cleanup_file_field(fd, NOTE_LEASE_END);
}

void holds_set_stop_within_budget(int fd, bool runs)
{
    write_cleanup_file_field(fd, NOTE_TIMELY_STOP, runs);
}

bool holds_stop_is_within_budget(int fd)
{
    return read_cleanup_file_field(fd, NOTE_TIMELY_STOP) != 0;
}

/* ------------------------------------------------------ the resource's clock */

void holds_write_clock(int fd, uint64_t position, const struct limit_clock_offset *offset)
{
    ssize_t written = pwrite(fd, offset, sizeof *offset, (off_t)position);

    (void)written; /* The space is allocated. */
}

/* A read may see half of a write, but two equal reads in a row have not. */
void holds_read_clock(int fd, uint64_t position, struct limit_clock_offset *ret)
{
    struct limit_clock_offset before;

    *ret = (struct limit_clock_offset){0};
    do {
        before = *ret;
        if (pread(fd, ret, sizeof *ret, (off_t)position) != sizeof *ret)
            *ret = before = (struct limit_clock_offset){0};
    } while (before.excused_ms != ret->excused_ms || before.due_ms != ret->due_ms);
}

/* ----------------------------------------------------------- driver requests */

bool holds_write_request(int fd, uint64_t offset, const struct bytes *order)
{
    uint64_t len = order->len;

    errno = ENOSPC; /* A short write sets no errno. */
    return pwrite(fd, &len, sizeof len, (off_t)offset) == sizeof len &&
           pwrite(fd, order->data, len, (off_t)(offset + sizeof len)) == (ssize_t)len;
}

uint64_t holds_reserve_request_space(int fd, size_t len)
{
    off_t offset = lseek(fd, 0, SEEK_END);

    errno = offset < HOLDS_FIRST_ORDER
                ? ENOSPC
                : posix_fallocate(fd, offset, (off_t)(sizeof(uint64_t) + len));
    return errno == 0 ? (uint64_t)offset : 0;
}

uint64_t holds_append_request(int fd, const struct bytes *order)
{
    uint64_t offset = holds_reserve_request_space(fd, order->len);

    return offset != 0 && holds_write_request(fd, offset, order) ? offset : 0;
}

bool holds_read_request(int fd, uint64_t offset, struct bytes *ret)
{
    uint64_t len;

    if (pread(fd, &len, sizeof len, (off_t)offset) != sizeof len || len > ORDER_BYTES_MAX ||
        pread(fd, bytes_reserve(ret, len), len, (off_t)(offset + sizeof len)) != (ssize_t)len)
        return false;
    ret->len += len;
    return true;
}
