#include "node/calls/server/deferred.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

static void copy_caller(struct deferred *h, const struct caller *from)
{
    struct author *by = &h->caller.author;
    size_t gid_bytes = from->author.gid_count * sizeof *by->gids;

    h->caller =
        (struct caller){.author = from->author, .address = arena_strdup(&h->arena, from->address)};
    by->address = arena_strdup(&h->arena, by->address);
    by->subject = arena_strdup(&h->arena, by->subject);
    by->account = arena_strdup(&h->arena, by->account);
    by->gids =
        gid_bytes > 0 ? memcpy(arena_alloc(&h->arena, gid_bytes), by->gids, gid_bytes) : NULL;
}

struct deferred *deferred_new(const struct request *r)
{
    struct deferred *h = xcalloc(1, sizeof *h);

    h->request =
        (struct request){.api = r->api, .method = r->method, .caller = &h->caller, .rpc = r->rpc};
    copy_caller(h, r->caller);
    h->request.params = value_copy(&h->arena, r->params);
    return h;
}

void deferred_free(struct deferred *h)
{
    arena_release(&h->arena);
    free(h);
}
