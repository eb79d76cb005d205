#include "node/checks/files/recorder_link.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "net/loop_timer.h"
#include "resources/inspect/recorder/sources.h"
#include "resources/os/subprocess.h"

enum {
    SPAWN_DELAY_MS = 100,
    LINGER_MS = 60000,
    RETRY_MS_MIN = 1000,
    RETRY_MS_MAX = 300000,
    RESEND_MS = 10,
    SILENCE_CHECK_MS = 1000,
    SILENT_CHECKS_MAX = 8,
    UNSENT_BYTES_MAX = 16 << 20,
    END_MS = 2000, /* The longest wait for the last writes of a service. */
    LINE_BYTES_MAX = PATH_MAX + 80,
    COMPLAINT_BYTES_MAX = 400,
};

/* The queues and the socket of one recorder process. They exist before it is started. */
struct session {
    struct recorder_link *link; /* NULL once the session has ended. */
    struct record_sources sources;
    int socket, their_socket, mount_changes;
    struct subprocess *process;
    struct bytes unsent, line;
    bool is_marked, is_on, has_complained;
    unsigned silent_checks;
    uv_work_t closing;
    uv_loop_t *loop;
};

struct recorder_link {
    struct recorder_link_config config;
    struct session *session;
    struct loop_timer spawn, resend, silence, retry, linger, ends;
    struct bytes ending; /* The resources whose `ended` is awaited, as uint64_t. */
    uint64_t serial, retry_ms;
    const char *obstacle;
    bool is_needed, is_impossible, is_closed;
};

/* ------------------------------------------------------------------- ending */

static void close_sources(uv_work_t *work)
{
    struct session *s = work->data;

    record_sources_close(&s->sources);
}

static void free_session(uv_work_t *work, int)
{
    struct session *s = work->data;

    bytes_release(&s->unsent);
    bytes_release(&s->line);
    free(s);
}

/* Close the queues in a thread, since the kernel takes its time. */
static void dispose_of(struct session *s)
{
    s->closing.data = s;
    uv_queue_work(s->loop, &s->closing, close_sources, free_session);
}

static void stop_awaiting_ends(struct recorder_link *l)
{
    size_t len;
    uint64_t *ids = (uint64_t *)(void *)bytes_detach(&l->ending, &len);

    loop_timer_stop(&l->ends);
    for (size_t i = 0; !l->is_closed && i < len / sizeof *ids; i++)
        l->config.ended(ids[i], l->config.data);
    free(ids);
}

static void end_session(struct recorder_link *l)
{
    struct session *s = l->session;

    if (s == NULL)
        return;
    l->session = NULL;
    s->link = NULL;
    loop_timer_stop(&l->spawn);
    loop_timer_stop(&l->resend);
    loop_timer_stop(&l->silence);
    record_sources_turn_off_opens(&s->sources);
    stop_awaiting_ends(l);
    close(s->socket);
    close(s->mount_changes);
    if (s->their_socket >= 0)
        close(s->their_socket);
    if (s->process != NULL)
        subprocess_kill(s->process);
    else
        dispose_of(s);
}

static void on_retry(void *data);

static void retry_later(struct recorder_link *l, const char *obstacle)
{
    l->retry_ms = MIN(MAX(2 * l->retry_ms, RETRY_MS_MIN), RETRY_MS_MAX);
    if (l->retry_ms > RETRY_MS_MIN)
        l->obstacle = obstacle;
    loop_timer_start(&l->retry, on_retry, l->retry_ms, 0);
}

static void fail_session(struct recorder_link *l, const char *what)
{
    if (l->retry_ms == 0)
        log_info("recorder", "the recorder process %s; services are not affected", what);
    end_session(l);
    retry_later(l, "the recorder process keeps failing");
    l->config.interrupted(l->config.data);
}

/* ------------------------------------------------------------------- sending */

static void send_unsent(void *data)
{
    struct recorder_link *l = data;
    struct session *s = l->session;
    ssize_t n = send(s->socket, s->unsent.data, s->unsent.len, MSG_DONTWAIT | MSG_NOSIGNAL);

    if (n > 0)
        bytes_consume(&s->unsent, (size_t)n);
    if (s->unsent.len > UNSENT_BYTES_MAX)
        fail_session(l, "does not read");
    else if (s->unsent.len > 0)
        loop_timer_start(&l->resend, send_unsent, RESEND_MS, 0);
}

void recorder_link_send(struct recorder_link *l, struct message *m)
{
    const struct bytes *encoded = message_bytes(m);

    if (l->session != NULL) {
        bytes_append(&l->session->unsent, encoded->data, encoded->len);
        if (!loop_timer_is_pending(&l->resend))
            send_unsent(l);
    }
    message_release(m);
}

/* -------------------------------------------------------------------- queues */

/* Count checks instead of time, so that a pause of the whole machine is no silence. */
static void check_silence(void *data)
{
    struct recorder_link *l = data;

    if (++l->session->silent_checks > SILENT_CHECKS_MAX)
        fail_session(l, "does not answer");
}

