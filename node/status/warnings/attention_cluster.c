/* Health warnings for the cluster as a whole: quorum, voters and settings. */
#include "base/format/scan.h"
#include "base/format/shell_quote.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/promotion.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/status/views/modes.h"
#include "node/status/warnings/attention_private.h"

static bool any_member_refuses_this_node(const struct attention_facts *facts)
{
    for (unsigned i = 0; i < facts->member_count; i++)
        if (facts->members[i].refuses != NULL)
            return true;
    return false;
}

static void report_stalled_log(const struct finder *f)
{
    struct attention_item *item = attention_add(f, ATTENTION_NO_QUORUM, NULL);

    item->since_ms = f->facts->as_of_ms;
    item->title = "Quorum lost: most voters cannot write the Raft log";
    item->text = "no quorum: there is a leader, but most voters cannot write the Raft log";
    item->detail = "There is a leader, but no lease is renewed, so no service may run";
    item->does = "stops the services, and restarts them when quorum returns";
    item->advice = "check the voters' data directories for hung or full disks";
}

static void report_stalled_leases(const struct finder *f)
{
    struct attention_item *item = attention_add(f, ATTENTION_NO_QUORUM, NULL);

    item->title = "Quorum lost: the voters do not agree on leases";
    item->text = "no quorum: there is a leader, but nodes neither get a lease nor are declared "
                 "down, so services may have stopped; the replicas probably differ";
    item->detail = "Groups that were Online may be running nowhere, and do not fail over";
    item->advice = "restart holdfastd on each node; if that does not help, stop it on all nodes "
                   "except the one whose data you want to keep, run `holdfast cluster recover` "
                   "there, and replace the others (docs/how-to/recover-quorum.md)";
}

/* Get the advice if starting the missing voters is not enough; NULL: it may be. */
static const char *advise_on_unusable_voters(const struct attention_facts *facts)
{
    unsigned voters = 0, forked = 0, rejected = 0, unknown = 0;

    for (unsigned i = 0; i < facts->member_count; i++) {
        const struct member_facts *m = &facts->members[i];

        voters += m->votes;
        if (m->votes && m->refused != NULL)
            rejected++;
        else if (m->votes && m->forked)
            forked++;
        else if (m->votes && m->distrust != NULL)
            unknown++;
    }
    if (unknown > 0)
        return "see `holdfast status` on the nodes that answer with unknown keys; if they were "
               "replaced and have quorum, stop holdfastd here, invite this node there, and run the "
               "printed `holdfast node join` with `--replace`; otherwise start holdfastd on all "
               "nodes, and check their addresses and keys";
    if (forked > 0)
        return "start holdfastd on all voters: the Raft log that most of them share continues; if "
               "there is no such majority, stop holdfastd on all nodes except the one whose data "
               "you want to keep, run `holdfast cluster recover` there, and replace the others "
               "(docs/how-to/recover-quorum.md)";
    if (rejected > 0 && voters - rejected <= voters / 2)
        return "too many voters were rejected to form a quorum: run `holdfast cluster recover` on "
               "this node, and then replace them (docs/how-to/recover-quorum.md)";
    return NULL;
}

static void reword_for_pair(const struct finder *f, const char *cause, struct attention_item *item)
{
    item->title = "This node has no quorum";
    item->text = arena_printf(f->a, "no quorum: %s", cause);
    item->detail = arena_printf(f->a, "No service may start on this node: %s", cause);
    if (pair_keeps_own_lease(&f->facts->pair))
        item->does = "keeps the services of this node running, and takes none over";
}

static void report_no_quorum(const struct finder *f)
{
    const struct attention_facts *facts = f->facts;
    struct attention_item *item = attention_add(f, ATTENTION_NO_QUORUM, NULL);

    item->since_ms = facts->as_of_ms;
    if (facts->as_of_ms != 0) {
        item->text = "no quorum: nothing can be changed until a majority of voters is up";
        item->detail = "No service may run on this node. If it is only cut off, other nodes may "
                       "have quorum and run the services: check there first";
        item->does = "suspends or stops the services on nodes without quorum, until quorum returns";
    } else if (facts->has_data) {
        item->text = "no quorum yet: the cluster's data is here, and nothing is lost; this node "
                     "continues when enough other nodes are up";
    } else {
        item->text = "no quorum yet: this node has no data so far, and waits for other nodes";
    }
    const struct pair_message of_pair = pair_explain_no_quorum(&facts->pair, f->a);
    if (of_pair.text != NULL)
        reword_for_pair(f, of_pair.text, item);
    if (facts->suspended > 0)
        item->text = arena_printf(f->a, "%s; %u resource%s suspended on this node", item->text,
                                  facts->suspended, facts->suspended == 1 ? " is" : "s are");
    /* Give no advice if a member refuses this node: that member's warning has the remedy. Mention
     * `cluster recover` last: it can lose data, and the other nodes may be about to start. */
    if (any_member_refuses_this_node(facts))
        return;
    item->advice = advise_on_unusable_voters(facts);
    if (item->advice == NULL)
        item->advice = of_pair.advice;
    if (item->advice == NULL)
        item->advice =
            "start holdfastd on the other nodes; if it is running, check the network; if all "
            "addresses have changed, list the new ones as `peers` in every node's file "
            "(docs/how-to/replace-node.md); only if too many nodes are permanently lost, see "
            "`holdfast cluster recover --help`";
}

