/* The loop of the recorder process. It reads the kernel's queues in batches, and rests between two
 * batches at least as long as it has worked, so it never takes more than half a CPU. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "net/loop_timer.h"
#include "net/msgpack.h"
#include "resources/inspect/recorder/private.h"
#include "resources/os/cgroup.h"
#include "resources/os/process_setup.h"
#include "resources/os/subprocess.h"

enum {
    BATCH_DELAY_MS = 4, /* Short enough to see the arguments of most runs of systemctl. */
    /* When many services start, larger batches leave them more of the CPUs. */
    STARTS_PER_DELAY_MS = 4,
    BATCH_DELAY_MS_MAX = 50,
    CHORES_MS = 1000,
    EXITED_KEPT_MS = 10000,
    MESSAGE_BYTES_MAX = 1 << 20,
    READ_BYTES = 64 << 10,
    POLLS_MAX = 1 + GROUPS_IN_ALL + SOURCES_RINGS_MAX,
};

struct recorder_process {
    struct recording recording;
    struct bytes input;
    uv_poll_t polls[POLLS_MAX], changes, mounts;
    unsigned poll_count;
    struct loop_timer batch, tick, changes_pause;
    uint64_t rest_until_ms, chores_ms, tick_ms;
    uint64_t serial; /* The last one of the daemon. */
    bool is_busy;    /* The daemon has the queues on, or was asked to turn them on. */
};

static void close_all(struct recorder_process *p)
{
    for (unsigned i = 0; i < p->poll_count; i++)
        uv_close((uv_handle_t *)&p->polls[i], NULL);
    if (p->recording.changes.fd >= 0)
        uv_close((uv_handle_t *)&p->changes, NULL);
    uv_close((uv_handle_t *)&p->mounts, NULL);
    uv_close((uv_handle_t *)&p->batch.handle, NULL);
    uv_close((uv_handle_t *)&p->tick.handle, NULL);
    uv_close((uv_handle_t *)&p->changes_pause.handle, NULL);
    if (p->recording.query.process != NULL)
        subprocess_kill(p->recording.query.process);
}

/* -------------------------------------------------------------------- daemon */

static void set_mounts(struct recording *r, const struct value *message)
{
    file_events_set_mounts(&r->events, value_get_array(message, "mounts"));
    arena_release(&r->mounts_arena);
    r->mounts = (struct mount_table){};
    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &r->mounts_arena, &r->mounts);
    mounts_mark_cluster_storage(&r->mounts, value_get_array(message, "skipped"), &r->mounts_arena);
}

static void apply_message(struct recorder_process *p, const struct value *message)
{
    uint64_t serial = value_number(message, "serial");

    if (value_get(message, "mounts") != NULL) {
        set_mounts(&p->recording, message);
        return;
    }
    p->is_busy |= serial > p->serial;
    p->serial = MAX(p->serial, serial);
    windows_apply_message(&p->recording, message);
}

/* Returns false if the daemon is gone. */
static bool read_messages(struct recorder_process *p)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *message;
    size_t used = 0;
    ssize_t n;

    while ((n = recv(SUBPROCESS_PASSED_FD, bytes_reserve(&p->input, READ_BYTES), READ_BYTES,
                     MSG_DONTWAIT)) > 0)
        p->input.len += (size_t)n;
    bool is_open = n < 0 && (errno == EAGAIN || errno == EINTR);

    for (;;) {
        struct msgpack_scan scan = {0};
        enum msgpack_scan_result result =
            msgpack_scan(&scan, p->input.data + used, p->input.len - used, MESSAGE_BYTES_MAX);

        is_open &= result != MSGPACK_SCAN_BAD;
        if (result != MSGPACK_SCAN_DONE)
            break;
        if (msgpack_read(p->input.data + used, scan.position, &a, &message) == 0)
            apply_message(p, message);
        used += scan.position;
    }
    bytes_consume(&p->input, used);
    return is_open;
}

/* ------------------------------------------------------------------- batches */

static void on_tick(void *data);

static void tick_by(struct recorder_process *p, uint64_t due_ms)
{
    uint64_t now_ms = clock_slewed_ms();

    if (due_ms == UINT64_MAX || (loop_timer_is_pending(&p->tick) && p->tick_ms <= due_ms))
        return;
    p->tick_ms = due_ms;
    uv_update_time(&p->recording.loop);
    loop_timer_start(&p->tick, on_tick, due_ms > now_ms ? due_ms - now_ms : 1, 0);
}

