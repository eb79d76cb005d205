#include "node/status/views/readiness_view.h"

#include <string.h>

#include "base/clock.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/files/recorder.h"
#include "node/checks/standby_check.h"
#include "node/status/views/parts.h"
#include "node/status/warnings/reservations.h"

static const char beyond_checks[] =
    "No check starts a service: `holdfast cluster drill` does. Only its --check can show a backend "
    "that rejects another node, or a file that the service reads only for a request.";

static bool group_is_in_scope(const struct group *g, const struct group *only)
{
    return only == NULL || g == only || g->set == only;
}

/* --------------------------------------------------------------- the question */

struct choice {
    const struct cluster *cluster;
    const struct group *groups[NODES_MAX + READINESS_GROUPS_MAX];
    unsigned group_count, groups_max, resource_count, standby_count;
    struct sink *ids;
};

static unsigned count_standbys(const struct cluster *c, const struct resource *r)
{
    unsigned count = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        count += node_stands_by_for(n, r);
    return count;
}

static bool choice_is_full(const struct choice *k)
{
    return k->resource_count >= READINESS_RESOURCES_MAX ||
           k->standby_count >= READINESS_STANDBYS_MAX;
}

static void choose_group(struct choice *k, const struct group *g)
{
    for (unsigned i = 0; i < k->group_count; i++)
        if (k->groups[i] == g)
            return;
    if (k->group_count == k->groups_max || g->resource_count == 0)
        return;
    k->groups[k->group_count++] = g;
    for (unsigned i = 0; i < g->resource_count && !choice_is_full(k); i++) {
        sink_uint(k->ids, g->resources[i]->id);
        k->resource_count++;
        k->standby_count += count_standbys(k->cluster, g->resources[i]);
    }
}

void readiness_write_question(const struct view *v, const struct group *only, struct sink *s)
{
    struct choice k = {.cluster = v->cluster,
                       .groups_max = only != NULL ? NODES_MAX : READINESS_GROUPS_MAX,
                       .ids = s};
    struct reservations all;

    reservations_collect(v->cluster, v->standby, &all);
    sink_map(s, 1);
    sink_kv_array_begin(s, "resources");
    for (unsigned i = 0; only == NULL && i < all.count; i++)
        if (all.items[i].resource != 0)
            choose_group(&k, cluster_resource(v->cluster, all.items[i].resource)->group);
    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;)
        if (k.group_count < k.groups_max && group_is_in_scope(g, only))
            choose_group(&k, g);
    sink_end(s);
    reservations_release(&all);
}

void readiness_write_own(const struct check_record *rec, bool has_watchdog,
                         const struct value *question, struct sink *s)
{
    const struct value *ids = value_array_or_empty(question, "resources");
    uint64_t now_ms = clock_boot_ms();

    sink_map(s, 2);
    sink_kv_bool(s, "has_watchdog", has_watchdog);
    sink_kv_array_begin(s, "checks");
    for (uint32_t i = 0; i < ids->len && i < READINESS_RESOURCES_MAX; i++) {
        uint64_t id = ids->items[i].type == VALUE_UINT ? ids->items[i].uint : 0;

        for (enum check_id check = CHECK_PREREQUISITES; check <= CHECK_PROBE; check++) {
            const struct check_results *own = check_record_own(rec, check, id);
            const struct check_result *fault = check_results_first_fault(own);
            const struct check_result *shown = fault != NULL ? fault : own->items;

            if (own->count == 0)
                continue;
            sink_map(s, 5);
            sink_kv_uint(s, "resource", id);
            sink_kv_str(s, "topic", check_table[check].name);
            sink_kv_str(s, "outcome", result_outcome_name(shown->kind));
            sink_kv_uint(s, "age_ms", now_ms - shown->checked_ms);
            sink_kv_str(s, "text", shown->text);
        }
    }
    sink_end(s);
}

/* ------------------------------------------------------------------- the nodes */

struct readiness {
    const struct view *view;
    const struct readiness_reply *replies;
    unsigned reply_count;
    struct arena arena;
};

struct check {
    const char *topic, *outcome, *text;
    bool has_age;
    uint64_t age_ms;
};

static const char pending[] = "pending";

static void write_check(struct check check, struct sink *s)
{
    sink_map(s, 4);
    sink_kv_str(s, "topic", check.topic);
    sink_kv_str(s, "outcome", check.outcome);
    if (check.has_age)
        sink_kv_uint(s, "age_ms", check.age_ms);
    else
        sink_kv_str(s, "age_ms", NULL);
    sink_kv_str(s, "text", check.text);
}