struct votes {
    unsigned nodes;  /* Number of nodes in the cluster state. */
    unsigned voters; /* All voters, even those missing from the cluster state. */
    unsigned up;
    struct attention_names known; /* Names of the voters that are in the cluster state. */
    uint64_t lost_ms;             /* When the last voter went down. */
};

static struct votes count_votes(const struct attention_facts *facts)
{
    struct votes v = {0};

    for (unsigned i = 0; i < facts->member_count; i++) {
        const struct member_facts *m = &facts->members[i];
        const struct node *n = cluster_node(facts->cluster, m->id);

        v.nodes += n != NULL;
        v.voters += m->votes;
        if (n == NULL || !m->votes)
            continue;
        attention_names_add(&v.known, n->name);
        if (n->state != NODE_DOWN)
            v.up++;
        else if (n->since_ms > v.lost_ms)
            v.lost_ms = n->since_ms;
    }
    return v;
}

bool attention_has_spare_voter(const struct finder *f)
{
    const struct votes v = count_votes(f->facts);

    if (f->facts->pair.votes)
        return pair_survives_either_loss(&f->facts->pair);
    return v.up > v.voters / 2 + 1;
}

static void warn_if_no_spare_voter(const struct finder *f)
{
    const struct votes v = count_votes(f->facts);
    const char *const *names = v.known.first;
    const char *text;
    const char *advice =
        v.nodes == 2
            ? "add a witness with `holdfast cluster witness` and `--share DIR`, `--bucket URL`, "
              "`--fencing` or `--disk DEVICE`, or a third node with `holdfast node invite NAME`"
            : "other nodes become voters, two at a time, once they are up and have caught up";
    bool has_tiebreaker = f->facts->pair.kind != TIEBREAKER_NONE;

    if (f->facts->pair.votes) /* attention_pair.c says which node may fail. */
        return;
    if (has_tiebreaker && v.nodes == 2)
        advice = "keep both nodes up, so that the witness gets its vote";
    if (v.nodes == 1 && v.up == 1) {
        text = arena_printf(f->a, "%s is the only node: if it is lost, everything stops", names[0]);
        advice = has_tiebreaker
                     ? "add a node: `holdfast node invite NAME`, then `holdfast node join` there"
                     : "add two nodes, or a node and a witness: `holdfast node invite NAME`, then "
                       "`holdfast node join` there";
    } else if (v.voters == 1 && v.up == 1) {
        text = arena_printf(f->a, "only %s votes: if it is lost, everything stops", names[0]);
    } else if (v.voters == 2 && v.up == 2) {
        text = arena_printf(f->a, "%s and %s vote: if either is lost, everything stops", names[0],
                            names[1]);
    } else if (v.up == v.voters / 2 + 1) {
        text = arena_printf(f->a, "%u of %u voters are up: one more failure loses quorum", v.up,
                            v.voters);
        advice = v.voters > v.known.count
                     ? "start holdfastd on all nodes in `peers`: some voters have never been up. "
                       "`holdfast node evict NAME` removes one"
                     : "bring back the nodes that are Down";
    } else {
        return;
    }
    struct attention_item *item = attention_add(f, ATTENTION_NO_RESERVE, NULL);
    item->since_ms = v.lost_ms;
    item->text = text;
    item->advice = advice;
}

