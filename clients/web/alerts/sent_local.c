#include "clients/web/alerts/sent_local.h"

#include <stdlib.h>

#include "base/file.h"
#include "base/memory.h"
#include "clients/common/tree.h"
#include "clients/web/core/file.h"
#include "net/msgpack.h"

void own_ledger_init(struct own_ledger *l, const char *folder)
{
    *l = (struct own_ledger){.path = xasprintf("%s/alerts", folder)};
    file_load(l->path, 0, SIZE_MAX, &l->told);
}

void own_ledger_release(struct own_ledger *l)
{
    bytes_release(&l->told);
    free(l->path);
}

struct value own_ledger_read(const struct own_ledger *l, struct arena *a)
{
    const struct value *told;

    if (l->told.len == 0 || msgpack_read(l->told.data, l->told.len, a, &told) != 0)
        return TREE_MAP;
    return told->type == VALUE_MAP ? *told : TREE_MAP;
}

void own_ledger_write(struct own_ledger *l, const char *key, const struct value *message)
{
    struct arena a = {0};
    struct value told = own_ledger_read(l, &a), kept = TREE_MAP;
    struct msgpack_sink m;

    for (uint32_t i = 0; i < told.len; i++)
        if (!value_is_str(&told.pairs[i].key, key))
            tree_put(&a, &kept, told.pairs[i].key.str, told.pairs[i].value);
    if (message != NULL)
        tree_put(&a, &kept, key, *message);
    bytes_clear(&l->told);
    msgpack_sink_init(&m, &l->told);
    sink_value(&m.sink, &kept);
    web_file_store(l->path, &l->told);
    arena_release(&a);
}
