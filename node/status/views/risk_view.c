#include "node/status/views/risk_view.h"

#include "base/clock.h"
#include "base/format/duration.h"
#include "consensus/consensus.h"
#include "node/checks/evidence.h"
#include "node/checks/standby.h"
#include "node/status/views/badge.h"
#include "node/status/views/crash_loops.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/views/quorum.h"
#include "node/status/views/view_pair.h"
#include "node/status/views/view_role.h"
#include "node/status/warnings/reservations.h"

constexpr unsigned NAMED_MAX = 3; /* Most names that one clause lists. */

/* The consequence of losing a node, in order of increasing severity. */
enum danger {
    DANGER_NONE,
    DANGER_UNKNOWN, /* There is no forecast yet. */
    DANGER_LATE,
    DANGER_PREEMPTS,
    DANGER_OVERCOMMITS,
    DANGER_UNSTARTED, /* A setting would keep a running group from restarting. */
    DANGER_BY_HAND,
    DANGER_STRANDS,
    DANGER_FAILS,
    DANGER_UNGUARDED,
    DANGER_CUT_OFF, /* The other nodes may be unable to elect a leader. */
    DANGER_STOPS_ALL,
};

struct node_risk {
    const struct node *node;
    bool can_be_lost;                /* The node is up, and the cluster has quorum. */
    enum danger danger;              /* DANGER_NONE unless `can_be_lost`. */
    const struct forecast *forecast; /* Never NULL; empty if there is nothing to report. */
    bool moves_witness, needs_confirmation;
    const char *tiebreaker; /* See quorum_forecast_tiebreaker(). */
    const char *unguarded;  /* A resource whose failover could give its disk two writers. */
    const struct check_result *cut_off;
};

struct risks {
    struct node_risk of[NODES_MAX];
    unsigned count;
    bool quorum, is_current;
    struct disk_verdict later; /* A disk at risk in a later failover, if `.resource` is set. */
    struct fated unhealthy;    /* The groups that are already down or failing. */
    const struct view *view;
    const struct node *unchecked; /* A node that lacks evidence on `missing_check`, or NULL. */
    enum check_id missing_check;
    struct reservations reservations;
    struct arena arena;
};

static const struct forecast no_forecast;

static enum danger classify_node_loss_severity(const struct forecast *f)
{
    if (f->fates[FATE_FAILS].count > 0)
        return DANGER_FAILS;
    if (f->fates[FATE_STRANDED].count > 0)
        return DANGER_STRANDS;
    if (f->fencing == FENCING_STEP_BY_HAND)
        return DANGER_BY_HAND;
    if (f->fates[FATE_UNSTARTED].count + f->fates[FATE_UNWANTED].count > 0)
        return DANGER_UNSTARTED;
    if (f->fates[FATE_OVERCOMMITS].count > 0)
        return DANGER_OVERCOMMITS;
    if (f->fates[FATE_PREEMPTED].count > 0)
        return DANGER_PREEMPTS;
    return f->is_late ? DANGER_LATE : DANGER_NONE;
}

static void gather_node_risks(const struct view *v, const struct forecasts *f, struct risks *ret)
{
    ret->quorum = quorum_is_present(v);
    for (const struct node *n = cluster_next_node(v->cluster, NULL); n != NULL;
         n = cluster_next_node(v->cluster, n)) {
        struct node_risk *r = &ret->of[ret->count++];
        enum consensus_role role;

        *r = (struct node_risk){
            .node = n,
            .can_be_lost = ret->quorum && n->state != NODE_DOWN,
            .forecast = &no_forecast,
            .moves_witness = quorum_needs_witness_takeover(v, UINT64_C(1) << (r - ret->of)),
            .cut_off = evidence_against_election(standby_record(v->standby), v->cluster, n->id)};
        if (!r->can_be_lost)
            continue;
        const uint64_t lost = UINT64_C(1) << (r - ret->of);
        r->tiebreaker = quorum_forecast_tiebreaker(v, lost, &ret->arena);
        if (consensus_role_of(v->consensus, n->id, &role) && role == CONSENSUS_VOTER &&
            !quorum_survives_loss(v, lost)) {
            r->danger = quorum_awaits_tiebreaker(v, lost) ? DANGER_UNKNOWN : DANGER_STOPS_ALL;
            r->needs_confirmation = quorum_needs_confirmation(v, lost);
            if (r->needs_confirmation)
                r->danger = DANGER_BY_HAND;
            continue;
        }
        for (unsigned i = 0; i < f->count; i++)
            r->forecast = f->of[i].node == n->id ? &f->of[i] : r->forecast;
        r->danger =
            r->forecast == &no_forecast ? DANGER_UNKNOWN : classify_node_loss_severity(r->forecast);
        if (r->cut_off != NULL)
            r->danger = DANGER_CUT_OFF;
    }
    if (v->standby != NULL)
        ret->unchecked =
            evidence_find_gap(standby_record(v->standby), v->cluster, &ret->missing_check);
}

