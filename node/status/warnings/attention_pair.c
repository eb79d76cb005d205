/* Health warnings about the tiebreaker of two nodes, which users know as the witness. */
#include "base/format/duration.h"
#include "node/status/warnings/attention_private.h"

enum { REJOIN_MS_MAX = 60000 }; /* A node that is up has usually caught up long before. */

static unsigned count_nodes(const struct cluster *c)
{
    unsigned count = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        count++;
    return count;
}

static void warn_if_cluster_is_no_pair(const struct finder *f, const struct pair *p)
{
    unsigned nodes = count_nodes(f->facts->cluster);

    if (p->votes && nodes <= 2)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_WITNESS_UNUSED, NULL);
    item->title =
        p->votes ? "The witness keeps further nodes from voting" : "The witness has no vote";
    if (nodes > 2) {
        item->text = p->votes
                         ? arena_printf(f->a,
                                        "only %s, %s and the witness vote, although the "
                                        "cluster has %u nodes",
                                        p->self_name.text, p->peer_name.text, nodes)
                         : "the witness has no vote, because it is meant for exactly two nodes";
        item->advice =
            "evict a node, or let the nodes vote with `holdfast cluster witness --remove`";
    } else if (nodes == 2) {
        item->text = "the witness has no vote yet";
        item->does = "gives it a vote once both nodes are up and have caught up";
    } else {
        item->text = "the witness has no vote, because the cluster has only one node";
        item->does = "gives it a vote once a second node has joined";
    }
}

static void report_winner(const struct finder *f, const struct pair *p,
                          const struct tiebreaker_side *winner)
{
    const struct tiebreaker_side *other = pair_other(p, winner);
    const struct node *n = cluster_node(f->facts->cluster, other->node);
    const char *name = pair_name_of(p, winner), *other_name = pair_name_of(p, other);
    struct attention_item *item = attention_add(f, ATTENTION_RUNS_ALONE, NULL);

    attention_names_add(&item->names, name);
    /* A node that has lost the round knows only when it learned of that. */
    item->since_ms = winner == &p->status.self ? p->status.since_ms : 0;
    item->text = arena_printf(
        f->a, "%s %s, and only it has the latest changes; if it fails, nothing will run", name,
        item->since_ms != 0 ? arena_printf(f->a, "has run alone for %s",
                                           attention_format_time_since(f, item->since_ms))
                            : "went on alone");
    if (n == NULL)
        return;
    if (n->state == NODE_DOWN) {
        item->advice = arena_printf(f->a, "start holdfastd on %s", other_name);
        return;
    }
    item->does =
        arena_printf(f->a, "lets either node fail again once %s has caught up", other_name);
    /* A node that has just failed is still Up. */
    if (p->status.hears_peer && f->facts->now_ms > n->since_ms + REJOIN_MS_MAX &&
        f->facts->now_ms > p->status.since_ms + REJOIN_MS_MAX) {
        item->severity = SEVERITY_WARNING;
        item->advice = arena_printf(f->a, "check the log and the disk of %s", other_name);
    }
}

static const char *describe_consequence(const struct finder *f, const struct pair *p,
                                        const struct tiebreaker_side *side, bool are_both)
{
    const char *other = are_both ? "either node" : pair_name_of(p, pair_other(p, side));

    if (pair_find_winner(p) != NULL)
        return "no service is affected, but a later failover would fail";
    if (p->kind == TIEBREAKER_FENCING)
        return arena_printf(
            f->a, "if %s fails, no failover happens until you confirm that it is off", other);
    return arena_printf(f->a, "if %s fails, nothing will run", other);
}

/* One warning covers both nodes: usually both have lost the same store. */
static void warn_if_unusable(const struct finder *f, const struct pair *p,
                             const struct tiebreaker_side *first)
{
    const struct tiebreaker_side *second = pair_other(p, first);
    const struct pair_message of_first = pair_describe_problem(p, first, f->a);
    const struct pair_message of_second = pair_describe_problem(p, second, f->a);
    const struct tiebreaker_side *side = of_first.text != NULL ? first : second;
    struct pair_message m = of_first.text != NULL ? of_first : of_second;
    bool are_both = of_first.text != NULL && of_second.text != NULL;

    if (m.text == NULL)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_WITNESS_UNUSABLE, NULL);
    attention_names_add(&item->names, pair_name_of(p, side));
    if (are_both) {
        attention_names_add(&item->names, pair_name_of(p, second));
        m.text = p->kind != TIEBREAKER_FENCING && strcmp(first->problem, second->problem) == 0
                     ? arena_printf(f->a, "%s and %s", pair_name_of(p, first), of_second.text)
                     : arena_printf(f->a, "%s, and %s", of_first.text, of_second.text);
    }
    item->text = arena_printf(f->a, "%s; %s", m.text, describe_consequence(f, p, side, are_both));
    item->advice = m.advice;
}

static void warn_if_slow(const struct finder *f, const struct pair *p,
                         const struct tiebreaker_side *first)
{
    const struct tiebreaker_side *second = pair_other(p, first);
    const struct tiebreaker_side *side =
        pair_is_slow(p, second) && (!pair_is_slow(p, first) || second->delay_ms > first->delay_ms)
            ? second
            : first;

    if (!pair_is_slow(p, side))
        return;
    struct attention_item *item = attention_add(f, ATTENTION_WITNESS_SLOW, NULL);
    attention_names_add(&item->names, pair_name_of(p, side));
    item->text = arena_printf(f->a,
                              "the witness took %s to answer %s, but the lease allows %s; in a "
                              "failover, the survivor's own services may be suspended or restarted",
                              text_duration(f->a, side->delay_ms), pair_name_of(p, side),
                              text_duration(f->a, p->claim_limit_ms));
    item->advice =
        arena_printf(f->a,
                     "if that lasts, use a faster witness, or raise [timing] lease_ms by "
                     "at least %u on both nodes",
                     (side->delay_ms - p->claim_limit_ms + 499) / 500 * 500);
}

static void report_if_undecided(const struct finder *f, const struct pair *p,
                                const struct tiebreaker_side *first)
{
    const struct tiebreaker_side *side = pair_is_undecided(p, first) ? first : pair_other(p, first);

    if (!pair_is_undecided(p, side) || p->is_bystander)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_NO_RESERVE, NULL);
    item->title = "The witness is not ready";
    item->text = arena_printf(f->a, "%s; if %s fails now, everything may stop",
                              pair_forecast(p, side, f->a), pair_name_of(p, pair_other(p, side)));
}

void attention_check_pair(const struct finder *f)
{
    const struct pair *p = &f->facts->pair;
    const struct tiebreaker_side *first =
        p->status.self.node < p->status.peer.node ? &p->status.self : &p->status.peer;

    /* The warning no-quorum says all that matters without quorum. */
    if (p->kind == TIEBREAKER_NONE || !f->facts->quorum)
        return;
    warn_if_cluster_is_no_pair(f, p);
    if (pair_find_winner(p) != NULL)
        report_winner(f, p, pair_find_winner(p));
    warn_if_unusable(f, p, first);
    warn_if_slow(f, p, first);
    report_if_undecided(f, p, first);
}
