#include "resources/inspect/recorder/lineage.h"

#include <assert.h>
#include <linux/perf_event.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "base/os/process.h"
#include "base/text.h"
#include "resources/guardian/exec.h"
#include "resources/os/cgroup.h"

#define GUARDIAN_NAME "hf-guardian"

enum {
    PROCESSES_MAX = 100000,
    CGROUPS_MAX = 20000,
    GENERATIONS_MAX = 64,
    ENVIRONMENT_BYTES_MAX = 64 << 10,
    NS_PER_MS = 1000000,
};

struct created_cgroup {
    uint64_t id;
    UT_hash_handle hh;
    char path[];
};

/* --------------------------------------------------------------------- table */

static struct lineage_process *find_known(const struct lineage *l, pid_t pid)
{
    struct lineage_process *p;

    HASH_FIND(hh, l->processes, &pid, sizeof pid, p);
    return p;
}

static void remove_process(struct lineage *l, struct lineage_process *p)
{
    assert((p == l->processes) == (p->hh.prev == NULL));
    HASH_DEL(l->processes, p);
    free(p->cgroup);
    free(p);
}

static struct descent descent_of_child(const struct lineage_process *parent, uint64_t forked_ms)
{
    if (parent == NULL)
        return (struct descent){0};
    struct descent d =
        parent->is_guardian ? (struct descent){.guardian = parent->pid} : parent->descent;

    if (d.guardian != 0 && d.depth < DEPTH_BEYOND && ++d.depth < DEPTH_BEYOND)
        d.branch_ms[d.depth] = forked_ms;
    return d;
}

static struct lineage_process *add_process(struct lineage *l, pid_t pid,
                                           const struct lineage_process *parent, uint64_t forked_ms)
{
    struct lineage_process *p = xcalloc(1, sizeof *p), *former = find_known(l, pid);

    p->pid = pid;
    p->serial = ++l->last_serial;
    p->parent = parent != NULL ? parent->pid : 0;
    p->descent = descent_of_child(parent, forked_ms);
    p->forked_ms = forked_ms;
    if (former != NULL)
        remove_process(l, former);
    HASH_ADD(hh, l->processes, pid, sizeof p->pid, p);
    return p;
}

void lineage_prune(struct lineage *l, uint64_t before_ms)
{
    struct lineage_process *p, *next;

    HASH_ITER(hh, l->processes, p, next)
    if (p->exited_ms != 0 && p->exited_ms < before_ms)
        remove_process(l, p);
}

void lineage_clear(struct lineage *l)
{
    struct lineage_process *p, *next;
    struct created_cgroup *c = l->cgroups;

    HASH_ITER(hh, l->processes, p, next)
    remove_process(l, p);
    HASH_CLEAR(hh, l->cgroups);
    while (c != NULL) {
        struct created_cgroup *following = c->hh.next;

        free(c);
        c = following;
    }
    l->is_incomplete = false;
}

/* ---------------------------------------------------------------- from /proc */

static bool has_name(pid_t pid, const char *name)
{
    char path[32], found[32];

    snprintf(path, sizeof path, "/proc/%d/comm", (int)pid);
    return file_read_line(path, found, sizeof found) && strcmp(found, name) == 0;
}

static bool is_health_check(pid_t pid)
{
    [[gnu::cleanup(bytes_release)]] struct bytes variables = BYTES_INIT;
    char path[32];

    snprintf(path, sizeof path, "/proc/%d/environ", (int)pid);
    (void)file_load(path, 0, ENVIRONMENT_BYTES_MAX, &variables);
    bool is_check = variables.len > 0 && memmem(variables.data, variables.len, EXEC_CHECK_VARIABLE,
                                                sizeof EXEC_CHECK_VARIABLE) != NULL;

    return is_check || has_name(pid, EXEC_CHECK_NAME);
}

static bool is_driver(pid_t pid)
{
    char path[32], words[PATH_MAX + 16];

    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    ssize_t len = file_read_prefix(path, words, sizeof words);

    return len > (ssize_t)strlen(words) && strstr(words, "/drivers/") != NULL &&
           name_is_in_list(words + strlen(words) + 1, "serve clean-up control");
}

