/* The lines about access: who calls, rights, keys and invitations. Keys and tokens are numbers. */
#include <string.h>

#include "tests/lib/draft.h"
#include "tests/scenarios/act.h"
#include "tests/scenarios/object.h"

enum { OPERATED_MAX = 8 };

static uint32_t number(struct stage *s, struct words *w)
{
    uint32_t n;

    if (!number_parse(needed(s, w, "a number"), &n))
        stage_alarm(s, "not a number");
    return n;
}

/* Take one of `choices`, which end with NULL, and return its position. */
static uint32_t one_of(struct stage *s, struct words *w, const char *const *choices)
{
    for (uint32_t i = 0; choices[i] != NULL; i++)
        if (words_take(w, choices[i]))
            return i;
    stage_alarm(s, "\"%s\" instead of a word like \"%s\"", words_peek(w)->text, choices[0]);
}

static const char *const levels[] = {"none", "read", "operate", "full", NULL};

/* caller cluster|root|unix|key|plain|guest [UID|KEY] [in GID]... [subject] [at NODE-ID]
 * [operating]. The last word marks the calls as such that the access to operate allows. */
static void take_caller(struct stage *s, struct words *w)
{
    static const char *const kinds[] = {"cluster", "root", "unix", "key", "plain", "guest", NULL};
    struct author *who = &s->caller;

    *who = (struct author){.kind = (enum author_kind)one_of(s, w, kinds), .node = 1};
    who->gids = s->gids;
    if (who->kind == AUTHOR_UNIX)
        who->uid = number(s, w);
    if (who->kind == AUTHOR_KEY || who->kind == AUTHOR_GUEST)
        who->key = draft_key(number(s, w));
    while (who->gid_count < CALLER_GIDS_MAX && words_take(w, "in"))
        s->gids[who->gid_count++] = number(s, w);
    if (words_take(w, "subject"))
        who->subject = "CN=ops";
    if (words_take(w, "at"))
        who->node = number(s, w);
    who->operates = words_take(w, "operating");
}

/* [operates GROUP...] */
static void take_operated_groups(struct stage *s, struct words *w, struct draft *d,
                                 const char **names)
{
    if (!words_take(w, "operates"))
        return;
    while (!words_done(w) && d->names.count < OPERATED_MAX)
        names[d->names.count++] = needed(s, w, "a group");
    d->names.items = names;
}

/* invite NAME node|reader|administrator TOKEN [for SECONDS] */
static void take_invite(struct stage *s, struct words *w, struct draft *d)
{
    static const char *const roles[] = {"node", "reader", "administrator", NULL};

    d->kind = COMMAND_INVITATION_CREATE;
    d->name = needed(s, w, "a name");
    d->flags = INVITE_NODE + one_of(s, w, roles);
    d->token = number(s, w);
    if (words_take(w, "for"))
        d->valid_s = number(s, w);
}

/* join NAME DISK [with TOKEN] [replacing] */
static void take_join(struct stage *s, struct words *w, struct draft *d)
{
    d->kind = COMMAND_NODE_JOIN;
    d->name = needed(s, w, "a name");
    d->disk = needed(s, w, "a disk");
    d->address = "host:7400";
    d->level = LEVEL_MAX;
    if (words_take(w, "with"))
        d->token = number(s, w);
    if (words_take(w, "replacing"))
        d->flags = NODE_JOIN_REPLACE;
    if (words_take(w, "witness"))
        d->flags |= NODE_UP_WITNESS;
}

/* access grant NAME read|full; access deny|undeny|remove NAME */
static void take_change(struct stage *s, struct words *w, struct draft *d)
{
    static const char *const changes[] = {"grant", "deny", "undeny", "remove", NULL};
    static const uint32_t flags[] = {0, ACCESS_DENY, ACCESS_UNDENY, ACCESS_REMOVE};
    static const char *const grants[] = {"none", "read", "full", NULL}; /* enum access_change */
    uint32_t change = one_of(s, w, changes);

    d->kind = COMMAND_ACCESS_SET;
    d->name = needed(s, w, "a name");
    d->flags = change == 0 ? one_of(s, w, grants) : flags[change];
}

static bool take_command(struct stage *s, struct words *w, struct draft *d)
{
    static const char *const switches[] = {"off", "on", NULL};

    if (words_take(w, "access")) {
        take_change(s, w, d);
    } else if (words_take(w, "invite")) {
        take_invite(s, w, d);
    } else if (words_take(w, "join")) {
        take_join(s, w, d);
    } else if (words_take(w, "revoke")) {
        d->kind = COMMAND_INVITATION_REVOKE;
        d->token = number(s, w);
    } else if (words_take(w, "login")) {
        d->kind = COMMAND_USER_JOIN;
        d->token = number(s, w);
    } else if (words_take(w, "keys")) {
        d->kind = COMMAND_NODE_KEYS;
        d->node = number(s, w);
        d->key = number(s, w);
        d->next_key = words_done(w) ? 0 : number(s, w);
    } else if (words_take(w, "secure")) {
        d->kind = COMMAND_CLUSTER_SECURE;
        d->flags = one_of(s, w, switches);
    }
    return d->kind != 0;
}

bool act_access(struct stage *s, struct words *w)
{
    struct draft d = {.author = s->caller, .key = s->caller.key.bytes[0]};
    const char *operated[OPERATED_MAX];

    if (words_take(w, "caller")) {
        take_caller(s, w);
        return true;
    }
    if (!take_command(s, w, &d))
        return false;
    take_operated_groups(s, w, &d, operated);
    struct command cmd = draft_command(&d);
    stage_command(s, &cmd);
    return true;
}

bool fact_may(struct stage *s, struct words *w, struct bytes *instead)
{
    enum access has = cluster_access(s->cluster, &s->caller);

    return check(instead, has == one_of(s, w, levels), "may %s", levels[has]);
}
