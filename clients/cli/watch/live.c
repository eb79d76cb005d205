#include "clients/cli/watch/live.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/call/connect.h"
#include "clients/cli/output/output.h"
#include "clients/cli/watch/feed.h"
#include "clients/cli/watch/keys.h"
#include "clients/cli/watch/query_worker.h"
#include "clients/cli/watch/screen.h"

enum {
    TICK_MS = 1000,      /* Redraw interval, to update times such as "4 s ago". */
    SEQUENCE_MS = 100,   /* All bytes of one keypress arrive within this time. */
    WHY_PAUSE_MS = 1000, /* Shortest interval between refreshes of the `why` view. */
};

/* cluster.risk has its own worker process, so that a slow forecast never delays the overview. */
enum { WORKER_OVERVIEW, WORKER_RISK, WORKER_WHY, WORKER_COUNT };

enum exit_cause { EXIT_NOT_YET, EXIT_REQUESTED, EXIT_TIMEOUT, EXIT_NO_WORKER };

struct live {
    struct cli *cli;
    struct terminal *terminal;
    struct screen screen;
    struct query_worker workers[WORKER_COUNT];
    const struct value *first; /* The overview to show until the worker process sends one. */
    uint64_t answered_ms;      /* When the displayed overview was received from the node. */
    bool why_is_old;
    uint64_t why_asked_ms;
    uint8_t typed[256]; /* Keyboard input that is not a complete keypress yet. */
    size_t typed_len;
    uint64_t typed_ms;
    enum exit_cause exit_cause;
    int signal; /* The signal that asked to exit; 0: none. */
};

static struct page current_page(const struct live *l)
{
    const struct value *latest = l->workers[WORKER_OVERVIEW].latest,
                       *risk = l->workers[WORKER_RISK].latest;
    struct page p = {.overview = value_get_map(latest, "answer"),
                     .since_answer_ms = clock_boot_ms() - l->answered_ms,
                     .live = true};
    const char *risk_lost;

    if (p.overview == NULL)
        p.overview = l->first;
    value_get_str(latest, "lost", SIZE_MAX, &p.lost);
    if (!value_get_str(risk, "lost", SIZE_MAX, &risk_lost))
        p.risk = value_get_map(risk, "answer");
    return p;
}

static void copy_terminal_size(struct live *l)
{
    l->screen.columns = l->terminal->columns;
    l->screen.rows = l->terminal->rows;
}

static void draw_screen(struct live *l)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct page p = current_page(l);

    copy_terminal_size(l);
    struct sheet frame = screen_render_frame(&l->screen, &p, &a);
    terminal_draw_frame(l->terminal, &frame, l->cli->io->colour ? PAINT_COLOUR : PAINT_NO_COLOUR,
                        l->screen.selected);
}

static void start_why_query(struct live *l)
{
    const struct value *latest = l->workers[WORKER_OVERVIEW].latest;
    struct why_question q = {l->screen.why.kind, l->screen.why.name,
                             latest != NULL ? (unsigned)value_number(latest, "address")
                                            : l->cli->asked};

    l->why_is_old = false;
    l->why_asked_ms = clock_boot_ms();
    if (!query_worker_start(&l->workers[WORKER_WHY], l->cli, run_why_query_in_worker, &q))
        l->screen.why.text = "Cannot start a process to query the cluster.";
}

/* Handle the complete keys in the input; with `final`, also an incomplete escape sequence. */
static void handle_typed_keys(struct live *l, bool final)
{
    uint32_t key;
    size_t len;

    while (l->typed_len > 0 && l->exit_cause == EXIT_NOT_YET &&
           (len = key_read(l->typed, l->typed_len, final, &key)) > 0) {
        struct page p = current_page(l);

        l->typed_len -= len;
        memmove(l->typed, l->typed + len, l->typed_len);
        if (key == KEY_REDRAW)
            terminal_invalidate_screen(l->terminal);
        enum screen_action action = screen_handle_key(&l->screen, &p, key);
        if (action == SCREEN_QUITS)
            l->exit_cause = EXIT_REQUESTED;
        else if (action == SCREEN_ASKS_WHY)
            start_why_query(l);
    }
}

static void read_keys(struct live *l)
{
    assert(l->typed_len <= sizeof l->typed);
    ssize_t n = read(l->terminal->in, l->typed + l->typed_len, sizeof l->typed - l->typed_len);

    if (n == 0 || (n < 0 && errno != EINTR && errno != EAGAIN))
        l->exit_cause = EXIT_REQUESTED; /* The terminal is gone. */
    l->typed_len += n > 0 ? (size_t)n : 0;
    l->typed_ms = clock_boot_ms();
    handle_typed_keys(l, l->typed_len == sizeof l->typed);
}