static struct lineage_process *find_within(struct lineage *l, pid_t pid, unsigned generations)
{
    struct lineage_process *p = find_known(l, pid);
    struct process_stat status;

    if (p != NULL || pid <= 0 || generations == 0 || !process_stat(pid, &status))
        return p;
    const struct lineage_process *parent = find_within(l, status.parent, generations - 1);

    p = add_process(l, pid, parent, status.start_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK));
    if (parent == NULL || !parent->is_guardian)
        p->is_guardian = has_name(pid, GUARDIAN_NAME);
    else if (is_health_check(pid))
        p->descent.is_check = true;
    /* A guardian adopts the daemons that its service has started. Its own child has its name until
     * that child runs a program. */
    else if (!has_name(pid, GUARDIAN_NAME) && !is_driver(pid))
        p->descent = (struct descent){.guardian = parent->pid, .depth = DEPTH_BEYOND};
    return p;
}

struct lineage_process *lineage_find(struct lineage *l, pid_t pid)
{
    return find_within(l, pid, GENERATIONS_MAX);
}

/* ------------------------------------------------------------------- cgroups */

const char *lineage_find_cgroup(struct lineage *l, struct lineage_process *p)
{
    if (p->cgroup != NULL)
        return p->cgroup;
    struct lineage_process *parent = find_known(l, p->parent);
    char *path = p->exited_ms == 0 ? cgroup_path_of(p->pid) : NULL;

    if (path == NULL && parent != NULL && p->was_seen_forking && parent->serial < p->serial)
        path = xstrdup(lineage_find_cgroup(l, parent));
    /* A child of systemd leaves init.scope before it runs a unit's command. */
    if (path != NULL && strcmp(strrchr(path, '/'), "/init.scope") != 0)
        p->cgroup = path;
    else
        free(path);
    return p->cgroup;
}

/* The kernel reports a new cgroup by its path from the machine's root cgroup. In a cgroup
 * namespace, systemd's slices lie some levels below that, and no process outside of it is visible.
 */
static const char *path_in_own_namespace(const char *path)
{
    static const ino_t first_namespace = 0xeffffffb;
    const char *own = NULL;
    struct stat status;

    if (stat("/proc/self/ns/cgroup", &status) != 0 || status.st_ino == first_namespace)
        return path;
    for (const char *at = path; (at = strstr(at, "/system.slice/")) != NULL; at++)
        own = at;
    return own;
}

static void add_cgroup(struct lineage *l, uint64_t id, const char *reported)
{
    bool may_be_service =
        strstr(reported, ".service") != NULL || strstr(reported, "/docker") != NULL;
    const char *path = may_be_service ? path_in_own_namespace(reported) : NULL;

    if (path == NULL)
        return;
    struct created_cgroup *c = xcalloc(1, sizeof *c + strlen(path) + 1);

    c->id = id;
    memcpy(c->path, path, strlen(path));
    HASH_ADD(hh, l->cgroups, id, sizeof c->id, c);
}

/* ------------------------------------------------------ the kernel's records */

/* The layouts are those of perf_event_open(2), for the attributes in sources.c. */
struct kernel_record {
    struct perf_event_header header;
    union {
        struct {
            int32_t pid, parent, thread, parent_thread;
        } task;
        struct {
            int32_t pid, thread;
            char name[16];
        } comm;
        struct {
            int32_t pid, thread;
            uint64_t ns, cgroup;
        } sample;
        struct {
            uint64_t id;
            char path[PATH_MAX];
        } cgroup;
    };
};

struct timed_record {
    uint64_t ns;
    const struct kernel_record *record; /* Only the first `header.size` bytes exist. */
};

static void apply_fork(struct lineage *l, const struct kernel_record *r, uint64_t ms)
{
    if (r->task.pid <= 0 || r->task.pid != r->task.thread)
        return;
    add_process(l, r->task.pid, lineage_find(l, r->task.parent), ms)->was_seen_forking = true;
}

