#include "node/server/deferred.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "net/msgpack.h"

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
    struct bytes copy = BYTES_INIT;
    struct msgpack_sink m;

    h->request =
        (struct request){.api = r->api, .method = r->method, .caller = &h->caller, .rpc = r->rpc};
    copy_caller(h, r->caller);
    msgpack_sink_init(&m, &copy);
    sink_value(&m.sink, r->params);
    uint32_t code = msgpack_read(copy.data, copy.len, &h->arena, &h->request.params);
    assert(code == 0);
    bytes_release(&copy);
    return h;
}

void deferred_free(struct deferred *h)
{
    arena_release(&h->arena);
    free(h);
}
