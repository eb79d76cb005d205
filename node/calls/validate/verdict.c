#include "node/calls/validate/verdict.h"
#include "node/checks/files/recorder.h"
#include "node/status/warnings/reservations.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/format/duration.h"
#include "consensus/consensus.h"
#include "groupmgr/state/resources/sets.h"
#include "node/peers/peers.h"
#include "node/peers/self_report.h"
#include "node/services/disk_settings.h"
#include "node/status/views/parts.h"

/* --------------------------------------------------------------------- clocks */

/* Get the node whose clock most others agree with. The answering node wins a tie. */
static const struct node_result *choose_reference_clock(const struct validation *all, uint32_t self)
{
    const struct node_result *best = NULL, *end = all->nodes + all->count;
    unsigned most = 0;

    for (const struct node_result *n = all->nodes; n < end; n++) {
        unsigned votes = n->id == self;

        for (const struct node_result *other = all->nodes; other < end; other++)
            votes += other->has_clock && !clock_offsets_differ(n->clock, other->clock) ? 2 : 0;
        if (n->has_clock && votes > most) {
            most = votes;
            best = n;
        }
    }
    return best;
}

static void check_clock(struct findings *l, const struct node_result *n,
                        const struct node_result *reference)
{
    int64_t ahead_ms = n->clock.ahead_ms - reference->clock.ahead_ms;
    const struct validation_finding f = {
        "clock-differs", SEVERITY_WARNING,
        n->name,         "node",
        n->name,         .fix = "Run an NTP client on all nodes, and check it with `timedatectl`."};

    if (n->has_clock && clock_offsets_differ(n->clock, reference->clock))
        findings_add(l, f,
                     "The clock of %s is %s %s that of %s. Event times and failback windows would "
                     "shift when the leader changes.",
                     n->name, text_duration(&l->arena, (uint64_t)llabs(ahead_ms)),
                     ahead_ms > 0 ? "ahead of" : "behind", reference->name);
}

/* ------------------------------------------------------------------- versions */

/* A node's version is unknown until it has connected to this one. */
static const char *get_node_version_text(const struct view *v, const struct node *n)
{
    const char *version = peers_version(v->peers, n->id);

    return version != NULL ? version : "(unknown)";
}

static bool node_release_is_older(const struct view *v, const struct node *n,
                                  const struct node *than)
{
    const char *own = peers_version(v->peers, n->id), *other = peers_version(v->peers, than->id);

    if (n->level_max != than->level_max)
        return n->level_max < than->level_max;
    return own != NULL && other != NULL && version_is_older(own, other);
}

static void check_version(struct findings *l, const struct view *v, const struct node *n,
                          const struct node *newest)
{
    struct validation_finding f = {
        "old-monitor", SEVERITY_WARNING, n->name,
        "node",        n->name,          .fix = "Drain the node, and restart its holdfastd."};

    if (node_runs_outdated_monitor_process(v->exposure, n))
        findings_add(l, f, "Node %s still runs the monitor from before its upgrade.", n->name);
    if (node_release_is_older(v, n, newest)) {
        f.reason = "version-differs";
        f.fix = "Install the same release on all nodes, and remove any [node] functional_level "
                "from their configuration.";
        findings_add(
            l, f, "Node %s runs version %s (functional level up to %u), but %s runs %s (up to %u).",
            n->name, get_node_version_text(v, n), n->level_max, newest->name,
            get_node_version_text(v, newest), newest->level_max);
    } else if (peers_version(v->peers, n->id) != NULL &&
               strcmp(get_node_version_text(v, n), get_node_version_text(v, newest)) != 0) {
        f.reason = "build-differs";
        f.severity = SEVERITY_NOTICE;
        f.fix = "Install the same package on both nodes, unless their distributions or "
                "architectures differ.";
        findings_add(l, f, "Node %s runs build %s, but %s runs %s.", n->name,
                     get_node_version_text(v, n), newest->name, get_node_version_text(v, newest));
    }
}

static void check_versions(struct findings *l, const struct view *v)
{
    const struct node *newest = cluster_node(v->cluster, v->self), *n = NULL;

    while (newest != NULL && (n = cluster_next_node(v->cluster, n)) != NULL)
        if (n->state != NODE_DOWN && node_release_is_older(v, newest, n))
            newest = n;
    while (newest != NULL && (n = cluster_next_node(v->cluster, n)) != NULL)
        if (n->state != NODE_DOWN)
            check_version(l, v, n, newest);
}

/* ------------------------------------------------------------ health warnings */

/* Capitalize `text`, unless it begins with a node's name, and add a full stop. */
static const char *format_sentence(const struct cluster *c, const char *text, struct arena *a)
{
    char *made = arena_printf(a, "%s%s.", text[0] == '`' ? "Run " : "", text);

    if (cluster_node_by_name(c, arena_strndup(a, text, strcspn(text, " "))) == NULL)
        made[0] = (char)toupper((unsigned char)made[0]);
    return made;
}