static void apply_record(struct lineage *l, const struct kernel_record *r, uint64_t ms)
{
    struct lineage_process *p;
    struct created_cgroup *c;

    switch (r->header.type) {
    case PERF_RECORD_FORK:
        apply_fork(l, r, ms);
        break;
    case PERF_RECORD_EXIT:
        if (r->task.pid == r->task.thread && (p = find_known(l, r->task.pid)) != NULL)
            p->exited_ms = ms;
        break;
    case PERF_RECORD_COMM:
        if ((p = find_known(l, r->comm.pid)) == NULL)
            break;
        p->is_guardian |= strcmp(r->comm.name, GUARDIAN_NAME) == 0;
        p->descent.is_check |= strcmp(r->comm.name, EXEC_CHECK_NAME) == 0;
        break;
    case PERF_RECORD_CGROUP:
        add_cgroup(l, r->cgroup.id, r->cgroup.path);
        break;
    case PERF_RECORD_SAMPLE:
        HASH_FIND(hh, l->cgroups, &r->sample.cgroup, sizeof r->sample.cgroup, c);
        if (c != NULL && (p = find_known(l, r->sample.pid)) != NULL && p->cgroup == NULL)
            p->cgroup = xstrdup(c->path);
        break;
    case PERF_RECORD_LOST:
        l->is_incomplete = true;
        break;
    default:
        break;
    }
}

static void copy_from_ring(const uint8_t *ring, size_t ring_bytes, uint64_t from, void *to,
                           size_t len)
{
    size_t at = from % ring_bytes, first = len < ring_bytes - at ? len : ring_bytes - at;

    memcpy(to, ring + at, first);
    memcpy((uint8_t *)to + first, ring, len - first);
}

/* Take the records up to `until_ns`. Later ones stay: their predecessors on another CPU may not
 * have been taken. */
static void take_records(struct perf_event_mmap_page *page, uint64_t until_ns, struct arena *a,
                         struct bytes *all)
{
    const uint8_t *ring = (const uint8_t *)page + page->data_offset;
    uint64_t head = __atomic_load_n(&page->data_head, __ATOMIC_ACQUIRE), tail = page->data_tail;
    struct perf_event_header header;

    for (; tail < head; tail += header.size) {
        struct timed_record timed;

        copy_from_ring(ring, page->data_size, tail, &header, sizeof header);
        size_t time_at = header.type == PERF_RECORD_SAMPLE
                             ? offsetof(struct kernel_record, sample.ns)
                             : header.size - sizeof timed.ns;

        copy_from_ring(ring, page->data_size, tail + time_at, &timed.ns, sizeof timed.ns);
        if (timed.ns > until_ns)
            break;
        void *copy = arena_alloc(a, header.size);

        copy_from_ring(ring, page->data_size, tail, copy, header.size);
        timed.record = copy;
        bytes_append(all, &timed, sizeof timed);
    }
    __atomic_store_n(&page->data_tail, tail, __ATOMIC_RELEASE);
}

static int compare_times(const void *one, const void *other)
{
    uint64_t a = ((const struct timed_record *)one)->ns,
             b = ((const struct timed_record *)other)->ns;

    return (a > b) - (a < b);
}

void lineage_update(struct lineage *l, const struct record_sources *sources)
{
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct timespec now;

    if (HASH_COUNT(l->processes) > PROCESSES_MAX || HASH_COUNT(l->cgroups) >= CGROUPS_MAX) {
        lineage_clear(l);
        l->is_incomplete = true;
    }
    l->is_incomplete |= sources->ring_count == 0;
    clock_gettime(CLOCK_BOOTTIME, &now);
    for (unsigned i = 0; i < sources->ring_count; i++)
        take_records(sources->maps[i],
                     (uint64_t)now.tv_sec * 1000 * NS_PER_MS + (uint64_t)now.tv_nsec, &a, &all);
    struct timed_record *records = (struct timed_record *)(void *)all.data;
    size_t count = all.len / sizeof *records;

    if (count > 0)
        qsort(records, count, sizeof *records, compare_times);
    for (size_t i = 0; i < count; i++)
        apply_record(l, records[i].record, records[i].ns / NS_PER_MS);
}