static void record_disk_protection_risk(struct risks *all, const struct disk_verdict *d)
{
    bool waits = d->loss == LOSS_WAITS && d->guard == DISK_GUARD_WAIT && !d->required &&
                 d->node->state != NODE_DOWN;

    if (d->loss == LOSS_UNGUARDED || (waits && all->later.resource == NULL))
        all->later = *d;
    if (d->loss != LOSS_UNGUARDED || d->predicted)
        return;
    for (struct node_risk *r = all->of; r < all->of + all->count; r++) {
        if (r->node == d->node && r->danger < DANGER_UNGUARDED &&
            r->forecast->fates[FATE_MOVES].count > 0) {
            r->danger = DANGER_UNGUARDED;
            r->unguarded = d->resource->name;
        }
    }
}

/* Record the disks of `g` that a failover would leave unprotected; forecasts do not cover that. */
static void gather_disk_risks(const struct view *v, const struct group *g, struct risks *all)
{
    struct disk_hosts hosts;
    bool has_hosts = false;

    for (unsigned i = 0; i < g->resource_count; i++) {
        if (!resource_needs_disk_protection(g->resources[i]))
            continue;
        if (!has_hosts)
            disk_find_possible_owners(
                v->cluster, check_record_list(standby_record(v->standby), CHECK_DISK_GUARD), g,
                &hosts);
        has_hosts = true;
        for (unsigned k = 0; k < hosts.count; k++) {
            const struct disk_verdict d =
                assess_disk_protection_on_node(&hosts, g->resources[i], k);

            record_disk_protection_risk(all, &d);
        }
    }
}

/* A copy keeps its score until it is marked, so the forecast may not show a broken mirror yet. */
static bool runs_on_mirror_without_sync(const struct cluster *c, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->state == RESOURCE_ONLINE &&
            mirror_copy_lacks_sync(c, promotion_target_instance(g->resources[i])))
            return true;
    return false;
}

/* A failover forecast assumes that starts succeed, so list the groups that already fail. */
static void gather_unhealthy_groups(const struct view *v, struct risks *all)
{
    const struct crash_loops loops = crash_loops_find(v->cluster, &all->arena);
    struct fated *found = &all->unhealthy;
    struct crash_loop loop;

    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;) {
        enum sign sign = get_group_status_badge(v, g, true, &all->arena).sign;

        if (g->state != GROUP_FAILED && sign != SIGN_CRITICAL &&
            !runs_on_mirror_without_sync(v->cluster, g) &&
            (sign == SIGN_OFF ||
             !crash_loop_of_group(&loops, g, cluster_now_ms(v->cluster), &loop)))
            continue;
        if (found->count < FORECAST_NAMES_MAX)
            found->first[found->count].name = g->name;
        found->count++;
    }
}

static const char *get_risk_severity_name(enum danger danger)
{
    return danger == DANGER_NONE ? "ok" : danger == DANGER_UNKNOWN ? "busy" : "warning";
}

