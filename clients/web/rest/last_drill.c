#include "clients/web/rest/last_drill.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/format/json.h"
#include "base/memory.h"
#include "base/text.h"

struct last_drill {
    pthread_mutex_t lock; /* Guards all other members. */
    char *about;          /* NULL: no drill has begun. */
    uint64_t id;
    bool runs, is_cancelled;
    struct bytes report;
};

struct last_drill *last_drill_new(void)
{
    struct last_drill *l = xcalloc(1, sizeof *l);

    pthread_mutex_init(&l->lock, NULL);
    return l;
}

void last_drill_free(struct last_drill *l)
{
    pthread_mutex_destroy(&l->lock);
    bytes_release(&l->report);
    free(l->about);
    free(l);
}

static void store_report(struct last_drill *l, const struct value *report)
{
    l->report.len = 0;
    json_write(&l->report, report);
}

bool last_drill_is_of_request(struct last_drill *l, uint64_t id)
{
    pthread_mutex_lock(&l->lock);
    bool matches = id != 0 && l->id == id;
    pthread_mutex_unlock(&l->lock);
    return matches;
}

bool last_drill_begin(struct last_drill *l, const char *about, uint64_t id,
                      const struct value *report)
{
    pthread_mutex_lock(&l->lock);
    bool is_free = !l->runs;
    if (is_free) {
        free(l->about);
        l->about = xstrdup(about);
        l->id = id;
        l->runs = true;
        l->is_cancelled = false;
        store_report(l, report);
    }
    pthread_mutex_unlock(&l->lock);
    return is_free;
}

void last_drill_update(struct last_drill *l, const struct value *report, bool has_ended)
{
    pthread_mutex_lock(&l->lock);
    store_report(l, report);
    l->runs = !has_ended;
    pthread_mutex_unlock(&l->lock);
}

bool last_drill_is_cancelled(struct last_drill *l)
{
    pthread_mutex_lock(&l->lock);
    bool is_cancelled = l->is_cancelled;
    pthread_mutex_unlock(&l->lock);
    return is_cancelled;
}

bool last_drill_read(struct last_drill *l, const char *about, bool cancels, struct bytes *out)
{
    pthread_mutex_lock(&l->lock);
    bool matches = l->about != NULL && name_equal(l->about, about);
    if (matches) {
        l->is_cancelled |= cancels;
        bytes_append(out, l->report.data, l->report.len);
    }
    pthread_mutex_unlock(&l->lock);
    return matches;
}
