#include "resources/os/reservations/commands.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "resources/os/reservations/transport.h"

enum disk_result disk_fail(struct disk *d, enum disk_result result, const char *format, ...)
{
    char text[DISK_ERROR_BYTES];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    memcpy(d->error, text, strlen(text) + 1);
    return result;
}

const char *disk_action_name(enum disk_action action)
{
    static const char *const names[] = {
        [DISK_REPLACE_KEY] = "update a key",
        [DISK_RESERVE] = "reserve the disk",
        [DISK_CLEAR] = "clear the reservation",
        [DISK_PREEMPT] = "preempt a key",
        [DISK_PREEMPT_ABORT] = "preempt a key",
        [DISK_REGISTER] = "register a key",
        [DISK_READ_HOLDER] = "read the reservation",
        [DISK_READ_KEYS] = "read the keys",
        [DISK_EMPTY_WRITE] = "write",
        [DISK_FLUSH] = "flush its cache",
        [DISK_READ_SIZE] = "read its size",
    };

    return names[action];
}

bool disk_keys_contain(const struct disk_keys *keys, uint64_t key)
{
    for (unsigned i = 0; i < keys->count; i++)
        if (keys->keys[i] == key)
            return true;
    return false;
}

bool disk_keys_add(struct disk_keys *keys, uint64_t key)
{
    if (disk_keys_contain(keys, key)) {
        keys->has_repeats = true;
        return true;
    }
    if (keys->count == DISK_KEYS_MAX)
        return false;
    keys->keys[keys->count++] = key;
    return true;
}

static unsigned find_paths(struct disk *d)
{
    unsigned count = d->multipath ? d->transport->find_paths(d) : 1;

    if (count == 0)
        disk_fail(d, DISK_UNAVAILABLE, DISK_NO_PATH, d->path);
    return count;
}

/* Try each path until the command succeeds. Repeating a command is safe, as each names the keys
 * that it expects. A reservation conflict may concern only one unregistered path. */
static enum disk_result send_on_any_path(struct disk *d, struct disk_command command)
{
    enum disk_result result = DISK_UNAVAILABLE;
    bool conflict = false;

    for (unsigned path = 0, count = find_paths(d); path < count; path++) {
        if (command.keys != NULL)
            command.keys->count = 0;
        result = d->transport->send(d, path, &command);
        if (result == DISK_OK || result == DISK_UNSUPPORTED)
            return result;
        conflict |= result == DISK_CONFLICT;
    }
    return conflict ? DISK_CONFLICT : result;
}

/* Some SCSI targets announce persistence through power loss (APTPL), and then refuse it. */
static enum disk_result send_registration(struct disk *d, unsigned path,
                                          struct disk_command command)
{
    enum disk_result result = d->transport->send(d, path, &command);

    if (result != DISK_UNSUPPORTED || !d->persists)
        return result;
    d->persists = false;
    return d->transport->send(d, path, &command);
}

enum disk_result disk_read_reservation(struct disk *d, struct disk_holder *ret)
{
    return send_on_any_path(d, (struct disk_command){.action = DISK_READ_HOLDER, .holder = ret});
}

enum disk_result disk_read_keys(struct disk *d, struct disk_keys *ret)
{
    ret->has_repeats = false;
    return send_on_any_path(d, (struct disk_command){.action = DISK_READ_KEYS, .keys = ret});
}

enum disk_result disk_register(struct disk *d, uint64_t key)
{
    return send_registration(d, 0, (struct disk_command){.action = DISK_REGISTER, .other = key});
}

enum disk_result disk_replace_key(struct disk *d, uint64_t from, uint64_t to)
{
    struct disk_command command = {.action = DISK_REPLACE_KEY, .key = from, .other = to};
    enum disk_result result = DISK_UNAVAILABLE;

    for (unsigned path = 0, count = find_paths(d); path < count; path++) {
        enum disk_result one = send_registration(d, path, command);

        if (one != DISK_UNAVAILABLE && result != DISK_CONFLICT)
            result = one;
    }
    return result;
}

enum disk_result disk_unregister(struct disk *d, uint64_t key)
{
    enum disk_result result = disk_replace_key(d, key, 0);

    return result == DISK_CONFLICT ? DISK_OK : result;
}

/* Send a command that needs a registered key. The Linux target (LIO) answers RESERVE and CLEAR on
 * an unregistered path with "communication failure", not with a conflict. To detect that case,
 * replace the key with the same key, which conflicts if the path is unregistered. */
static enum disk_result send_and_detect_lost_key(struct disk *d, struct disk_command command)
{
    enum disk_result result = send_on_any_path(d, command);
    struct disk copy = *d; /* Probe on a copy, so that `d->error` is preserved. */

    if (result == DISK_UNAVAILABLE && (d->multipath || command.action == DISK_CLEAR) &&
        disk_replace_key(&copy, command.key, command.key) == DISK_CONFLICT)
        return disk_fail(d, DISK_CONFLICT, "%s no longer has this node's key", d->path);
    return result;
}

enum disk_result disk_reserve(struct disk *d, uint64_t key)
{
    return send_and_detect_lost_key(
        d, (struct disk_command){.action = DISK_RESERVE, .key = key, .type = disk_type(d)});
}

enum disk_result disk_reserve_again(struct disk *d, struct disk_holder holder)
{
    return send_and_detect_lost_key(
        d, (struct disk_command){.action = DISK_RESERVE, .key = holder.key, .type = holder.type});
}

enum disk_result disk_preempt(struct disk *d, uint64_t key, uint64_t victim)
{
    struct disk_command command = {
        .action = DISK_PREEMPT_ABORT, .key = key, .other = victim, .type = disk_type(d)};

    /* A node that preempts its own key does not abort its own commands. */
    if (!d->cannot_abort && victim != key) {
        enum disk_result result = send_on_any_path(d, command);

        if (result != DISK_UNSUPPORTED)
            return result;
        d->cannot_abort = true;
    }
    command.action = DISK_PREEMPT;
    return send_on_any_path(d, command);
}

/* Register again, since the preempt unregisters all paths but one. That also tells multipathd that
 * the key is valid: version 0.14 gives up on a key that has lost some of its registrations. */
enum disk_result disk_preempt_own_key(struct disk *d, uint64_t key)
{
    enum disk_result result = disk_preempt(d, key, key);

    return result == DISK_OK && disk_type(d) == DISK_TYPE_REGISTRANTS ? disk_register(d, key)
                                                                      : result;
}

enum disk_result disk_probe_write(struct disk *d, bool flushes)
{
    const struct disk_command write = {.action = DISK_EMPTY_WRITE}, flush = {.action = DISK_FLUSH};

    for (unsigned path = 0, count = d->nvme ? 0 : find_paths(d); path < count; path++)
        if (d->transport->send(d, path, &write) == DISK_CONFLICT ||
            (flushes && d->transport->send(d, path, &flush) == DISK_CONFLICT))
            return DISK_CONFLICT;
    return DISK_OK;
}

enum disk_result disk_clear_all_keys(struct disk *d, uint64_t key)
{
    return send_and_detect_lost_key(d, (struct disk_command){.action = DISK_CLEAR, .key = key});
}