/* Join names: "a and b", "a, b and c", "a, b, c and 4 more". Reads at most NAMED_MAX of them. */
static const char *join_names(struct arena *a, const char *const names[], unsigned count,
                              const char *conjunction)
{
    const char *text = names[0];

    for (unsigned i = 1; i < count && i < NAMED_MAX; i++)
        text = i + 1 < count ? arena_printf(a, "%s, %s", text, names[i])
                             : arena_printf(a, "%s %s %s", text, conjunction, names[i]);
    if (count <= NAMED_MAX)
        return text;
    return arena_printf(a, "%s %s %u more", text, conjunction, count - NAMED_MAX);
}

/* Format the names of the groups in `f` (at least one), and then the singular or plural verb. */
static const char *format_group_names_with_verb(struct arena *a, const struct fated *f,
                                                const char *one, const char *many)
{
    const char *names[NAMED_MAX];

    for (unsigned i = 0; i < NAMED_MAX; i++)
        names[i] = f->first[i].name;
    return arena_printf(a, "%s %s", join_names(a, names, f->count, "and"),
                        f->count == 1 ? one : many);
}

static const char *get_delay_property_name(const struct fated_group *g)
{
    return g->wait == CAUSE_ENDING ? "TerminateBudget" : "ResiliencyPeriod";
}

static const char *describe_failover_targets(struct arena *a, const struct fated *f)
{
    const char *text = "";

    if (f->count > NAMED_MAX)
        return arena_printf(a, "%u groups fail over", f->count);
    for (unsigned i = 0; i < f->count; i++)
        text = arena_printf(a, "%s%s%s → %s", text, i > 0 ? ", " : "", f->first[i].name,
                            f->first[i].to);
    return text;
}

/* Describe the groups, at least one, that `f` predicts to meet `fate`. */
static const char *describe_fate(struct arena *a, const struct forecast *f, enum fate fate)
{
    static const char *const verbs[FATE_COUNT][2] = {
        [FATE_STRANDED] = {"has nowhere to go", "have nowhere to go"},
        [FATE_FAILS] = {"cannot start again", "cannot start again"},
        [FATE_UNWANTED] = {"is not started again (desired Offline)",
                           "are not started again (desired Offline)"},
        [FATE_UNSTARTED] = {"stays offline (Priority 0)", "stay offline (Priority 0)"},
        [FATE_PREEMPTED] = {"is stopped for a higher priority",
                            "are stopped for a higher priority"},
        [FATE_WAITS] = {"waits first", "wait first"},
        [FATE_RETRIED] = {"(Failed) is tried elsewhere", "(Failed) are tried elsewhere"},
        [FATE_INTERRUPTED] = {"restarts with a group that it depends on",
                              "restart with groups that they depend on"},
        [FATE_OVERCOMMITS] = {"fits nowhere, and overcommits a node's memory",
                              "do not all fit, and overcommit the memory of other nodes"},
    };
    const struct fated *groups = &f->fates[fate];

    if (fate == FATE_MOVES)
        return describe_failover_targets(a, groups);
    if (fate == FATE_WAITS && groups->count == 1)
        return arena_printf(a, "%s waits %s first (%s)", groups->first->name,
                            text_duration(a, groups->first->wait_ms),
                            get_delay_property_name(groups->first));
    if (fate == FATE_STRANDED && f->in_maintenance)
        return format_group_names_with_verb(a, groups,
                                            "does not fail over while recovery is suspended",
                                            "do not fail over while recovery is suspended");
    return format_group_names_with_verb(a, groups, verbs[fate][0], verbs[fate][1]);
}

static const char *describe_wait_for_manual_fencing(struct arena *a, const struct forecast *f)
{
    return arena_printf(a, "%s until you confirm that the node is off",
                        format_group_names_with_verb(a, &f->held, "waits", "wait"));
}

static const char *describe_fencing_before_failover(const struct forecast *f)
{
    if (f->fencing == FENCING_STEP_DEVICE)
        return f->in_maintenance ? "the node is fenced, but " : "after fencing, ";
    if (f->fencing == FENCING_STEP_NONE || f->held.count > 0 || f->in_maintenance)
        return "";
    return "nothing moves until you confirm that it is off; then ";
}