static bool have_mounts_changed(const struct session *s)
{
    return poll(&(struct pollfd){.fd = s->mount_changes, .events = POLLPRI}, 1, 0) > 0;
}

static bool mark_mounts(struct recorder_link *l, bool with_opens)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct record_sources *sources = &l->session->sources;
    struct value points;
    struct mount_table mounts;
    struct message m;

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &a, &mounts))
        return false;
    for (struct mount_entry *e = mounts.entries; e < mounts.entries + mounts.count; e++)
        if (l->config.is_cluster_mount(e, l->config.data))
            e->role = MOUNT_HELD;
    mounts_mark_cluster_storage(&mounts, nullptr, &a);
    if (!record_sources_turn_on(sources, SOURCE_WRITES, &mounts, &a, &points) ||
        (with_opens && !record_sources_turn_on(sources, SOURCE_OPENS, &mounts, &a, &points)))
        return false;
    struct sink *s = message_begin_map(&m);

    l->session->is_marked = true;
    sink_str(s, "mounts");
    sink_value(s, &points);
    sink_kv_array_begin(s, "skipped");
    for (size_t i = 0; i < mounts.count; i++)
        if (mounts.entries[i].role == MOUNT_HELD)
            sink_str(s, mounts.entries[i].point);
    sink_end(s);
    recorder_link_send(l, &m);
    return true;
}

static void expect_sign_of_life(struct recorder_link *l)
{
    l->session->silent_checks = 0;
    loop_timer_start(&l->silence, check_silence, SILENCE_CHECK_MS, SILENCE_CHECK_MS);
}

/* Turn the queues of writes on for all mounts, and if `with_opens` those of opens, too. */
static bool turn_on(struct recorder_link *l, bool with_opens)
{
    struct session *s = l->session;
    bool adds_opens = with_opens && !s->is_on;

    if (!have_mounts_changed(s) && s->is_marked && !adds_opens)
        return true;
    if (!mark_mounts(l, with_opens || s->is_on)) {
        end_session(l);
        l->obstacle = "fanotify cannot watch this node's root file system";
        loop_timer_start(&l->retry, on_retry, RETRY_MS_MAX, 0);
        l->config.interrupted(l->config.data);
    }
    if (l->session == NULL)
        return false;
    if (adds_opens)
        expect_sign_of_life(l);
    s->is_on |= with_opens;
    return true;
}

/* ---------------------------------------------------------------- the process */

static void on_ends_overdue(void *data)
{
    struct recorder_link *l = data;

    log_warn("recorder", "the recorder process is late, so a service's last writes may be unseen");
    expect_sign_of_life(l);
    stop_awaiting_ends(l);
}

static void on_ended(struct recorder_link *l, uint64_t id)
{
    uint64_t *ids = (uint64_t *)(void *)l->ending.data;

    for (size_t i = 0, count = l->ending.len / sizeof id; i < count; i++) {
        if (ids[i] != id)
            continue;
        ids[i] = ids[count - 1];
        l->ending.len -= sizeof id;
        if (count == 1)
            loop_timer_stop(&l->ends);
        else
            loop_timer_start(&l->ends, on_ends_overdue, END_MS, 0);
        l->config.ended(id, l->config.data);
        return;
    }
}

static void on_line(struct recorder_link *l, char *line)
{
    char *rest = line + strcspn(line, " ");

    if (*rest != '\0')
        *rest++ = '\0';
    uint64_t first = strtoull(rest, &rest, 10), second = strtoull(rest, NULL, 10);

    l->session->silent_checks = 0;
    if (!l->session->is_on)
        loop_timer_stop(&l->silence);
    if (strcmp(line, "busy") == 0 || strcmp(line, "mounts") == 0) {
        turn_on(l, line[0] == 'b');
    } else if ((strcmp(line, "data") == 0 || strcmp(line, "gone") == 0) && rest[0] == ' ') {
        l->config.found(first, rest + 1, line[0] == 'd', l->config.data);
    } else if (strcmp(line, "ended") == 0) {
        on_ended(l, first);
    } else if (strcmp(line, "idle") == 0 && first == l->serial) {
        record_sources_turn_off_opens(&l->session->sources);
        l->session->is_on = false;
        loop_timer_stop(&l->silence);
    } else if (strcmp(line, "wrote") == 0 || strcmp(line, "lost") == 0) {
        l->retry_ms = 0;
        l->obstacle = NULL;
        l->config.stored(first, second, line[0] == 'w', l->config.data);
    }
}

static void on_printed(bool is_error, const char *text, size_t len, void *data)
{
    struct session *s = data;

    if (is_error && !s->has_complained)
        log_warn("recorder", "the recorder process says: %.*s", (int)MIN(len, COMPLAINT_BYTES_MAX),
                 text);
    s->has_complained |= is_error;
    for (size_t i = 0; !is_error && i < len && s->link != NULL; i++) {
        if (text[i] != '\n') {
            bytes_append(&s->line, &text[i], s->line.len < LINE_BYTES_MAX);
            continue;
        }
        bytes_append(&s->line, "", 1);
        on_line(s->link, (char *)s->line.data);
        bytes_clear(&s->line);
    }
}

