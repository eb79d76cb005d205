/* The plan of `cluster adopt`: finds where the services run, and simulates taking them over there.
 *
 * Invariant: a step starts a resource only on the node where its service runs, or after all nodes
 * that may own it have found it stopped. A CIB must agree with the probes, since a wrong parameter
 * makes a running service look stopped. groupmgr/state/management.h keeps each start on its
 * node. */
#include "base/error.h"
#include "clients/routines/hand_over.h"
#include "groupmgr/state/command.h"
#include "groupmgr/state/resources/promotion.h"

enum { DRY_RUN_STEPS_MAX = 1024, DRY_RUN_WAITS_MAX = 64 }; /* The limits of whatif.run. */

/* This cluster attribute is set while an adoption from a CIB is unfinished. */
#define NEEDS_CIB "holdfast-adopting-from-cib"

/* Where a group, clone or clone instance already runs, and the steps planned to take it over. */
struct group_location {
    const char *node;          /* The node that runs the group's unmanaged services; or NULL. */
    bool is_managed;           /* Holdfast already runs one of the group's resources. */
    bool is_moved, is_desired; /* A planned step moves the group, or brings it online. */
};

struct plan {
    struct hand_over *h;
    struct schedule *s;
    struct arena *a;
    struct value nodes;
    struct value running;      /* From the CIB: the nodes that run each resource, sorted by name. */
    struct value desired;      /* From the CIB: true for each resource that should run. */
    struct value known;        /* The names of the cluster's resources, as a map. */
    struct group_location *of; /* The location of each group in s->groups. */
};

static struct group_location *get_group_location(const struct plan *p,
                                                 const struct scheduled_group *g)
{
    return &p->of[g - p->s->groups];
}

static bool group_is_a_set(const struct scheduled_group *g)
{
    return value_get(g->view, "members") != NULL;
}

/* ---------------------------------------------------------- where services run */

static const char *get_defined_resource_name(const struct value *r)
{
    const char *original = value_text(r, "original");

    return original[0] != '\0' ? original : value_text(r, "name");
}

/* Get the name of the cloned resource whose promoted role `r` stands for; "" if it is no role. */
static const char *get_promoted_resource_name(const struct value *r)
{
    return field_equals(r, "type", PROMOTION_TYPE)
               ? value_text(value_get(r, "properties"), PROMOTION_OF)
               : "";
}

static bool probe_has_state(const struct plan *p, const char *name, const char *node,
                            const char *state)
{
    struct value probe = hand_over_find_probe(p->h, name, node);

    return field_equals(&probe, "state", state);
}

static bool cib_shows_running(const struct plan *p, const struct value *r, const char *node)
{
    struct value nodes = tree_find_sorted(&p->running, get_defined_resource_name(r));

    return value_has_str(&nodes, node);
}

static bool resource_is_managed(const struct value *r)
{
    return !field_equals(r, "state", "Offline") && !field_equals(r, "state", "Failed");
}

static bool runs_unmanaged(const struct plan *p, const struct value *r, const char *node)
{
    const char *name = get_defined_resource_name(r), *copy = get_promoted_resource_name(r);

    if (probe_has_state(p, name, node, "running") || probe_has_state(p, name, node, "promoted") ||
        probe_has_state(p, copy, node, "promoted"))
        return true;
    return probe_has_state(p, copy[0] != '\0' ? copy : name, node, "stateless") &&
           !resource_is_managed(r) && cib_shows_running(p, r, node);
}

/* Return whether a resource should run, but stays down: its node restarted while unmanaged. */
static bool resource_died_while_unmanaged(const struct plan *p, const struct scheduled_group *g,
                                          const struct value *r)
{
    return cluster_management_mode(p->s->status) != NULL && resource_is_desired_online(g, r) &&
           field_equals(r, "state", "Offline") && value_text(g->view, "spare")[0] == '\0' &&
           !value_is_true(value_get(g->view, "operation"), "queued");
}

static bool should_run(const struct plan *p, const struct scheduled_group *g, const struct value *r)
{
    if (tree_find_sorted(&p->running, get_defined_resource_name(r)).type != VALUE_NIL)
        return tree_find_sorted(&p->desired, get_defined_resource_name(r)).type != VALUE_NIL;
    return field_equals(r, "at_cluster_start", "starts") || resource_died_while_unmanaged(p, g, r);
}