/* Describe the effects of a node's failure, worst first, to follow "If it fails now:". */
static const char *describe_node_failure_forecast(struct arena *a, const struct forecast *f)
{
    static const enum fate order[FATE_COUNT] = {
        FATE_FAILS,       FATE_STRANDED, FATE_MOVES,     FATE_OVERCOMMITS, FATE_PREEMPTED,
        FATE_INTERRUPTED, FATE_WAITS,    FATE_UNSTARTED, FATE_UNWANTED,    FATE_RETRIED};
    const char *clauses[FATE_COUNT + 1], *text = describe_fencing_before_failover(f);
    unsigned count = 0;

    if (f->devices_fail)
        text = arena_printf(a, "%s; %s",
                            f->test_fails ? "its fence devices fail" : "its last fencing failed",
                            text);
    if (f->held.count > 0)
        clauses[count++] = describe_wait_for_manual_fencing(a, f);
    for (unsigned i = 0; i < FATE_COUNT; i++)
        if (f->fates[order[i]].count > 0)
            clauses[count++] = describe_fate(a, f, order[i]);
    for (unsigned i = 0; i < count; i++)
        text = arena_printf(a, "%s%s%s", text, i > 0 ? "; " : "", clauses[i]);
    return count > 0 ? text : "no group is affected";
}

static const char *describe_risk_of_losing_node(struct risks *all, const struct node_risk *r)
{
    if (!r->can_be_lost)
        return all->quorum ? "the node is down already" : "there is no quorum";
    if (r->danger == DANGER_STOPS_ALL)
        return r->tiebreaker != NULL
                   ? arena_printf(&all->arena, "everything stops, because %s", r->tiebreaker)
                   : "everything stops";
    if (r->needs_confirmation)
        return arena_printf(&all->arena,
                            "quorum is lost until you confirm that it is off, because %s",
                            r->tiebreaker);
    if (r->danger == DANGER_CUT_OFF)
        return arena_printf(&all->arena,
                            "everything may stop, because %s cannot open new connections to %s",
                            cluster_node_name(all->view->cluster, r->cut_off->node),
                            cluster_node_name(all->view->cluster, (uint32_t)r->cut_off->resource));
    if (r->danger == DANGER_UNKNOWN)
        return "not computed yet";
    const char *text = describe_node_failure_forecast(&all->arena, r->forecast);
    if (r->unguarded != NULL)
        text = arena_printf(&all->arena, "%s; %s is unguarded, so data can be destroyed", text,
                            r->unguarded);
    if (r->moves_witness)
        return arena_printf(&all->arena,
                            "the other node takes the witness disk, and its services may restart; "
                            "apart from that, %s",
                            text);
    return r->tiebreaker != NULL ? arena_printf(&all->arena, "%s; %s", r->tiebreaker, text) : text;
}

static const char *describe_missing_evidence(struct risks *all)
{
    return arena_printf(&all->arena, "No risk is known, but %s has yet to %s", all->unchecked->name,
                        check_table[all->missing_check].task);
}

static const char *describe_reservations(struct risks *all)
{
    const struct reservations *l = &all->reservations;

    return arena_printf(&all->arena, "%s, but %s",
                        l->items[0].kind <= RESERVATION_FINDING ? "No failover is predicted to fail"
                                                                : "No risk is known",
                        reservation_describe(&l->items[0], l->count, &all->arena));
}

static bool some_check_is_pending(const struct risks *all)
{
    return all->unchecked != NULL ||
           (all->reservations.count > 0 && all->reservations.items[0].kind == RESERVATION_PENDING);
}

/* Return whether quorum, and every service that runs now, are known to survive the loss of the
 * node. No other code gives that verdict. A failover counts only after the first checks. */
static bool node_can_fail(const struct risks *all, const struct node_risk *r)
{
    return r->can_be_lost && r->danger == DANGER_NONE && all->is_current &&
           (r->forecast->fates[FATE_MOVES].count == 0 || all->unchecked == nullptr);
}

static bool any_node_can_fail(const struct risks *all)
{
    const struct pair p = view_get_pair(all->view);

    for (const struct node_risk *r = all->of; r < all->of + all->count; r++)
        if (r->can_be_lost && !node_can_fail(all, r))
            return false;
    return all->quorum && all->unhealthy.count == 0 && (!p.votes || pair_survives_either_loss(&p));
}

