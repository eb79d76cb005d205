#include "resources/types/systemd/journal.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <systemd/sd-journal.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "base/os/spawn.h"
#include "resources/driver/secrets.h"
#include "resources/schema/quote.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/runtime_file.h"

enum {
    /* Poll the journal: with inotify, 128 units would use up root's inotify instances. */
    ROUND_MS = 500,
    ROUNDS_PER_OPEN = 60, /* Only a new handle sees new files of the journal. */
    /* Skip entries beyond this size per poll: a resource that floods its log is failed. */
    ROUND_BYTES_MAX = 128 << 10,
    LINES_AFTER_SKIP = 10,
    ANSWER_MS = 200,
    RETRY_MS = 10,
    QUOTED_LINES = 3,
    QUOTED_BYTES = 128,
    QUOTED_PAUSE_US = 10 * 1000 * 1000, /* Failure messages omit lines before such a gap. */
};

/* ------------------------------------------------------------------ the child */

struct copy {
    const char *unit, *cursor_file_path;
    sd_journal *journal;
    char position[256]; /* The cursor of the last entry, or "@" and a time in microseconds. */
    uint64_t last_us;
    bool has_failed;
    char lines[QUOTED_LINES][QUOTED_BYTES]; /* The unit's own last lines, the newest last. */
};

static void reopen_journal(struct copy *c, struct arena *a)
{
    sd_journal_close(c->journal);
    if (sd_journal_open(&c->journal, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_ALL_NAMESPACES) < 0)
        _exit(1);
    const char *own = arena_printf(a, "_SYSTEMD_UNIT=%s", c->unit);
    const char *about = arena_printf(a, "UNIT=%s", c->unit);
    sd_journal_add_match(c->journal, own, strlen(own));
    sd_journal_add_disjunction(c->journal);
    sd_journal_add_match(c->journal, about, strlen(about));
    sd_journal_add_match(c->journal, "_UID=0", strlen("_UID=0")); /* Any user could forge UNIT=. */
}

static const char *journal_field(const struct copy *c, const char *name, struct arena *a)
{
    size_t len, skip = strlen(name) + 1;
    const void *data;

    if (sd_journal_get_data(c->journal, name, &data, &len) < 0)
        return "";
    return arena_strndup(a, (const char *)data + skip, len - skip);
}

/* Write the current journal entry to the resource's log. Returns the number of bytes written. */
static int copy_journal_entry(struct copy *c, struct arena *a)
{
    char *text = driver_secrets_redact(journal_field(c, "MESSAGE", a), false), when[32];
    const char *pid = journal_field(c, "_PID", a);
    uint64_t at_us = 0;
    struct tm parts;

    sd_journal_get_realtime_usec(c->journal, &at_us);
    if (at_us > c->last_us + QUOTED_PAUSE_US)
        memset(c->lines, 0, sizeof c->lines);
    c->last_us = at_us;
    if (strcmp(pid, "1") != 0) {
        memmove(c->lines[0], c->lines[1], sizeof c->lines - sizeof c->lines[0]);
        snprintf(c->lines[QUOTED_LINES - 1], QUOTED_BYTES, "%.*s", (int)strcspn(text, "\n"), text);
    }
    c->has_failed |= journal_field(c, "UNIT_RESULT", a)[0] != '\0';
    strftime(when, sizeof when, "%FT%T", gmtime_r(&(time_t){(time_t)(at_us / 1000000)}, &parts));
    int len = dprintf(STDERR_FILENO, "%s.%03uZ %s[%s]: %s\n", when, (unsigned)(at_us / 1000 % 1000),
                      journal_field(c, "SYSLOG_IDENTIFIER", a), pid, text);
    free(text);
    return len > 0 ? len : 1;
}

static void save_cursor(struct copy *c)
{
    char *cursor = NULL;

    if (sd_journal_get_cursor(c->journal, &cursor) >= 0)
        snprintf(c->position, sizeof c->position, "%s", cursor);
    free(cursor);
}

