/* Searches this node for unmanaged services (unmanaged.h), periodically and on request. A search is
 * one process for many resources: resources/types/unmanaged.h. A periodic pass takes one search per
 * tick until it has visited all groups, and then replaces this node's findings. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/mirror.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/check_process.h"
#include "node/checks/standby_state.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "node/services/executor/stop_timeouts.h"
#include "node/services/redact.h"
#include "resources/schema/types.h"

enum { VISITS_PER_SEARCH = 1000, OUTPUT_BYTES_MAX = 1 << 16 };

struct sought {
    uint64_t resource, operation;
};

struct unmanaged_search {
    struct standby *standby;
    struct message input;
    struct sink *out; /* Writes `input`. */
    struct sought *sought;
    unsigned count;
    standby_found_unmanaged done;
    void *data;
};

/* ----------------------------------------------------------------- one search */

static struct unmanaged_search *search_new(struct standby *s, standby_found_unmanaged done,
                                           void *data)
{
    struct unmanaged_search *k = xcalloc(1, sizeof *k);

    *k = (struct unmanaged_search){.standby = s, .done = done, .data = data};
    k->out = message_begin_map(&k->input);
    sink_kv_str(k->out, "node", s->config.file->node);
    sink_kv_array_begin(k->out, "resources");
    return k;
}

/* The node that asks may know already that a start or stop here has ended. The search never reports
 * the cluster's own instance, so it can include that resource. */
static bool may_have_left(const struct resource *r, const struct node *self)
{
    return r != nullptr && r->group->owner == self->id &&
           (r->state == RESOURCE_ONLINE_PENDING || r->state == RESOURCE_OFFLINE_PENDING);
}

static void search_add_if_sought(struct unmanaged_search *k, const struct resource *r,
                                 bool is_asked)
{
    const struct standby_config *config = &k->standby->config;
    const struct node *self = cluster_node(replica_cluster(config->replica), config->self);
    struct sink *out = k->out;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (self == NULL ||
        !(unmanaged_is_sought_on(r, self) || (is_asked && may_have_left(r, self))) ||
        unmanaged_is_probed(r))
        return;
    k->sought = xrealloc(k->sought, (k->count + 1) * sizeof *k->sought);
    k->sought[k->count++] = (struct sought){r->id, r->operation};
    sink_map(out, 5);
    /* This flag makes mounts in other namespaces count. A mirror copies its first data in one. */
    sink_kv_bool(out, "is_stopped",
                 r->state != RESOURCE_ONLINE && r->state != RESOURCE_OFFLINE_PENDING &&
                     !resource_is_on_mirror(r));
    sink_kv_uint(out, "id", r->id);
    sink_kv_str(out, "type", r->type);
    sink_kv_str(out, "name", resource_definition(r)->name);
    sink_kv_map_begin(out, "properties");
    const struct value all = make_property_map(NULL, r, &a);
    const struct type *t = type_find(r->type);
    for (uint32_t i = 0; i < all.len; i++) {
        if (property_is_secret(t, all.pairs[i].key.str))
            continue;
        sink_value(out, &all.pairs[i].key);
        sink_value(out, &all.pairs[i].value);
    }
    sink_end(out);
}

/* The output is in the order of the input. */
static void parse_findings(const struct unmanaged_search *k, char *output,
                           struct check_results *ret)
{
    unsigned next = 0;

    for (char *line = output, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        char *instance, text[48];
        uint64_t id = strtoull(line, &instance, 10);

        *end = '\0';
        while (next < k->count && k->sought[next].resource != id)
            next++;
        if (next == k->count)
            break;
        snprintf(text, sizeof text, "%" PRIu64 "%.20s", k->sought[next].operation, instance);
        check_results_add(ret, k->standby->config.self, id, text);
    }
    check_results_sort(ret);
}

static void note_outcome(const struct standby_config *config, uint64_t id, bool is_found,
                         bool is_whole)
{
    if (cluster_resource(replica_cluster(config->replica), id) == NULL)
        return;
    if (is_found)
        check_record_note(config->record, CHECK_PROBE, id, RESULT_FAULT, UNMANAGED_TEXT_FOUND);
    else
        check_record_note(config->record, CHECK_PROBE, id,
                          is_whole ? RESULT_PASSED : RESULT_NOT_POSSIBLE,
                          is_whole ? UNMANAGED_TEXT_ABSENT : "the search failed or timed out");
}