static const char *summarize_when_no_loss_is_harmful(struct risks *all)
{
    if (all->unhealthy.count > 0)
        return arena_printf(
            &all->arena, "Only the healthy groups would survive the loss of a node: %s",
            format_group_names_with_verb(&all->arena, &all->unhealthy, "is down or failing already",
                                         "are down or failing already"));
    if (all->later.resource == NULL && all->unchecked != NULL)
        return arena_printf(&all->arena, "%s; " SEE_READINESS, describe_missing_evidence(all));
    if (all->later.resource == NULL && all->reservations.count > 0)
        return describe_reservations(all);
    if (all->later.resource == NULL)
        return "Any single node can fail safely";
    return arena_printf(&all->arena, "Any single node can fail now, but a later failover of %s %s",
                        all->later.resource->group->name,
                        all->later.loss == LOSS_WAITS ? "may wait for an operator"
                                                      : "can destroy data");
}

/* Describe the consequence `worst`. `f` is the forecast of one node whose loss would cause it. */
static const char *describe_worst_consequence(struct arena *a, enum danger worst,
                                              const struct forecast *f, bool is_only)
{
    switch (worst) {
    case DANGER_CUT_OFF:
        return "everything may stop, because new connections between the other nodes are blocked";
    case DANGER_UNGUARDED:
        return "an unguarded disk fails over, which can destroy data";
    case DANGER_FAILS:
        return is_only ? describe_fate(a, f, FATE_FAILS) : "some groups cannot start again";
    case DANGER_STRANDS:
        if (is_only)
            return describe_fate(a, f, FATE_STRANDED);
        return f->in_maintenance ? "its groups do not fail over while recovery is suspended"
                                 : "some groups have nowhere to go";
    case DANGER_BY_HAND:
        if (f->held.count == 0)
            return "its groups wait until you confirm that it is off";
        return is_only ? describe_wait_for_manual_fencing(a, f)
                       : "some groups wait until you confirm that it is off";
    case DANGER_UNSTARTED:
        if (!is_only)
            return "some groups are not started again";
        return describe_fate(a, f,
                             f->fates[FATE_UNSTARTED].count > 0 ? FATE_UNSTARTED : FATE_UNWANTED);
    case DANGER_OVERCOMMITS:
        return is_only ? describe_fate(a, f, FATE_OVERCOMMITS)
                       : "some guests fit nowhere, and overcommit a node's memory";
    case DANGER_PREEMPTS:
        return is_only ? describe_fate(a, f, FATE_PREEMPTED)
                       : "some groups are stopped for a higher priority";
    case DANGER_LATE:
        return is_only ? describe_fate(a, f, FATE_WAITS)
                       : "some groups fail over only after a long wait";
    default:
        return "everything stops";
    }
}

static const char *summarize_node_loss_risk(struct risks *all, enum danger worst)
{
    struct arena *a = &all->arena;
    const struct forecast *f = &no_forecast;
    const char *names[NODES_MAX] = {0};
    unsigned count = 0;

    if (worst == DANGER_NONE)
        return summarize_when_no_loss_is_harmful(all);
    if (worst == DANGER_UNKNOWN)
        return "The failover forecast is being computed";
    for (unsigned i = 0; i < all->count; i++) {
        if (all->of[i].danger != worst)
            continue;
        names[count++] = all->of[i].node->name;
        f = all->of[i].forecast;
    }
    return arena_printf(a, "If %s fails now, %s", join_names(a, names, count, "or"),
                        describe_worst_consequence(a, worst, f, count == 1));
}

