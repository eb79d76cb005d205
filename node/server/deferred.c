#include "node/server/deferred.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

static const char *copy_text(struct arena *a, const char *text)
{
    return text != NULL ? arena_strndup(a, text, strlen(text)) : NULL;
}

static void copy_caller(struct deferred *h, const struct caller *from)
{
    struct author *by = &h->caller.author;
    size_t gid_bytes = from->author.gid_count * sizeof *by->gids;

    h->caller =
        (struct caller){.author = from->author, .address = copy_text(&h->arena, from->address)};
    by->address = copy_text(&h->arena, by->address);
    by->subject = copy_text(&h->arena, by->subject);
    by->account = copy_text(&h->arena, by->account);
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