/* Check that a resource runs where the CIB says, unless it has failed in an earlier adoption. */
static void compare_with_cib(struct plan *p, const struct value *r)
{
    const char *name = value_text(r, "name");
    struct value nodes = tree_find_sorted(&p->running, name);

    VALUE_EACH (item, &nodes) {
        const char *node = text_value(p->a, item);
        struct value probe = hand_over_find_probe(p->h, name, node);

        if (!runs_unmanaged(p, r, node) && field_equals(r, "state", "Offline") &&
            !field_equals(&probe, "state", "unknown") && !field_equals(&probe, "state", "managed"))
            hand_over_add_blocker(
                p->h,
                "The CIB says that %s runs on %s, but it is not found there%s%s. Check its "
                "properties, and that the CIB is current.",
                name, node, value_text(&probe, "obstacle")[0] != '\0' ? ": " : "",
                value_text(&probe, "obstacle"));
    }
}

/* Check the probe result on one node, for a resource of a plain group or of a set. */
static void check_probe_allows_adoption(struct plan *p, const struct scheduled_group *g,
                                        const struct value *r, const char *node)
{
    const char *name = value_text(r, "name");
    struct value probe = hand_over_find_probe(p->h, name, node);
    const char *obstacle = value_text(&probe, "obstacle");

    if (field_equals(&probe, "state", "unknown") && value_is_true(&probe, "possible") &&
        should_run(p, g, r) && (group_is_a_set(g) || !resource_is_managed(r)))
        hand_over_add_blocker(p->h, "Node %s cannot find out whether %s runs there: %s.", node,
                              name, obstacle);
    if (!runs_unmanaged(p, r, node))
        return;
    if (obstacle[0] != '\0')
        hand_over_add_blocker(p->h, "Resource %s runs on %s, but cannot be adopted: %s.", name,
                              node, obstacle);
    else if (!value_is_true(&probe, "possible"))
        hand_over_add_blocker(p->h, "Resource %s runs on %s, which is not a possible owner.", name,
                              node);
    else if (tree_find_sorted(&p->running, name).type != VALUE_NIL &&
             !cib_shows_running(p, r, node))
        hand_over_add_blocker(
            p->h, "Resource %s runs on %s, but the CIB disagrees: save the CIB again.", name, node);
}

static void record_node_of_running_resource(struct plan *p, const struct scheduled_group *g,
                                            const struct value *r, const char *node)
{
    struct group_location *at = get_group_location(p, g);
    const char *other = at->is_managed ? value_text(g->view, "owner") : at->node;

    if (!runs_unmanaged(p, r, node) || (g->set != NULL && !field_equals(g->view, "owner", node)))
        return;
    if (other != NULL && strcmp(other, node) != 0)
        hand_over_add_blocker(p->h, "Resource %s runs on %s, but its group %s also runs on %s.",
                              value_text(r, "name"), node, g->name, other);
    else
        at->node = node;
}

static void find_node_where_group_runs(struct plan *p, const struct scheduled_group *g)
{
    VALUE_EACH (resource, &g->resources)
        get_group_location(p, g)->is_managed |= resource_is_managed(resource);
    VALUE_EACH (r, &g->resources) {
        tree_put(p->a, &p->known, value_text(r, "name"), tree_bool(true));
        if (field_equals(r, "state", "OfflinePending") &&
            find_cluster_mode(p->s->status, "cluster-released") != NULL)
            hand_over_add_blocker(p->h,
                                  "Resource %s is still being released: wait until it is Offline.",
                                  value_text(r, "name"));
        if (g->set == NULL)
            compare_with_cib(p, r);
        VALUE_EACH (item, &p->nodes) {
            const char *node = value_text(item, "name");

            if (g->set == NULL)
                check_probe_allows_adoption(p, g, r, node);
            if (!group_is_a_set(g))
                record_node_of_running_resource(p, g, r, node);
        }
    }
}

static void check_cib_resources_are_defined(struct plan *p)
{
    tree_sort(&p->known);
    for (uint32_t i = 0; i < p->running.len; i++)
        if (tree_find_sorted(&p->known, p->running.pairs[i].key.str).type == VALUE_NIL)
            hand_over_add_blocker(p->h,
                                  "The cluster has no resource %s: apply the definition first.",
                                  p->running.pairs[i].key.str);
}

/* ------------------------------------------------------------------------ steps */