static void on_exit_of_process(int end, void *data)
{
    struct session *s = data;

    s->process = NULL;
    if (s->link != NULL)
        fail_session(s->link, end == SUBPROCESS_NOT_STARTED ? "cannot be started" : "has exited");
    else
        dispose_of(s);
}

static void spawn(void *data)
{
    struct recorder_link *l = data;
    struct session *s = l->session;
    const struct subprocess_plan plan = {
        .args =
            (char *[]){(char *)l->config.program, RECORDER_VERB, (char *)l->config.data_dir, NULL},
        .passed_fd = s->their_socket,
        .timeout_ms = UINT_MAX,
        .printed = on_printed,
        .done = on_exit_of_process,
        .data = s};

    if (!turn_on(l, false))
        return;
    subprocess_start(l->config.loop, &plan, &s->process);
    close(s->their_socket);
    s->their_socket = -1;
}

static bool open_sockets(struct session *s)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
        return false;
    s->socket = pair[0];
    s->their_socket = pair[1];
    s->mount_changes = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    if (s->mount_changes >= 0 && record_sources_send(&s->sources, s->socket))
        return true;
    if (s->mount_changes >= 0)
        close(s->mount_changes);
    close(pair[0]);
    close(pair[1]);
    return false;
}

static void begin_session(struct recorder_link *l)
{
    struct session *s = xcalloc(1, sizeof *s);
    int error = record_sources_open(&s->sources);

    s->loop = l->config.loop;
    if (error == 0 && open_sockets(s)) {
        s->link = l;
        l->session = s;
        loop_timer_start(&l->spawn, spawn, s->sources.ring_count > 0 ? SPAWN_DELAY_MS : 0, 0);
        return;
    }
    if (error == 0)
        dispose_of(s);
    else
        free(s);
    l->is_impossible = error == EPERM || error == EACCES || error == ENOSYS || error == EINVAL;
    if (!l->is_impossible)
        retry_later(l, "the kernel has no resources left for fanotify");
    else if (error == EPERM || error == EACCES)
        l->obstacle = "this node may not use fanotify";
    else
        l->obstacle = "this node's kernel lacks fanotify with file names";
}

static void on_retry(void *data)
{
    struct recorder_link *l = data;

    if (!l->is_needed)
        return;
    begin_session(l);
    if (l->session != NULL)
        l->config.connected(l->config.data);
}

/* ----------------------------------------------------------------- interface */

static void on_linger_over(void *data)
{
    end_session(data);
}

void recorder_link_set_needed(struct recorder_link *l, bool is_needed)
{
    l->is_needed = is_needed;
    if (l->is_closed || l->is_impossible)
        return;
    if (!is_needed) {
        loop_timer_start(&l->linger, on_linger_over, LINGER_MS, 0);
        return;
    }
    loop_timer_stop(&l->linger);
    if (l->session == NULL && !loop_timer_is_pending(&l->retry))
        begin_session(l);
}

static void hurry_spawn(struct recorder_link *l)
{
    if (loop_timer_is_pending(&l->spawn))
        loop_timer_start(&l->spawn, spawn, 0, 0);
}

bool recorder_link_watch(struct recorder_link *l, enum service_kind kind)
{
    if (l->session == NULL || !turn_on(l, service_kind_has_record(kind)))
        return false;
    l->serial += service_kind_has_record(kind);
    if (kind == SERVICE_SCRIPT)
        hurry_spawn(l);
    return true;
}

bool recorder_link_await_end(struct recorder_link *l, uint64_t id)
{
    if (l->session == NULL)
        return false;
    hurry_spawn(l);
    if (l->ending.len == 0)
        loop_timer_start(&l->ends, on_ends_overdue, END_MS, 0);
    bytes_append(&l->ending, &id, sizeof id);
    return true;
}

uint64_t recorder_link_serial(const struct recorder_link *l)
{
    return l->serial;
}

const char *recorder_link_obstacle(const struct recorder_link *l)
{
    return l->obstacle;
}

struct recorder_link *recorder_link_open(const struct recorder_link_config *config)
{
    struct recorder_link *l = xcalloc(1, sizeof *l);
    struct loop_timer *timers[] = {&l->spawn,  &l->resend, &l->silence, &l->retry,
                                   &l->linger, &l->ends,   NULL};

    l->config = *config;
    for (struct loop_timer **t = timers; *t != NULL; t++)
        loop_timer_init(*t, config->loop, l);
    return l;
}

void recorder_link_close(struct recorder_link *l)
{
    struct loop_timer *timers[] = {&l->spawn,  &l->resend, &l->silence, &l->retry,
                                   &l->linger, &l->ends,   NULL};

    l->is_closed = true;
    end_session(l);
    for (struct loop_timer **t = timers; *t != NULL; t++)
        uv_close((uv_handle_t *)&(*t)->handle, NULL);
}

void recorder_link_free(struct recorder_link *l)
{
    free(l);
}
