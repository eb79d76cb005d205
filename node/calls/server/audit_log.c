#include "node/calls/server/audit_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/loop_timer.h"

enum {
    TOPICS_MAX = 256, /* Limit of repeat counters for each kind of audit entry. */
    TOPIC_BYTES = 240,
    TOPIC_KEPT_MS = 60000, /* Minimum lifetime of a repeat counter after its last entry. */
    WHO_BYTES = 100,
    FROM_BYTES = 64,
    WHAT_BYTES = 64,
    OUTCOME_BYTES = 400,
    LINE_EVERY_MS = 1000,
};

/* A repeat counter: equal audit entries are logged as one count. */
struct topic {
    char text[TOPIC_BYTES]; /* "ops from 10.0.0.7: group.move". */
    uint64_t count;         /* Entries that have not been logged yet. */
    uint64_t last_ms;       /* Time of the last entry. */
    uint64_t due_ms;        /* `count` is not logged before this time. */
    unsigned interval_ms;
};

struct kind_log {
    uint64_t digests[TOPICS_MAX]; /* Hash of each repeat counter's text; 0: never used. */
    struct topic topics[TOPICS_MAX];
    struct topic others; /* Counts entries beyond the rate limit, or without a free counter. */
    unsigned lines_left;
    uint64_t refilled_ms;
};

struct audit_log {
    struct loop_timer timer; /* Runs while a count of repeated entries waits to be logged. */
    bool closed;
    struct kind_log sections[AUDIT_LOG_KIND_END];
};

static const struct {
    const char *word;
    enum log_level level;
} KINDS[AUDIT_LOG_KIND_END] = {
    [AUDIT_LOG_LOGIN] = {"logged in", LOG_INFO_},
    [AUDIT_LOG_REFUSAL] = {"refused", LOG_WARN_},
    [AUDIT_LOG_TOKEN] = {"token shown", LOG_INFO_},
};