static void add_health_warning_as_finding(struct findings *l, const struct cluster *c,
                                          const struct attention_item *item)
{
    const struct attention_kind_info *kind = attention_kind_info(item->kind);
    const char *text = format_sentence(c, item->text, &l->arena);
    struct validation_finding f = {
        kind->name,
        item->severity,
        NULL,
        object_kind_name(kind->object),
        cluster_name(c),
        .fix = format_sentence(
            c, item->advice != NULL ? item->advice : "`holdfast cluster status` for details",
            &l->arena)};

    if (item->kind == ATTENTION_NO_RESERVE) /* The cluster would not survive a failure. */
        f.severity = SEVERITY_WARNING;
    if (item->names.count == 0)
        findings_add(l, f, "%s", text);
    for (unsigned i = 0; i < item->names.count && i < ATTENTION_NAMES_MAX; i++) {
        f.subject = item->names.first[i];
        f.node = kind->object == OBJECT_NODE ? f.subject : NULL;
        findings_add(l, f, "%s", text);
    }
}

/* Merge the fresh predictions of disk protection with the older ones for unchecked disks. */
static struct check_results merge_disk_protection_predictions(struct check_results *fresh,
                                                              const struct check_results *known)
{
    struct check_results all = {0};

    check_results_add_all(&all, fresh);
    for (unsigned i = 0; known != NULL && i < known->count; i++) {
        const struct check_result *k = &known->items[i];

        if (check_results_find(fresh, k->node, k->resource) == NULL)
            check_results_append(&all, k);
    }
    check_results_sort(&all);
    return all;
}

static bool node_was_in_validation(const struct validation *all, uint32_t id)
{
    for (unsigned i = 0; i < all->count; i++)
        if (all->nodes[i].id == id)
            return true;
    return false;
}

/* A restarted node applies its Raft log only with quorum; until then it knows no members. */
static void add_unchecked_node(struct findings *l, const struct view *v,
                               const struct member_facts *m)
{
    struct validation_finding f = make_not_checked_finding(m->name, "node", m->name);
    bool has_state = consensus_has_applied(v->consensus);

    /* Do not report an evicted node that is still in the Raft configuration. */
    if (cluster_departed(v->cluster, m->id, NULL))
        return;
    f.fix = has_state ? "Start holdfastd there, or evict the node."
                      : "Restore quorum, or validate on another node.";
    findings_add(l, f, "Node %s was not checked, because %s.", m->name,
                 has_state ? "it has never been up in this cluster"
                           : "the contacted node has had no quorum since its start, and so does "
                             "not know the members yet");
}

/* With fencing as the witness, no check repeats the warning: the tests of the fence devices have
 * just updated it. */
static bool was_checked_afresh(const struct attention_facts *facts, enum attention_kind kind)
{
    return attention_kind_has(kind, TRAIT_REVALIDATED) &&
           (kind != ATTENTION_WITNESS_UNUSABLE || facts->pair.kind != TIEBREAKER_FENCING);
}

static void add_health_warning_findings(struct validation *all, const struct view *v)
{
    struct findings *l = &all->findings;
    struct attention_facts facts;
    struct attention found;

    view_gather_health_facts(v, clock_wall_ms(), &l->arena, &facts);
    struct check_results guards =
        merge_disk_protection_predictions(&all->guards, facts.predictions);
    facts.predictions = &guards;
    facts.guests = &all->guests;
    attention_collect_warnings(&facts, &found);
    for (unsigned i = 0; i < found.count; i++)
        if (!was_checked_afresh(&facts, found.items[i].kind))
            add_health_warning_as_finding(l, v->cluster, &found.items[i]);
    for (const struct member_facts *m = facts.members; m < facts.members + facts.member_count; m++)
        if (!node_was_in_validation(all, m->id))
            add_unchecked_node(l, v, m);
    attention_release(&found);
    check_results_release(&guards);
}

/* --------------------------------------------------------------------- answer */

static void write_number_or_nil(struct sink *s, const char *key, bool is_known, int64_t number)
{
    if (is_known)
        sink_kv_int(s, key, number);
    else
        sink_kv_str(s, key, NULL);
}

static void write_node(const struct view *v, const struct node_result *n, int64_t reference_ms,
                       struct sink *s)
{
    sink_map(s, 8);
    sink_kv_str(s, "name", n->name);
    sink_kv_bool(s, "checked", n->is_checked);
    sink_kv_str(s, "version", peers_version(v->peers, n->id));
    write_number_or_nil(s, "clock_ms", n->has_clock, n->clock.ahead_ms - reference_ms);
    write_number_or_nil(s, "sync_ms", n->has_sync, (int64_t)n->sync_ms);
    sink_kv_uint(s, "paths", n->paths);
    sink_kv_uint(s, "fence_devices", n->fence_devices);
    sink_kv_uint(s, "resources", n->resources);
}