/* Add an API call to the adoption plan. The result is valid until the next step is added. */
static struct value *add_step(struct plan *p, struct value *steps, const char *method,
                              const char *name)
{
    struct value step = tree_map_of(p->a, "method", tree_text(method));

    tree_put(p->a, &step, "name", tree_text(name));
    tree_append(p->a, steps, step);
    return (struct value *)&steps->items[steps->len - 1];
}

static bool awaits_adoption(const struct plan *p, const struct scheduled_group *g,
                            const struct value *r)
{
    return get_group_location(p, g)->node != NULL &&
           runs_unmanaged(p, r, get_group_location(p, g)->node);
}

/* Return whether bringing the whole group online starts nothing that should stay stopped. */
static bool whole_group_may_start(const struct plan *p, const struct scheduled_group *g)
{
    VALUE_EACH (r, &g->resources)
        if (!should_run(p, g, r) && !awaits_adoption(p, g, r) && !resource_is_managed(r))
            return false;
    return true;
}

static const struct value *find_unadopted_promotion(const struct plan *p,
                                                    const struct scheduled_group *g)
{
    VALUE_EACH (resource, &g->resources)
        if (get_promoted_resource_name(resource)[0] != '\0' && awaits_adoption(p, g, resource))
            return resource;
    return NULL;
}

/* Plan the move of a group to `node`, after moving the groups that it must be colocated with. */
static void add_move_step(struct plan *p, const struct scheduled_group *g, const char *node)
{
    struct group_location *at = get_group_location(p, g);

    if (group_is_a_set(g) || g->set != NULL || at->is_moved || at->is_managed)
        return;
    at->is_moved = true;
    VALUE_EACH (need, value_get(g->view, "providers")) {
        const struct scheduled_group *provider =
            schedule_find_group(p->s, value_text(need, "name"));

        if (provider != NULL && field_equals(need, "kind", "same-node"))
            add_move_step(p, provider,
                          get_group_location(p, provider)->node != NULL
                              ? get_group_location(p, provider)->node
                              : node);
    }
    tree_put(p->a, add_step(p, &p->h->steps, "group.move", g->name), "node", tree_text(node));
}

static void add_online_steps(struct plan *p, const struct scheduled_group *g)
{
    struct group_location *at = get_group_location(p, g);

    add_move_step(p, g, at->node);
    at->is_desired = whole_group_may_start(p, g);
    if (at->is_desired) {
        struct value *step = add_step(p, &p->h->steps, "group.online", g->name);

        /* A promoted role's start is queued, and a queued start cannot have a target node. */
        if (g->set == NULL && find_unadopted_promotion(p, g) == NULL)
            tree_put(p->a, step, "node", tree_text(at->node));
        return;
    }
    if (find_unadopted_promotion(p, g) != NULL)
        hand_over_add_blocker(
            p->h,
            "Group %s has a promotion, so its primary would be demoted unless all "
            "its resources may start. Move the stopped ones to another group.",
            g->name);
    VALUE_EACH (resource, &g->resources)
        if (awaits_adoption(p, g, resource))
            add_step(p, &p->h->steps, "resource.online", value_text(resource, "name"));
}

/* Give the primary's node a promotion score if it has none: only a node with a score may get the
 * promotion, and scores are lost when the node's daemon stops. */
static bool add_promotion_score_step(struct plan *p, const struct value *promotion,
                                     const char *node)
{
    const char *name = arena_printf(p->a, SCORE_PREFIX "%s", get_promoted_resource_name(promotion));
    struct routine *r = &p->s->routine;
    const struct value *answer;
    struct call call;

    call_init(&call, "attribute.list", false);
    call_str(&call, "node", node);
    call_str(&call, "name", name);
    if (!r->program->read(r, &call, &answer))
        return false;
    VALUE_EACH (score, value_get(answer, "attributes"))
        if (value_is_true(score, "in_effect") && value_text(score, "value")[0] != '-')
            return true;
    struct value *step = add_step(p, &p->h->steps, "attribute.set", name);
    tree_put(p->a, step, "value", tree_text("1"));
    tree_put(p->a, step, "node", tree_text(node));
    tree_put(p->a, step, "lifetime", tree_text("reboot"));
    return true;
}

static bool member_runs_promoted_resource(const struct plan *p,
                                          const struct scheduled_group *member)
{
    VALUE_EACH (resource, &member->resources)
        if (probe_has_state(p, get_defined_resource_name(resource),
                            value_text(member->view, "owner"), "promoted"))
            return true;
    return false;
}

