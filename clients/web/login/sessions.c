#include "clients/web/login/sessions.h"

#include <gnutls/gnutls.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

struct sessions {
    pthread_mutex_t lock;
    struct session *all[SESSIONS_MAX]; /* The login sessions, oldest first. */
    unsigned count;
};

struct sessions *sessions_new(void)
{
    struct sessions *s = xcalloc(1, sizeof *s);

    pthread_mutex_init(&s->lock, NULL);
    return s;
}

void sessions_free(struct sessions *s)
{
    for (unsigned i = 0; i < s->count; i++)
        free(s->all[i]);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* Returns s->count if there is no such session. */
static unsigned find_session_index(const struct sessions *s, const struct key_id *id)
{
    unsigned at = 0;

    while (at < s->count && gnutls_memcmp(&s->all[at]->id, id, sizeof *id) != 0)
        at++;
    return at;
}

static void remove_session_at(struct sessions *s, unsigned at)
{
    free(s->all[at]);
    for (s->count--; at < s->count; at++)
        s->all[at] = s->all[at + 1];
}

static bool is_same_user(const struct session *a, const struct session *b)
{
    return a->kind == b->kind && a->account.uid == b->account.uid &&
           key_id_equal(&a->token, &b->token);
}

void sessions_add(struct sessions *s, const struct session *session)
{
    unsigned own = 0, oldest = 0;

    pthread_mutex_lock(&s->lock);
    for (unsigned at = s->count; at-- > 0;)
        if (is_same_user(s->all[at], session)) {
            own++;
            oldest = at;
        }
    if (own == SESSIONS_PER_USER_MAX)
        remove_session_at(s, oldest);
    else if (s->count == SESSIONS_MAX)
        remove_session_at(s, 0);
    s->all[s->count++] = memcpy(xmalloc(sizeof *session), session, sizeof *session);
    pthread_mutex_unlock(&s->lock);
}

bool sessions_get(struct sessions *s, const struct key_id *id, uint64_t now_ms, struct session *ret)
{
    pthread_mutex_lock(&s->lock);
    while (s->count > 0 && s->all[0]->begun_ms + SESSION_S * UINT64_C(1000) <= now_ms)
        remove_session_at(s, 0);
    unsigned at = find_session_index(s, id);
    bool found = at < s->count;
    if (found)
        *ret = *s->all[at];
    pthread_mutex_unlock(&s->lock);
    return found;
}

void sessions_update(struct sessions *s, const struct session *session)
{
    pthread_mutex_lock(&s->lock);
    unsigned at = find_session_index(s, &session->id);
    if (at < s->count)
        *s->all[at] = *session;
    pthread_mutex_unlock(&s->lock);
}

unsigned sessions_list_ids(struct sessions *s, struct key_id ret[SESSIONS_MAX])
{
    pthread_mutex_lock(&s->lock);
    unsigned count = s->count;
    for (unsigned i = 0; i < count; i++)
        ret[i] = s->all[i]->id;
    pthread_mutex_unlock(&s->lock);
    return count;
}

void sessions_remove(struct sessions *s, const struct key_id *id)
{
    pthread_mutex_lock(&s->lock);
    unsigned at = find_session_index(s, id);
    if (at < s->count)
        remove_session_at(s, at);
    pthread_mutex_unlock(&s->lock);
}