static struct readiness_reply find_reply(const struct readiness *p, const struct node *n)
{
    for (unsigned i = 0; i < p->reply_count; i++)
        if (strcmp(p->replies[i].node, n->name) == 0)
            return p->replies[i];
    return (struct readiness_reply){0};
}

static const char *get_reply_state(const struct readiness *p, const struct node *n)
{
    const struct readiness_reply reply = find_reply(p, n);

    if (reply.result != NULL)
        return "answered";
    return n->state == NODE_DOWN ? "down" : "silent";
}

/* Get why the checks of `n` are not known; NULL: they are. */
static const char *explain_missing_reply(const struct readiness *p, const struct node *n)
{
    const struct readiness_reply reply = find_reply(p, n);

    if (reply.result != NULL)
        return NULL;
    if (n->state == NODE_DOWN)
        return "the node is down";
    return "the node has not answered";
}

static bool other_node_has_fence_device(const struct cluster *c, const struct node *n)
{
    for (const struct node *o = NULL; (o = cluster_next_node(c, o)) != NULL;)
        if (o != n && o->fence_levels.len > 0)
            return true;
    return false;
}

static const char *describe_standing_check(const struct readiness *p, const struct node *n,
                                           enum check_id topic)
{
    const struct value *result = find_reply(p, n).result;

    if (topic == CHECK_CONNECTIONS)
        return "new connections to the other nodes";
    if (topic == CHECK_FENCING)
        return "the fence devices of the other nodes";
    if (result == NULL)
        return "the configuration file, and the watchdog if there is one";
    return value_is_true(result, "has_watchdog") ? "the configuration file and the watchdog"
                                                 : "the configuration file; no watchdog is set";
}

static struct check judge_standing_check(struct readiness *p, const struct node *n,
                                         enum check_id id)
{
    const struct cluster *c = p->view->cluster;
    const struct check_record *rec = standby_record(p->view->standby);
    uint64_t checked_ms = check_record_time_ms(rec, n->id, id);
    struct check check = {
        check_table[id].name, result_outcome_name(checked_ms != 0 ? RESULT_PASSED : RESULT_PENDING),
        describe_standing_check(p, n, id), checked_ms != 0, clock_boot_ms() - checked_ms};

    if (id == CHECK_FENCING && !other_node_has_fence_device(c, n))
        return (struct check){.topic = check.topic,
                              .outcome = result_outcome_name(RESULT_NOT_NEEDED),
                              .text = "no other node has a fence device"};
    RESULTS_EACH (result, check_record_list(rec, id)) {
        if (result->node != n->id ||
            (result->kind != RESULT_NOT_NEEDED && !result_is_fault(result->kind)))
            continue;
        check.outcome = result_outcome_name(result->kind);
        check.text = result->text;
        if (!result_is_fault(result->kind))
            continue;
        check.text = arena_printf(&p->arena, "%s: %s",
                                  cluster_node_name(c, (uint32_t)result->resource), result->text);
        break;
    }
    return check;
}

static void write_node(struct readiness *p, const struct node *n, struct sink *s)
{
    sink_map(s, 4);
    sink_kv_str(s, "name", n->name);
    sink_kv_str(s, "state", get_reply_state(p, n));
    sink_kv_str(s, "text", explain_missing_reply(p, n));
    sink_kv_array_begin(s, "checks");
    for (enum check_id topic = 0; topic < CHECK_RESOURCES && n->state != NODE_DOWN; topic++)
        write_check(judge_standing_check(p, n, topic), s);
    sink_end(s);
}

/* ------------------------------------------------------------------ the groups */

static const struct value *find_note(const struct value *result, const struct resource *r,
                                     enum check_id topic)
{
    VALUE_EACH (note, value_get(result, "checks"))
        if (value_number(note, "resource") == r->id &&
            value_is_str(value_get(note, "topic"), check_table[topic].name))
            return note;
    return NULL;
}

static void write_standby(const struct readiness *p, const struct resource *r, const struct node *n,
                          struct sink *s)
{
    const struct value *result = find_reply(p, n).result;