/* Plan the adoption of a clone. Unless all instances run, adopt them one by one: starting the whole
 * clone would choose their nodes again. */
static void add_group_set_adoption_steps(struct plan *p, const struct scheduled_group *set)
{
    const struct scheduled_group *end = p->s->groups + p->s->group_count;
    uint32_t members = tree_array_at(set->view, "members").len, whole = 0;

    for (const struct scheduled_group *m = p->s->groups; m < end; m++)
        whole += m->set == set && get_group_location(p, m)->node != NULL &&
                 whole_group_may_start(p, m) && find_unadopted_promotion(p, m) == NULL;
    if (whole == members && members > 0 && members <= value_number(set->view, "copies")) {
        get_group_location(p, set)->is_desired = true;
        add_step(p, &p->h->steps, "group.online", set->name);
        return;
    }
    for (int primaries = 1; primaries >= 0; primaries--)
        for (const struct scheduled_group *m = p->s->groups; m < end; m++)
            if (m->set == set && get_group_location(p, m)->node != NULL &&
                find_unadopted_promotion(p, m) == NULL &&
                member_runs_promoted_resource(p, m) == (primaries == 1))
                add_online_steps(p, m);
}

static void add_wait_steps(struct plan *p, const struct scheduled_group *g)
{
    VALUE_EACH (resource, &g->resources) {
        if (!awaits_adoption(p, g, resource))
            continue;
        add_step(p, &p->h->steps, "wait", value_text(resource, "name"));
        routine_print(&p->s->routine, "  %s runs on %s", get_defined_resource_name(resource),
                      get_group_location(p, g)->node);
        p->h->adopted++;
    }
}

static unsigned get_dependency_depth(const struct scheduled_group *g)
{
    return g->set != NULL ? g->set->depth : g->depth;
}

/* Plan the takeover of all running services. Promoted roles come first: a clone instance stays
 * promoted only if its promotion is queued before the instance starts. */
static bool add_adoption_steps(struct plan *p)
{
    const struct scheduled_group *first = p->s->groups, *end = first + p->s->group_count;
    struct value calls = tree_array_at(p->h->expected, "calls");
    unsigned depth_max = 0;
    bool has_begun = false;
    struct value enter = tree_map_of(p->a, "method", tree_text("cluster.management"));

    if (p->h->expected != NULL)
        tree_put(p->a, add_step(p, &p->h->steps, "attribute.set", NEEDS_CIB), "value",
                 tree_text("1"));
    tree_put(p->a, &enter, "mode", tree_text("adopting"));
    tree_append(p->a, &p->h->steps, enter);
    for (const struct scheduled_group *g = first; g < end; g++) {
        depth_max = g->depth > depth_max ? g->depth : depth_max;
        VALUE_EACH (resource, &g->resources)
            has_begun |= resource_is_managed(resource) &&
                         tree_find_sorted(&p->running, get_defined_resource_name(resource)).len > 0;
        if (find_unadopted_promotion(p, g) != NULL &&
            !add_promotion_score_step(p, find_unadopted_promotion(p, g),
                                      get_group_location(p, g)->node))
            return false;
    }
    /* Import the CIB's attributes, unless agents already run here and have set newer values. */
    for (uint32_t i = 0; i < calls.len && !has_begun; i++)
        tree_append(p->a, &p->h->steps, calls.items[i]);
    for (const struct scheduled_group *g = first; g < end; g++)
        if (find_unadopted_promotion(p, g) != NULL)
            add_online_steps(p, g);
    for (unsigned depth = 1; depth <= depth_max; depth++) {
        for (const struct scheduled_group *g = first; g < end; g++) {
            if (g->depth == depth && group_is_a_set(g))
                add_group_set_adoption_steps(p, g);
            else if (g->depth == depth && g->set == NULL &&
                     get_group_location(p, g)->node != NULL &&
                     find_unadopted_promotion(p, g) == NULL)
                add_online_steps(p, g);
        }
        for (const struct scheduled_group *g = first; g < end; g++)
            if (get_dependency_depth(g) == depth)
                add_wait_steps(p, g);
    }
    return true;
}

/* ----------------------------------------------- services that do not run yet */

