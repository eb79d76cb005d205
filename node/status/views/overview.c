/* The answer to cluster.overview: all that a console shows at a glance, with a card for each node
 * and a tile for each group. docs/api/calls.md. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "net/msgpack.h"
#include "node/host/config/config.h"
#include "node/peers/peers.h"
#include "node/status/views/badge.h"
#include "node/status/views/crash_loops.h"
#include "node/status/views/parts.h"
#include "node/status/views/view_pair.h"
#include "node/status/views/view_role.h"
#include "node/status/warnings/attention.h"
#include "node/status/warnings/reservations.h"

/* With more groups than this, only groups not in their desired state list their resources. */
enum { DETAILED_GROUPS_MAX = 60 };
/* Limits the resources in cluster.overview: in a large failover, those of thousands of groups would
 * be most of the answer. Groups that are merely pending have the lowest priority. */
enum { RESOURCES_SHOWN_MAX = 2000 };

enum { STORIES_SHOWN = 10 };

struct tile {
    const struct group *group;
    struct badge badge;
    unsigned card; /* Index of the owner node in `cards`; card_count: unplaced. */
    bool detailed;
};

struct card {
    const char *name;
    uint32_t id;
    const struct node *node; /* NULL: a member that has never been up. */
    struct badge badge;
};

struct overview {
    const struct view *view;
    const char *known; /* Digests of the per-node group lists that the caller has cached. */
    struct attention_facts facts;
    struct attention attention;
    struct card *cards;
    unsigned card_count, nodes_up;
    struct tile *tiles; /* The groups, sorted by node and name; owned. */
    /* Indexes into `tiles`: each node's first group, the first unplaced group, and the end. */
    unsigned *first_tile;
    unsigned tile_count, signs[SIGN_COUNT], failed, failing, warned, unconfirmed, unreachable,
        stalled;
    struct arena arena;
};

/* -------------------------------------------------------------- gathering */

static struct badge get_node_display_status(const struct overview *o, const struct card *card)
{
    const struct view *v = o->view;
    bool tls;

    if (o->facts.quorum)
        return card->node != NULL ? get_node_status_badge(v->cluster, card->node)
                                  : (struct badge){SIGN_WARNING, "has never been up"};
    if (v->peers == NULL)
        return (struct badge){SIGN_WARNING, "not known"};
    /* Without quorum, judge by connections: a leaderless node connects to all that are running. */
    if (card->id == v->self)
        return (struct badge){SIGN_WARNING, "has no quorum"};
    if (peers_speak_tls(v->peers, card->id, &tls))
        return (struct badge){SIGN_WARNING, "is connected"};
    return (struct badge){SIGN_CRITICAL, peers_distrust(v->peers, card->id) != NULL
                                             ? "has an unknown key"
                                             : "does not answer"};
}

static void gather_node_entries(struct overview *o)
{
    o->card_count = o->facts.member_count;
    o->cards = arena_alloc(&o->arena, (o->card_count + 1) * sizeof *o->cards);
    for (unsigned i = 0; i < o->card_count; i++) {
        const struct member_facts *m = &o->facts.members[i];
        struct card *card = &o->cards[i];

        *card = (struct card){m->name, m->id, cluster_node(o->view->cluster, m->id), {0}};
        card->badge = get_node_display_status(o, card);
        if (o->facts.quorum)
            o->nodes_up += card->node != NULL && card->node->state != NODE_DOWN;
        else
            o->nodes_up += o->view->peers != NULL && card->badge.sign != SIGN_CRITICAL;
    }
}

/* Get the index of the node under which `g` is listed: its owner, even if that is down. Return
 * card_count ("unplaced") for a group that should run and that no node can take. */
static unsigned find_owner_node_index(const struct overview *o, const struct group *g)
{
    unsigned i = 0;

    while (i < o->card_count && o->cards[i].id != g->owner)
        i++;
    if (i < o->card_count && o->facts.quorum && o->cards[i].node->state == NODE_DOWN &&
        g->persistent_online && g->nowhere.why.index != 0 && g->ending_ms == 0 &&
        !view_group_may_still_run(o->view, g))
        return o->card_count;
    return i;
}

