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

struct web_user_id {
    char text[96]; /* The kind of login and its id: "token/sha256:…", "password/1000". */
};

struct entry {
    struct web_user_id id;
    struct cached_role cached_role;
    uint64_t given_s;
};

struct role_cache {
    pthread_mutex_t lock;
    char *path;
    struct entry all[ROLE_CACHE_MAX];
    unsigned count;
};

/* A line of the role cache file has: user ID, role, time of the check, user name. */
static bool entry_parse(char *line, struct entry *ret)
{
    const char *id = strsep(&line, " "), *role = strsep(&line, " "), *time = strsep(&line, " ");
    const char *name = strsep(&line, "\n");

    if (line == NULL || !role_parse(role, &ret->cached_role.role))
        return false;
    snprintf(ret->id.text, sizeof ret->id.text, "%s", id);
    snprintf(ret->cached_role.name, sizeof ret->cached_role.name, "%s", name);
    ret->given_s = strtoull(time, NULL, 10);
    return true;
}

struct role_cache *role_cache_new(const char *directory)
{
    struct role_cache *v = xcalloc(1, sizeof *v);
    char line[512];

    pthread_mutex_init(&v->lock, NULL);
    (void)mkdir(directory, 0700); /* A failure is logged when the file is written. */
    v->path = xasprintf("%s/visitors", directory);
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

/* If the cache file cannot be replaced, remove it: it may list a token that was revoked. */
static void save_cache(const struct role_cache *v)
{
    const struct file_options options = {
        .suffix = ".new", .flags = O_NOFOLLOW, .durability = FILE_SYNC_NOTHING};
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    for (const struct entry *e = v->all; e < v->all + v->count; e++)
        bytes_printf(&text, "%s %s %" PRIu64 " %s\n", e->id.text, role_name(e->cached_role.role),
                     e->given_s, e->cached_role.name);
    if (!file_replace(v->path, text.data, text.len, options)) {
        log_warn("login", "cannot write %s: %m", v->path);
        unlink(v->path);
    }
}

static struct web_user_id make_user_id(const struct web_user *user)
{
    const char *kind = web_user_kind_name(user->kind);
    struct web_user_id id;

    if (user->kind == WEB_USER_PASSWORD)
        snprintf(id.text, sizeof id.text, "%s/%u", kind, user->account->uid);
    else
        snprintf(id.text, sizeof id.text, "%s/%s", kind, key_id_text(&user->key).text);
    return id;
}

static struct entry *entry_find(struct role_cache *v, const struct web_user_id *id)
{
    for (struct entry *e = v->all; e < v->all + v->count; e++)
        if (strcmp(e->id.text, id->text) == 0)
            return e;
    return NULL;
}

static struct entry *entry_allocate(struct role_cache *v)
{
    struct entry *oldest = v->all;

    if (v->count < ROLE_CACHE_MAX)
        return &v->all[v->count++];
    for (struct entry *e = v->all; e < v->all + v->count; e++)
        if (e->given_s < oldest->given_s)
            oldest = e;
    return oldest;
}

void role_cache_put(struct role_cache *v, const struct web_user *user, uint64_t now_s)
{
    struct entry now = {.id = make_user_id(user), .cached_role.role = user->role, .given_s = now_s};

    snprintf(now.cached_role.name, sizeof now.cached_role.name, "%s", user->name);
    pthread_mutex_lock(&v->lock);
    struct entry *e = entry_find(v, &now.id);
    if (user->role == ROLE_NONE && user->kind != WEB_USER_PASSWORD) {
        if (e != NULL) {
            *e = v->all[--v->count];
            save_cache(v);
        }
    } else if (e == NULL || e->cached_role.role != user->role || now_s >= e->given_s + REFRESH_S) {
        *(e != NULL ? e : entry_allocate(v)) = now;
        save_cache(v);
    }
    pthread_mutex_unlock(&v->lock);
}

bool role_cache_get(struct role_cache *v, const struct web_user *user, uint64_t now_s,
                    struct cached_role *ret)
{
    struct web_user_id id = make_user_id(user);

    pthread_mutex_lock(&v->lock);
    const struct entry *e = entry_find(v, &id);
    bool counts = e != NULL && now_s < e->given_s + ROLE_CACHE_S;
    if (counts)
        *ret = e->cached_role;
    pthread_mutex_unlock(&v->lock);
    return counts;
}
