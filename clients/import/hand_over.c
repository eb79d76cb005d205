/* Reads from the CIB's status where services run, and writes the commands that adopt them there.
 *
 * Holdfast probes only the node of a start, so a start elsewhere would run a service twice. Each
 * group is therefore pinned to its nodes until it is Online. */
#include <limits.h>
#include <stdlib.h>

#include "base/format/shell_quote.h"
#include "clients/import/private.h"

static const char *quoted(struct import *im, const char *word)
{
    const char *text = "'";

    if (strcmp(shell_word(word).text, word) == 0)
        return word;
    for (const char *mark; (mark = strchr(word, '\'')) != NULL; word = mark + 1)
        text = TEXT(im, "%s%.*s'\\''", text, (int)(mark - word), word);
    return TEXT(im, "%s%s'", text, word);
}

static void add_command(struct import *im, const char *command)
{
    import_spend(im, 1);
    tree_append(im->arena, &im->result.hand_over, tree_text(command));
}

void hand_over_attribute(struct import *im, const struct setting *s, const struct cib_node *node,
                         bool is_temporary)
{
    bool is_score = word_is(s->name, "master-*");
    /* Old agents append the number of their copy. */
    const char *name =
        is_score ? arena_strndup(im->arena, s->name, strcspn(s->name, ":")) : s->name;
    struct xml *scored = is_score ? element_find(im, "primitive", name + strlen("master-")) : NULL;

    if (scored != NULL && scored->resource != NULL)
        scored->resource->has_score = true;
    const char *setting_word = quoted(im, TEXT(im, "%s=%s", name, s->value));
    const char *options_word =
        TEXT(im, "%s%s", node != NULL ? TEXT(im, " --node %s", quoted(im, node->name)) : "",
             is_temporary ? " --temporary" : "");
    const char *command =
        name[0] == '-' ? TEXT(im, "holdfast attribute set%s -- %s", options_word, setting_word)
                       : TEXT(im, "holdfast attribute set %s%s", setting_word, options_word);

    add_command(im, command);
    if (!is_temporary) /* The attribute may mark stale data. */
        report_task(im, TEXT(im, "before any start, even without a hand-over: %s", command));
    report(im, s->xml, FATE_CARRIED, "an agent's state, which a command of the hand-over sets");
}

static long call_id(struct xml *e)
{
    long id = strtol(xml_value(e, "call-id", "0"), NULL, 10);

    return id < 0 ? LONG_MAX : id; /* The operation is pending. */
}

static struct xml *last_operation(struct xml *history)
{
    struct xml *last = NULL;

    XML_EACH(e, history, "lrm_rsc_op")
        if (!word_is(xml_value(e, "operation", ""), "notify reload*") &&
            (last == NULL || call_id(e) > call_id(last)))
            last = e;
    return last;
}

static void read_history(struct import *im, struct xml *history, const struct cib_node *node)
{
    struct xml *e = element_find(im, "primitive",
                                 arena_strndup(im->arena, history->id, strcspn(history->id, ":")));
    struct xml *last = last_operation(history);

    if (e == NULL || e->resource == NULL || last == NULL)
        return;
    const char *action = xml_value(last, "operation", ""), *code = xml_value(last, "rc-code", "");
    bool is_monitor = word_is(action, "monitor");
    bool is_promoted = is_monitor ? word_is(code, "8 191") : word_is(action, "promote");
    bool is_known = call_id(last) != LONG_MAX && !word_is(action, "migrate_to") &&
                    word_is(code, is_monitor ? "0 5 7 8 190 191" : "0");

    if (is_known && (word_is(action, "stop") || word_is(code, "5 7")))
        return;
    EACH(service, s, e->resource->services)
        *(is_known ? &s->running : &s->failed) |= node->bit;
    EACH(service, s, e->resource->promotions)
        s->running |= is_promoted ? node->bit : 0;
}