/* Read the events first. Their forks and the daemon's word of their start came before them, and so
 * are known when the events are attributed. Returns false if the process is to exit. */
static bool read_batch(struct recorder_process *p, enum source_purpose purpose)
{
    struct recording *r = &p->recording;

    file_events_read(&r->events, r->sources.groups[purpose]);
    lineage_update(&r->lineage, &r->sources);
    if (read_messages(p))
        return true;
    close_all(p);
    return false;
}

/* The last writes of a service come before the word of its end, but maybe after the events that
 * were read just before that word. A full queue holds no more than DRAINS_MAX batches. */
static bool run_writes(struct recorder_process *p)
{
    enum { DRAINS_MAX = 64 };
    struct recording *r = &p->recording;

    for (unsigned i = 0; i < DRAINS_MAX; i++) {
        unsigned ends_before = r->end_count;

        if (!read_batch(p, SOURCE_WRITES))
            return false;
        writes_attribute(r);
        if (r->end_count == 0 || (r->end_count == ends_before && !r->events.is_cut))
            break;
    }
    if (r->end_count > 0)
        windows_remove_ended(r);
    fflush(stdout);
    return true;
}

static bool run_batch(struct recorder_process *p)
{
    struct recording *r = &p->recording;
    uint64_t cpu_ms = clock_cpu_ms();

    if (!read_batch(p, SOURCE_OPENS))
        return false;
    attribute_events(r);
    r->has_unread_opens = r->events.is_cut;
    if (!run_writes(p))
        return false;
    p->rest_until_ms = clock_slewed_ms() + (clock_cpu_ms() - cpu_ms);
    return true;
}

static void on_readable(uv_poll_t *poll, int status, int events);

static void on_batch_due(void *data)
{
    enum { SOON_MS = 250 };
    struct recorder_process *p = data;

    if (!run_batch(p))
        return;
    for (unsigned i = 0; i < p->poll_count; i++)
        uv_poll_start(&p->polls[i], UV_READABLE, on_readable);
    tick_by(p, clock_slewed_ms() + SOON_MS);
}

static void on_readable(uv_poll_t *poll, int, int)
{
    struct recorder_process *p = poll->data;
    uint64_t now_ms = clock_slewed_ms();
    uint64_t delay_ms =
        MIN(BATCH_DELAY_MS + p->recording.starting_count / STARTS_PER_DELAY_MS, BATCH_DELAY_MS_MAX);

    /* The report of a stop may be waiting for an answer to the daemon. */
    if (poll == &p->polls[0] && !run_writes(p))
        return;
    for (unsigned i = 1; i < p->poll_count; i++)
        uv_poll_stop(&p->polls[i]);
    if (loop_timer_is_pending(&p->batch))
        return;
    loop_timer_start(&p->batch, on_batch_due, MAX(p->rest_until_ms, now_ms + delay_ms) - now_ms, 0);
}

static void do_chores(struct recorder_process *p, uint64_t now_ms)
{
    struct recording *r = &p->recording;

    p->chores_ms = now_ms;
    attribution_expire_backlog(r);
    if (r->sources.ring_count == 0)
        lineage_clear(&r->lineage);
    else if (!r->events.is_cut && !r->has_unread_opens)
        lineage_prune(&r->lineage, now_ms - EXITED_KEPT_MS);
    if (p->is_busy)
        puts("alive");
}

static void on_tick(void *data)
{
    struct recorder_process *p = data;
    struct recording *r = &p->recording;
    bool is_open;

    /* A window must not close over unread events, however late this process runs. */
    if (!run_batch(p))
        return;
    uint64_t now_ms = clock_slewed_ms();

    if (now_ms >= p->chores_ms + CHORES_MS)
        do_chores(p, now_ms);
    tick_by(p, windows_advance(r, &is_open));
    tick_by(p, mutes_expire(&r->mutes));
    if (!is_open && p->is_busy)
        printf("idle %" PRIu64 "\n", p->serial);
    p->is_busy &= is_open;
    if (!is_open && r->lineage.is_incomplete && r->sources.ring_count > 0) {
        lineage_clear(&r->lineage);
        writes_note_loss(r);
    }
    fflush(stdout);
}