static int compare_group_entries_by_name(const void *first, const void *second)
{
    const struct tile *a = first, *b = second;

    return strcmp(a->group->name, b->group->name);
}

static void sort_groups_by_node_and_name(struct overview *o, const struct tile *found)
{
    unsigned places = o->card_count + 1;
    unsigned *next = arena_alloc(&o->arena, places * sizeof *next);

    o->first_tile = arena_alloc(&o->arena, (places + 1) * sizeof *o->first_tile);
    o->tiles = xmalloc((o->tile_count + 1) * sizeof *o->tiles);
    for (unsigned i = 0; i < o->tile_count; i++)
        o->first_tile[found[i].card + 1]++;
    for (unsigned i = 0; i < places; i++) {
        next[i] = o->first_tile[i];
        o->first_tile[i + 1] += o->first_tile[i];
    }
    for (unsigned i = 0; i < o->tile_count; i++)
        o->tiles[next[found[i].card]++] = found[i];
    for (unsigned i = 0; i < places; i++)
        qsort(o->tiles + o->first_tile[i], o->first_tile[i + 1] - o->first_tile[i],
              sizeof *o->tiles, compare_group_entries_by_name);
}

static void choose_groups_to_show_in_detail(struct overview *o)
{
    enum sign end = o->tile_count <= DETAILED_GROUPS_MAX ? SIGN_COUNT : SIGN_OK;
    unsigned left = RESOURCES_SHOWN_MAX;

    for (enum sign sign = 0; sign < end; sign++)
        for (unsigned i = 0; o->signs[sign] > 0 && i < o->tile_count; i++) {
            struct tile *t = &o->tiles[i];

            if (t->badge.sign == sign && t->group->resource_count <= left) {
                t->detailed = true;
                left -= t->group->resource_count;
            }
        }
}

static void gather_group_entries(struct overview *o)
{
    struct tile *found = xmalloc(GROUPS_MAX * sizeof *found);
    const struct crash_loops streaks = crash_loops_find(o->view->cluster, &o->arena);
    const struct group *g = NULL;

    while ((g = cluster_next_group(o->view->cluster, g)) != NULL) {
        struct badge badge = get_group_status_badge(o->view, g, o->facts.quorum, &o->arena);
        struct crash_loop streak;

        if (badge.sign == SIGN_BUSY && group_is_pending_over_limit(g, o->facts.now_ms))
            badge.sign = get_overdue_group_severity(g);
        if (badge.sign == SIGN_OFF && group_is_down_in_maintenance_too_long(g, o->facts.now_ms))
            badge.sign = SIGN_WARNING;
        if (badge.sign == SIGN_OK && crash_loop_of_group(&streaks, g, o->facts.now_ms, &streak)) {
            badge = (struct badge){SIGN_WARNING, "keeps failing"};
            o->failing++;
        }
        if (badge.sign == SIGN_OK && find_resource_with_lost_state(g) != NULL)
            badge = (struct badge){SIGN_WARNING, "has lost its state"};
        if (badge.sign == SIGN_OK && find_resource_with_warning(g) != NULL) {
            badge.sign = SIGN_WARNING;
            badge.word = arena_printf(&o->arena, "%s, with a warning", badge.word);
            o->warned++;
        }
        found[o->tile_count++] = (struct tile){g, badge, find_owner_node_index(o, g), false};
        o->signs[badge.sign]++;
        o->unconfirmed += badge.sign == SIGN_CRITICAL && g->state != GROUP_FAILED &&
                          view_group_may_still_run(o->view, g);
        o->failed += badge.sign == SIGN_CRITICAL && g->state == GROUP_FAILED;
        o->stalled += strcmp(badge.word, "commits wait") == 0;
        o->unreachable += badge.sign == SIGN_CRITICAL &&
                          (g->state == GROUP_ONLINE || g->state == GROUP_PARTIAL_ONLINE) &&
                          group_is_unreachable(o->view->cluster, g);
    }
    sort_groups_by_node_and_name(o, found);
    free(found);
    choose_groups_to_show_in_detail(o);
}

/* ------------------------------------------------- cluster health summary */

