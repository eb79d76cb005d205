/* Describes the protection of shared disks in words, and writes it for API answers. */
#include <ctype.h>
#include <string.h>

#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/guard.h"
#include "groupmgr/state/resources/promotion.h"
#include "node/services/disk_settings.h"
#include "node/status/views/disk_verdict.h"

enum { NAMED_MAX = 4 }; /* Most nodes or reasons that one sentence lists. */

static const char *explain_disk_protection_choice(const struct disk_verdict *d, struct arena *a)
{
    if (d->is_mirrored)
        return nullptr;
    if (!resource_has_disk(d->resource) && d->guard == DISK_GUARD_UNKNOWN)
        return "agents reserve no disk";
    if (!resource_has_disk(d->resource) && d->setting == DISK_FENCING_WAIT)
        return "DiskFencing is wait";
    if (d->reason == NULL && d->setting != DISK_FENCING_AUTO && d->guard != DISK_GUARD_RESERVATION)
        return arena_printf(a, "DiskFencing is %s", disk_fencing_name(d->setting));
    return d->reason;
}

static const char *describe_wait_for_fencing(const struct disk_verdict *d, struct arena *a)
{
    const char *wait = d->loss == LOSS_FENCES ? "fails over once that node is fenced"
                                              : "waits until that node is known to be off";

    if (d->guard == DISK_GUARD_WAIT)
        return wait;
    return arena_printf(a, "%s, because of %s", wait,
                        d->required ? "FencingRequired" : d->waits_for->name);
}

static const char *describe_effect_of_node_loss(const struct disk_verdict *d, struct arena *a)
{
    switch (d->loss) {
    case LOSS_STAYS:
        return "stays down, because it has no other possible owner";
    case LOSS_FAILS_OVER:
        if (d->is_mirrored)
            return "fails over to a copy that is in sync, and the lost node can complete no write";
        return d->guard == DISK_GUARD_RESERVATION
                   ? "fails over, and the disk refuses that node's writes"
                   : "fails over once the watchdog has had time to reset that node";
    case LOSS_FENCES:
    case LOSS_WAITS:
        return describe_wait_for_fencing(d, a);
    case LOSS_UNGUARDED:
        return d->guard == DISK_GUARD_WATCHDOG
                   ? "fails over, but a paused virtual machine pauses its watchdog too, and can "
                     "destroy data when it resumes"
                   : "fails over, but a node that was only frozen or paused can still write, and "
                     "destroy data";
    default:
        return "may have to wait until that node is known to be off";
    }
}

static const char *describe_disk_protection_caveat(const struct disk_verdict *d, struct arena *a)
{
    static const char forgets[] =
        "the storage target forgets reservations when it restarts: the disk is "
        "then unguarded until the next check fails the resource";
    static const char completes[] =
        "the storage target cannot abort commands, so a write that it has "
        "accepted from the former owner may complete after a failover";

    if (d->loss != LOSS_FAILS_OVER)
        return NULL;
    if (d->guard == DISK_GUARD_WATCHDOG)
        return "a watchdog does not stop writes that a storage path has delayed, and softdog does "
               "not reset a kernel that hangs";
    if (d->forgets && d->cannot_abort)
        return arena_printf(a, "%s; and %s", forgets, completes);
    return d->forgets ? forgets : d->cannot_abort ? completes : NULL;
}

static void set_remedy(struct disk_texts *w, struct arena *a, const char *before,
                       const char *command, const char *after)
{
    w->command = command;
    w->remedy = arena_printf(a, "%s `%s`%s", before, w->command, after);
}

static void choose_disk_protection_remedy(const struct disk_verdict *d, struct arena *a,
                                          struct disk_texts *w)
{
    const struct resource *r = d->resource;
    const struct resource *source = guard_source(r);
    /* Only the resource in the set can be configured, and a copy's name adds its node to that. */
    const char *name = source != r ? resource_promoted_by(r)->name : r->name;
    const char *set_auto =
        arena_printf(a, "holdfast resource set %s DiskFencing=auto", shell_operand(name).text);
    const char *or_risk = arena_printf(
        a, ", or accept the risk of data loss with `holdfast resource set %s DiskFencing=none`",
        shell_operand(name).text);
    bool own_wait = d->loss == LOSS_WAITS && d->guard == DISK_GUARD_WAIT && !d->required;