    sink_map(s, 3);
    sink_kv_str(s, "node", n->name);
    sink_kv_str(s, "text", explain_missing_reply(p, n));
    sink_kv_array_begin(s, "checks");
    for (enum check_id topic = CHECK_PREREQUISITES; result != NULL && topic <= CHECK_PROBE;
         topic++) {
        const struct value *note = find_note(result, r, topic);

        if (note != NULL || check_is_expected(n, r, topic))
            write_check((struct check){check_table[topic].name,
                                       value_text_or(note, "outcome", NAME_BYTES_MAX, pending),
                                       value_text(note, "text"), note != NULL,
                                       value_number(note, "age_ms")},
                        s);
    }
    sink_end(s);
}

static void write_paths(const char *key, const struct strings *paths, struct sink *s)
{
    sink_kv_array_begin(s, key);
    for (const char *at = paths->text; at < paths->text + paths->len; at += strlen(at) + 1)
        sink_str(s, at);
    sink_end(s);
}

/* Get why the standbys of `r` make fewer checks than usual, or none; NULL: they make all. */
static const char *explain_fewer_checks(const struct cluster *c, const struct resource *r)
{
    if (count_standbys(c, r) == 0)
        return "no other node may run it";
    if (!standby_check_applies(r))
        return "its type needs no check";
    if (!resource_is_desired(r))
        return "it is not meant to run, so only `holdfast cluster validate` checks it";
    if (r->state != RESOURCE_ONLINE && recorder_observes_type(r))
        return "it is not Online, so at best an earlier start is compared";
    return NULL;
}

static void write_resource(const struct readiness *p, const struct resource *r, struct sink *s)
{
    const struct cluster *c = p->view->cluster;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    sink_map(s, 7);
    sink_kv_str(s, "name", r->name);
    sink_kv_str(s, "type", r->type);
    sink_kv_str(s, "text", explain_fewer_checks(c, r));
    write_paths("may_differ", &r->may_differ, s);
    write_paths("may_be_missing", &r->may_be_missing, s);
    sink_kv_array_begin(s, "stays_behind");
    for (const struct data_place *place = NULL;
         (place = resource_next_data_place(r, place)) != NULL;)
        if (place->kind == DATA_ON_OWN_DISK)
            sink_str(s, arena_printf(&a, "it has data in %s", place->path));
    sink_end(s);
    sink_kv_array_begin(s, "standbys");
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (node_stands_by_for(n, r))
            write_standby(p, r, n, s);
    sink_end(s);
}

/* Write the group of the resource ids->items[*at], with the resources of that group that follow in
 * `ids`, and advance `at`. Returns whether the group still exists. */
static bool write_group(const struct readiness *p, const struct value *ids, uint32_t *at,
                        struct sink *s)
{
    const struct cluster *c = p->view->cluster;
    const struct resource *r = cluster_resource(c, ids->items[(*at)++].uint);
    unsigned written = 1;

    if (r == NULL)
        return false;
    const struct group *g = r->group;

    sink_map(s, 5);
    sink_kv_str(s, "name", g->name);
    sink_kv_str(s, "state", group_state_name(g->state));
    sink_kv_str(s, "owner", view_node_name(p->view, g->owner));
    sink_kv_array_begin(s, "resources");
    write_resource(p, r, s);
    for (;
         *at < ids->len && (r = cluster_resource(c, ids->items[*at].uint)) != NULL && r->group == g;
         ++*at, written++)
        write_resource(p, r, s);
    sink_end(s);
    sink_kv_uint(s, "omitted", g->resource_count - written);
    return true;
}

static void write_groups(const struct readiness *p, const struct group *only,
                         const struct value *ids, struct sink *s)
{
    unsigned all = 0, written = 0;

    for (const struct group *g = NULL; (g = cluster_next_group(p->view->cluster, g)) != NULL;)
        all += g->resource_count > 0 && group_is_in_scope(g, only);
    sink_kv_array_begin(s, "groups");
    for (uint32_t at = 0; at < ids->len;)
        written += write_group(p, ids, &at, s);
    sink_end(s);
    sink_kv_uint(s, "omitted", all > written ? all - written : 0);
}

void view_readiness(const struct view *v, const struct group *only, const struct value *question,
                    const struct readiness_reply *replies, unsigned count, struct sink *s)
{
    struct readiness p = {.view = v, .replies = replies, .reply_count = count};

    sink_map_begin(s);
    sink_kv_array_begin(s, "nodes");
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        write_node(&p, n, s);
    sink_end(s);
    write_groups(&p, only, value_array_or_empty(question, "resources"), s);
    sink_kv_str(s, "limits", beyond_checks);
    sink_end(s);
    arena_release(&p.arena);
}