static struct badge make_status_with_group_count(struct overview *o, enum sign sign, unsigned count,
                                                 const char *one, const char *many)
{
    return (struct badge){sign, arena_printf(&o->arena, "%u group%s %s", count, plural_s(count),
                                             count == 1 ? one : many)};
}

/* Get the worst health warning, of at least `severity`, that no group's status already shows. A
 * crash loop counts: its group's status changes with each restart, and the summary must not. */
static const struct attention_item *find_worst_health_warning(const struct overview *o,
                                                              enum severity severity)
{
    for (unsigned i = 0; i < o->attention.count; i++) {
        const struct attention_item *item = &o->attention.items[i];

        if (item->severity <= severity && !attention_kind_has(item->kind, TRAIT_IN_GROUP_BADGE) &&
            item->kind != ATTENTION_NODE_DOWN)
            return item;
    }
    return NULL;
}

/* The risk, which consoles show below this text, names the standby and points to the details. */
static const char *describe_good_health(const struct view *v)
{
    static const char *const texts[] = {
        [RESERVATION_FINDING] = "All is well now, but another node differs from a service's owner",
        [RESERVATION_UNSEEN] = "All is well now, but some takeover checks are not possible",
        [RESERVATION_PENDING] = "All is well now, but takeover checks are still pending"};
    struct reservations all;

    reservations_collect(v->cluster, v->standby, &all);
    const char *text = all.count > 0 ? texts[all.items[0].kind] : "All is well";

    reservations_release(&all);
    return text;
}

/* Get severity and text of the cluster's worst problem, apart from nodes that are down. */
static struct badge describe_worst_problem(struct overview *o)
{
    const unsigned *signs = o->signs;
    const struct attention_item *item;

    if (o->unconfirmed > 0)
        return make_status_with_group_count(o, SIGN_CRITICAL, o->unconfirmed, "waits for fencing",
                                            "wait for fencing");
    if (signs[SIGN_CRITICAL] > o->failed + o->unreachable + o->stalled)
        return make_status_with_group_count(o, SIGN_CRITICAL,
                                            signs[SIGN_CRITICAL] - o->unreachable - o->stalled,
                                            "does not run", "do not run");
    if (o->failed > 0)
        return make_status_with_group_count(o, SIGN_CRITICAL, o->failed, "has failed",
                                            "have failed");
    if (o->unreachable > 0)
        return make_status_with_group_count(o, SIGN_CRITICAL, o->unreachable, "is unreachable",
                                            "are unreachable");
    if ((item = find_worst_health_warning(o, SEVERITY_CRITICAL)) != NULL)
        return (struct badge){SIGN_CRITICAL, item->title};
    if (signs[SIGN_WARNING] > o->failing + o->warned)
        return make_status_with_group_count(o, SIGN_WARNING, signs[SIGN_WARNING], "needs attention",
                                            "need attention");
    if ((item = find_worst_health_warning(o, SEVERITY_WARNING)) != NULL)
        return (struct badge){SIGN_WARNING, item->title};
    if (signs[SIGN_BUSY] > 0)
        return make_status_with_group_count(o, SIGN_BUSY, signs[SIGN_BUSY], "is pending",
                                            "are pending");
    /* The title of a remaining problem, such as a resource's warning, says more than a count. */
    for (unsigned i = 0; i < o->attention.count; i++) {
        item = &o->attention.items[i];
        if (item->severity <= SEVERITY_WARNING && item->kind != ATTENTION_NODE_DOWN)
            return (struct badge){SIGN_WARNING, item->title};
    }
    /* Maintenance is no problem, but mention it: the resource is not checked, and may be down. */
    for (unsigned i = 0; i < o->attention.count; i++) {
        item = &o->attention.items[i];
        if (attention_kind_has(item->kind, TRAIT_REPLACES_ALL_IS_WELL))
            return (struct badge){SIGN_OK, item->title};
    }
    return (struct badge){SIGN_OK, describe_good_health(o->view)};
}

