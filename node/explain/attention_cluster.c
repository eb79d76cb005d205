/* What needs care in the cluster as a whole: its quorum, its votes, its settings. */
#include "base/format/scan.h"
#include "node/explain/attention_private.h"

static bool is_refused(const struct attention_facts *facts)
{
    for (unsigned i = 0; i < facts->member_count; i++)
        if (facts->members[i].refuses != NULL)
            return true;
    return false;
}

static void find_stall(const struct finder *f)
{
    struct attention_item *item = attention_add(f, ATTENTION_NO_QUORUM, NULL);

    item->since_ms = f->facts->as_of_ms;
    item->title = "No majority of the nodes writes the log";
    item->text = "no quorum: there is a leader, but no majority writes what it sends";
    item->detail = "There is a leader, but no lease is renewed, so no service may run";
    item->does = "ends the services, and starts them again when a majority writes";
    item->advice = "look for hanging or full disks below the data folders of the voters";
}

static void find_no_quorum(const struct finder *f)
{
    const struct attention_facts *facts = f->facts;
    struct attention_item *item = attention_add(f, ATTENTION_NO_QUORUM, NULL);

    item->since_ms = facts->as_of_ms;
    if (facts->as_of_ms != 0) {
        item->text = "no quorum: nothing can be changed until a majority is up";
        item->detail = "No service may run on this node. If it is only cut off, the others may "
                       "have a majority and run the services: look there first";
        item->does = "ends the services of each node without a majority, and starts them again "
                     "when there is one";
    } else if (facts->has_data) {
        item->text = "no quorum yet: the cluster's data is here, and nothing is lost; this node "
                     "goes on when enough of the others are up";
    } else {
        item->text = "no quorum yet: this node has no data so far, and waits for the others";
    }
    /* A member that refuses this node runs and is reached: its item has the remedy. The advice to
     * give up data comes last, since the others may be about to start. */
    if (!is_refused(facts))
        item->advice = "start holdfastd on the others; if it runs there, mend the network between "
                       "the nodes; only if too many are gone for good, see `holdfast cluster "
                       "recover --help`";
}

struct votes {
    unsigned nodes;  /* In the state. */
    unsigned voters; /* Also those that the state does not know. */
    unsigned up;
    struct attention_names known; /* The voters in the state. */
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

bool attention_has_reserve(const struct finder *f)
{
    const struct votes v = count_votes(f->facts);

    return v.up > v.voters / 2 + 1;
}

/* Tell if the loss of one more voter would stop the cluster. */
static void find_no_reserve(const struct finder *f)
{
    const struct votes v = count_votes(f->facts);
    const char *const *names = v.known.first;
    const char *text;
    const char *advice = v.nodes == 2 ? "add a third node, or a witness: `holdfast node invite "
                                        "NAME`, then `holdfast node join` there"
                                      : "the others vote once they are up and have caught up, two "
                                        "at a time";

    if (v.nodes == 1 && v.up == 1) {
        text = arena_printf(f->a, "%s is the only node: if it is lost, everything stops", names[0]);
        advice = "add two more: `holdfast node invite NAME`, then `holdfast node join` there";
    } else if (v.voters == 1 && v.up == 1) {
        text = arena_printf(f->a, "only %s votes: if it is lost, everything stops", names[0]);
    } else if (v.voters == 2 && v.up == 2) {
        text = arena_printf(f->a, "%s and %s vote: if either is lost, everything stops", names[0],
                            names[1]);
    } else if (v.up == v.voters / 2 + 1) {
        text = arena_printf(f->a, "%u of %u voters are up: one more lost and the quorum is lost",
                            v.up, v.voters);
        advice = v.voters > v.known.count
                     ? "start holdfastd on all nodes of `peers`; some that vote have never been "
                       "up, and `holdfast node evict NAME` gives one up"
                     : "bring those back that are Down";
    } else {
        return;
    }
    struct attention_item *item = attention_add(f, ATTENTION_NO_RESERVE, NULL);
    item->since_ms = v.lost_ms;
    item->text = text;
    item->advice = advice;
}

/* Tell if an upgrade lacks only its last step, the new functional level. */
static void find_level(const struct finder *f)
{
    uint32_t level = cluster_level(f->facts->cluster);
    uint32_t possible = cluster_level_possible(f->facts->cluster);

    if (possible <= level)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_LEVEL, NULL);
    item->text = arena_printf(f->a, "functional level %u: all nodes know %u", level, possible);
    item->advice = "once none is to go back to an older version: `holdfast cluster update-level`";
}

static void find_open(const struct finder *f)
{
    if (f->facts->open_at == NULL)
        return;
    struct attention_item *item = attention_add(f, ATTENTION_OPEN, NULL);
    item->text =
        arena_printf(f->a, "the cluster is open: whoever reaches %s may run commands as root",
                     f->facts->open_at);
    item->advice = "`holdfast cluster secure --check`";
}

/* holdfast-web keeps a value below this key for each alert that no program has taken, with the name
 * of the node that tried last: clients/web/alerts/sent.h. */
static void find_failed_alerts(const struct finder *f)
{
    const struct cluster *c = f->facts->cluster;
    const struct registry_key *failed = cluster_registry_key(c, "Holdfast\\Alerts\\Failed");

    if (failed == NULL || failed->value_count == 0)
        return;
    const struct registry_value *first = failed->values[0];
    const struct node *n = cluster_node_by_name(
        c, first->len == 0 ? "" : arena_strndup(f->a, (const char *)first->data, first->len));
    struct attention_item *item = attention_add(f, ATTENTION_ALERTS_FAIL, NULL);
    item->text = arena_printf(f->a, "no program of alert.d has taken %u alert%s",
                              failed->value_count, plural_s(failed->value_count));
    item->does = "tries again at least every 5 minutes";
    item->advice = arena_printf(f->a, "read the reason on %s: `journalctl -u holdfast-web`",
                                n != NULL ? n->name : "the nodes");
}

static void add_web_certificate(const struct finder *f, const struct node *n, uint64_t until_ms)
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
                              until_ms > now_ms ? attention_time_until(f, until_ms) : "");
    item->advice = "renew the files of [web] certificate, if that is set; then run "
                   "`systemctl reload holdfast-web` on that node";
}

/* holdfast-web notes a certificate that expires soon: clients/web/alerts/expiry.h. */
static void find_web_certificates(const struct finder *f)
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
            add_web_certificate(f, n, until_s * 1000);
    }
}

void attention_of_cluster(const struct finder *f)
{
    const struct attention_facts *facts = f->facts;

    if (facts->quorum)
        find_no_reserve(f);
    else if (facts->stalled)
        find_stall(f);
    else
        find_no_quorum(f);
    if (facts->read_only != NULL)
        attention_add(f, ATTENTION_READ_ONLY, NULL)->text =
            arena_printf(f->a, "nothing can be changed: %s", facts->read_only);
    if (facts->copies_differ != NULL)
        attention_add(f, ATTENTION_COPIES_DIFFER, NULL)->text = facts->copies_differ;
    find_failed_alerts(f);
    find_web_certificates(f);
    find_open(f);
    find_level(f);
}