/* Warn of a witness disk that provides no vote. A witness that is just down gets a node warning. */
static void warn_of_unused_witness_disk(const struct finder *f)
{
    bool is_member = find_disk_witness_node(f->facts->cluster) != NULL;
    struct witness_setting setting;

    if (!witness_setting_read_from_state(f->facts->cluster, &setting) ||
        (is_member && count_votes(f->facts).nodes == 3))
        return;
    struct attention_item *item = attention_add(f, ATTENTION_WITNESS_UNUSED, NULL);
    item->text = is_member ? "the witness disk is meant for a cluster of exactly two nodes"
                           : "the cluster has a witness disk, but its witness is not a member";
    item->advice = is_member ? "`holdfast cluster witness --remove`"
                             : "repeat `holdfast cluster witness --disk DEVICE`, or run `holdfast "
                               "cluster witness --remove`";
}

static void warn_of_faults_in_state(const struct finder *f)
{
    struct attention_item *item;

    if (f->facts->policy_fault != NULL) {
        item = attention_add(f, ATTENTION_STATE_FAULT, NULL);
        item->text = arena_printf(f->a,
                                  "the cluster state breaks one of Holdfast's rules, so an "
                                  "automatic start, stop or move may be missing: %s",
                                  f->facts->policy_fault);
    }
    if (f->facts->snapshot_fault != NULL) {
        item = attention_add(f, ATTENTION_NO_SNAPSHOT, NULL);
        item->text = arena_printf(f->a,
                                  "snapshots are not saved, because a node could not restart from "
                                  "them: %s",
                                  f->facts->snapshot_fault);
        item->does = "keeps the older snapshot and the Raft log, which grows, and tries again";
    }
}

/* Warn if all nodes are upgraded, but the cluster's functional level has not been raised. */
static void check_functional_level(const struct finder *f)
{
    uint32_t level = cluster_level(f->facts->cluster);
    uint32_t possible = highest_common_level(f->facts->cluster);

    if (possible <= level)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_LEVEL, NULL);
    item->text = arena_printf(f->a, "functional level %u: all nodes support %u", level, possible);
}

static void explain_manually_promoted_instance(const struct finder *f, const struct resource *copy,
                                               struct attention_item *item)
{
    const struct resource *here = promotion_of_instance(copy);
    const struct group *g = (here != NULL ? here : resource_promotion(copy))->group;
    const char *node = cluster_node_name(f->facts->cluster, copy->group->owner);
    const char *keep =
        here != NULL ? arena_printf(f->a, "`holdfast group online %s`", shell_operand(g->name).text)
                     : arena_printf(f->a, "`holdfast group move %s`",
                                    shell_operand_with(g->name, "--to", node).text);

    item->text =
        arena_printf(f->a, "recovery stays suspended, because %s was promoted by hand", copy->name);
    item->advice = arena_printf(f->a,
                                "keep that primary with %s, or demote it by hand; then "
                                "`holdfast cluster maintenance off --wait`",
                                keep);
}

static void check_maintenance(const struct finder *f)
{
    const struct maintenance *m = cluster_maintenance(f->facts->cluster);

    if (!cluster_in_maintenance(f->facts->cluster) ||
        cluster_management(f->facts->cluster) != MANAGEMENT_MANAGED)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_CLUSTER_MAINTENANCE, NULL);
    item->since_ms = m->since_ms;
    item->text = arena_printf(
        f->a, "recovery was suspended %s ago by %s: nothing is restarted or moved%s",
        attention_format_time_since(f, m->since_ms), m->by != NULL ? m->by->name : "a client",
        cluster_next_fence_device(f->facts->cluster, NULL) != NULL
            ? ", but a lost node is still fenced"
            : "");
    item->text = arena_printf(f->a, "%s%s", item->text, format_maintenance_notices(f));
    const struct resource *primary = find_manually_promoted_instance(f->facts->cluster);
    if (m->on && primary != NULL)
        explain_manually_promoted_instance(f, primary, item);
    else if (m->on)
        item->advice = "when the work is done, `holdfast cluster maintenance off --wait`";
    else
        item->does = arena_printf(f->a, "checks all resources, and resumes recovery within %s",
                                  attention_format_time_until(f, m->probes_until_ms));
}

static void report_cluster_wide_modes(const struct finder *f)
{
    static const enum attention_kind kinds[] = {
        [MODE_CLUSTER_STOPPED] = ATTENTION_CLUSTER_STOPPED,
        [MODE_ROLL_STOPPED] = ATTENTION_ROLL_STOPPED,
        [MODE_ROLL_RUNNING] = ATTENTION_ROLL_RUNNING,
        [MODE_CLUSTER_RELEASED] = ATTENTION_CLUSTER_RELEASED,
        [MODE_ADOPTION_UNFINISHED] = ATTENTION_ADOPTION_UNFINISHED};
    struct mode modes[MODES_MAX];
    /* Freeze the time without quorum, or a rolling restart would seem to have timed out. */
    uint64_t now_ms = f->facts->quorum ? f->facts->now_ms : f->facts->as_of_ms;
    unsigned count = find_cluster_modes(f->facts->cluster, now_ms, f->a, modes);

    for (const struct mode *m = modes; m < modes + count; m++) {
        struct attention_item *item = attention_add(f, kinds[m->kind], NULL);

        item->since_ms = m->since_ms;
        item->title = m->title;
        item->text = m->text;
        item->advice = m->advice;
    }
}

