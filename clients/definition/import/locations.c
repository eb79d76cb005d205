/* Turns location constraints into the scores, allowed nodes and conditions of groups. */
#include <regex.h>

#include "clients/definition/import/private.h"

enum { PATTERN_BYTES_MAX = 500, PATTERN_GROWTH_MAX = 64 };

/* Reject costly patterns: regcomp() copies repeated parts, and back references are exponential. */
static bool regex_is_cheap_to_run(const char *pattern)
{
    unsigned growth = 1;

    for (const char *c = pattern; *c != '\0' && growth <= PATTERN_GROWTH_MAX; c++) {
        if (c[0] == '\\' && c[1] != '\0' && strchr("123456789bB<>`'", c[1]) != NULL)
            return false;
        if (*c == '{' && (c == pattern || c[-1] == ')' || strspn(c + 1, "0123456789") > 1 ||
                          strcspn(c, "}") > 4))
            return false;
        if (strchr("*+?}", c[0]) != NULL && c[1] != '\0' && strchr("*+?{", c[1]) != NULL)
            return false;
        growth *= c[0] == ')' && (c[1] == '+' || c[1] == '*') ? 4 : 1;
    }
    return growth <= PATTERN_GROWTH_MAX && strlen(pattern) <= PATTERN_BYTES_MAX;
}

bool pattern_matches(struct import *im, struct xml *e, const char *pattern, const char *text)
{
    bool is_inverted = pattern[0] == '!';
    regex_t regex;

    import_count_work(im, 100 * strlen(pattern) + 100);
    if (!regex_is_cheap_to_run(pattern) ||
        regcomp(&regex, pattern + is_inverted, REG_EXTENDED | REG_NOSUB) != 0) {
        report(im, e, FATE_DROPPED, "its pattern is invalid or too complex");
        return false;
    }
    bool matches = regexec(&regex, text, 0, NULL, 0) == 0;
    regfree(&regex);
    return matches != is_inverted;
}

/* One location constraint, for one group. */
struct location {
    struct import *im;
    struct xml *xml;
    struct new_group *group;
    struct service *service; /* The group's first resource that the constraint names. */
    bool is_exclusive;
};

static void report_location_affects_whole_group(const struct location *l)
{
    if (l->service != l->group->services.items[0])
        report(l->im, l->xml, FATE_CHANGED, "the constraint restricts all of %s, not only %s",
               l->group->name, l->service->name);
}

static void add_score(const struct location *l, const struct cib_node *node, int score)
{
    l->group->scores[node->index] = score_add(l->group->scores[node->index], score);
    l->group->offered |= node->bit;
    l->group->exclusive |= l->is_exclusive ? node->bit : 0;
    if (score > 0)
        l->service->location = l->xml;
    if (score == -SCORE_INFINITY)
        report_location_affects_whole_group(l);
    else if (l->service->copy != NULL && score != 0)
        report(l->im, l->xml, FATE_CHANGED,
               "the constraint only breaks ties between promotion scores, and a node without a "
               "score is never promoted");
}

/* Return whether a condition compares the node attribute `name`, which must then exist. */
static bool attribute_existence_is_implied(const struct value *conditions, const char *name)
{
    size_t len = strlen(name);

    VALUE_EACH(c, conditions)
        if (c->len > len && strncmp(c->str, name, len) == 0 && strchr("=<>", c->str[len]) != NULL)
            return true;
    return false;
}

static void add_conditions(const struct location *l, struct reduced_rule r, bool is_required)
{
    struct value *list = is_required ? &l->group->required : &l->group->preferred;

    for (uint32_t i = 0; i < r.conditions.len; i++)
        if (!attribute_existence_is_implied(&r.conditions, r.conditions.items[i].str))
            add_unique(l->im, list, r.conditions.items[i].str);
    if (is_required)
        report_location_affects_whole_group(l);
    else
        report(l->im, l->xml, FATE_CHANGED,
               "Prefers outranks the preferred nodes, but excludes no node and moves no running "
               "group");
    if (is_required && r.assumed != NULL)
        report(l->im, l->xml, FATE_CHANGED, "%s now also cannot run where %s is not set",
               l->service->name, r.assumed);
}

/* Reduce a location rule to attribute conditions, for each node. The conditions must be the same
 * for all nodes where the rule is not false; `ret_nodes` gets these nodes. */
static struct reduced_rule reduce_rule_for_all_nodes(const struct location *l, struct xml *rule,
                                                     bool negate, struct subject subject,
                                                     uint64_t *ret_nodes)
{
    struct reduced_rule common = {.obstacle =
                                      l->im->nodes.count == 0 ? "a rule, but no nodes" : NULL};

    *ret_nodes = 0;
    EACH(cib_node, node, l->im->nodes) {
        subject.node = node;
        struct reduced_rule r = rule_reduce(l->im, rule, subject, negate);

        if (r.obstacle != NULL)
            return r;
        if (r.is_false)
            continue;
        if (*ret_nodes != 0 && !tree_equal(&r.conditions, &common.conditions))
            return (struct reduced_rule){.obstacle =
                                             "a rule whose conditions differ between nodes"};
        common = r;
        *ret_nodes |= node->bit;
    }
    return common;
}

