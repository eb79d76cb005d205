#include "groupmgr/state/placement/move_check_state.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/digest.h"
#include "groupmgr/state/resources/sets.h"

enum { REASONS_BYTES_MAX = 4096 }; /* Reasons that begin beyond this length are left out. */

const struct group *cluster_group_awaiting_move_check(const struct cluster *c, unsigned i)
{
    return i < c->checking.count ? &c->checking.groups[i]->group : NULL;
}

uint64_t group_awaited_move_check(const struct group *g)
{
    const struct move_check *check = group_record(g)->move_check;

    return check != NULL ? check->awaited : 0;
}

const char *group_why_no_target_fits(const struct group *g)
{
    const struct move_check *check = group_record(g)->move_check;

    return g->drain_failed && check != NULL && check->awaited == 0 ? check->reasons : NULL;
}

bool move_check_has_refused(const struct group_record *g)
{
    return g->group.operation.code == ERROR_NODE_CANT_HOST_RESOURCE && g->move_check != NULL &&
           g->move_check->reasons != NULL;
}

void move_check_set_awaited(struct group_record *g, bool is_awaited)
{
    if (g->move_check == NULL)
        g->move_check = xcalloc(1, sizeof *g->move_check);
    g->move_check->awaited = is_awaited ? g->cluster->index : 0;
    group_set_include(&g->cluster->checking, g, is_awaited);
    digest_touch(g->cluster, &g->tracked);
}

void move_check_add_unfit(struct group_record *g, uint32_t node, const char *reason)
{
    struct move_check *check = g->move_check;
    char *former = check->reasons;

    if (find_node(g->cluster, node) != NULL && check->unfit_count < NODES_MAX) {
        check->unfit = xrealloc(check->unfit, (check->unfit_count + 1) * sizeof *check->unfit);
        check->unfit[check->unfit_count++] = node;
    }
    if (former == NULL || strlen(former) < REASONS_BYTES_MAX) {
        check->reasons = former != NULL ? xasprintf("%s; %s", former, reason) : xstrdup(reason);
        free(former);
    }
    digest_touch(g->cluster, &g->tracked);
}

void move_check_forget_reasons(struct group_record *g)
{
    free(g->move_check->reasons);
    g->move_check->reasons = NULL;
    digest_touch(g->cluster, &g->tracked);
}

uint64_t move_check_unfit_nodes(const struct group_record *g)
{
    uint64_t nodes = 0;

    for (unsigned i = 0; g->move_check != NULL && i < g->move_check->unfit_count; i++) {
        const struct node_record *n = find_node(g->cluster, g->move_check->unfit[i]);

        nodes |= n != NULL ? node_bit(n) : 0;
    }
    return nodes;
}

void move_check_on_operation_end(struct group_record *g)
{
    if (g->move_check == NULL || group_why_no_target_fits(&g->group) != NULL)
        return;
    digest_touch(g->cluster, &g->tracked);
    move_check_free(g);
}

void move_check_free(struct group_record *g)
{
    if (g->move_check == NULL)
        return;
    group_set_include(&g->cluster->checking, g, false);
    free(g->move_check->unfit);
    free(g->move_check->reasons);
    free(g->move_check);
    g->move_check = NULL;
}

static void move_check_fields(const void *object, struct field_writer *w)
{
    const struct move_check *check = object;

    field_uint(w, "awaited", check->awaited);
    field_bool(w, "named", check->has_named_target);
    numbers_write(w, "unfit", check->unfit, check->unfit_count);
    field_str(w, "reasons", check->reasons);
}

void move_check_write(const struct group_record *g, struct field_writer *w)
{
    if (field_object(w, "move_check", g->move_check != NULL))
        fields_write(g->move_check, move_check_fields, w->s);
}

void move_check_read(struct group_record *g, struct field_reader *group)
{
    const struct value *v = read_object(group, "move_check");
    struct field_reader r;

    if (v == NULL)
        return;
    struct move_check *check = g->move_check = xcalloc(1, sizeof *check);

    fields_begin(&r, v);
    check->awaited = read_uint(&r, "awaited", UINT64_MAX);
    check->has_named_target = read_bool(&r, "named");
    check->unfit_count = numbers_read(&r, "unfit", NODES_MAX, &check->unfit);
    check->reasons = xstrdup(read_str(&r, "reasons"));
    group_set_include(&g->cluster->checking, g, check->awaited != 0);
    group->bad |= !fields_end(&r) || group_is_set(&g->group) ||
                  (check->awaited != 0 && !operation_runs(&g->group.operation));
}