static bool resource_needs_start(const struct plan *p, const struct scheduled_group *g,
                                 const struct value *r)
{
    return should_run(p, g, r) && !awaits_adoption(p, g, r) &&
           (!resource_is_desired_online(g, r) || field_equals(r, "state", "Failed") ||
            (!group_is_a_set(g) && resource_died_while_unmanaged(p, g, r)));
}

/* Return whether the start of `r` would also start a resource that should stay stopped. */
static bool needs_stopped_provider(const struct plan *p, const struct scheduled_group *g,
                                   const struct value *r)
{
    VALUE_EACH (provider, value_get(r, "providers")) {
        const struct value *below = tree_find_named(&g->resources, text_value(p->a, provider));

        if (!awaits_adoption(p, g, below) && !resource_is_managed(below) &&
            (!should_run(p, g, below) || needs_stopped_provider(p, g, below)))
            return true;
    }
    return false;
}

static void add_start_steps(struct plan *p, const struct scheduled_group *g)
{
    struct group_location *at = get_group_location(p, g);
    bool may_choose = !group_is_a_set(g) && g->set == NULL && at->node == NULL && !at->is_managed;
    bool is_whole = whole_group_may_start(p, g);

    /* Start a single clone instance only if the clone's desired state was already Online. */
    if (g->set != NULL && (!field_equals(g->set->view, "persistent", "Online") ||
                           get_group_location(p, g->set)->is_desired))
        return;
    for (uint32_t i = 0; i < g->resources.len && !at->is_desired; i++) {
        const struct value *r = &g->resources.items[i];

        if (g->set != NULL && count_at_cluster_start(g->view, "starts") == 0 &&
            !resource_died_while_unmanaged(p, g, r))
            continue;
        if (!resource_needs_start(p, g, r) || (!is_whole && needs_stopped_provider(p, g, r)))
            continue;
        at->is_desired = is_whole;
        struct value *step =
            add_step(p, &p->h->starts, is_whole ? "group.online" : "resource.online",
                     is_whole ? g->name : value_text(r, "name"));
        if (may_choose)
            tree_put(p->a, step, "flags",
                     tree_uint(is_whole ? (unsigned)GROUP_ONLINE_BEST_POSSIBLE_NODE
                                        : (unsigned)RESOURCE_ONLINE_BEST_POSSIBLE_NODE));
        if (!group_is_a_set(g))
            routine_print(&p->s->routine, "  %s does not run, and starts when it can",
                          value_text(step, "name"));
    }
}

/* ------------------------------------------------------ adopting without a CIB */

/* Block the adoption if a primary has moved: the permanent attributes `names` are then outdated. */
static void check_outdated_attributes(struct plan *p, const char *names)
{
    bool has_promotion = false;

    for (const struct scheduled_group *g = p->s->groups; g < p->s->groups + p->s->group_count;
         g++) {
        const struct value *found = find_unadopted_promotion(p, g);

        VALUE_EACH (resource, &g->resources)
            has_promotion |= get_promoted_resource_name(resource)[0] != '\0';
        if (found != NULL && !field_equals(g->view, "owner", get_group_location(p, g)->node))
            hand_over_add_blocker(p->h,
                                  "The primary of %s has moved since the release, so outdated "
                                  "attributes could get a stale copy promoted. Give a new CIB with "
                                  "--cib, or delete these: %s.",
                                  get_promoted_resource_name(found), names);
    }
    if (has_promotion && p->h->obstacles.len == 0)
        routine_print(&p->s->routine,
                      "! without --cib, these attributes stay as they were at the release; update "
                      "them if another manager has run the agents since: %s",
                      names);
}

static bool check_adoption_without_cib(struct plan *p)
{
    struct routine *r = &p->s->routine;
    struct value names = TREE_ARRAY;
    const struct value *answer;
    struct call call;

    call_init(&call, "attribute.list", false);
    if (!r->program->read(r, &call, &answer))
        return false;
    struct value all = tree_array_at(answer, "attributes");
    if (tree_find_named(&all, NEEDS_CIB) != NULL)
        hand_over_add_blocker(p->h,
                              "An adoption from a CIB is unfinished, and only the CIB lists the "
                              "services that must still be started. Give it with --cib. If it is "
                              "lost, run `holdfast attribute delete " NEEDS_CIB "`.");
    VALUE_EACH (item, &all)
        if (attribute_is_permanent(item) && !value_has_str(&names, value_text(item, "name")))
            tree_append(p->a, &names, tree_text(value_text(item, "name")));
    if (names.len > 0 && find_cluster_mode(p->s->status, "cluster-released") != NULL)
        check_outdated_attributes(p, text_value(p->a, &names));
    return true;
}

