/* Reads lists, page by page. */
#include <string.h>

#include "clients/cli/call.h"

/* Get the items of an answer. Nodes of older versions send the whole list instead of a page. */
static const struct value *page_items(const struct value *page)
{
    return page->type == VALUE_ARRAY ? page : value_get_array(page, "items");
}

static int read_page(struct cli *cli, const struct list_call *l, const char *after,
                     const struct value **ret)
{
    struct call call;

    call_init(&call, l->method, false);
    call_str(&call, "group", l->group);
    call_str(&call, "prefix", l->prefix);
    call_str(&call, "detail", l->detail);
    call_uint(&call, "limit", LIST_PAGE);
    call_str(&call, "after", after);
    if (l->stale || cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(cli, &call, l->about, &cli->arena, ret);
}

struct items {
    struct value *items;
    uint32_t len, room;
};

static void append(struct cli *cli, struct items *all, const struct value *more)
{
    if (all->len + more->len > all->room) {
        const struct value *before = all->items;

        all->room = 2 * (all->len + more->len);
        all->items = arena_alloc(&cli->arena, all->room * sizeof *all->items);
        for (uint32_t i = 0; i < all->len; i++)
            all->items[i] = before[i];
    }
    for (uint32_t i = 0; i < more->len; i++)
        all->items[all->len++] = more->items[i];
}

int cli_read_list(struct cli *cli, const struct list_call *l, const struct value **ret)
{
    struct value *list = arena_alloc(&cli->arena, sizeof *list);
    const struct value *page = NULL;
    const char *after = NULL;
    struct items all = {0};

    do {
        int status = read_page(cli, l, after, &page);

        if (status != CLI_DONE)
            return status;
        const struct value *more = page_items(page);
        if (more != NULL)
            append(cli, &all, more);
        after = NULL;
    } while (page->type == VALUE_MAP && value_get_str(page, "next", SIZE_MAX, &after));
    *list = (struct value){.type = VALUE_ARRAY, .len = all.len, .items = all.items};
    *ret = list;
    return CLI_DONE;
}
