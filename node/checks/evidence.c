#include "node/checks/evidence.h"

#include "base/clock.h"
#include "base/digest.h"

static bool node_survives(const struct cluster *c, uint64_t id, uint32_t lost)
{
    const struct node *n = cluster_node(c, (uint32_t)id);

    return n != nullptr && n->id != lost && n->state != NODE_DOWN;
}

const struct check_result *evidence_find_fault(const struct check_record *rec, enum check_id check,
                                               uint32_t by, uint32_t about)
{
    const struct check_result *found = check_results_find(check_record_list(rec, check), by, about);

    return found != nullptr && result_is_fault(found->kind) ? found : nullptr;
}

const struct check_result *evidence_against_election(const struct check_record *rec,
                                                     const struct cluster *c, uint32_t lost)
{
    RESULTS_EACH (result, check_record_list(rec, CHECK_CONNECTIONS))
        if (result_is_fault(result->kind) && node_survives(c, result->node, lost) &&
            node_survives(c, result->resource, lost))
            return result;
    return nullptr;
}

/* A node that has not tested the devices counts neither way. */
enum fencing_outlook evidence_on_fencing(const struct check_record *rec, const struct cluster *c,
                                         uint32_t target, const struct check_result **ret_fault)
{
    const struct check_result *worst = nullptr;
    bool some_pass = false, some_can = false;

    RESULTS_EACH (result, check_record_list(rec, CHECK_FENCING)) {
        if (result->resource != target || !node_survives(c, result->node, target))
            continue;
        some_pass |= result->kind == RESULT_PASSED;
        some_can |= result->kind == RESULT_HAS_FALLBACK;
        if (result_is_fault(result->kind) && (worst == nullptr || result->kind < worst->kind))
            worst = result;
    }
    *ret_fault = worst;
    if (worst == nullptr)
        return FENCING_OUTLOOK_WORKS;
    if (some_pass)
        return FENCING_OUTLOOK_SOME_NODES;
    return some_can ? FENCING_OUTLOOK_FALLBACK : FENCING_OUTLOOK_FAILS;
}

const struct node *evidence_find_gap(const struct check_record *rec, const struct cluster *c,
                                     enum check_id *ret_check)
{
    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;)
        for (*ret_check = 0; n->state != NODE_DOWN && *ret_check <= CHECK_RESOURCES; ++*ret_check)
            if (check_record_time_ms(rec, n->id, *ret_check) == 0)
                return n;
    return nullptr;
}

void evidence_write_ages(const struct check_record *rec, uint32_t node, struct sink *s)
{
    sink_map(s, CHECK_RESOURCES + 1);
    for (enum check_id check = 0; check <= CHECK_RESOURCES; check++) {
        uint64_t checked_ms = check_record_time_ms(rec, node, check);

        sink_str(s, check_table[check].name);
        if (checked_ms == 0)
            sink_nil(s);
        else
            sink_uint(s, clock_boot_ms() - checked_ms);
    }
}

static void add_faults_of_loss(const struct check_record *rec, const struct cluster *c,
                               const struct node *n, struct check_results *l)
{
    const struct check_result *cut = evidence_against_election(rec, c, n->id), *fencing;
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    if (cut != nullptr)
        check_results_add(l, n->id, LOSS_CUT_OFF,
                          arena_printf(&a, "%s cannot open new connections to %s",
                                       cluster_node_name(c, cut->node),
                                       cluster_node_name(c, (uint32_t)cut->resource)));
    if (evidence_on_fencing(rec, c, n->id, &fencing) == FENCING_OUTLOOK_FAILS)
        check_results_add(l, n->id, LOSS_UNFENCED, fencing->text);
}

struct check_results evidence_predict_faults(const struct check_record *rec,
                                             const struct cluster *c)
{
    struct check_results all = {};

    RESULTS_EACH (defect, check_record_defects(rec))
        if (result_spoils_takeover(defect->kind) && defect->kind != RESULT_UNUSABLE)
            check_results_append(&all, defect);
    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;)
        add_faults_of_loss(rec, c, n, &all);
    check_results_sort(&all);
    return all;
}

uint64_t evidence_digest_faults(const struct check_results *faults)
{
    uint64_t sum = 0;

    RESULTS_EACH (fault, faults)
        sum += digest_bytes((uint64_t[]){fault->node, fault->resource}, 2 * sizeof(uint64_t));
    return sum;
}

static void add_refused_starts(struct check_results *l, const struct check_results *defects,
                               const struct resource *r)
{
    for (unsigned i = 0; i < r->refused_count; i++) {
        const struct check_result *known = check_results_find(defects, r->refused[i], r->id);

        if (known == nullptr || !result_spoils_takeover(known->kind))
            check_results_append(l,
                                 &(struct check_result){
                                     .node = r->refused[i],
                                     .resource = r->id,
                                     .check = CHECK_PREREQUISITES,
                                     .kind = RESULT_CANNOT_START,
                                     .text = "the resource's last start on that node was refused"});
    }
}

struct check_results evidence_add_refused_starts(const struct check_results *defects,
                                                 const struct cluster *c)
{
    struct check_results all = {};

    check_results_add_all(&all, defects);
    for (const struct group *g = nullptr; (g = cluster_next_group(c, g)) != nullptr;)
        for (unsigned i = 0; i < g->resource_count; i++)
            add_refused_starts(&all, defects, g->resources[i]);
    check_results_sort(&all);
    return all;
}
