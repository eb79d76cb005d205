#include "clients/web/login/session_records.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/format/scan.h"
#include "base/log/log.h"
#include "base/memory.h"

enum { NOTES_MAX = 8192 }; /* The most session records kept; the oldest is dropped first. */

struct session_records {
    pthread_mutex_t lock;
    char *path;
    struct session_record all[NOTES_MAX]; /* The session records, oldest first. */
    unsigned count;
};

/* A line of the sessions file has: session ID, state, password stamp, expiry time. */
static bool parse_session_record(char *line, struct session_record *ret)
{
    const char *id = strsep(&line, " "), *rest = line;
    uint64_t state;

    if (rest == NULL || !scan_u64(&rest, &state) || state > SESSION_CLOSED)
        return false;
    ret->state = (enum session_state)state;
    return key_id_parse(id, &ret->id) && scan_text(&rest, " ") && scan_u64(&rest, &ret->stamp) &&
           scan_text(&rest, " ") && scan_u64(&rest, &ret->expires_ms);
}

struct session_records *session_records_new(const char *directory)
{
    struct session_records *n = xcalloc(1, sizeof *n);
    char line[256];

    pthread_mutex_init(&n->lock, NULL);
    n->path = xasprintf("%s/sessions", directory);
    FILE *file = fopen(n->path, "re");
    if (file == NULL)
        return n;
    while (n->count < NOTES_MAX && fgets(line, sizeof line, file) != NULL)
        n->count += parse_session_record(line, &n->all[n->count]);
    fclose(file);
    return n;
}

void session_records_free(struct session_records *n)
{
    pthread_mutex_destroy(&n->lock);
    free(n->path);
    free(n);
}

static void save_session_records(const struct session_records *n)
{
    const struct file_options options = {
        .suffix = ".new", .flags = O_NOFOLLOW, .durability = FILE_SYNC_DIRECTORY};
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    for (const struct session_record *e = n->all; e < n->all + n->count; e++)
        bytes_printf(&text, "%s %u %" PRIu64 " %" PRIu64 "\n", key_id_text(&e->id).text,
                     (unsigned)e->state, e->stamp, e->expires_ms);
    if (!file_replace(n->path, text.data, text.len, options))
        log_warn("login", "cannot write %s: %m", n->path);
}

static struct session_record *find_session_record(struct session_records *n,
                                                  const struct key_id *id)
{
    for (struct session_record *e = n->all; e < n->all + n->count; e++)
        if (key_id_equal(&e->id, id))
            return e;
    return NULL;
}

static struct session_record *allocate_session_record(struct session_records *n)
{
    uint64_t now_ms = clock_wall_ms();
    unsigned kept = 0;

    for (unsigned i = n->count == NOTES_MAX; i < n->count; i++)
        if (n->all[i].expires_ms > now_ms)
            n->all[kept++] = n->all[i];
    n->count = kept + 1;
    return &n->all[kept];
}

struct session_record session_records_get(struct session_records *n, const struct key_id *id)
{
    pthread_mutex_lock(&n->lock);
    const struct session_record *e = find_session_record(n, id);
    struct session_record note = e != NULL ? *e : (struct session_record){.id = *id};
    pthread_mutex_unlock(&n->lock);
    return note;
}

void session_records_put(struct session_records *n, struct session_record note)
{
    pthread_mutex_lock(&n->lock);
    struct session_record *e = find_session_record(n, &note.id);
    if (e == NULL || (note.state == SESSION_CLOSED && e->state != SESSION_CLOSED)) {
        *(e != NULL ? e : allocate_session_record(n)) = note;
        save_session_records(n);
    }
    pthread_mutex_unlock(&n->lock);
}