/* Read from a worker process, and return whether there is something new to show. */
static bool read_worker_message(struct live *l, unsigned which)
{
    struct query_worker *a = &l->workers[which];
    bool has_news = query_worker_read(a);

    if (a->child.pid == 0 && which != WORKER_WHY)
        l->exit_cause = EXIT_NO_WORKER;
    if (!has_news)
        return false;
    if (which == WORKER_WHY)
        l->screen.why.text = a->latest != NULL ? a->latest->str : NULL;
    if (which == WORKER_OVERVIEW && value_get_map(a->latest, "answer") != NULL) {
        l->answered_ms = clock_boot_ms() - value_number(a->latest, "age_ms");
        l->why_is_old |= value_is_true(a->latest, "changed");
    }
    return true;
}

/* Wait for a key, signal or worker message, and handle it. Returns whether to redraw the screen. */
static bool handle_next_event(struct live *l, uint64_t until_ms)
{
    struct pollfd fds[WORKER_COUNT + 2];
    struct pollfd *signals = &fds[WORKER_COUNT], *keys = signals + 1;
    uint64_t now_ms = clock_boot_ms();
    bool changed = false;

    for (unsigned i = 0; i < WORKER_COUNT; i++)
        fds[i] =
            (struct pollfd){l->workers[i].child.pid != 0 ? l->workers[i].child.fd : -1, POLLIN, 0};
    *signals = (struct pollfd){l->terminal->signals, POLLIN, 0};
    *keys = (struct pollfd){l->terminal->in, POLLIN, 0};
    if (l->typed_len > 0 && l->typed_ms + SEQUENCE_MS < until_ms)
        until_ms = l->typed_ms + SEQUENCE_MS;
    poll(fds, WORKER_COUNT + 2, until_ms > now_ms ? (int)(until_ms - now_ms) : 0);
    /* After a signal, skip the keyboard input: after Ctrl-Z the shell may have taken it. */
    if (signals->revents != 0) {
        l->signal = terminal_handle_signal(l->terminal);
        l->exit_cause = l->signal != 0 ? EXIT_REQUESTED : l->exit_cause;
        return true;
    }
    for (unsigned i = 0; i < WORKER_COUNT; i++)
        changed |= fds[i].fd >= 0 && read_worker_message(l, i);
    if (keys->revents != 0)
        read_keys(l);
    else if (l->typed_len > 0 && clock_boot_ms() >= l->typed_ms + SEQUENCE_MS)
        handle_typed_keys(l, true);
    else
        return changed;
    return true;
}

static void run_event_loop(struct live *l)
{
    uint64_t tick_ms = 0, end_ms = l->cli->deadline_ms != 0 ? l->cli->deadline_ms : UINT64_MAX;
    bool changed = true;

    while (l->exit_cause == EXIT_NOT_YET) {
        uint64_t now_ms = clock_boot_ms();

        if (changed || now_ms >= tick_ms) {
            draw_screen(l);
            tick_ms = now_ms + TICK_MS;
        }
        if (l->why_is_old && l->screen.why.kind[0] != '\0' &&
            l->workers[WORKER_WHY].child.pid == 0 && now_ms >= l->why_asked_ms + WHY_PAUSE_MS)
            start_why_query(l);
        if (now_ms >= end_ms)
            l->exit_cause = EXIT_TIMEOUT;
        else
            changed = handle_next_event(l, tick_ms < end_ms ? tick_ms : end_ms);
    }
}

int watch_run_live(struct cli *cli, struct terminal *t, const struct value *overview)
{
    struct live l = {.cli = cli,
                     .terminal = t,
                     .screen = {.ascii = cli->io->ascii},
                     .first = overview,
                     .answered_ms = clock_boot_ms()};

    cli_disconnect(cli);
    if (!query_worker_start(&l.workers[WORKER_OVERVIEW], cli, stream_query_results,
                            "cluster.overview") ||
        !query_worker_start(&l.workers[WORKER_RISK], cli, stream_query_results, "cluster.risk"))
        l.exit_cause = EXIT_NO_WORKER;
    run_event_loop(&l);
    for (unsigned i = 0; i < WORKER_COUNT; i++)
        query_worker_release(&l.workers[i]);
    terminal_close(t, l.signal);
    if (l.exit_cause == EXIT_REQUESTED)
        return CLI_DONE;
    if (l.exit_cause == EXIT_NO_WORKER) {
        cli_report(cli, NULL, ERROR_NOT_ENOUGH_MEMORY,
                   "the process that queries the cluster has exited, or could not be started", "");
        return CLI_FAILED;
    }
    cli_report(
        cli, NULL, ERROR_TIMEOUT,
        arena_printf(&cli->arena, "watched for %s", text_duration(&cli->arena, cli->timeout_ms)),
        "");
    return CLI_TIMED_OUT;
}
