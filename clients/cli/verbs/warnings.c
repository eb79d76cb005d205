#include "clients/cli/verbs/warnings.h"

#include "clients/cli/call/call.h"
#include "clients/cli/output/defects.h"

void warnings_add(struct warnings *w, struct warning one)
{
    w->items = tree_grow_array(w->arena, w->items, w->count, sizeof one);
    w->items[w->count++] = one;
}

static void add_warning_from_reply(struct warnings *w, struct cli *cli, const struct value *status,
                                   const struct value *item)
{
    struct arena *a = &cli->arena;
    const struct warning one = {.urgent = !field_equals(item, "severity", "notice"),
                                .text = text_field(a, item, "text"),
                                .remedy = text_field_or(a, item, "advice", NULL),
                                .reaction = text_field_or(a, item, "does", NULL),
                                .item = item};

    if (field_equals(item, "kind", "no-quorum"))
        warnings_add_no_quorum(w, cli, status, one);
    else
        warnings_add(w, one);
}

void warnings_read(struct warnings *w, struct cli *cli, const struct value *status)
{
    static const struct warning no_quorum = {
        .urgent = true,
        .text = "no quorum: nothing can be changed until a majority is up",
        .remedy = "if most voters are permanently lost, see `holdfast cluster recover --help`"};
    static const struct warning no_list = {
        .text = "the node did not send its list of problems, so some warnings may be missing",
        .remedy = "repeat the command"};
    /* Read the warnings from the node's local replica, which is at least as new as `status`. That
     * needs no Raft barrier, and works even if quorum is lost now. */
    const struct value *items =
        value_get_array(cli_read_stale_quietly(cli, "cluster.attention", NULL), "items");

    *w = (struct warnings){.arena = &cli->arena};
    if (items != NULL) {
        VALUE_EACH (item, items) {
            w->has_no_quorum |= field_equals(item, "kind", "no-quorum");
            add_warning_from_reply(w, cli, status, item);
        }
        return;
    }
    if (status_quorum_is_lost(status))
        warnings_add_no_quorum(w, cli, status, no_quorum);
    warnings_add(w, no_list);
}

/* List the later nodes with the same defects as `one`, each after a comma. Returns NULL if an
 * earlier warning stands for `one`. */
static const char *list_equal_nodes(const struct warnings *w, const struct warning *one,
                                    struct arena *a)
{
    const char *nodes = "";

    for (const struct warning *other = w->items; other < w->items + w->count; other++) {
        if (other == one || !defects_are_equal(one->item, other->item))
            continue;
        if (other < one)
            return nullptr;
        nodes = arena_printf(a, "%s, %s", nodes,
                             value_text(value_get(other->item, "defects")->items, "node"));
    }
    return nodes;
}

void warnings_print(const struct warnings *w, const struct cli *cli, struct arena *a)
{
    for (const struct warning *one = w->items; one < w->items + w->count; one++) {
        const char *nodes = list_equal_nodes(w, one, a);

        if (nodes == nullptr)
            continue;
        const char *line =
            arena_printf(a, "! %s%s%s%s", one->text,
                         nodes[0] != '\0' ? arena_printf(a, " (also on%s)", nodes + 1) : "",
                         one->remedy == NULL ? "" : ": ", one->remedy == NULL ? "" : one->remedy);
        fprintf(
            cli->io->out, "%s\n",
            style_text(cli, a, one->urgent ? STYLE_BAD : STYLE_BUSY, style_pages(cli, a, line)));
        for (const struct value *d = NULL; (d = defect_next_beyond_text(one->item, d)) != NULL;)
            fprintf(cli->io->out, "  %s\n", defect_format(one->item, d, nodes, a));
        if (value_number(one->item, "defects_omitted") > 0)
            fprintf(cli->io->out, "  %s\n", defects_format_omitted(one->item, a));
        if (one->reaction != NULL)
            fprintf(cli->io->out, "  Holdfast %s\n", one->reaction);
    }
}

struct value warnings_to_json(const struct warnings *w, struct arena *a)
{
    struct value list = TREE_ARRAY;

    for (unsigned i = 0; i < w->count; i++) {
        struct value one = tree_map_of(a, "text", tree_text(w->items[i].text));

        tree_put(a, &one, "remedy", tree_text(w->items[i].remedy));
        tree_put(a, &one, "urgent", tree_bool(w->items[i].urgent));
        if (value_array_or_empty(w->items[i].item, "defects")->len > 0)
            tree_put(a, &one, "defects", *value_get(w->items[i].item, "defects"));
        tree_append(a, &list, one);
    }
    return list;
}