static const struct resource *find_resource_without_start(const struct cluster *c)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; g->set == NULL && i < g->resource_count; i++)
            if (g->resources[i]->state != RESOURCE_ONLINE &&
                recorder_observes_type(g->resources[i]))
                return g->resources[i];
    return NULL;
}

/* Get a sentence on what the checks could not see, with a leading space; or "". What they have
 * found is among the findings. */
static const char *describe_unseen(const struct view *v, struct arena *a)
{
    const struct resource *idle = find_resource_without_start(v->cluster);
    const char *text = NULL;
    struct reservations all;
    unsigned i = 0;

    reservations_collect(v->cluster, v->standby, &all);
    while (i < all.count && all.items[i].kind < RESERVATION_UNSEEN)
        i++;
    if (i < all.count)
        text = reservation_describe(&all.items[i], all.count - i + (idle != NULL), a);
    else if (idle != NULL)
        text = arena_printf(
            a,
            "resource %s is not Online, so its start may never have been observed; " SEE_READINESS,
            idle->name);
    reservations_release(&all);
    return text != NULL ? arena_printf(a, " It has not seen everything: %s.", text) : "";
}

static const char *format_summary(struct findings *l, const struct view *v, unsigned problems)
{
    unsigned notices = l->counts[SEVERITY_NOTICE];
    struct arena *a = &l->arena;

    return arena_printf(
        a, "The validation found %s%s.%s%s",
        problems == 0 ? "no problems"
                      : arena_printf(a, "%u problem%s", problems, plural_s(problems)),
        notices == 0 ? "" : arena_printf(a, ", and has %u notice%s", notices, plural_s(notices)),
        l->omitted == 0 ? "" : " Further findings are not listed.", describe_unseen(v, a));
}

void write_validation_result(struct validation *all, const struct view *v, struct sink *s)
{
    const struct node_result *reference = choose_reference_clock(all, v->self);
    struct findings *l = &all->findings;

    for (unsigned i = 0; reference != NULL && i < all->count; i++)
        check_clock(l, &all->nodes[i], reference);
    check_versions(l, v);
    compare_settings_of_all_nodes(all);
    add_health_warning_findings(all, v);
    unsigned problems = l->counts[SEVERITY_CRITICAL] + l->counts[SEVERITY_WARNING];
    sink_map_begin(s);
    sink_kv_bool(s, "ok", problems == 0);
    sink_kv_str(s, "text", format_summary(l, v, problems));
    sink_kv_uint(s, "took_ms", clock_boot_ms() - all->begun_ms);
    findings_write(l, s);
    sink_kv_array(s, "nodes", all->count);
    for (unsigned i = 0; i < all->count; i++)
        write_node(v, &all->nodes[i], reference != NULL ? reference->clock.ahead_ms : 0, s);
    sink_end(s);
}

static void write_service_probe_result(const struct view *v, const struct check_result *probe,
                                       struct sink *s)
{
    const struct resource *r = cluster_resource(v->cluster, probe->resource);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    char *obstacle = arena_strdup(&a, probe->text);
    const char *state = strsep(&obstacle, " ");

    sink_map(s, 6);
    sink_kv_str(s, "resource", r != NULL ? resource_definition(r)->name : "");
    sink_kv_str(s, "node", view_node_name(v, probe->node));
    sink_kv_str(s, "state", state);
    sink_kv_str(s, "obstacle", obstacle != NULL && obstacle[0] != '\0' ? obstacle : NULL);
    sink_kv_bool(s, "possible",
                 r != NULL && resource_possible_on(resource_definition(r), probe->node));
    /* If a volume depends on a `disk` resource, the reservation is reported for that `disk`. */
    sink_kv_bool(s, "reserved",
                 r != NULL && r->disk.reserved != NULL && !resource_depends_on_disk(r));
}

void write_cluster_probe_result(struct validation *all, const struct view *v, struct sink *s)
{
    struct attention_facts facts;

    view_gather_health_facts(v, clock_wall_ms(), &all->findings.arena, &facts);
    for (const struct member_facts *m = facts.members; m < facts.members + facts.member_count; m++)
        if (cluster_node(v->cluster, m->id) == NULL)
            add_unchecked_node(&all->findings, v, m);
    sink_map_begin(s);
    findings_write(&all->findings, s);
    sink_kv_array(s, "probes", all->probes.count);
    for (unsigned i = 0; i < all->probes.count; i++)
        write_service_probe_result(v, &all->probes.items[i], s);
    sink_end(s);
}