/* ------------------------------------------------------------------- changes */

static void on_changes(uv_poll_t *poll, int status, int events);

static void on_changes_pause_over(void *data)
{
    struct recorder_process *p = data;

    uv_poll_start(&p->changes, UV_READABLE, on_changes);
}

static void on_changes(uv_poll_t *poll, int, int)
{
    enum { REST_FACTOR = 20 }; /* A busy directory gets a twentieth of a CPU at most. */
    struct recorder_process *p = poll->data;
    struct recording *r = &p->recording;
    uint64_t cpu_ms = clock_cpu_ms();

    changes_read(&r->changes, windows_on_change, r);
    if (r->was_armed && !p->is_busy) {
        p->is_busy = true;
        puts("busy");
        fflush(stdout);
        tick_by(p, clock_slewed_ms());
    }
    r->was_armed = false;
    if ((cpu_ms = clock_cpu_ms() - cpu_ms) > 0) {
        uv_poll_stop(poll);
        loop_timer_start(&p->changes_pause, on_changes_pause_over, cpu_ms * REST_FACTOR, 0);
    }
}

/* ---------------------------------------------------------------------- main */

static void on_mounts_changed(uv_poll_t *, int, int)
{
    puts("mounts");
    fflush(stdout);
}

static void add_poll(struct recorder_process *p, int fd)
{
    uv_poll_t *poll = &p->polls[p->poll_count];

    if (uv_poll_init(&p->recording.loop, poll, fd) != 0)
        return;
    p->poll_count++;
    poll->data = p;
    uv_poll_start(poll, UV_READABLE, on_readable);
}

static void run_loop(struct recorder_process *p, int mount_changes)
{
    struct recording *r = &p->recording;

    uv_loop_init(&r->loop);
    loop_timer_init(&p->batch, &r->loop, p);
    loop_timer_init(&p->tick, &r->loop, p);
    loop_timer_init(&p->changes_pause, &r->loop, p);
    add_poll(p, SUBPROCESS_PASSED_FD);
    for (unsigned i = 0; i < GROUPS_IN_ALL; i++)
        add_poll(p, r->sources.groups[i / GROUP_COUNT][i % GROUP_COUNT]);
    uv_poll_init(&r->loop, &p->mounts, mount_changes);
    uv_poll_start(&p->mounts, UV_PRIORITIZED, on_mounts_changed);
    on_mounts_changed(NULL, 0, 0); /* The daemon's last word may be older than this process. */
    for (unsigned i = 0; i < r->sources.ring_count; i++)
        add_poll(p, r->sources.rings[i]);
    if (r->changes.fd >= 0) {
        uv_poll_init(&r->loop, &p->changes, r->changes.fd);
        p->changes.data = p;
        on_changes_pause_over(p);
    }
    uv_run(&r->loop, UV_RUN_DEFAULT);
    uv_loop_close(&r->loop);
}

int recorder_main(const char *dir)
{
    static struct recorder_process p;
    struct recording *r = &p.recording;
    int mount_changes = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);

    /* A stopped recorder must not keep the queues after the daemon has died. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    signal(SIGPIPE, SIG_IGN);
    self_offer_to_oom_killer();
    r->dir = realpath(dir, NULL);
    self_set_process_title("hf-recorder", NULL);
    if (r->dir == NULL || mount_changes < 0 ||
        !record_sources_receive(SUBPROCESS_PASSED_FD, &r->sources)) {
        fputs("holdfast-monitor: only holdfastd of the same version can start the recorder\n",
              stderr);
        return 2;
    }
    r->records_dir = xasprintf("%s/" OBSERVED_DIRECTORY, r->dir);
    r->cgroups_top = cgroup_mount_point();
    changes_open(&r->changes);
    r->mutes = (struct mutes){.sources = &r->sources, .mounts = &r->mounts};
    run_loop(&p, mount_changes);
    close(mount_changes);
    mutes_clear(&r->mutes);
    windows_release(r);
    attribution_release(r);
    changes_close(&r->changes);
    accounts_release(&r->accounts);
    lineage_clear(&r->lineage);
    file_events_release(&r->events);
    record_sources_close(&r->sources);
    bytes_release(&p.input);
    arena_release(&r->mounts_arena);
    free(r->cgroups_top);
    free(r->records_dir);
    free(r->dir);
    return 0;
}
