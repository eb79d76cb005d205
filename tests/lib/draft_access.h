/* Arbitrary authors, and arbitrary commands about access, for tests that choose by dice or by the
 * bytes of an input. There are few names, keys and tokens, so that commands meet each other. */
#ifndef HOLDFAST_TESTS_LIB_DRAFT_ACCESS_H
#define HOLDFAST_TESTS_LIB_DRAFT_ACCESS_H

#include "tests/lib/draft.h"

struct chooser {
    unsigned (*below)(void *from, unsigned count);
    void *from;
};

static inline unsigned choose(const struct chooser *c, unsigned count)
{
    return c->below(c->from, count);
}

enum { DRAFT_KEYS = 10, DRAFT_TOKENS = 6 };

static inline struct author draft_any_author(const struct chooser *c)
{
    static const uint32_t gids[] = {27, 65534}, uids[] = {1000, 1001, 65534};
    struct author who = {.kind = (enum author_kind)choose(c, AUTHOR_KIND_END)};

    if (choose(c, 2) == 0)
        who.kind = AUTHOR_ROOT;
    who.node = 1 + choose(c, 4);
    if (author_is_web_user(&who)) {
        who.account = who.kind == AUTHOR_ACCOUNT ? "alice" : NULL;
        who.role = (enum access)choose(c, ACCESS_FULL + 1);
        who.operates = choose(c, 2) == 0;
    }
    if (who.kind == AUTHOR_UNIX || who.kind == AUTHOR_ACCOUNT) {
        who.uid = uids[choose(c, 3)];
        who.gids = gids;
        who.gid_count = choose(c, 3);
    } else if (who.kind != AUTHOR_ROOT) {
        who.address = "10.0.0.7:1";
        who.key = draft_key(who.kind != AUTHOR_PLAIN ? choose(c, DRAFT_KEYS) : 0);
        who.subject = who.kind == AUTHOR_KEY && choose(c, 3) == 0 ? "CN=ops" : NULL;
    }
    return who;
}

/* Fill all of `d`, which is zero. The nodes are named A to E. */
static inline void draft_any_access(const struct chooser *c, struct draft *d)
{
    static const char *const users[] = {"ops",    "OPS",       "dev",   "uid:1000",      "uid:0",
                                        "gid:27", "uid:65534", "uid:x", "subject:CN=ops"};
    static const char *const nodes[] = {"A", "B", "C", "D", "E"};
    unsigned kind = choose(c, 7);

    d->kind = kind < 6 ? (enum command_kind)(COMMAND_ACCESS_SET + kind) : COMMAND_NODE_JOIN;
    d->author = draft_any_author(c);
    d->flags = choose(c, d->kind == COMMAND_CLUSTER_SECURE ? 3 : 5);
    d->token = choose(c, DRAFT_TOKENS);
    if (d->kind == COMMAND_ACCESS_SET && d->flags == ACCESS_GRANT_READ && d->token % 2 != 0)
        d->flags = ACCESS_GRANT_OPERATE;
    d->key = choose(c, DRAFT_KEYS);
    d->next_key = choose(c, 3) == 0 ? choose(c, DRAFT_KEYS) : 0;
    d->node = choose(c, 7);
    d->valid_s = choose(c, 3);
    d->name = users[choose(c, d->kind == COMMAND_ACCESS_SET ? sizeof users / sizeof users[0] : 4)];
    if (d->kind == COMMAND_NODE_JOIN ||
        (d->kind == COMMAND_INVITATION_CREATE && d->flags == INVITE_NODE))
        d->name = nodes[choose(c, 5)];
    if (d->kind != COMMAND_NODE_JOIN && d->kind != COMMAND_USER_JOIN)
        return;
    d->address = "host:1";
    d->disk = choose(c, 2) == 0 ? "disk" : "other";
    d->level = LEVEL_MAX;
    if (choose(c, 4) > 0)
        d->author = (struct author){.kind = AUTHOR_GUEST, .node = 1, .key = draft_key(d->key)};
}

#endif