/* Translate a location rule. A -INFINITY rule becomes a Requires condition if possible, to track
 * changes of permanent node attributes. Other rules cannot, since a condition has no score. */
static struct reduced_rule reduce_location_rule(const struct location *l, struct xml *rule,
                                                int score, uint64_t *ret_nodes)
{
    const char *frozen = NULL, *still_frozen = NULL;
    struct reduced_rule r = reduce_rule_for_all_nodes(
        l, rule, score < 0, (struct subject){.ret_frozen = &frozen}, ret_nodes);

    if (score == -SCORE_INFINITY && frozen != NULL && r.obstacle == NULL) {
        struct subject subject = {.is_live = true, .ret_frozen = &still_frozen};
        uint64_t nodes;
        struct reduced_rule live = reduce_rule_for_all_nodes(l, rule, true, subject, &nodes);

        if (live.obstacle == NULL) {
            l->service->barred |= ~*ret_nodes;
            *ret_nodes = nodes;
            frozen = still_frozen;
            r = live;
        }
    }
    report_rule_evaluated_once(l->im, l->xml, frozen);
    return r;
}

/* Allow a rule's `nodes` in an opt-in cluster. The property Requires has no "or", so the group's
 * first location constraint sets its conditions. Returns false if this rule has other conditions;
 * the rule then only ranks those of its `nodes` that are already allowed. */
static bool allow_opt_in_nodes(const struct location *l, struct value conditions, uint64_t *nodes)
{
    struct new_group *g = l->group;

    if (g->admitted == 0 || tree_equal(&conditions, &g->admission)) {
        g->admitted |= *nodes;
        g->admission = conditions;
        return true;
    }
    if (g->admission.len > 0 || (*nodes & ~g->admitted) != 0)
        report(l->im, l->xml, FATE_DROPPED,
               "Holdfast cannot combine conditions with `or`. %s runs only where its other "
               "location constraints allow it",
               l->service->name);
    *nodes &= g->admitted;
    return false;
}

static void apply_rule(const struct location *l, struct xml *rule)
{
    struct import *im = l->im;
    const char *attribute = xml_value(rule, "score-attribute", NULL);
    int score = 0;
    bool has_score = score_parse(xml_value(rule, "score", ""), &score);
    uint64_t favored;
    struct reduced_rule r = reduce_location_rule(l, rule, score, &favored);
    bool is_required = score == -SCORE_INFINITY;

    if (!has_score && !attribute_name_fits_condition(attribute))
        r.obstacle = "a rule without a usable score";
    if (r.obstacle != NULL) {
        report(im, l->xml, FATE_DROPPED, "%s. %s is placed without it", r.obstacle,
               l->service->name);
        return;
    }
    if (!has_score && !attribute_is_fixed(im, attribute))
        add_unique(im, &r.conditions, TEXT(im, "%s>0", attribute));
    else if (!has_score)
        report_rule_evaluated_once(im, l->xml, attribute);
    if (score >= 0 && im->is_opt_in && l->service->copy == NULL && favored != 0)
        is_required = allow_opt_in_nodes(l, r.conditions, &favored);
    EACH(cib_node, node, im->nodes) {
        int own = score > 0 && r.conditions.len > 0 ? 0 : score;

        if (!has_score && attribute_is_fixed(im, attribute) &&
            node_attribute_value(im, node, attribute) != NULL)
            score_parse(node_attribute_value(im, node, attribute), &own);
        if (((favored & node->bit) != 0) == (score >= 0))
            add_score(l, node, own);
    }
    if (r.conditions.len > 0)
        add_conditions(l, r, is_required);
}

static void apply_node_score(const struct location *l)
{
    const char *name = xml_value(l->xml, "node", "");
    struct cib_node *node = find_cib_node(l->im, name);
    int score;

    if (!score_parse(xml_value(l->xml, "score", ""), &score))
        report(l->im, l->xml, FATE_DROPPED, "its score is not a number");
    else if (node == NULL)
        report(l->im, l->xml, FATE_DROPPED, "`%s` is not a cluster node of the CIB", name);
    else
        add_score(l, node, score);
    if (node != NULL && l->group->scores[node->index] >= 0)
        l->group->admitted |= node->bit;
}

/* Apply a location constraint to a resource. `rule` is NULL if the constraint names a node. */
static void apply_location(struct import *im, struct xml *e, struct xml *rule,
                           struct cib_resource *r, const char *role)
{
    bool is_promoted = word_in(role, PROMOTED_WORDS);
    struct location l = {.im = im,
                         .xml = e,
                         .is_exclusive =
                             name_equal(xml_value(e, "resource-discovery", ""), "exclusive")};