    if (resource_has_disk(r) && d->setting != disk_settings_for_next_start(r).fencing &&
        r->state == RESOURCE_ONLINE)
        set_remedy(w, a, "to put the new DiskFencing into force, run",
                   arena_printf(a, "holdfast resource restart %s", shell_operand(r->name).text),
                   "");
    else if (d->loss == LOSS_UNGUARDED && d->setting == DISK_FENCING_AUTO && !resource_has_disk(r))
        set_remedy(
            w, a, "to wait for fencing instead, run",
            arena_printf(a, "holdfast resource set %s DiskFencing=wait", shell_operand(name).text),
            "");
    else if (d->loss == LOSS_UNGUARDED)
        set_remedy(w, a, "to guard the disk from its next start, run", set_auto, "");
    else if (d->failed_test)
        set_remedy(w, a, "fix the storage, take the group offline, and run",
                   arena_printf(a, "holdfast disk test %s", shell_operand(r->name).text), "");
    else if (own_wait && d->setting == DISK_FENCING_WAIT)
        set_remedy(w, a, "for an automatic failover, give each node a fence device, or try",
                   set_auto, "");
    else if (d->loss == LOSS_WAITS)
        set_remedy(w, a, "for an automatic failover, give each node a fence device, as shown by",
                   "holdfast fence create --help",
                   own_wait && r->group->fencing_resource == 0 ? or_risk : "");
    else if (d->loss == LOSS_UNKNOWN)
        set_remedy(w, a, resource_has_disk(r) ? "check later with" : "after its first start, see",
                   arena_printf(a, "holdfast resource show %s", shell_operand(r->name).text), "");
    else if (d->untested && d->guard == DISK_GUARD_WATCHDOG)
        set_remedy(w, a, "drain the node, and let its watchdog reset it with",
                   arena_printf(a, "holdfast fence test %s",
                                shell_operand_with(d->node->name, "--watchdog", NULL).text),
                   "");
    else if (d->untested)
        set_remedy(
            w, a,
            arena_printf(a, "to prove that the disk distinguishes these virtual machines, %srun",
                         r->state == RESOURCE_OFFLINE ? "" : "take the group offline and "),
            arena_printf(a, "holdfast disk test %s", shell_operand(r->name).text), "");
}

struct disk_texts describe_disk_protection(const struct disk_verdict *d, const char *nodes,
                                           struct arena *a)
{
    const char *group = d->resource->group->name;
    struct disk_texts w = {.reason = explain_disk_protection_choice(d, a),
                           .caveat = describe_disk_protection_caveat(d, a)};

    if (d->node->state == NODE_DOWN && !d->predicted && d->guard == DISK_GUARD_WAIT) {
        w.consequence = arena_printf(
            a, "since %s is down, %s waits until that node is known to be off", nodes, group);
        set_remedy(
            &w, a, arena_printf(a, "make sure that %s is powered off, then run", d->node->name),
            arena_printf(a, "holdfast fence confirm %s", shell_operand(d->node->name).text), "");
        return w;
    }
    if (d->differs_from != NULL) {
        w.reason = arena_printf(a, "its Device is the disk %s on %s, but the disk %s on %s",
                                d->other_wwid, d->differs_from->name, d->wwid, d->node->name);
        w.consequence = arena_printf(a, "after a move or failover, %s would use other data", group);
        set_remedy(&w, a, "attach the same disk to each node, and set Device to its path from",
                   "ls -l /dev/disk/by-id", "");
        return w;
    }
    w.consequence = d->loss == LOSS_CANNOT_START
                        ? arena_printf(a, "until that is fixed, %s cannot run there", group)
                        : arena_printf(a, "if %s is lost, %s %s", nodes, group,
                                       describe_effect_of_node_loss(d, a));
    choose_disk_protection_remedy(d, a, &w);
    return w;
}

const char *explain_disk_fencing_wait(const struct cluster *c, const struct group *g,
                                      struct arena *a)
{
    const struct node *owner = cluster_node(c, g->owner);
    const struct resource *r = cluster_resource(c, g->fencing_resource);
    const struct disk_hosts hosts = {.cluster = c, .nodes = {owner}, .count = 1};

    if (owner == NULL || !group_awaits_fencing(g))
        return NULL;
    if (owner->fencing_required != 0 || cluster_settings(c)->fencing_required != 0)
        return "FencingRequired is on";
    if (r == NULL)
        return "a deleted resource was guarded only by waiting";
    const struct disk_verdict d = assess_disk_protection_on_node(&hosts, r, 0);
    const char *reason = explain_disk_protection_choice(&d, a);
    const char *cause = arena_printf(a, "%s is guarded only by waiting", d.resource->name);
    return reason != NULL ? arena_printf(a, "%s (%s)", cause, reason) : cause;
}

