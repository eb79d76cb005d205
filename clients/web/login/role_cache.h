/* Caches each web user's role, for when the daemon is unreachable or cannot decide: Prometheus must
 * be able to learn that the daemon is down. The roles are also in a file, so that they survive a
 * reboot. Any thread.
 *
 * A cached role permits no call, since the daemon checks each call itself. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_ROLE_CACHE_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_ROLE_CACHE_H

#include "clients/web/login/login.h"

enum {
    ROLE_CACHE_S = 86400,  /* How long a role stays cached after the last check. */
    ROLE_CACHE_MAX = 1024, /* When the cache is full, the oldest entry is dropped. */
};

struct cached_role {
    char name[256];
    enum role role;
};

struct role_cache;

struct role_cache *role_cache_new(const char *directory); /* Loads the cache file, if any. */
void role_cache_free(struct role_cache *v);

/* Remember the name and the role of `user`, at `now_s` since 1970. A token or a certificate without
 * a role is forgotten instead, since anybody can make those without limit. */
void role_cache_put(struct role_cache *v, const struct web_user *user, uint64_t now_s);
bool role_cache_get(struct role_cache *v, const struct web_user *user, uint64_t now_s,
                    struct cached_role *ret);

#endif
