#include "clients/web/alerts/schedule.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/memory.h"

enum { RETRY_MS_MIN = 1000 };

struct tracked_item {
    char *key;
    bool is_present;   /* The problem existed at the last poll that could detect it. */
    bool has_seen;     /* A poll has listed the problem; reset when the daemon restarts. */
    bool is_listed;    /* The current poll lists the item. */
    uint64_t due_ms;   /* The earliest time for an alert about the item. */
    uint64_t retry_ms; /* The last retry delay after a failed delivery; 0: none. */
    UT_hash_handle hh;
};

static struct tracked_item *find_tracked_item(const struct schedule *s, const char *key)
{
    struct tracked_item *c;

    HASH_FIND_STR(s->tracked, key, c);
    return c;
}

static struct tracked_item *track_item(struct schedule *s, const char *key, uint64_t now_ms)
{
    struct tracked_item *c = find_tracked_item(s, key);

    if (c != NULL)
        return c;
    c = xcalloc(1, sizeof *c);
    c->key = xstrdup(key);
    c->due_ms = now_ms + s->delay_ms;
    HASH_ADD_KEYPTR(hh, s->tracked, c->key, strlen(c->key), c);
    return c;
}

static void remove_tracked_item(struct schedule *s, struct tracked_item *c)
{
    HASH_DEL(s->tracked, c); /* NOLINT(clang-analyzer-unix.Malloc): uthash's lists confuse it. */
    free(c->key);
    free(c);
}

static void set_problem_presence(const struct schedule *s, struct tracked_item *c, bool is_present,
                                 uint64_t now_ms)
{
    if (c->is_present == is_present)
        return;
    c->is_present = is_present;
    c->due_ms = now_ms + s->delay_ms;
    c->retry_ms = 0;
}

void schedule_release(struct schedule *s)
{
    while (s->tracked != NULL)
        remove_tracked_item(s, s->tracked);
}

static void track_current_problems(struct schedule *s, const struct observation *observation)
{
    for (struct tracked_item *c = s->tracked; c != NULL; c = c->hh.next)
        c->is_listed = false;
    for (uint32_t i = 0; i < observation->items.len; i++) {
        const char *key = value_text(&observation->items.items[i], "key");
        struct tracked_item *c = track_item(s, key, observation->now_ms);

        c->is_listed = c->has_seen = true;
        set_problem_presence(s, c, true, observation->now_ms);
    }
    for (uint32_t i = 0; i < observation->sent.len; i++)
        track_item(s, observation->sent.pairs[i].key.str, observation->now_ms);
}

/* Update the problems that are gone. Returns one whose "resolved" message is due, or NULL. */
static const struct tracked_item *track_resolved_problems(struct schedule *s,
                                                          const struct observation *observation)
{
    const struct tracked_item *due = NULL;
    struct tracked_item *c, *next;

    HASH_ITER(hh, s->tracked, c, next)
    {
        bool is_sent = value_get(&observation->sent, c->key) != NULL;

        if (c->is_listed)
            continue;
        if (!observation->may_resolve(c->key, c->has_seen, observation->data)) {
            if (!is_sent && !c->has_seen)
                remove_tracked_item(s, c);
            continue;
        }
        set_problem_presence(s, c, false, observation->now_ms);
        if (!is_sent)
            remove_tracked_item(s, c);
        else if (due == NULL && observation->now_ms >= c->due_ms)
            due = c;
    }
    return due;
}

bool find_due_alert(struct schedule *s, const struct observation *observation, struct due *ret)
{
    track_current_problems(s, observation);
    const struct tracked_item *resolved = track_resolved_problems(s, observation);

    VALUE_EACH (item, &observation->items) {
        const struct tracked_item *c = find_tracked_item(s, value_text(item, "key"));
        const struct value *sent = value_get(&observation->sent, c->key);

        if (observation->now_ms >= c->due_ms && !value_is_true(sent, "delivered")) {
            *ret = (struct due){c->key, item, sent};
            return true;
        }
    }
    if (resolved != NULL)
        *ret = (struct due){resolved->key, NULL, value_get(&observation->sent, resolved->key)};
    return resolved != NULL;
}

void schedule_mark_items_unseen(struct schedule *s)
{
    for (struct tracked_item *c = s->tracked; c != NULL; c = c->hh.next)
        c->has_seen = false;
}

void schedule_retry_with_backoff(struct schedule *s, const char *key, uint64_t now_ms)
{
    struct tracked_item *c = track_item(s, key, now_ms);

    c->retry_ms = c->retry_ms == 0 ? RETRY_MS_MIN : 2 * c->retry_ms;
    if (c->retry_ms > RETRY_MS_MAX)
        c->retry_ms = RETRY_MS_MAX;
    c->due_ms = now_ms + c->retry_ms;
}