static void warn_if_cluster_is_unsecured(const struct finder *f)
{
    if (f->facts->open_at == NULL)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_OPEN, NULL);
    item->text =
        arena_printf(f->a, "the cluster is open: anyone who can reach %s may run commands as root",
                     f->facts->open_at);
}

/* Warn of undelivered alerts. holdfast-web keeps a registry value for each, with the name of the
 * node that tried last: clients/web/alerts/sent.h. */
static void check_failed_alerts(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    const struct registry_key *failed = cluster_registry_key(c, "Holdfast\\Alerts\\Failed");

    if (failed == NULL || failed->value_count == 0)
        return;
    const struct registry_value *first = failed->values[0];
    const struct node *n = cluster_node_by_name(
        c, first->len == 0 ? "" : arena_strndup(f->a, (const char *)first->data, first->len));
    struct attention_item *item = attention_add(f, ATTENTION_ALERTS_FAIL, NULL);
    item->text = arena_printf(f->a, "no program in alert.d could deliver %u alert%s",
                              failed->value_count, plural_s(failed->value_count));
    item->does = "tries again at least every 5 minutes";
    item->advice = arena_printf(f->a, "read the reason on %s: `journalctl -u holdfast-web`",
                                n != NULL ? n->name : "the nodes");
}

static void report_web_certificate(const struct finder *f, const struct node *n, uint64_t until_ms)
{
    const uint64_t week_ms = UINT64_C(7) * 86400 * 1000, now_ms = f->facts->now_ms;
    struct attention_item *item =
        attention_add(f, ATTENTION_CERTIFICATE, arena_printf(f->a, "web-%u", n->id));

    attention_names_add(&item->names, n->name);
    if (until_ms > now_ms + week_ms)
        item->severity = SEVERITY_NOTICE;
    item->until_ms = until_ms;
    item->title = arena_printf(f->a, "The console of %s needs a new certificate", n->name);
    item->text = arena_printf(f->a, "the certificate of holdfast-web on %s %s%s", n->name,
                              until_ms > now_ms ? "expires in " : "has expired",
                              until_ms > now_ms ? attention_format_time_until(f, until_ms) : "");
    item->advice = "renew the files of [web] certificate, if that is set; then run "
                   "`systemctl reload holdfast-web` on that node";
}

/* holdfast-web stores its certificate's expiry in the registry: clients/web/alerts/expiry.h. */
static void check_web_certificates(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    const struct registry_key *key = cluster_registry_key(c, "Holdfast\\Web\\Certificates");

    for (unsigned i = 0; key != NULL && i < key->value_count; i++) {
        const struct registry_value *v = key->values[i];
        const struct node *n = cluster_node_by_name(c, v->name);
        uint64_t until_s;

        if (n == NULL || v->len == 0)
            continue;
        const char *text = arena_strndup(f->a, (const char *)v->data, v->len);
        if (scan_u64(&text, &until_s) && until_s <= INT64_MAX / 1000)
            report_web_certificate(f, n, until_s * 1000);
    }
}

void attention_check_cluster(const struct finder *f)
{
    const struct attention_facts *facts = f->facts;

    if (facts->quorum)
        warn_if_no_spare_voter(f);
    else if (facts->stalled)
        report_stalled_log(f);
    else if (facts->leases_stalled)
        report_stalled_leases(f);
    else
        report_no_quorum(f);
    if (facts->read_only != NULL)
        attention_add(f, ATTENTION_READ_ONLY, NULL)->text =
            arena_printf(f->a, "nothing can be changed: %s", facts->read_only);
    if (facts->copies_differ != NULL)
        attention_add(f, ATTENTION_COPIES_DIFFER, NULL)->text = facts->copies_differ;
    warn_of_faults_in_state(f);
    warn_of_unused_witness_disk(f);
    check_failed_alerts(f);
    check_web_certificates(f);
    check_maintenance(f);
    report_cluster_wide_modes(f);
    warn_if_cluster_is_unsecured(f);
    check_functional_level(f);
}
