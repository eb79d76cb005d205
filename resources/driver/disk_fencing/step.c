#include "resources/driver/disk_fencing/step.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/message.h"
#include "resources/driver/disk_fencing/device_use.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/system_paths.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/reservation.h"
#include "resources/os/reservations/transport.h"
#include "resources/schema/disk_step.h"

enum { USE_POLLS = 10, USE_POLL_MS = 100 }; /* Retries for a busy device: udev may have it. */

struct step {
    const struct value *order;
    uint64_t action;
    const char *directory; /* Sysfs directory of the whole disk; NULL: the disk was not found. */
    const char *use;
    struct disk disk;
    struct disk_holder holder;
    struct disk_keys keys;
    bool is_unsafe;
    struct arena arena;
};

static enum disk_result open_disk(struct step *s)
{
    struct arena *a = &s->arena;
    struct stat file;
    const char *device = value_text_or(s->order, "device", PATH_MAX, "");

    const char *path = machine_resolve_device(device, a);
    if (path == NULL || stat(path, &file) != 0)
        return disk_fail(&s->disk, DISK_INVALID,
                         "there is no device %s. Check the name, and that the disk is attached",
                         device);
    if (!S_ISBLK(file.st_mode))
        return disk_fail(&s->disk, DISK_INVALID, "%s is not a block device", device);
    const char *named = block_directory(file.st_rdev, a),
               **disks = block_underlying_disks(named, a);
    s->directory = disks[0];
    if (block_is_sole_user_of_disk(named, a))
        return disk_open(&s->disk, path);
    if (s->action == DISK_STEP_INSPECT && disks[1] == NULL)
        return disk_open(&s->disk, block_device_path(disks[0], a));
    return disk_fail(&s->disk, DISK_INVALID,
                     "%s is not a whole disk. Name a resource of type `disk` for %s%s instead",
                     device, block_device_path(disks[0], a),
                     disks[1] != NULL ? ", and then for each other disk below it," : "");
}

static const char *wait_for_device_users_to_leave(struct step *s)
{
    const char *use = describe_device_use(s->directory, &s->arena);

    for (unsigned i = 0; use != NULL && i < USE_POLLS; i++) {
        poll(NULL, 0, USE_POLL_MS);
        use = describe_device_use(s->directory, &s->arena);
    }
    return use;
}

static enum disk_result read_holder_and_keys(struct step *s)
{
    enum disk_result result = disk_read_reservation(&s->disk, &s->holder);

    return result == DISK_OK ? disk_read_keys(&s->disk, &s->keys) : result;
}

/* Keep the disk's devices open with O_EXCL until exit. Only the topmost ones allow that. */
static enum disk_result open_devices_exclusively(struct step *s)
{
    struct disk *d = &s->disk;

    if (!value_is_str(value_get(s->order, "id"), d->id))
        return disk_fail(d, DISK_INVALID, "%s now names a different disk. Try again", d->path);
    if (s->use != NULL)
        return disk_fail(d, DISK_INVALID, "%s. Stop that use first", s->use);
    for (const char **one = block_list_above(s->directory, &s->arena); *one != NULL; one++)
        (void)open(block_device_path(*one, &s->arena), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
    /* Flush an earlier run's dirty pages now, while the disk still refuses this node's writes. */
    device_drop_caches(s->directory, &s->arena);
    enum disk_result result = read_holder_and_keys(s);
    if (result != DISK_OK || s->action == DISK_STEP_RELEASE ||
        s->holder.key == value_number(s->order, "holder"))
        return result;
    s->is_unsafe = true;
    return disk_fail(d, DISK_CONFLICT,
                     "%s does not show the last owner's reservation. Check that it is the same "
                     "disk on all nodes, and that no other program reserves it",
                     d->path);
}

static enum disk_result reserve_disk_and_write(struct step *s)
{
    enum disk_result result = disk_take(&s->disk, value_number(s->order, "key"), NULL);

    if (result == DISK_OK)
        result = disk_try_write(&s->disk);
    s->is_unsafe = result == DISK_CONFLICT;
    struct disk copy = s->disk; /* Work on a copy, so that `s->disk.error` is preserved. */
    if (result == DISK_OK)
        s->holder.key = value_number(s->order, "key");
    else
        disk_read_reservation(&copy, &s->holder);
    return result;
}

static enum disk_result verify_write_is_refused(struct step *s)
{
    struct disk *d = &s->disk;
    enum disk_result result = disk_try_write(d);

