/* Writes the commands that adopt services on the nodes where they run.
 *
 * Holdfast probes only the node of a start, so a start elsewhere would run a service twice. Each
 * group is therefore pinned to its nodes until it is Online. */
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
static const char *adoption_obstacle(const struct import *im, const struct new_group *g)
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
    EACH(cib_node, node, im->nodes)
        if (node->is_standby && (g->running & node->bit) != 0)
            return "it still runs on a node in standby";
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
    const char *obstacle = adoption_obstacle(im, g);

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