/* ---------------------------------------------------------------------- dry run */

static bool code_is_final_refusal(uint64_t code)
{
    /* A group may still be busy with the previous step. The real adoption retries in that case. */
    return code != 0 && code != ERROR_IO_PENDING && code != ERROR_CLUSTER_GROUP_QUEUED &&
           code != ERROR_INVALID_STATE;
}

static bool simulate_steps(struct plan *p)
{
    const struct value *all = &p->h->steps, *answer;
    struct routine *r = &p->s->routine;
    struct value steps = TREE_ARRAY;
    unsigned waits = 0;
    struct call call;

    for (uint32_t i = 0; i < all->len && steps.len < DRY_RUN_STEPS_MAX; i++) {
        if (!field_equals(&all->items[i], "method", "wait"))
            tree_append(p->a, &steps, all->items[i]);
        else if (!field_equals(&all->items[i - 1], "method", "wait") && waits++ < DRY_RUN_WAITS_MAX)
            tree_append(p->a, &steps, tree_map_of(p->a, "method", tree_text("wait")));
    }
    call_init(&call, "whatif.run", false);
    sink_value(call_value(&call, "steps"), &steps);
    if (!r->program->read(r, &call, &answer))
        return false;
    struct value replies = tree_array_at(answer, "replies");
    for (uint32_t i = 0; i < replies.len && i < steps.len; i++) {
        const struct value *reply = &replies.items[i];

        if (code_is_final_refusal(value_number(reply, "code")))
            hand_over_add_blocker(p->h, "The call %s would be refused for %s: %s (%s).",
                                  value_text(&steps.items[i], "method"),
                                  value_text(&steps.items[i], "name"), value_text(reply, "message"),
                                  value_text(reply, "detail"));
    }
    return true;
}

static struct value copy_map_sorted(struct arena *a, const struct value *map)
{
    struct value sorted = TREE_MAP;

    for (uint32_t i = 0; map != NULL && i < map->len; i++)
        tree_put(a, &sorted, text_value(a, &map->pairs[i].key), map->pairs[i].value);
    tree_sort(&sorted);
    return sorted;
}

bool cluster_adopt_plan(struct hand_over *h)
{
    struct schedule *s = &h->schedule;
    struct plan p = {.h = h, .s = s, .a = s->routine.arena, .known = TREE_MAP};

    s->hands_over = true;
    h->steps = h->starts = TREE_ARRAY;
    if (!schedule_load_cluster_state(s) || !hand_over_probe_all_nodes(h, !h->is_dry))
        return false;
    p.nodes = tree_array_at(s->status, "nodes");
    p.running = copy_map_sorted(p.a, value_get_map(h->expected, "running"));
    p.desired = copy_map_sorted(p.a, value_get_map(h->expected, "wanted"));
    p.of = arena_alloc(p.a, (s->group_count + 1) * sizeof *p.of);
    if (h->expected == NULL && find_cluster_mode(s->status, "cluster-stopped") != NULL)
        hand_over_add_blocker(h,
                              "The cluster is stopped: run `holdfast cluster start`, or first "
                              "`holdfast cluster release` if another manager runs the services.");
    if (h->skips_probes) {
        routine_print(&s->routine, "each service is adopted where the probes find it running");
        return check_adoption_without_cib(&p) && hand_over_check_no_blockers(h, "adopted", NULL);
    }
    for (unsigned i = 0; i < s->group_count; i++)
        find_node_where_group_runs(&p, &s->groups[i]);
    check_cib_resources_are_defined(&p);
    if (h->expected == NULL && !check_adoption_without_cib(&p))
        return false;
    if (h->obstacles.len == 0 && (!add_adoption_steps(&p) || !simulate_steps(&p)))
        return false;
    for (unsigned i = 0; h->obstacles.len == 0 && i < s->group_count; i++)
        add_start_steps(&p, &s->groups[i]);
    if (h->expected != NULL)
        add_step(&p, &h->starts, "attribute.delete", NEEDS_CIB);
    return hand_over_check_no_blockers(h, "adopted", "fix these problems, and repeat the command");
}
