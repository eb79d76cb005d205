/* Compares this node afresh with the files that the owners' starts have used
 * (node/checks/files/comparer.h). An operator has asked, so one look counts. */
#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/validate/inspection.h"
#include "node/checks/files/comparer.h"
#include "node/checks/files/survey_terms.h"
#include "node/checks/standby.h"

struct files_check {
    struct inspection *in;
    struct comparer *comparer;
    uint64_t *ids;
    unsigned count, next;
};

static void *files_check_start(struct inspection *in)
{
    const struct cluster *c = inspection_get_cluster_state(in);
    struct files_check *k = arena_alloc(in->a, sizeof *k);
    size_t capacity = 1;

    k->in = in;
    k->comparer = standby_comparer(in->config->standby);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        capacity += g->resource_count;
    k->ids = arena_alloc(in->a, capacity * sizeof *k->ids);
    for (const struct group *g = NULL;
         k->comparer != NULL && (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            if (survey_covers(g->resources[i]) && comparer_refresh(k->comparer, g->resources[i]))
                k->ids[k->count++] = g->resources[i]->id;
    if (k->count > 0)
        comparer_run(k->comparer);
    return k;
}

static void add_file_finding(struct inspection *in, const struct resource *r,
                             const struct file_finding *found)
{
    bool is_unfit = found->kind == FILE_FINDING_UNFIT;
    const char *setting_word = file_finding_acceptance(found, in->a);
    struct validation_finding f = {is_unfit ? "differs-from-owner" : "standby-differs",
                                   is_unfit ? SEVERITY_WARNING : SEVERITY_NOTICE,
                                   in->node,
                                   "resource",
                                   r->name,
                                   .fix = arena_printf(in->a, "Correct that on %s.", in->node)};

    if (found->path[0] != '\0')
        f.fix = arena_printf(in->a, "%s If it is meant, run `holdfast resource set %s %s`.", f.fix,
                             shell_operand(resource_definition(r)->name).text, setting_word);
    findings_add(&in->findings, f, "Node %s %s resource %s of group %s: %s.", in->node,
                 is_unfit ? "is not ready to take over" : "has other files than the owner of",
                 r->name, r->group->name, found->text);
}

/* Return whether the check of the resource's prerequisites has reported the same file. */
static bool is_reported_already(const struct inspection *in, const struct file_finding *found)
{
    return file_finding_is_named_in(
        found, check_results_find_text(&in->lacks, in->config->self, found->resource));
}

static bool files_check_poll(void *state, uint64_t)
{
    struct files_check *k = state;

    while (k->next < k->count && comparer_refreshed_findings(k->comparer, k->ids[k->next]) != NULL)
        k->next++;
    return k->next == k->count && !inspection_runs_check(k->in, &check_resources);
}

static void files_check_finish(void *state)
{
    struct files_check *k = state;
    struct inspection *in = k->in;
    unsigned unfinished = 0;

    check_results_sort(&in->lacks);
    for (unsigned i = 0; i < k->count; i++) {
        const struct resource *r = cluster_resource(inspection_get_cluster_state(in), k->ids[i]);
        const struct file_findings *found = comparer_refreshed_findings(k->comparer, k->ids[i]);

        unfinished += found == NULL && i >= k->next;
        for (unsigned at = 0; r != NULL && found != NULL && at < found->count; at++) {
            struct file_finding latest = found->items[at];

            latest.text = latest.new_text != NULL ? latest.new_text : latest.text;
            if (!is_reported_already(in, &latest))
                add_file_finding(in, r, &latest);
        }
    }
    if (unfinished > 0)
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s had no time to compare the files of %u of %u resources.", in->node,
                     unfinished, k->count);
}

const struct check check_files = {files_check_start, files_check_poll, files_check_finish};