static void read_transient(struct import *im, struct xml *pair, struct cib_node *node)
{
    struct setting s = {
        .name = xml_value(pair, "name", ""), .value = xml_value(pair, "value", ""), .xml = pair};

    if (word_is(s.name, "standby") && is_true(s.value)) {
        node->is_standby = true;
        report_task(im, TEXT(im,
                             "%s is in standby until it reboots, but the hand-over pauses it until "
                             "`holdfast node resume`",
                             node->name));
    } else if (!word_is(
                   s.name,
                   "fail-count-* last-failure-* #* probe_complete shutdown terminate standby") &&
               attribute_fits(&s)) {
        hand_over_attribute(im, &s, node, true);
    }
}

/* Return whether the node is online, or has left cleanly. */
static bool read_node_state(struct import *im, struct xml *state, struct cib_node *node)
{
    if (word_is(xml_value(state, "in_ccm", "true"), FALSE_WORDS) ||
        word_is(xml_value(state, "crmd", ""), "offline 0"))
        return !word_is(xml_value(state, "expected", ""), "member");
    XML_EACH(history, xml_child(xml_child(state, "lrm"), "lrm_resources"), "lrm_resource")
        read_history(im, history, node);
    /* An agent that finds its service running may not write its score again. */
    XML_EACH(set, xml_child(state, "transient_attributes"), "instance_attributes")
        XML_EACH(pair, set, "nvpair")
            read_transient(im, pair, node);
    return true;
}

/* `nodes` 0 allows all. A set that runs wherever it may needs no pin. */
static void set_owners(struct import *im, const struct new_group *g, uint64_t nodes)
{
    const struct service *first = g->services.items[0];
    const char *text = TEXT(im, "holdfast resource owners %s set", shell_operand(first->name).text);

    EACH(cib_node, node, im->nodes)
        if ((nodes & node->bit) != 0)
            text = TEXT(im, "%s %s", text, quoted(im, node->name));
    if (g->copies != ON_ALL_NODES && g->copies < __builtin_popcountll(g->allowed))
        add_command(im, text);
}

static void move_to_its_node(struct import *im, const struct new_group *g)
{
    EACH(link, l, g->dependencies)
        if (l->is_same_node && l->provider->group->copies == 0)
            return; /* The group follows that provider. */
    EACH(cib_node, node, im->nodes)
        if (g->copies == 0 && g->running == node->bit)
            add_command(im,
                        TEXT(im, "holdfast group move %s",
                             shell_operand_with(
                                 g->name, TEXT(im, "--to %s --wait", quoted(im, node->name)), NULL)
                                 .text));
}

/* Get why the group cannot be adopted as it runs, or NULL. */
static const char *adoption_obstacle(const struct new_group *g)
{
    EACH(service, s, g->services) {
        if (s->copy != NULL && s->running != 0 && !s->primitive->has_score)
            return "it is promoted without a score";
        EACH(service, promotion, s->primitive->promotions)
            if (promotion->is_left_out && promotion->running != 0)
                return "its promotion is left out, so its primary would be demoted";
        if ((s->running & (s->barred | ~g->allowed)) != 0)
            return "it runs on a node where it is not allowed";
        if (s->failed != 0)
            return "an operation has failed or is pending";
        if (s->running != g->running && (s->running != 0 || g->copies != 0))
            return "its resources run on different nodes";
    }
    if (g->copies != ON_ALL_NODES &&
        __builtin_popcountll(g->running) > (g->copies > 0 ? g->copies : 1))
        return "it runs on too many nodes";
    EACH(link, l, g->dependencies)
        if (l->is_same_node && (g->running & ~l->provider->group->running) != 0)
            return "a group that it needs does not run on its node";
    return NULL;
}

/* Append the adoptable groups to `order`, each after its providers. */
static void sort_group(struct import *im, struct new_group *g, struct list *order)
{
    if (g->visit == im->visit)
        return;
    g->visit = im->visit;
    EACH(link, l, g->dependencies)
        sort_group(im, l->provider->group, order);
    EACH(service, s, g->services)
        g->running |= s->running;
    const char *obstacle = adoption_obstacle(g);

    EACH(link, l, g->dependencies)
        if (g->running != 0 && link_is_mandatory(l) && !l->provider->group->runs_whole)
            obstacle = "a group that it needs is not handed over whole";
    if (obstacle != NULL) {
        im->is_unsettled = true;
        report_task(
            im, TEXT(im, "no hand-over, because of %s: %s. Fix that in Pacemaker, and import again",
                     g->name, obstacle));
    } else if (g->running != 0) {
        list_add(im, order, g);
    }
    g->runs_whole = true;
    EACH(service, s, g->services)
        g->runs_whole &= s->running != 0;
}

