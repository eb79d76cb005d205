#include "resources/inspect/recorder/sources.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/perf_event.h>
#include <sys/fanotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/driver/claim.h"
#include "resources/os/privileges.h"

enum {
    FAULTS_PER_SAMPLE = 32, /* A child of systemd causes hundreds before it has run a program. */
    FEW_CPUS = 8,
    LARGE_RING_BYTES = 256 << 10,
    SMALL_RING_BYTES = 64 << 10,
    HANDOVER_VERSION = 2, /* An upgrade replaces the recorder's program under a running daemon. */
};

/* ------------------------------------------------------------------- opening */

static size_t map_bytes(const struct record_sources *s)
{
    return (size_t)getpagesize() + s->ring_bytes;
}

static bool add_ring(struct record_sources *s, int fd)
{
    void *map = mmap(NULL, map_bytes(s), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

    if (map == MAP_FAILED) {
        close(fd);
        return false;
    }
    s->rings[s->ring_count] = fd;
    s->maps[s->ring_count++] = map;
    return true;
}

static void close_rings(struct record_sources *s)
{
    for (unsigned i = 0; i < s->ring_count; i++) {
        munmap(s->maps[i], map_bytes(s));
        close(s->rings[i]);
    }
    s->ring_count = 0;
}

static int open_perf_event(const struct record_sources *s, int cpu, bool with_cgroups)
{
    struct perf_event_attr attr = {
        .type = PERF_TYPE_SOFTWARE,
        .size = sizeof attr,
        .config = with_cgroups ? PERF_COUNT_SW_PAGE_FAULTS : PERF_COUNT_SW_DUMMY,
        .sample_period = FAULTS_PER_SAMPLE,
        .sample_type = PERF_SAMPLE_TID | PERF_SAMPLE_TIME | (with_cgroups ? PERF_SAMPLE_CGROUP : 0),
        .disabled = 1,
        .comm = 1,
        .task = 1,
        .cgroup = with_cgroups,
        .sample_id_all = 1,
        .watermark = 1,
        .wakeup_watermark = s->ring_bytes / 4,
        .use_clockid = 1,
        .clockid = CLOCK_BOOTTIME,
    };

    return (int)syscall(SYS_perf_event_open, &attr, -1, cpu, -1, PERF_FLAG_FD_CLOEXEC);
}

/* Open a ring for every CPU that is online, or none: the recorder relies on seeing each fork. */
static void open_rings(struct record_sources *s)
{
    long cpus = sysconf(_SC_NPROCESSORS_CONF);

    s->ring_bytes = cpus <= FEW_CPUS ? LARGE_RING_BYTES : SMALL_RING_BYTES;
    for (int cpu = 0; cpus <= SOURCES_RINGS_MAX && cpu < cpus; cpu++) {
        int fd = open_perf_event(s, cpu, true);

        if (fd < 0 && errno == EINVAL) /* The kernel lacks CONFIG_CGROUP_PERF. */
            fd = open_perf_event(s, cpu, false);
        if (fd < 0 && errno == ENODEV)
            continue;
        if (fd < 0 || !add_ring(s, fd)) {
            close_rings(s);
            return;
        }
    }
}

int record_sources_open(struct record_sources *ret)
{
    const unsigned flags = FAN_CLASS_NOTIF | FAN_CLOEXEC | FAN_NONBLOCK;
    /* With O_NONBLOCK, the kernel does not wait for the holder of a file lease. */
    const unsigned file_flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_LARGEFILE;

    if (!privileges_include(CAP_SYS_ADMIN))
        return EPERM;
    *ret = (struct record_sources){.groups = {{-1, -1}, {-1, -1}}};
    for (unsigned i = 0; i < GROUPS_IN_ALL; i++) {
        unsigned kind = i % GROUP_COUNT;
        int fd = fanotify_init(flags | (kind == GROUP_OF_HANDLES ? FAN_REPORT_DFID_NAME : 0),
                               file_flags);

        if (fd < 0) {
            int error = errno;

            record_sources_close(ret);
            return error;
        }
        ret->groups[i / GROUP_COUNT][kind] = fd;
    }
    open_rings(ret);
    return 0;
}

void record_sources_close(struct record_sources *s)
{
    close_rings(s);
    for (unsigned i = 0; i < GROUPS_IN_ALL; i++)
        if (s->groups[i / GROUP_COUNT][i % GROUP_COUNT] >= 0)
            close(s->groups[i / GROUP_COUNT][i % GROUP_COUNT]);
}

/* --------------------------------------------------------------------- marks */

/* Setting a mark asks the file system for its id, and a suspended ZFS pool may not answer. So only
 * the root's pool counts, without which the node is lost anyway. */
static bool is_in_pool_of_root(const struct mount_table *mounts, const struct mount_entry *m)
{
    const struct mount_entry *root = mount_table_at(mounts, "/");
    size_t len = strcspn(m->source, "/");

    return root != NULL && strcmp(root->type, "zfs") == 0 && strcspn(root->source, "/") == len &&
           strncmp(root->source, m->source, len) == 0;
}

static bool is_local(const struct mount_table *mounts, const struct mount_entry *m)
{
    if (strcmp(m->type, "zfs") == 0)
        return is_in_pool_of_root(mounts, m);
    return name_is_in_list(m->type, "ext2 ext3 ext4 xfs btrfs f2fs tmpfs overlay") &&
           !text_starts_with(m->source, "/dev/drbd");
}

bool path_is_on_local_mounts(const struct mount_table *mounts, const char *path)
{
    for (size_t i = 0; i < mounts->count; i++) {
        const struct mount_entry *m = &mounts->entries[i];

        /* The kernel's first root lies hidden below the real one. */
        if (path_is_within(path, m->point) && !is_local(mounts, m) &&
            strcmp(m->type, "rootfs") != 0)
            return false;
    }
    return true;
}

void mounts_mark_cluster_storage(struct mount_table *mounts, const struct value *points,
                                 struct arena *a)
{
    for (struct mount_entry *m = mounts->entries; m < mounts->entries + mounts->count; m++)
        if (path_is_within_any(m->point, points) ||
            (text_starts_with(m->source, "/dev/") &&
             claim_is_locked(arena_printf(a, CLAIM_MOUNT, m->point))))
            m->role = MOUNT_HELD;
}

static struct value text_value(const char *text)
{
    return (struct value){.type = VALUE_STR, .len = (uint32_t)strlen(text), .str = text};
}

static bool is_worth_marking(const struct mount_table *mounts, const struct mount_entry *m)
{
    /* A handle can only be resolved through a mount that shows the whole file system. */
    if (!is_local(mounts, m) || strcmp(m->root, "/") != 0 || strcmp(m->type, "overlay") == 0)
        return false;
    /* Sessions, units and containers each have a tmpfs of their own, which comes and goes. */
    if (strcmp(m->type, "tmpfs") == 0 &&
        (path_is_within(m->point, "/dev") || text_starts_with(m->point, "/run/") ||
         path_is_within(m->point, "/var/lib/kubelet")))
        return false;
    return m->role == MOUNT_FOREIGN && mount_table_at(mounts, m->point) == m &&
           path_is_on_local_mounts(mounts, m->point);
}

uint64_t source_events(enum source_purpose purpose, enum source_group group)
{
    bool has_names = group == GROUP_OF_HANDLES;

    /* A write through a mapping or with splice() shows only when the file is closed. */
    if (purpose == SOURCE_WRITES)
        return FAN_MODIFY | FAN_CLOSE_WRITE | (has_names ? FAN_MOVED_TO : 0);
    return FAN_OPEN | FAN_OPEN_EXEC | FAN_CLOSE_WRITE | FAN_ONDIR |
           (has_names ? FAN_CREATE | FAN_MOVED_TO : 0);
}

/* Mark the whole file system: a mark on a mount would miss other mount namespaces. */
static bool mark(const struct record_sources *s, enum source_purpose purpose,
                 enum source_group group, const char *point)
{
    return fanotify_mark(s->groups[purpose][group], FAN_MARK_ADD | FAN_MARK_FILESYSTEM,
                         source_events(purpose, group), AT_FDCWD, point) == 0;
}

bool record_sources_turn_on(const struct record_sources *s, enum source_purpose purpose,
                            const struct mount_table *mounts, struct arena *a,
                            struct value *ret_points)
{
    const struct mount_entry *root = mount_table_at(mounts, "/");
    struct value *points = arena_alloc(a, SOURCES_MOUNTS_MAX * sizeof *points);
    unsigned count = 0;

    if (root == NULL || !is_local(mounts, root))
        return false;
    if (strcmp(root->root, "/") == 0 && mark(s, purpose, GROUP_OF_HANDLES, "/"))
        points[count++] = text_value(root->point);
    else if (!mark(s, purpose, GROUP_OF_DESCRIPTORS, "/"))
        return false;
    for (size_t i = 0; i < mounts->count && count < SOURCES_MOUNTS_MAX; i++) {
        const struct mount_entry *m = &mounts->entries[i];
        bool needs_mark = purpose == SOURCE_OPENS || strcmp(m->type, "tmpfs") != 0;

        if (m->device != root->device && is_worth_marking(mounts, m) &&
            (!needs_mark || mark(s, purpose, GROUP_OF_HANDLES, m->point)))
            points[count++] = text_value(m->point);
    }
    *ret_points = (struct value){.type = VALUE_ARRAY, .len = count, .items = points};
    for (unsigned i = 0; i < s->ring_count; i++)
        ioctl(s->rings[i], PERF_EVENT_IOC_ENABLE, 0);
    return true;
}

void record_sources_turn_off_opens(const struct record_sources *s)
{
    for (unsigned i = 0; i < GROUP_COUNT; i++)
        fanotify_mark(s->groups[SOURCE_OPENS][i], FAN_MARK_FLUSH | FAN_MARK_FILESYSTEM, 0, AT_FDCWD,
                      NULL);
}

/* ------------------------------------------------------------------ handover */

struct handover {
    uint32_t version, ring_bytes;
};

union descriptors {
    struct cmsghdr header;
    char space[CMSG_SPACE((GROUPS_IN_ALL + SOURCES_RINGS_MAX) * sizeof(int))];
};

bool record_sources_send(const struct record_sources *s, int socket)
{
    struct handover handover = {HANDOVER_VERSION, s->ring_bytes};
    size_t len = sizeof s->groups + s->ring_count * sizeof(int);
    union descriptors control = {
        .header = {.cmsg_len = CMSG_LEN(len), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
    const struct msghdr message = {.msg_iov = &(struct iovec){&handover, sizeof handover},
                                   .msg_iovlen = 1,
                                   .msg_control = &control,
                                   .msg_controllen = CMSG_SPACE(len)};

    memcpy(control.space + CMSG_LEN(0), s->groups, sizeof s->groups);
    memcpy(control.space + CMSG_LEN(sizeof s->groups), s->rings, s->ring_count * sizeof(int));
    return sendmsg(socket, &message, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof handover;
}

bool record_sources_receive(int socket, struct record_sources *ret)
{
    struct handover handover;
    union descriptors control = {0};
    struct msghdr message = {.msg_iov = &(struct iovec){&handover, sizeof handover},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    int fds[GROUPS_IN_ALL + SOURCES_RINGS_MAX];

    if (recvmsg(socket, &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT) != sizeof handover ||
        handover.version != HANDOVER_VERSION || (message.msg_flags & MSG_CTRUNC) != 0 ||
        control.header.cmsg_len < CMSG_LEN(sizeof ret->groups) ||
        control.header.cmsg_len > CMSG_LEN(sizeof fds))
        return false;
    size_t len = control.header.cmsg_len - CMSG_LEN(0);

    memcpy(fds, control.space + CMSG_LEN(0), len);
    *ret = (struct record_sources){.ring_bytes = handover.ring_bytes};
    memcpy(ret->groups, fds, sizeof ret->groups);
    for (size_t i = GROUPS_IN_ALL; i < len / sizeof(int); i++)
        if (!add_ring(ret, fds[i]))
            return false;
    return true;
}