    if (result != DISK_OK)
        return result == DISK_CONFLICT ? DISK_OK : result;
    s->is_unsafe = true;
    return disk_fail(d, DISK_CONFLICT, "%s accepted a write while another node held it. %s",
                     d->path,
                     disk_reserve_again(d, s->holder) == DISK_OK
                         ? "The two nodes share one initiator: give each its own"
                         : "The storage does not enforce reservations");
}

static enum disk_result release_and_verify(struct step *s)
{
    enum disk_result result = disk_release(&s->disk, value_number(s->order, "holder"));

    if (result == DISK_OK)
        result = read_holder_and_keys(s);
    if (result != DISK_OK || (s->holder.type == 0 && s->keys.count == 0))
        return result;
    return disk_fail(&s->disk, DISK_CONFLICT,
                     "%s has reservation keys again after its release. Find out what uses it",
                     s->disk.path);
}

static enum disk_result run_disk_test_step(struct step *s)
{
    enum disk_result result = open_disk(s);

    if (result == DISK_OK && s->action == DISK_STEP_INSPECT_FOR_TAKE)
        result = disk_check_setup(&s->disk);
    if (result != DISK_OK)
        return result;
    s->use = wait_for_device_users_to_leave(s);
    if (s->action == DISK_STEP_INSPECT || s->action == DISK_STEP_INSPECT_FOR_TAKE)
        return read_holder_and_keys(s);
    if ((result = open_devices_exclusively(s)) != DISK_OK)
        return result;
    switch (s->action) {
    case DISK_STEP_TAKE:
        return reserve_disk_and_write(s);
    case DISK_STEP_LOCKED_OUT:
        return verify_write_is_refused(s);
    case DISK_STEP_RELEASE:
        return release_and_verify(s);
    default:
        return disk_fail(&s->disk, DISK_INVALID, "unknown disk test step. Upgrade this node");
    }
}

static enum disk_place compare_device_with_tested_disk(struct step *s, const struct value *device)
{
    struct arena *a = &s->arena;
    const char *path = device->type == VALUE_STR ? machine_resolve_device(device->str, a) : NULL;
    struct stat file;

    if (s->directory == NULL || path == NULL || stat(path, &file) != 0 || !S_ISBLK(file.st_mode))
        return DISK_PLACE_UNKNOWN;
    for (const char **one = block_underlying_disks(block_directory(file.st_rdev, a), a);
         *one != NULL; one++)
        if (block_device_number(*one, a) == block_device_number(s->directory, a))
            return DISK_PLACE_HERE;
    return DISK_PLACE_ELSEWHERE;
}

static void write_disk_step_result(struct step *s, enum disk_result result, struct sink *to)
{
    const struct value *others = value_get_array(s->order, "others");
    enum disk_step_result failure = s->is_unsafe ? DISK_STEP_UNSAFE : DISK_STEP_FAILED;

    if (result == DISK_UNSUPPORTED)
        failure = DISK_STEP_UNSUPPORTED;
    sink_map(to, 10);
    sink_kv_uint(to, "result", result == DISK_OK ? DISK_STEP_DONE : failure);
    sink_kv_str(to, "error", s->disk.error);
    sink_kv_str(to, "path", s->disk.path);
    sink_kv_str(to, "id", s->disk.id);
    sink_kv_str(to, "use", s->use);
    sink_kv_bool(to, "persists", s->disk.persists);
    sink_kv_bool(to, "cannot_abort", s->disk.cannot_abort);
    sink_kv_uint(to, "holder", s->holder.key);
    sink_kv_array(to, "keys", s->keys.count);
    for (unsigned i = 0; i < s->keys.count; i++)
        sink_uint(to, s->keys.keys[i]);
    sink_kv_array(to, "places", others != NULL ? others->len : 0);
    for (uint32_t i = 0; others != NULL && i < others->len; i++)
        sink_uint(to, compare_device_with_tested_disk(s, &others->items[i]));
}

int disk_step_main(int argc, char **argv)
{
    struct message m;
    struct step s = {0};

    if (argc != 2 || strcmp(argv[1], "step") != 0 ||
        (s.order = standby_read_check_input(&s.arena)) == NULL) {
        fprintf(stderr, "%s: only holdfast-monitor runs this program\n", argv[0]);
        arena_release(&s.arena);
        return 2;
    }
    /* Enforce the time limit here, too: the daemon, which normally does, may have crashed. */
    alarm((unsigned)(value_number(s.order, "limit_ms") / 1000) + 1);
    s.action = value_number(s.order, "action");
    write_disk_step_result(&s, run_disk_test_step(&s), message_begin(&m));
    [[gnu::cleanup(bytes_release)]] struct bytes answer = message_take_bytes(&m);
    bool is_sent = fwrite(answer.data, 1, answer.len, stdout) == answer.len && fflush(stdout) == 0;
    disk_close(&s.disk);
    arena_release(&s.arena);
    return is_sent ? 0 : 1;
}