static void sanitize_text(char *out, size_t size, const char *text)
{
    size_t len = strnlen(text, size - 1);

    for (size_t i = 0; i < len; i++)
        out[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
    out[len] = '\0';
}

static bool try_take_log_line_quota(struct kind_log *s, uint64_t now_ms)
{
    uint64_t earned = (now_ms - s->refilled_ms) / LINE_EVERY_MS;

    s->refilled_ms += earned * LINE_EVERY_MS;
    s->lines_left = earned < AUDIT_LOG_LINES_AT_ONCE - s->lines_left
                        ? s->lines_left + (unsigned)earned
                        : AUDIT_LOG_LINES_AT_ONCE;
    if (s->lines_left == 0)
        return false;
    s->lines_left--;
    return true;
}

static void log_repeat_count(enum audit_log_kind kind, struct topic *t, uint64_t now_ms)
{
    log_write(KINDS[kind].level, "access", "%s %" PRIu64 " more time%s: %s", KINDS[kind].word,
              t->count, plural_s(t->count), t->text);
    t->count = 0;
    t->interval_ms =
        t->interval_ms < AUDIT_LOG_COUNT_MS_MAX / 2 ? 2 * t->interval_ms : AUDIT_LOG_COUNT_MS_MAX;
    t->due_ms = now_ms + t->interval_ms;
}

/* Log the counts of repeated entries that are due, or `all`. Returns whether any count remains. */
static bool log_due_repeat_counts(struct audit_log *j, enum audit_log_kind kind, bool all)
{
    struct kind_log *s = &j->sections[kind];
    uint64_t now_ms = uv_now(j->timer.handle.loop);
    bool waits = false;

    for (struct topic *t = s->topics; t < s->topics + TOPICS_MAX; t++) {
        if (t->count > 0 && (all || (now_ms >= t->due_ms && try_take_log_line_quota(s, now_ms))))
            log_repeat_count(kind, t, now_ms);
        waits = waits || t->count > 0;
    }
    if (s->others.count > 0 && (all || now_ms >= s->others.due_ms))
        log_repeat_count(kind, &s->others, now_ms);
    return waits || s->others.count > 0;
}

static void on_repeat_count_timer(void *data)
{
    struct audit_log *j = data;
    bool waits = false;

    for (enum audit_log_kind kind = 0; kind < AUDIT_LOG_KIND_END; kind++)
        waits = log_due_repeat_counts(j, kind, false) || waits;
    if (!waits)
        loop_timer_stop(&j->timer);
}

static bool repeat_counter_has_expired(const struct topic *t, uint64_t now_ms)
{
    return t->count == 0 && now_ms >= t->last_ms + TOPIC_KEPT_MS;
}

static void reset_repeat_counter(struct topic *t, uint64_t now_ms)
{
    t->last_ms = now_ms;
    t->interval_ms = AUDIT_LOG_COUNT_FIRST_MS;
    t->due_ms = now_ms + AUDIT_LOG_COUNT_FIRST_MS;
}

static struct topic *find_repeat_counter(struct kind_log *s, uint64_t digest, const char *text)
{
    for (unsigned i = 0; i < TOPICS_MAX; i++)
        if (s->digests[i] == digest && strcmp(s->topics[i].text, text) == 0)
            return &s->topics[i];
    return NULL;
}

/* Get an unused repeat counter, or else the one idle longest; NULL if all have unlogged counts. */
static struct topic *find_reusable_repeat_counter(struct kind_log *s)
{
    struct topic *spare = NULL;

    for (unsigned i = 0; i < TOPICS_MAX; i++) {
        struct topic *t = &s->topics[i];

        if (s->digests[i] == 0)
            return t;
        if (t->count == 0 && (spare == NULL || t->last_ms < spare->last_ms))
            spare = t;
    }
    return spare;
}

/* Get the counter of repeats for an audit entry with this `text`; NULL: log the entry in full. */
static struct topic *get_repeat_counter_for_entry(struct kind_log *s, const char *text,
                                                  uint64_t now_ms)
{
    uint64_t digest = digest_bytes(text, strlen(text)) | 1;
    struct topic *t = find_repeat_counter(s, digest, text);

    if (t != NULL && !repeat_counter_has_expired(t, now_ms))
        return t;
    if (try_take_log_line_quota(s, now_ms)) {
        t = t != NULL ? t : find_reusable_repeat_counter(s);
        if (t != NULL) {
            s->digests[t - s->topics] = digest;
            snprintf(t->text, sizeof t->text, "%s", text);
            reset_repeat_counter(t, now_ms);
        }
        return NULL;
    }
    if (s->others.interval_ms == 0 || repeat_counter_has_expired(&s->others, now_ms))
        reset_repeat_counter(&s->others, now_ms);
    return &s->others;
}

void audit_log_add(struct audit_log *j, const struct audit_log_entry *e)
{
    char who[WHO_BYTES], from[FROM_BYTES], what[WHAT_BYTES], outcome[OUTCOME_BYTES];
    char text[TOPIC_BYTES];
    uint64_t now_ms = uv_now(j->timer.handle.loop);

    if (j->closed)
        return;
    sanitize_text(who, sizeof who, e->who);
    sanitize_text(from, sizeof from, e->from != NULL ? e->from : "the Unix socket");
    sanitize_text(what, sizeof what, e->what);
    const char *port = strrchr(from, ':'); /* Strip the port, so repeats from one host match. */
    int host_len = (int)(port != NULL ? (size_t)(port - from) : strlen(from));
    snprintf(text, sizeof text, "%s from %.*s: %s", who, host_len, from, what);

    struct topic *t = get_repeat_counter_for_entry(&j->sections[e->kind], text, now_ms);
    if (t == NULL) {
        sanitize_text(outcome, sizeof outcome, e->outcome);
        log_write(KINDS[e->kind].level, "access", "%s: %s from %s: %s: %s", KINDS[e->kind].word,
                  who, from, what, outcome);
        return;
    }
    t->count++;
    t->last_ms = now_ms;
    if (!loop_timer_is_pending(&j->timer))
        loop_timer_start(&j->timer, on_repeat_count_timer, AUDIT_LOG_COUNT_FIRST_MS,
                         AUDIT_LOG_COUNT_FIRST_MS);
}

struct audit_log *audit_log_open(uv_loop_t *loop)
{
    struct audit_log *j = xcalloc(1, sizeof *j);

    loop_timer_init(&j->timer, loop, j);
    for (struct kind_log *s = j->sections; s < j->sections + AUDIT_LOG_KIND_END; s++) {
        s->lines_left = AUDIT_LOG_LINES_AT_ONCE;
        s->refilled_ms = uv_now(loop);
        snprintf(s->others.text, sizeof s->others.text, "too many different audit entries to list");
    }
    return j;
}

void audit_log_close(struct audit_log *j)
{
    for (enum audit_log_kind kind = 0; kind < AUDIT_LOG_KIND_END; kind++)
        (void)log_due_repeat_counts(j, kind, true);
    j->closed = true;
    uv_close((uv_handle_t *)&j->timer.handle, NULL);
}

void audit_log_free(struct audit_log *j)
{
    free(j);
}
