#include "clients/web/alerts/sent_local.h"

#include <stdlib.h>

#include "base/file.h"
#include "base/memory.h"
#include "clients/common/tree.h"
#include "clients/web/core/file.h"
#include "net/msgpack.h"

void local_sent_alerts_init(struct local_ledger *l, const char *directory)
{
    *l = (struct local_ledger){.path = xasprintf("%s/alerts", directory)};
    (void)file_load(l->path, 0, SIZE_MAX, &l->sent);
}

void local_sent_alerts_release(struct local_ledger *l)
{
    bytes_release(&l->sent);
    free(l->path);
}

struct value local_sent_alerts_read(const struct local_ledger *l, struct arena *a)
{
    const struct value *sent;

    if (l->sent.len == 0 || msgpack_read(l->sent.data, l->sent.len, a, &sent) != 0)
        return TREE_MAP;
    return sent->type == VALUE_MAP ? *sent : TREE_MAP;
}

void local_sent_alerts_write(struct local_ledger *l, const char *key, const struct value *message)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct value sent = local_sent_alerts_read(l, &a), kept = TREE_MAP;
    struct msgpack_sink m;

    for (uint32_t i = 0; i < sent.len; i++)
        if (!value_is_str(&sent.pairs[i].key, key))
            tree_put(&a, &kept, sent.pairs[i].key.str, sent.pairs[i].value);
    if (message != NULL)
        tree_put(&a, &kept, key, *message);
    bytes_clear(&l->sent);
    msgpack_sink_init(&m, &l->sent);
    sink_value(&m.sink, &kept);
    web_file_store(l->path, &l->sent);
}
