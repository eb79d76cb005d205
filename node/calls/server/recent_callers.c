#include "node/calls/server/recent_callers.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

static size_t host_len(const char *address)
{
    const char *port = strrchr(address, ':');

    return port != NULL ? (size_t)(port - address) : strlen(address);
}

static bool is_same_caller(const struct sighting *s, const struct author *who)
{
    if (s->who.kind != who->kind || s->who.uid != who->uid || !key_id_equal(&s->who.key, &who->key))
        return false;
    if (who->address == NULL || s->who.address == NULL)
        return who->address == s->who.address;
    size_t len = host_len(who->address);
    return strncmp(s->who.address, who->address, len) == 0 && s->who.address[len] == '\0';
}

static struct sighting *caller_record_new(const struct author *who)
{
    size_t gid_bytes = who->gid_count * sizeof *who->gids;
    size_t host = who->address != NULL ? host_len(who->address) : 0;
    size_t subject = who->subject != NULL ? strlen(who->subject) : 0;
    size_t account = who->account != NULL ? strlen(who->account) : 0;
    struct sighting *s = xcalloc(1, sizeof *s + gid_bytes + host + 1 + subject + 1 + account + 1);
    char *rest = (char *)(s + 1);

    s->who = *who;
    s->who.gids = gid_bytes > 0 ? memcpy(rest, who->gids, gid_bytes) : NULL;
    if (who->address != NULL)
        s->who.address = memcpy(rest + gid_bytes, who->address, host);
    if (who->subject != NULL)
        s->who.subject = memcpy(rest + gid_bytes + host + 1, who->subject, subject);
    if (who->account != NULL)
        s->who.account = memcpy(rest + gid_bytes + host + 1 + subject + 1, who->account, account);
    return s;
}

/* Get the table index for `who`: the caller's entry, a free one, or the least recently used. */
static unsigned choose_slot_for_caller(const struct recent_callers *s, const struct author *who)
{
    unsigned oldest = 0;

    for (unsigned i = 0; i < s->count; i++) {
        if (is_same_caller(s->all[i], who))
            return i;
        if (s->all[i]->last_ms < s->all[oldest]->last_ms)
            oldest = i;
    }
    return s->count < SIGHTINGS_MAX ? s->count : oldest;
}

/* Store `who` in the table. A known caller is copied again, since its groups may have changed. */
static struct recent_callers_hint store_caller(struct recent_callers *s, const struct author *who)
{
    unsigned slot = choose_slot_for_caller(s, who);
    struct sighting *former = s->all[slot], *now = caller_record_new(who);

    if (former != NULL && is_same_caller(former, who)) {
        now->calls = former->calls;
        now->serial = former->serial;
    } else {
        now->serial = ++s->serial;
        if (former != NULL)
            s->complete_ms = former->last_ms;
    }
    s->count += former == NULL;
    s->all[slot] = now;
    free(former);
    return (struct recent_callers_hint){slot, now->serial};
}

void recent_callers_record(struct recent_callers *s, const struct author *who,
                           struct recent_callers_hint *hint, uint64_t now_ms)
{
    if (hint->serial == 0 || s->all[hint->slot]->serial != hint->serial)
        *hint = store_caller(s, who);
    s->all[hint->slot]->calls++;
    s->all[hint->slot]->last_ms = now_ms;
}

void recent_callers_release(struct recent_callers *s)
{
    while (s->count > 0)
        free(s->all[--s->count]);
}