static void copy_new_entries(struct copy *c, bool reopens)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    int bytes = 0;

    if (reopens)
        reopen_journal(c, &a);
    if (c->position[0] == '@')
        sd_journal_seek_realtime_usec(c->journal, strtoull(c->position + 1, NULL, 10));
    else
        sd_journal_seek_cursor(c->journal, c->position);
    while (bytes < ROUND_BYTES_MAX && sd_journal_next(c->journal) > 0) {
        if (bytes == 0 && sd_journal_test_cursor(c->journal, c->position) > 0)
            continue;
        bytes += copy_journal_entry(c, &a);
        save_cursor(c);
    }
    if (bytes >= ROUND_BYTES_MAX && sd_journal_seek_tail(c->journal) >= 0 &&
        sd_journal_previous_skip(c->journal, LINES_AFTER_SKIP + 1) > 0) {
        driver_log("journal lines skipped: see `journalctl -u %s`", shell_word(c->unit).text);
        save_cursor(c);
    }
    if (bytes > 0)
        runtime_file_write(c->cursor_file_path, c->position, &a);
}

/* Standard input is a socket on which the driver sends how long to wait for the last entries. */
static _Noreturn void copy_journal_until_stopped(struct copy *c)
{
    struct pollfd link = {.fd = STDIN_FILENO, .events = POLLIN};
    unsigned round = 0;
    uint32_t wait_ms = 0;

    do
        copy_new_entries(c, round++ % ROUNDS_PER_OPEN == 0);
    while (poll(&link, 1, ROUND_MS) <= 0);
    recv(link.fd, &wait_ms, sizeof wait_ms, 0);
    copy_new_entries(c, false);
    for (uint64_t end_ms = clock_boot_ms() + wait_ms; !c->has_failed && clock_boot_ms() < end_ms;) {
        uint64_t last_us = c->last_us;

        poll(NULL, 0, RETRY_MS);
        copy_new_entries(c, true);
        /* Stop once the unit's output pauses: systemd's own entry may never reach the journal. */
        if (c->last_us == last_us && c->lines[QUOTED_LINES - 1][0] != '\0')
            break;
    }
    send(link.fd, c->lines, sizeof c->lines, MSG_NOSIGNAL);
    _exit(0);
}

/* ----------------------------------------------------------------- the driver */

static struct {
    struct spawn process;
    int link;
    char lines[QUOTED_LINES][QUOTED_BYTES]; /* The unit's last output, for failure messages. */
} child = {.link = -1};

static const char *cursor_file_path(struct driver *d)
{
    return arena_printf(&d->call, PERMITS "/%" PRIu64 ".journal", d->id);
}

void journal_skip_older_entries(struct driver *d)
{
    runtime_file_write(cursor_file_path(d),
                       arena_printf(&d->call, "@%" PRIu64 "000", clock_wall_ms()), &d->call);
}

void journal_start_copying(struct driver *d, const char *unit)
{
    struct copy c = {.unit = unit, .cursor_file_path = cursor_file_path(d)};
    int ends[2];

    if (!spawn_poll(&child.process, 0) ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return;
    /* The unit locks must end with the driver, so the child gets no other descriptor. */
    if (spawn_fork(&child.process, &(struct spawn_plan){.input = ends[1],
                                                        .closes_others = true,
                                                        .limit_ms = SPAWN_FOREVER})) {
        if (!file_read_line(c.cursor_file_path, c.position, sizeof c.position))
            snprintf(c.position, sizeof c.position, "@%" PRIu64 "000", clock_wall_ms());
        copy_journal_until_stopped(&c);
    }
    close(ends[1]);
    if (child.link >= 0)
        close(child.link);
    child.link = ends[0];
    memset(child.lines, 0, sizeof child.lines);
}

const char *journal_drain(struct driver *d, uint32_t wait_ms)
{
    struct pollfd link = {.fd = child.link, .events = POLLIN};
    const char *text = "";

    if (send(link.fd, &wait_ms, sizeof wait_ms, MSG_DONTWAIT | MSG_NOSIGNAL) > 0 &&
        poll(&link, 1, (int)(2 * wait_ms + ANSWER_MS)) > 0)
        recv(link.fd, child.lines, sizeof child.lines, MSG_DONTWAIT);
    for (unsigned i = 0; i < QUOTED_LINES; i++)
        if (child.lines[i][0] != '\0')
            text = arena_printf(&d->call, "%s%s%s", text, text[0] != '\0' ? " | " : "",
                                child.lines[i]);
    return text[0] != '\0'
               ? arena_printf(&d->call, "; its last output%s", quote_as_suffix(text, &d->call))
               : arena_printf(&d->call, "; see `holdfast resource logs %s`",
                              shell_operand(d->resource).text);
}
