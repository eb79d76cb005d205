/* Runs the checks that compare this node with the owners now (node/checks/table.h), and reports
 * the defects that the record then has. An operator has asked, so one look counts. */
#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/validate/inspection.h"
#include "node/checks/queue.h"

struct comparisons_check {
    struct inspection *in;
    uint64_t *ids;
    unsigned count, answered;
};

static void *comparisons_check_start(struct inspection *in)
{
    const struct cluster *c = inspection_get_cluster_state(in);
    const struct node *self = cluster_node(c, in->config->self);
    struct comparisons_check *k = arena_alloc(in->a, sizeof *k);

    k->in = in;
    k->ids = inspection_list_resources(in, node_may_run_resource, &k->count);
    queue_ask(in->config->standby, CHECK_GUESTS, NULL);
    for (unsigned i = 0; i < k->count; i++) {
        const struct resource *r = cluster_resource(c, k->ids[i]);

        queue_ask(in->config->standby, CHECK_FILES, r);
        if (check_is_expected(self, r, CHECK_FIREWALL))
            queue_ask(in->config->standby, CHECK_FIREWALL, r);
    }
    standby_flush(in->config->standby);
    return k;
}

static void add_defect(struct inspection *in, const struct resource *r,
                       const struct check_result *found)
{
    bool is_unfit = result_spoils_takeover(found->kind);
    struct validation_finding f = {is_unfit ? "differs-from-owner" : "standby-differs",
                                   is_unfit ? SEVERITY_WARNING : SEVERITY_NOTICE,
                                   in->node,
                                   "resource",
                                   r->name,
                                   .fix = arena_printf(in->a, "Correct that on %s.", in->node)};

    if (found->remedy[0] != '\0')
        f.fix = arena_printf(in->a, "On %s, %s.", in->node, found->remedy);
    if (found->kind == RESULT_NOT_SAME) {
        f = (struct validation_finding){"files-differ", SEVERITY_WARNING, in->node,
                                        "node",         in->node,         .fix = f.fix};
        findings_add(&in->findings, f, "On node %s, %s.", in->node, found->text);
        return;
    }
    const char *setting_word = check_result_acceptance(found, in->a);

    if (found->path[0] != '\0')
        f.fix = arena_printf(in->a, "%s If it is meant, run `holdfast resource set %s %s`.", f.fix,
                             shell_operand(resource_definition(r)->name).text, setting_word);
    findings_add(&in->findings, f, "Node %s %s resource %s of group %s: %s.", in->node,
                 is_unfit ? "is not ready to take over" : "has other files than the owner of",
                 r->name, r->group->name, found->text);
}

/* check_resources has reported the prerequisites afresh, and perhaps the same file. */
static void add_defects_of(struct inspection *in, const struct resource *r)
{
    const char *lack = check_results_find_text(&in->lacks, in->config->self, r->id);

    for (enum check_id check = CHECK_FILES; check <= CHECK_FIREWALL; check++)
        RESULTS_EACH (found, check_record_latest(standby_record(in->config->standby), check, r->id))
            if ((check != CHECK_CONFIGURATION || found->kind == RESULT_UNFIT) &&
                !check_result_is_named_in(found, lack))
                add_defect(in, r, found);
}

static bool has_answers(const struct inspection *in, uint64_t id)
{
    return queue_has_answered(in->config->standby, CHECK_FILES, id) &&
           queue_has_answered(in->config->standby, CHECK_FIREWALL, id);
}

static bool comparisons_check_poll(void *state, uint64_t)
{
    struct comparisons_check *k = state;

    while (k->answered < k->count && has_answers(k->in, k->ids[k->answered]))
        k->answered++;
    return k->answered == k->count && queue_has_answered(k->in->config->standby, CHECK_GUESTS, 0) &&
           !inspection_runs_check(k->in, &check_resources);
}

static void add_guest_summaries(struct inspection *in)
{
    const struct standby *s = in->config->standby;
    const struct check_job *job = queue_find(s, CHECK_GUESTS, 0);
    bool has_answered = queue_has_answered(s, CHECK_GUESTS, 0);

    if (has_answered)
        check_results_add_all(&in->guests, check_record_own(standby_record(s), CHECK_GUESTS, 0));
    if (!has_answered || (job != NULL && job->has_failed))
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s did not finish reading the definitions of its guests.", in->node);
}

static void comparisons_check_finish(void *state)
{
    struct comparisons_check *k = state;
    struct inspection *in = k->in;
    unsigned unfinished = 0;

    add_guest_summaries(in);
    check_results_sort(&in->lacks);
    for (unsigned i = 0; i < k->count; i++) {
        const struct resource *r = cluster_resource(inspection_get_cluster_state(in), k->ids[i]);

        if (i >= k->answered && !has_answers(in, k->ids[i]))
            unfinished++;
        else if (r != NULL)
            add_defects_of(in, r);
    }
    if (unfinished > 0)
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s had no time to compare the files of %u of %u resources.", in->node,
                     unfinished, k->count);
}

const struct check check_comparisons = {comparisons_check_start, comparisons_check_poll,
                                        comparisons_check_finish};
