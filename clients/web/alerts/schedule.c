#include "clients/web/alerts/schedule.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/memory.h"
#include "clients/common/tree.h"

enum { RETRY_MS_MIN = 1000 };

struct concern {
    char *key;
    bool is_present;   /* In the last poll that could detect it. */
    bool has_seen;     /* Seen since it is tracked, and since the daemon's start. */
    bool is_listed;    /* Among the items of the current poll. */
    uint64_t due_ms;   /* The earliest time for an alert about the item. */
    uint64_t retry_ms; /* The last wait after a failure; 0: none. */
    UT_hash_handle hh;
};

static struct concern *concern_find(const struct schedule *s, const char *key)
{
    struct concern *c;

    HASH_FIND_STR(s->concerns, key, c);
    return c;
}

static struct concern *concern_get(struct schedule *s, const char *key, uint64_t now_ms)
{
    struct concern *c = concern_find(s, key);

    if (c != NULL)
        return c;
    c = xcalloc(1, sizeof *c);
    c->key = xstrdup(key);
    c->due_ms = now_ms + s->delay_ms;
    HASH_ADD_KEYPTR(hh, s->concerns, c->key, strlen(c->key), c);
    return c;
}

static void concern_drop(struct schedule *s, struct concern *c)
{
    HASH_DEL(s->concerns, c); /* NOLINT(clang-analyzer-unix.Malloc): uthash's lists confuse it. */
    free(c->key);
    free(c);
}

static void concern_turn(const struct schedule *s, struct concern *c, bool is_present,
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
    while (s->concerns != NULL)
        concern_drop(s, s->concerns);
}

static void note_items(struct schedule *s, const struct sight *sight)
{
    for (struct concern *c = s->concerns; c != NULL; c = c->hh.next)
        c->is_listed = false;
    for (uint32_t i = 0; i < sight->items.len; i++) {
        const char *key = value_text(&sight->items.items[i], "key");
        struct concern *c = concern_get(s, key, sight->now_ms);

        c->is_listed = c->has_seen = true;
        concern_turn(s, c, true, sight->now_ms);
    }
    for (uint32_t i = 0; i < sight->sent.len; i++)
        concern_get(s, sight->sent.pairs[i].key.str, sight->now_ms);
}

/* Note resolved items, and forget absent ones that were never sent. Returns a due resolution. */
static const struct concern *note_ends(struct schedule *s, const struct sight *sight)
{
    const struct concern *due = NULL;
    struct concern *c, *next;

    HASH_ITER(hh, s->concerns, c, next)
    {
        bool is_sent = value_get(&sight->sent, c->key) != NULL;

        if (c->is_listed)
            continue;
        if (!sight->may_end(c->key, c->has_seen, sight->data)) {
            if (!is_sent && !c->has_seen)
                concern_drop(s, c);
            continue;
        }
        concern_turn(s, c, false, sight->now_ms);
        if (!is_sent)
            concern_drop(s, c);
        else if (due == NULL && sight->now_ms >= c->due_ms)
            due = c;
    }
    return due;
}

bool schedule_next(struct schedule *s, const struct sight *sight, struct due *ret)
{
    note_items(s, sight);
    const struct concern *ended = note_ends(s, sight);

    VALUE_EACH(item, &sight->items) {
        const struct concern *c = concern_find(s, value_text(item, "key"));
        const struct value *sent = value_get(&sight->sent, c->key);

        if (sight->now_ms >= c->due_ms && !value_is_true(sent, "delivered")) {
            *ret = (struct due){c->key, item, sent};
            return true;
        }
    }
    if (ended != NULL)
        *ret = (struct due){ended->key, NULL, value_get(&sight->sent, ended->key)};
    return ended != NULL;
}

void schedule_forget_sights(struct schedule *s)
{
    for (struct concern *c = s->concerns; c != NULL; c = c->hh.next)
        c->has_seen = false;
}

void schedule_put_off(struct schedule *s, const char *key, uint64_t now_ms)
{
    struct concern *c = concern_get(s, key, now_ms);

    c->retry_ms = c->retry_ms == 0 ? RETRY_MS_MIN : 2 * c->retry_ms;
    if (c->retry_ms > RETRY_MS_MAX)
        c->retry_ms = RETRY_MS_MAX;
    c->due_ms = now_ms + c->retry_ms;
}
