#include "clients/web/login/role_cache.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "clients/web/core/account.h"

enum { REFRESH_S = 600 }; /* An unchanged role is written again after this time. */

struct visitor_id {
    char text[96]; /* "token/sha256:…", "password/1000" */
};

struct entry {
    struct visitor_id id;
    struct verdict verdict;
    uint64_t given_s;
};

struct role_cache {
    pthread_mutex_t lock;
    char *path;
    struct entry all[ROLE_CACHE_MAX];
    unsigned count;
};

/* A line of the file is: id, role, time, name. */
static bool entry_parse(char *line, struct entry *ret)
{
    const char *id = strsep(&line, " "), *role = strsep(&line, " "), *time = strsep(&line, " ");
    const char *name = strsep(&line, "\n");

    if (line == NULL || !role_parse(role, &ret->verdict.role))
        return false;
    snprintf(ret->id.text, sizeof ret->id.text, "%s", id);
    snprintf(ret->verdict.name, sizeof ret->verdict.name, "%s", name);
    ret->given_s = strtoull(time, NULL, 10);
    return true;
}

struct role_cache *role_cache_new(const char *folder)
{
    struct role_cache *v = xcalloc(1, sizeof *v);
    char line[512];

    pthread_mutex_init(&v->lock, NULL);
    (void)mkdir(folder, 0700); /* A failure is logged when the file is written. */
    v->path = xasprintf("%s/visitors", folder);
    FILE *file = fopen(v->path, "re");
    if (file == NULL)
        return v;
    while (v->count < ROLE_CACHE_MAX && fgets(line, sizeof line, file) != NULL)
        v->count += entry_parse(line, &v->all[v->count]);
    fclose(file);
    return v;
}

void role_cache_free(struct role_cache *v)
{
    pthread_mutex_destroy(&v->lock);
    free(v->path);
    free(v);
}

/* A file that cannot be replaced is removed: it may hold a token that was revoked. */
static void store(const struct role_cache *v)
{
    const struct file_options options = {
        .suffix = ".new", .flags = O_NOFOLLOW, .durability = FILE_SYNC_NOTHING};
    struct bytes text = BYTES_INIT;

    for (const struct entry *e = v->all; e < v->all + v->count; e++)
        bytes_printf(&text, "%s %s %" PRIu64 " %s\n", e->id.text, role_name(e->verdict.role),
                     e->given_s, e->verdict.name);
    if (!file_replace(v->path, text.data, text.len, options)) {
        log_warn("login", "cannot write %s: %m", v->path);
        unlink(v->path);
    }
    bytes_release(&text);
}

static struct visitor_id id_of(const struct visitor *visitor)
{
    const char *kind = visitor_kind_name(visitor->kind);
    struct visitor_id id;

    if (visitor->kind == VISITOR_PASSWORD)
        snprintf(id.text, sizeof id.text, "%s/%u", kind, visitor->account->uid);
    else
        snprintf(id.text, sizeof id.text, "%s/%s", kind, key_id_text(&visitor->key).text);
    return id;
}

static struct entry *find(struct role_cache *v, const struct visitor_id *id)
{
    for (struct entry *e = v->all; e < v->all + v->count; e++)
        if (strcmp(e->id.text, id->text) == 0)
            return e;
    return NULL;
}

static struct entry *new_place(struct role_cache *v)
{
    struct entry *oldest = v->all;

    if (v->count < ROLE_CACHE_MAX)
        return &v->all[v->count++];
    for (struct entry *e = v->all; e < v->all + v->count; e++)
        if (e->given_s < oldest->given_s)
            oldest = e;
    return oldest;
}

void role_cache_note(struct role_cache *v, const struct visitor *visitor, uint64_t now_s)
{
    struct entry now = {.id = id_of(visitor), .verdict.role = visitor->role, .given_s = now_s};

    snprintf(now.verdict.name, sizeof now.verdict.name, "%s", visitor->name);
    pthread_mutex_lock(&v->lock);
    struct entry *e = find(v, &now.id);
    if (visitor->role == ROLE_NONE && visitor->kind != VISITOR_PASSWORD) {
        if (e != NULL) {
            *e = v->all[--v->count];
            store(v);
        }
    } else if (e == NULL || e->verdict.role != visitor->role || now_s >= e->given_s + REFRESH_S) {
        *(e != NULL ? e : new_place(v)) = now;
        store(v);
    }
    pthread_mutex_unlock(&v->lock);
}

bool role_cache_recall(struct role_cache *v, const struct visitor *visitor, uint64_t now_s,
                       struct verdict *ret)
{
    struct visitor_id id = id_of(visitor);

    pthread_mutex_lock(&v->lock);
    const struct entry *e = find(v, &id);
    bool counts = e != NULL && now_s < e->given_s + VERDICT_S;
    if (counts)
        *ret = e->verdict;
    pthread_mutex_unlock(&v->lock);
    return counts;
}