static const char *describe_down_nodes(struct overview *o)
{
    const char *title = NULL;
    unsigned count = 0;

    for (unsigned i = 0; i < o->attention.count; i++)
        if (o->attention.items[i].kind == ATTENTION_NODE_DOWN && count++ == 0)
            title = o->attention.items[i].title;
    return count > 1 ? arena_printf(&o->arena, "%u nodes are down", count) : title;
}

static struct badge summarize_cluster_health(struct overview *o)
{
    if (!o->facts.quorum && pair_keeps_own_lease(&o->facts.pair))
        return (struct badge){SIGN_CRITICAL,
                              "This node has no quorum: it keeps only its own services"};
    if (!o->facts.quorum)
        return (struct badge){SIGN_CRITICAL, "This node has no quorum: no services may run on it"};
    const struct badge worst = describe_worst_problem(o);
    const char *down = describe_down_nodes(o);
    if (down == NULL)
        return worst;
    if (worst.sign != SIGN_CRITICAL && worst.sign != SIGN_WARNING)
        return (struct badge){SIGN_WARNING, down};
    return (struct badge){worst.sign, arena_printf(&o->arena, "%s, and %s", worst.word, down)};
}

/* ---------------------------------------------------------------- writing */

static void write_resource(struct overview *o, const struct resource *r, struct sink *s)
{
    bool quorum = o->facts.quorum;
    const char *replication = quorum ? replication_text(o->view->cluster, r, &o->arena) : NULL;
    enum sign sign = get_resource_status_badge(r, quorum);

    sink_map_begin(s);
    if (replication != NULL)
        sink_kv_str(s, "replication_text", replication);
    if (quorum && resource_is_locked(r))
        sink_kv_bool(s, "locked", true);
    if (r->maintenance && !r->with_cluster)
        sink_kv_bool(s, "maintenance", true);
    if (quorum && r->group->set != NULL && instance_is_promoted(r))
        sink_kv_bool(s, "promoted", true);
    sink_kv_str(s, "name", r->name);
    sink_kv_str(s, "mark", sign_name(sign == SIGN_OK && r->notice_warns ? SIGN_WARNING : sign));
    sink_end(s);
}

static void write_group_entry(struct overview *o, const struct tile *t, struct sink *s)
{
    const struct group *g = t->group;

    sink_map_begin(s);
    sink_kv_str(s, "name", g->name);
    sink_kv_str(s, "mark", sign_name(t->badge.sign));
    sink_kv_str(s, "word", t->badge.word);
    sink_kv_uint(s, "since_ms", g->since_ms);
    if (t->detailed) {
        sink_kv_array(s, "resources", g->resource_count);
        for (unsigned i = 0; i < g->resource_count; i++)
            write_resource(o, g->resources[i], s);
    }
    sink_end(s);
}

static void write_group_entries(struct overview *o, const char *key, unsigned card, struct sink *s)
{
    sink_kv_array(s, key, o->first_tile[card + 1] - o->first_tile[card]);
    for (unsigned i = o->first_tile[card]; i < o->first_tile[card + 1]; i++)
        write_group_entry(o, &o->tiles[i], s);
}

static void write_group_sets(struct overview *o, struct sink *s)
{
    const struct group *set = NULL;

    sink_kv_array_begin(s, "sets");
    while ((set = cluster_next_set(o->view->cluster, set)) != NULL) {
        struct tile t = {.group = set,
                         .badge =
                             get_group_set_status_badge(o->view, set, o->facts.quorum, &o->arena)};

        for (unsigned i = 0; t.badge.sign == SIGN_OK && i < set->member_count; i++)
            if (find_resource_with_warning(set->members[i]) != NULL)
                t.badge.sign = SIGN_WARNING;

        write_group_entry(o, &t, s);
    }
    sink_end(s);
}

/* Write the digest of a node's group list, and the list unless the caller has it cached. Most
 * changes concern one node; the other lists would be converted, sent and parsed for nothing. */
static void write_node_groups_unless_cached(struct overview *o, unsigned card, struct sink *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    struct msgpack_sink m;
    char digest[17];

    msgpack_sink_init(&m, &encoded);
    write_group_entries(o, "groups", card, &m.sink);
    snprintf(digest, sizeof digest, "%016" PRIx64, digest_bytes(encoded.data, encoded.len));
    sink_kv_str(s, "digest", digest);
    if (strstr(o->known, digest) == NULL)
        write_group_entries(o, "groups", card, s);
    else
        sink_kv_str(s, "groups", NULL);
}

