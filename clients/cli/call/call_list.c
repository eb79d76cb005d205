
#include "clients/cli/call/call.h"
#include "groupmgr/state/resources/sets.h"

static int read_list_page(struct cli *cli, const struct list_call *l, bool sets, const char *after,
                          const struct value **ret)
{
    struct call call;

    call_init(&call, l->method, false);
    call_str(&call, "group", l->group);
    call_str(&call, "prefix", l->prefix);
    call_str(&call, "detail", l->detail);
    call_uint(&call, "limit", LIST_PAGE);
    call_str(&call, "after", after);
    if (sets)
        call_true(&call, "sets");
    if (l->stale || cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(cli, &call, l->about, &cli->arena, ret);
}

static int read_all_pages(struct cli *cli, const struct list_call *l, bool sets,
                          const struct value **ret)
{
    struct value *list = arena_alloc(&cli->arena, sizeof *list);
    const struct value *page = NULL;
    const char *after = NULL;

    *list = TREE_ARRAY;
    do {
        int status = read_list_page(cli, l, sets, after, &page);

        if (status != CLI_DONE)
            return status;
        after = request_append_page(&cli->arena, list, page);
    } while (after != NULL);
    *ret = list;
    return CLI_DONE;
}

/* Read all pages of a list. COMPAT(level 3): older nodes refuse the parameter `sets`, which also
 * lists group sets. So send it only in a second read, if the first ends with a clone instance. */
int cli_read_list(struct cli *cli, const struct list_call *l, const struct value **ret)
{
    int status = read_all_pages(cli, l, false, ret);

    if (status != CLI_DONE || (*ret)->len == 0 ||
        value_number(&(*ret)->items[(*ret)->len - 1], "id") < COPY_ID_MIN)
        return status;
    return read_all_pages(cli, l, true, ret);
}