/* A copy stays promoted only if its promotion is wanted on that node before the copy starts. */
static void queue_promotions(struct import *im, const struct new_group *g)
{
    if (g->runs_whole && group_has_promotion(g))
        add_command(im, TEXT(im, "holdfast group online %s", shell_operand(g->name).text));
    EACH(service, s, g->services)
        if (!g->runs_whole && s->running != 0 && s->copy != NULL)
            add_command(im, TEXT(im, "holdfast resource online %s", shell_operand(s->name).text));
}

static void await(struct import *im, const char *noun, const char *name, bool is_queued)
{
    add_command(im,
                TEXT(im, is_queued ? "holdfast wait %s %s" : "holdfast %s online %s", noun,
                     shell_operand_with(name, is_queued ? "--timeout 300" : "--wait", NULL).text));
}

static void bring_online(struct import *im, const struct new_group *g)
{
    if (g->runs_whole)
        await(im, "group", g->name, group_has_promotion(g));
    for (int is_queued = 1; !g->runs_whole && is_queued >= 0; is_queued--)
        EACH(service, s, g->services)
            if (s->running != 0 && (s->copy != NULL) == is_queued)
                await(im, "resource", s->name, is_queued);
}

/* Pacemaker also promotes by a location alone. Running copies without a score show such an agent.
 */
static void check_scores(struct import *im)
{
    EACH(service, s, im->services)
        if (s->copy != NULL && s->copy->running != 0 && s->location != NULL &&
            !s->primitive->has_score)
            report(im, s->location, FATE_DROPPED,
                   "a location alone promotes nothing, and the agent has set "
                   "no score. Give nodes the attribute master-%s",
                   s->copy->name);
}

/* The short budget of a promotion relies on a kill, which misses what Pacemaker has started. */
static void extend_budget(struct import *im, const struct service *s)
{
    const char *set =
        TEXT(im, "holdfast resource set %s TerminateBudget", shell_operand(s->name).text);
    const char *budget = duration_text(im, s->stop_ms < BUDGET_MS_MAX ? s->stop_ms : BUDGET_MS_MAX);

    add_command(im, TEXT(im, "%s=%s", set, budget));
    report_task(im, TEXT(im,
                         "adopted copies of %s can be neither killed nor fenced, so a failover "
                         "waits up to %s. Restart each copy, and then run `%s=default`",
                         s->copy->name, budget, set));
}

void hand_over_write(struct import *im)
{
    struct list order = {0};

    XML_EACH(state, im->status, "node_state") {
        struct cib_node *node = node_named(im, xml_value(state, "uname", ""));

        if (node != NULL && !read_node_state(im, state, node))
            report_task(
                im, TEXT(im, "%s is lost but not fenced: make sure that it is off", node->name));
    }
    check_scores(im);
    im->visit++;
    EACH(new_group, g, im->groups)
        sort_group(im, g, &order);
    if (im->is_unsettled) { /* A part would do harm: copies without their promotion are demoted. */
        im->result.hand_over = TREE_ARRAY;
        return;
    }
    EACH(cib_node, node, im->nodes)
        if (node->is_standby)
            add_command(im, TEXT(im, "holdfast node pause %s", shell_operand(node->name).text));
    EACH(service, s, im->services)
        if (s->copy != NULL && !s->is_left_out && (s->copy->running & ~im->fenced_nodes) != 0)
            extend_budget(im, s);
    EACH(new_group, g, order) {
        move_to_its_node(im, g);
        set_owners(im, g, g->running);
    }
    EACH(new_group, g, order)
        queue_promotions(im, g);
    EACH(new_group, g, order)
        bring_online(im, g);
    EACH(new_group, g, order)
        set_owners(im, g, g->allowed != im->all_nodes ? g->allowed : 0);
}