static void write_node_entries(struct overview *o, uint32_t leader, struct sink *s)
{
    sink_kv_array(s, "nodes", o->card_count);
    for (unsigned i = 0; i < o->card_count; i++) {
        const struct card *card = &o->cards[i];
        const struct node *n = card->node;

        sink_map_begin(s);
        sink_kv_str(s, "name", card->name);
        sink_kv_str(s, "mark", sign_name(card->badge.sign));
        sink_kv_str(s, "word", card->badge.word);
        sink_kv_uint(s, "since_ms",
                     n != NULL && o->facts.quorum ? get_node_status_start_time(n) : 0);
        sink_kv_bool(s, "leader", card->id == leader);
        sink_kv_bool(s, "witness", n != NULL && n->witness);
        sink_kv_bool(s, "paused", n != NULL && n->paused);
        sink_kv_bool(s, "down", n != NULL && o->facts.quorum && n->state == NODE_DOWN);
        write_node_groups_unless_cached(o, i, s);
        sink_end(s);
    }
}

static void write_summary(struct overview *o, uint32_t leader, struct sink *s)
{
    const struct view *v = o->view;
    const char *name = cluster_name(v->cluster), *node = view_node_name(v, v->self);
    const struct badge verdict = summarize_cluster_health(o);
    struct cluster_stop stop;
    /* Groups that are Offline as desired count as healthy, unless the cluster is stopped. */
    unsigned off_as_desired = cluster_is_stopped(v->cluster, &stop) ? 0 : o->signs[SIGN_OFF];

    /* A node that was started without a majority has not read its state yet. */
    sink_kv_str(s, "name", name[0] == '\0' && v->config != NULL ? v->config->cluster : name);
    sink_kv_str(s, "node", node == NULL && v->config != NULL ? v->config->node : node);
    sink_kv_str(s, "leader", view_node_name(v, leader));
    sink_kv_uint(s, "index", cluster_index(v->cluster));
    sink_kv_uint(s, "now_ms", o->facts.now_ms);
    sink_kv_bool(s, "quorum", o->facts.quorum);
    sink_kv_bool(s, "past", v->consensus == NULL);
    view_replica_status(v, s);
    view_tiebreaker(v, s);
    sink_kv_map(s, "verdict", 2);
    sink_kv_str(s, "mark", sign_name(verdict.sign));
    sink_kv_str(s, "text", verdict.word);
    sink_kv_map(s, "counts", 4);
    sink_kv_uint(s, "groups", o->tile_count);
    sink_kv_uint(s, "groups_as_wanted", o->signs[SIGN_OK] + off_as_desired);
    sink_kv_uint(s, "nodes", o->card_count);
    sink_kv_uint(s, "nodes_up", o->nodes_up);
}

void view_overview(const struct view *v, uint64_t now_ms, const char *known, struct sink *s)
{
    struct overview o = {.view = v, .known = known};
    uint32_t leader = v->consensus != NULL ? consensus_leader(v->consensus) : 0;

    view_gather_health_facts(v, now_ms, &o.arena, &o.facts);
    attention_collect_warnings(&o.facts, &o.attention);
    gather_node_entries(&o);
    gather_group_entries(&o);
    sink_map_begin(s);
    write_summary(&o, leader, s);
    sink_kv_array(s, "attention", o.attention.count);
    for (unsigned i = 0; i < o.attention.count; i++) {
        struct attention_item item = o.attention.items[i];

        item.text = item.detail;
        if (v->consensus == NULL)
            item.action_count = 0;
        view_attention_item(&item, s);
    }
    write_node_entries(&o, leader, s);
    write_group_entries(&o, "unplaced", o.card_count, s);
    write_group_sets(&o, s);
    sink_str(s, "stories");
    view_event_summaries(v, o.facts.quorum, UINT64_MAX, STORIES_SHOWN, s);
    sink_end(s);
    free(o.tiles);
    attention_release(&o.attention);
    arena_release(&o.arena);
}