/* The nodes on which a disk has the same protection, possibly for different reasons. */
struct disk_case {
    struct disk_verdict verdict;
    const char *nodes[NODES_MAX];
    unsigned count, reasons;
};

static bool disk_protections_are_alike(const struct disk_verdict *a, const struct disk_verdict *b)
{
    return a->guard == b->guard && a->loss == b->loss && a->setting == b->setting &&
           a->predicted == b->predicted && a->forgets == b->forgets && a->untested == b->untested &&
           a->required == b->required && a->differs_from == b->differs_from;
}

/* Replace the node's name in the reason with "the node", so that equal reasons are shown once. */
static const char *remove_node_name_from_reason(const struct disk_verdict *d, struct arena *a)
{
    if (d->reason == NULL)
        return NULL;
    /* The leading space lets the node's name match as the first word, too. */
    const char *text = arena_printf(a, " %s", d->reason);
    const char *word = arena_printf(a, " %s ", d->node->name), *at = strstr(text, word);

    if (at == NULL)
        return d->reason;
    return arena_printf(a, "%.*s the node %s", (int)(at - text), text, at + strlen(word)) + 1;
}

static void add_node_to_protection_case(struct disk_case *k, const struct disk_verdict *d,
                                        struct arena *a)
{
    const char *known = k->verdict.reason, *reason = remove_node_name_from_reason(d, a);

    if (known == NULL) {
        k->verdict = *d;
        k->verdict.reason = reason;
    } else if (reason != NULL && strstr(known, reason) == NULL && ++k->reasons < NAMED_MAX) {
        k->verdict.reason = arena_printf(a, "%s; on %s, %s", known, d->node->name, reason);
    }
    k->nodes[k->count++] = d->node->name;
}

static const char *join_case_node_names(const struct disk_case *k, const char *conjunction,
                                        struct arena *a)
{
    const char *text = k->nodes[0];

    for (unsigned i = 1; i < k->count && i < NAMED_MAX; i++)
        text = arena_printf(a, "%s%s%s", text, i + 1 < k->count ? ", " : conjunction, k->nodes[i]);
    if (k->count > NAMED_MAX)
        text = arena_printf(a, "%s%s%u more", text, conjunction, k->count - NAMED_MAX);
    return text;
}

static const char *format_disk_protection_title(const struct disk_case *k, struct arena *a)
{
    static const char *const means[] = {
        [DISK_GUARD_RESERVATION] = "by a disk reservation",
        [DISK_GUARD_WATCHDOG] = "by a watchdog",
        [DISK_GUARD_WAIT] = "only by waiting for fencing",
    };
    const struct disk_verdict *d = &k->verdict;
    const char *name = d->resource->name, *nodes = join_case_node_names(k, " and ", a);
    const char *is = d->predicted ? "will be" : "is";

    if (d->loss == LOSS_CANNOT_START)
        return arena_printf(a, "%s could not start on %s", name, nodes);
    if (d->differs_from != NULL)
        return arena_printf(a, "%s would use a different disk on %s", name, nodes);
    if (d->guard == DISK_GUARD_UNKNOWN)
        return arena_printf(a, "The guard of %s on %s is not known yet", name, nodes);
    if (d->guard == DISK_GUARD_NONE)
        return arena_printf(a, "%s %s unguarded on %s", name, is, nodes);
    return arena_printf(a, "On %s, %s %s guarded %s", nodes, name, is,
                        d->is_mirrored ? "by its mirror" : means[d->guard]);
}

static const char *make_sentence_from_clause(const char *clause, struct arena *a)
{
    return arena_printf(a, "%c%s.", toupper((unsigned char)clause[0]), clause + 1);
}

static const char *append_sentence(const char *text, const char *clause, struct arena *a)
{
    if (clause == NULL)
        return text;
    return arena_printf(a, "%s %s", text, make_sentence_from_clause(clause, a));
}