    if (r->services.count == 0 || (is_promoted && r->promotions.count == 0)) {
        report(im, e, FATE_NOT_NEEDED, "%s is %s", r->xml->id,
               r->services.count == 0 ? "a fence device or empty" : "not promotable");
        return;
    }
    EACH(service, s, is_promoted ? r->promotions : r->services) {
        if (s->group == l.group)
            continue;
        l.group = s->group;
        l.service = s;
        l.group->is_exclusive |= l.is_exclusive;
        report_carried_over(im, e);
        if (s->is_left_out)
            report(im, e, FATE_DROPPED, "%s is left out", s->name);
        else if (rule != NULL)
            apply_rule(&l, rule);
        else
            apply_node_score(&l);
    }
}

static struct list read_location_resource_sets(struct import *im, struct xml *e)
{
    const char *pattern = xml_value(e, "rsc-pattern", NULL);
    struct list sets = {0};

    if (pattern == NULL)
        return constraint_sets(im, e, "role");
    struct resource_set *p = arena_alloc(im->arena, sizeof *p);
    p->role = xml_value(e, "role", NULL);
    EACH(cib_resource, r, im->resources)
        if (r->parent == NULL && pattern_matches(im, e, pattern, r->xml->id))
            list_add(im, &p->resources, r);
    list_add(im, &sets, p);
    return sets;
}

static void read_location(struct import *im, struct xml *e)
{
    struct list sets = read_location_resource_sets(im, e);

    report(im, e, FATE_NOT_NEEDED, "it matches no resource");
    EACH(resource_set, p, sets)
        EACH(cib_resource, r, p->resources) {
            import_count_work(im, r->services.count);
            if (xml_child(e, "rule") == NULL)
                apply_location(im, e, NULL, r, p->role);
            XML_EACH(reference, e, "rule") {
                struct xml *rule = element_resolve_id_ref(im, reference);

                if (rule != NULL)
                    apply_location(im, e, rule, r, xml_value(rule, "role", p->role));
            }
        }
    if (e->notes->fate == FATE_NOT_NEEDED)
        report_children_not_needed(im, e, "");
    else if (word_in(e->id, "cli-prefer-* cli-ban-* cli-standby-*"))
        report_todo(
            im,
            TEXT(im,
                 "%s is left over from a move or ban. If it is obsolete, clear it and import again",
                 e->id));
    else if (word_in(e->id, "drbd-fence-by-handler-*"))
        report_todo(im,
                    TEXT(im, "%s shows an outdated DRBD peer. Resynchronize that, and import again",
                         e->id));
}

/* Pacemaker starts nothing on a node with a negative score, but stickiness can keep a resource
 * running there. `cluster adopt` then needs that node as a possible owner. */
static bool stickiness_keeps_node(struct import *im, struct new_group *g,
                                  const struct cib_node *node)
{
    int score = g->scores[node->index];
    uint64_t running = 0;

    EACH(service, s, g->services) {
        score = score_add(score, (s->running & node->bit) != 0 ? s->stickiness : 0);
        running |= s->running;
    }
    if ((running & g->allowed & node->bit) == 0 || score < 0)
        return false;
    report(im, g->xml, FATE_CHANGED,
           "%s stays a possible owner, because %s runs there despite a negative score. Pacemaker "
           "would not start it there again",
           node->name, g->name);
    return true;
}

static void set_possible_owners(struct import *im, struct new_group *g)
{
    const struct service *first = g->services.items[0];

    if (first->copy != NULL)
        g->allowed &= first->copy->group->allowed;
    else if (g->is_exclusive || im->is_opt_in)
        g->allowed &= g->is_exclusive ? g->exclusive : g->offered;
    EACH(cib_node, node, im->nodes) {
        int *score = &g->scores[node->index];

        /* A finite negative score does not ban a promotion: the agent's score may outweigh it. */
        if (*score == -SCORE_INFINITY) {
            g->allowed &= ~node->bit;
        } else if (*score < 0 && first->copy == NULL && !stickiness_keeps_node(im, g, node)) {
            g->allowed &= ~node->bit;
            if (g->preferred.len > 0)
                report(im, g->xml, FATE_CHANGED,
                       "%s never runs on %s, even if its rules outweigh the negative score there",
                       g->name, node->name);
        }
        if (first->copy != NULL)
            *score = score_add(*score, first->copy->group->scores[node->index]);
    }
}

void locations_read(struct import *im)
{
    /* Read locations with rules last: in an opt-in cluster, they depend on the other locations. */
    for (int has_rule = 0; has_rule <= 1; has_rule++)
        XML_EACH(e, xml_child(im->configuration, "constraints"), "rsc_location")
            if ((xml_child(e, "rule") != NULL) == has_rule)
                read_location(im, e);
    EACH(new_group, g, im->groups)
        if (g->services.count > 0)
            set_possible_owners(im, g);
}