static void write_groups_with_outcome(enum fate fate, const struct fated *f, struct sink *s)
{
    static const char *const keys[FATE_COUNT][2] = {
        [FATE_STRANDED] = {"stranded", "stranded_count"},
        [FATE_FAILS] = {"failing", "failing_count"},
        [FATE_UNWANTED] = {"unwanted", "unwanted_count"},
        [FATE_UNSTARTED] = {"unstarted", "unstarted_count"},
        [FATE_PREEMPTED] = {"preempted", "preempted_count"},
        [FATE_WAITS] = {"waits", "wait_count"},
        [FATE_MOVES] = {"moves", "move_count"},
        [FATE_RETRIED] = {"retried", "retried_count"},
        [FATE_INTERRUPTED] = {"interrupted", "interrupted_count"},
        [FATE_OVERCOMMITS] = {"overcommitting", "overcommitting_count"},
    };
    unsigned named = f->count < FORECAST_NAMES_MAX ? f->count : FORECAST_NAMES_MAX;

    sink_kv_array(s, keys[fate][0], named);
    for (const struct fated_group *g = f->first; g < f->first + named; g++) {
        if (fate == FATE_MOVES) {
            sink_map(s, 2);
            sink_kv_str(s, "group", g->name);
            sink_kv_str(s, "to", g->to);
        } else if (fate == FATE_WAITS) {
            sink_map(s, 3);
            sink_kv_str(s, "group", g->name);
            sink_kv_str(s, "for", get_delay_property_name(g));
            sink_kv_uint(s, "ms", g->wait_ms);
        } else {
            sink_str(s, g->name);
        }
    }
    sink_kv_uint(s, keys[fate][1], f->count);
}

static void write_node(struct risks *all, const struct node_risk *r, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_str(s, "name", r->node->name);
    sink_kv_str(s, "mark", r->can_be_lost ? get_risk_severity_name(r->danger) : "off");
    sink_kv_str(s, "text", describe_risk_of_losing_node(all, r));
    sink_kv_bool(s, "can_fail", node_can_fail(all, r));
    sink_kv_bool(s, "stops_all", r->danger == DANGER_STOPS_ALL);
    sink_kv_str(s, "fencing", fencing_step_name(r->forecast->fencing));
    sink_str(s, "check_ages_ms");
    evidence_write_ages(standby_record(all->view->standby), r->node->id, s);
    for (enum fate fate = 0; fate < FATE_COUNT; fate++)
        write_groups_with_outcome(fate, &r->forecast->fates[fate], s);
    sink_end(s);
}

void view_risk(const struct view *v, const struct forecasts *f, bool current, struct sink *s)
{
    struct risks all = {.view = v, .is_current = current};
    enum danger worst = DANGER_NONE;
    uint64_t now_ms = cluster_now_ms(v->cluster);
    const char *text = "Without quorum this node cannot forecast the effect of a failure.",
               *age = "";

    reservations_collect(v->cluster, v->standby, &all.reservations);
    gather_node_risks(v, f, &all);
    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;)
        gather_disk_risks(v, g, &all);
    gather_unhealthy_groups(v, &all);
    for (unsigned i = 0; i < all.count; i++)
        worst = all.of[i].danger > worst ? all.of[i].danger : worst;
    if (!current && worst != DANGER_STOPS_ALL && worst != DANGER_UNKNOWN && now_ms > f->stamp_ms)
        age = arena_printf(&all.arena, " (as of %s ago)",
                           text_duration(&all.arena, now_ms - f->stamp_ms));
    if (all.quorum)
        text = arena_printf(&all.arena, "%s%s.", summarize_node_loss_risk(&all, worst), age);
    const char *mark =
        worst == DANGER_NONE && all.unhealthy.count > 0 ? "warning" : get_risk_severity_name(worst);
    if (worst == DANGER_NONE && all.unhealthy.count == 0 && some_check_is_pending(&all))
        mark = get_risk_severity_name(DANGER_UNKNOWN);
    sink_map(s, 7);
    sink_kv_bool(s, "can_fail", any_node_can_fail(&all));
    sink_kv_uint(s, "index", all.quorum ? f->index : cluster_index(v->cluster));
    sink_kv_bool(s, "current", current);
    sink_kv_bool(s, "quorum", all.quorum);
    sink_kv_str(s, "mark", all.quorum ? mark : "critical");
    sink_kv_str(s, "text", text);
    sink_kv_array(s, "nodes", all.count);
    for (unsigned i = 0; i < all.count; i++)
        write_node(&all, &all.of[i], s);
    reservations_release(&all.reservations);
    arena_release(&all.arena);
}