static void write_disk_protection_case(const struct disk_case *k, struct arena *a, struct sink *s)
{
    static const struct {
        const char *name, *mark;
    } losses[] = {
        [LOSS_UNKNOWN] = {"unknown", "busy"},
        [LOSS_CANNOT_START] = {"cannot-start", "warning"},
        [LOSS_STAYS] = {"stays", "ok"},
        [LOSS_FAILS_OVER] = {"fails-over", "ok"},
        [LOSS_FENCES] = {"fences", "ok"},
        [LOSS_WAITS] = {"waits", "warning"},
        [LOSS_UNGUARDED] = {"unguarded", "warning"},
    };
    const struct disk_verdict *d = &k->verdict;
    const struct disk_texts w = describe_disk_protection(d, join_case_node_names(k, " or ", a), a);
    const char *text = arena_printf(a, "%s%s%s.", format_disk_protection_title(k, a),
                                    w.reason != NULL ? ": " : "", w.reason != NULL ? w.reason : "");

    sink_map(s, 12);
    sink_kv_array(s, "nodes", k->count);
    for (unsigned i = 0; i < k->count; i++)
        sink_str(s, k->nodes[i]);
    sink_kv_bool(s, "predicted", d->predicted);
    sink_kv_str(
        s, "setting",
        disk_fencing_name(d->is_mirrored ? service_fencing_setting(d->resource) : d->setting));
    sink_kv_str(s, "guard",
                d->is_mirrored                   ? "mirror"
                : d->guard != DISK_GUARD_UNKNOWN ? disk_guard_name(d->guard)
                                                 : NULL);
    sink_kv_str(s, "after_loss", losses[d->loss].name);
    sink_kv_str(s, "mark", d->differs_from != NULL ? "warning" : losses[d->loss].mark);
    sink_kv_str(s, "reason", w.reason);
    sink_kv_str(s, "consequence", w.consequence);
    sink_kv_str(s, "caveat", w.caveat);
    sink_kv_str(s, "remedy", w.remedy);
    sink_kv_str(s, "command", w.command);
    sink_kv_str(s, "text", append_sentence(text, w.consequence, a));
}

static void write_caveats_and_remedies(const struct disk_case *cases, unsigned count,
                                       struct arena *a, struct sink *s)
{
    const char *notes[2 * NODES_MAX + 1];
    unsigned len = 0, guards = 0;

    for (unsigned i = 0; i < count; i++)
        guards |= (unsigned)cases[i].verdict.predicted << cases[i].verdict.guard;
    if ((guards & 1u << DISK_GUARD_RESERVATION) != 0 &&
        (guards & (1u << DISK_GUARD_WATCHDOG | 1u << DISK_GUARD_WAIT)) != 0)
        notes[len++] = "once a node has reserved the disk, the nodes that cannot reserve it do not "
                       "start the resource";
    for (unsigned i = 0; i < 2 * count; i++) {
        const struct disk_texts w = describe_disk_protection(&cases[i % count].verdict, "", a);
        const char *note = i < count ? w.caveat : w.remedy;

        for (unsigned k = 0; note != NULL && k < len; k++)
            note = strstr(notes[k], note) != NULL ? NULL : note;
        if (note != NULL)
            notes[len++] = note;
    }
    sink_kv_array(s, "notes", len);
    for (unsigned i = 0; i < len; i++)
        sink_str(s, make_sentence_from_clause(notes[i], a));
}

void view_disk_protection(const struct cluster *c, const struct check_results *predictions,
                          const struct resource *r, const struct node *only, struct sink *s)
{
    struct disk_hosts hosts;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    unsigned count = 0;

    disk_find_possible_owners(c, predictions, r->group, &hosts);
    struct disk_case *cases = arena_alloc(&a, (hosts.count + 1) * sizeof *cases);
    for (unsigned i = 0; i < hosts.count; i++) {
        const struct disk_verdict d = assess_disk_protection_on_node(&hosts, r, i);
        unsigned k = 0;

        if ((only != NULL && d.node != only) ||
            (d.guard == DISK_GUARD_UNNEEDED && !d.is_mirrored) ||
            (d.predicted && (d.node->state == NODE_DOWN || !resource_possible_on(r, d.node->id))))
            continue;
        while (k < count && !disk_protections_are_alike(&cases[k].verdict, &d))
            k++;
        count += k == count;
        add_node_to_protection_case(&cases[k], &d, &a);
    }
    sink_map(s, 3);
    sink_kv_str(s, "resource", r->name);
    sink_kv_array(s, "cases", count);
    for (unsigned k = 0; k < count; k++)
        write_disk_protection_case(&cases[k], &a, s);
    write_caveats_and_remedies(cases, count, &a, s);
}
