/* Warns of what would spoil the next failover although nothing needs it now: connections that
 * cannot be opened, fence devices that do not answer, and faults of a machine
 * (node/checks/evidence.h). */
#include "base/format/duration.h"
#include "base/format/shell_quote.h"
#include "node/checks/evidence.h"
#include "node/status/warnings/attention_private.h"

static const char *format_age(const struct finder *f, uint64_t checked_ms)
{
    if (checked_ms == 0 || checked_ms > f->facts->boot_ms)
        return "";
    return arena_printf(f->a, " (checked %s ago)",
                        text_duration(f->a, f->facts->boot_ms - checked_ms));
}

/* A node that cannot reach another at all has the warning `nodes-apart`. */
static void check_connections_to(const struct finder *f, const struct node *n)
{
    const struct check_result *first = NULL;
    struct attention_names from = {0};

    for (unsigned i = 0; i < f->facts->member_count; i++) {
        const struct member_facts *m = &f->facts->members[i];
        const struct node *by = cluster_node(f->facts->cluster, m->id);
        const struct check_result *fault =
            evidence_find_fault(f->facts->checks, CHECK_CONNECTIONS, m->id, n->id);

        if (fault == NULL || by == NULL || by->state == NODE_DOWN || m->misses != NULL)
            continue;
        attention_names_add(&from, m->name);
        first = fault;
    }
    if (first == NULL)
        return;
    struct attention_item *item =
        attention_add_for_object(f, ATTENTION_CONNECTIONS_BLOCKED, n->id, n->name);

    item->text = arena_printf(
        f->a, "%s cannot open new connections to node %s, which a failover needs: %s%s",
        attention_format_names(f, &from), n->name, first->text, format_age(f, first->checked_ms));
    item->does = "uses the connections that are open, until one breaks or another node has to lead";
    item->advice =
        arena_printf(f->a, "open that TCP port in the firewalls on the way to %s", n->name);
}

static void check_fence_devices_of(const struct finder *f, const struct node *n)
{
    const struct check_result *fault;
    enum fencing_outlook outlook =
        evidence_on_fencing(f->facts->checks, f->facts->cluster, n->id, &fault);

    if (outlook == FENCING_OUTLOOK_WORKS || n->fence_levels.len == 0)
        return;
    struct attention_item *item =
        attention_add_for_object(f, ATTENTION_FENCE_DEVICE_FAILS, n->id, n->name);
    const char *by = cluster_node_name(f->facts->cluster, fault->node), *effect;

    if (outlook == FENCING_OUTLOOK_FAILS)
        effect = arena_printf(f->a, "no node could fence node %s", n->name);
    else if (outlook == FENCING_OUTLOOK_FALLBACK)
        effect = arena_printf(f->a, "only some fence levels of node %s work", n->name);
    else
        effect =
            arena_printf(f->a, "only some nodes could use all fence devices of node %s", n->name);
    if (outlook == FENCING_OUTLOOK_SOME_NODES)
        item->severity = SEVERITY_NOTICE;
    item->text = arena_printf(f->a, "%s: on %s, %s%s", effect, by, fault->text,
                              format_age(f, fault->checked_ms));
    item->advice =
        arena_printf(f->a,
                     "check the device and its parameters in `holdfast fence list`, then "
                     "run `holdfast fence test %s` on %s",
                     shell_operand(n->name).text, by);
}

static void check_machine_of(const struct finder *f, const struct node *n)
{
    const struct check_result *fault =
        evidence_find_fault(f->facts->checks, CHECK_MACHINE, n->id, n->id);

    if (fault == NULL)
        return;
    struct attention_item *item = attention_add_for_object(f, ATTENTION_NODE_UNFIT, n->id, n->name);

    item->text =
        arena_printf(f->a, "node %s %s%s", n->name, fault->text, format_age(f, fault->checked_ms));
}

void attention_check_evidence(const struct finder *f)
{
    for (const struct node *n = NULL; (n = cluster_next_node(f->facts->cluster, n)) != NULL;) {
        if (n->state == NODE_DOWN)
            continue;
        if (f->facts->quorum) /* Otherwise nodes that are shown as up may be dead. */
            check_connections_to(f, n);
        check_fence_devices_of(f, n);
        check_machine_of(f, n);
    }
}