/* A search that was killed has still printed what it found before it hung. */
static void on_search_exit(bool is_whole, char *output, size_t, void *data)
{
    struct unmanaged_search *k = data;
    const struct standby_config *config = &k->standby->config;
    [[gnu::cleanup(check_results_release)]] struct check_results found = {};

    k->standby->unmanaged.searching--;
    parse_findings(k, output, &found);
    for (unsigned i = 0; i < k->count; i++)
        note_outcome(config, k->sought[i].resource,
                     check_results_find(&found, config->self, k->sought[i].resource) != NULL,
                     is_whole);
    k->done(&found, k->data);
    free(k->sought);
    free(k);
}

/* Takes `k`. Its `done` is called at once if there is nothing to search for. */
static void search_start(struct unmanaged_search *k)
{
    const struct check_program program = {NULL, "find-unmanaged",
                                          check_table[CHECK_SEARCH].limit_ms, OUTPUT_BYTES_MAX,
                                          on_search_exit};

    sink_end(k->out);
    k->standby->unmanaged.searching++;
    if (k->count > 0) {
        check_process_start(k->standby, program, &k->input, k);
        return;
    }
    message_release(&k->input);
    on_search_exit(true, (char[]){""}, 0, k);
}

/* ------------------------------------------------------------ periodic passes */

static void log_changed_findings(const struct standby *s, const struct check_results *of,
                                 const struct check_results *missing_in, bool is_new)
{
    for (unsigned i = 0; i < of->count; i++) {
        const struct check_result *f = &of->items[i];
        const struct resource *r =
            cluster_resource(replica_cluster(s->config.replica), f->resource);

        if (f->node == s->config.self && r != NULL &&
            check_results_find(missing_in, f->node, f->resource) == NULL)
            log_info("standby", "%s %s on this node outside the cluster's control", r->name,
                     is_new ? "runs" : "no longer runs");
    }
}

/* While there is a finding, the passes follow quickly, so that its warning ends soon. */
static void on_periodic_search_done(const struct check_results *found, void *data)
{
    struct check_job *job = data;
    struct standby *s = job->standby;
    struct check_results *in_pass = &s->unmanaged.in_pass;
    const struct check_results *last = check_record_own(s->config.record, CHECK_SEARCH, 0);
    const struct check_row *row = &check_table[CHECK_SEARCH];

    check_results_add_all(in_pass, found);
    if (s->unmanaged.next_group != 0) {
        check_job_finish_with_period(job, 0);
        return;
    }
    check_results_sort(in_pass);
    log_changed_findings(s, in_pass, last, true);
    log_changed_findings(s, last, in_pass, false);
    check_job_record(job, CHECK_SEARCH, in_pass);
    probes_publish(s);
    check_job_finish_with_period(job, in_pass->count > 0 ? row->fault_period_ms : row->period_ms);
}

enum check_need search_need(struct check_job *job, const struct resource *)
{
    return replica_is_live(check_job_config(job)->replica) ? NEED_RUN : NEED_WAIT;
}

void search_run(struct check_job *job, const struct resource *)
{
    struct standby *s = job->standby;
    const struct cluster *c = replica_cluster(s->config.replica);
    struct unmanaged_state *u = &s->unmanaged;
    struct unmanaged_search *k = search_new(s, on_periodic_search_done, job);
    const struct group *g = cluster_group(c, u->next_group);

    if (g == NULL) { /* The pass begins, or begins again since its next group was deleted. */
        check_results_release(&u->in_pass);
        g = cluster_next_group(c, NULL);
    }
    /* Released services are meant to run unmanaged, and another manager may move them. */
    if (cluster_management(c) != MANAGEMENT_MANAGED)
        g = NULL;
    for (unsigned visits = 0; g != NULL && visits < VISITS_PER_SEARCH;
         g = cluster_next_group(c, g)) {
        for (unsigned i = 0; i < g->resource_count; i++)
            search_add_if_sought(k, g->resources[i], false);
        visits += 1 + g->resource_count;
    }
    u->next_group = g != NULL ? g->id : 0;
    search_start(k);
}

/* ------------------------------------------------------------------- requests */

void search_resources(struct standby *s, const struct value *ids, standby_found_unmanaged done,
                      void *data)
{
    struct unmanaged_search *k = search_new(s, done, data);

    VALUE_EACH (id, ids)
        if (id->type == VALUE_UINT)
            search_add_if_sought(k, cluster_resource(replica_cluster(s->config.replica), id->uint),
                                 true);
    search_start(k);
}
