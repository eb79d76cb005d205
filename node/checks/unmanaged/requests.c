/* Answers the search before a call: joins the findings of a fresh search with those of fresh
 * probes. Only a probe that has begun after the request counts for it. */
#include <stdlib.h>
#include <utlist.h>

#include "base/memory.h"
#include "node/checks/standby_state.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/replica/replica.h"

enum { REQUESTS_MAX = 64, SEARCHES_MAX = 8, PROBES_MAX = 8, PATIENCE_MS = 10000 };

struct probe_request {
    struct standby *standby;
    uint64_t *probed; /* Owned array of the ids of the resources to probe. */
    unsigned count;
    uint64_t after;    /* How many probes had begun when the request came. */
    uint64_t until_ms; /* After this time, the older findings are the answer. */
    bool is_searching;
    struct check_results found;
    standby_found_unmanaged done;
    void *data;
    struct probe_request *next;
};

/* Start the missing probes of `q`. Returns whether it waits for one. */
static bool start_missing_probes(struct probe_request *q)
{
    struct standby *s = q->standby;
    bool waits = false;

    for (unsigned i = 0; i < q->count && uv_now(s->config.loop) < q->until_ms; i++) {
        const struct resource *r =
            cluster_resource(replica_cluster(s->config.replica), q->probed[i]);
        struct watched *w =
            probes_may_touch(s, r) ? watched_of(queue_find_or_add(s, CHECK_PROBE, r)) : NULL;

        if (w == NULL || (w->serial > q->after && (!w->job->is_running || w->is_stopping)))
            continue;
        waits = true;
        if (!w->job->is_running && probes_count_running(s) < PROBES_MAX)
            check_job_run_now(w->job);
    }
    return waits;
}

static void answer_request(struct probe_request *q)
{
    for (unsigned i = 0; i < q->count; i++)
        watched_add_finding(watched_of(queue_find(q->standby, CHECK_PROBE, q->probed[i])),
                            &q->found);
    check_results_sort(&q->found);
    q->done(&q->found, q->data);
    check_results_release(&q->found);
    free(q->probed);
    free(q);
}

/* An answer's callback may change the list, so the walk then begins again. */
void probes_advance_requests(struct standby *s)
{
    for (struct probe_request **link = &s->unmanaged.requests, *q; (q = *link) != NULL;) {
        if (start_missing_probes(q) || q->is_searching) {
            link = &q->next;
        } else {
            *link = q->next;
            answer_request(q);
            link = &s->unmanaged.requests;
        }
    }
}

static void on_searched(const struct check_results *found, void *data)
{
    struct probe_request *q = data;

    check_results_add_all(&q->found, found);
    q->is_searching = false;
    probes_advance_requests(q->standby);
}

static bool needs_probe(struct standby *s, const struct resource *r)
{
    if (!probes_may_touch(s, r) || !unmanaged_is_probed(r))
        return false;
    const struct watched *w = watched_of(queue_find(s, CHECK_PROBE, r->id));

    return !resource_is_active(r) || r->state == RESOURCE_ONLINE_PENDING ||
           (w != NULL && w->is_found);
}

bool standby_find_unmanaged(struct standby *s, const struct value *ids,
                            standby_found_unmanaged done, void *data)
{
    struct probe_request *q;
    unsigned count = REQUESTS_MAX;

    if (s != NULL && !s->closing && s->unmanaged.searching < SEARCHES_MAX)
        LL_COUNT(s->unmanaged.requests, q, count);
    if (count >= REQUESTS_MAX)
        return false;
    q = xmalloc(sizeof *q);
    *q = (struct probe_request){.standby = s,
                                .after = s->unmanaged.started,
                                .until_ms = uv_now(s->config.loop) + PATIENCE_MS,
                                .is_searching = true,
                                .done = done,
                                .data = data};
    VALUE_EACH (id, ids) {
        if (id->type != VALUE_UINT ||
            !needs_probe(s, cluster_resource(replica_cluster(s->config.replica), id->uint)))
            continue;
        q->probed = xrealloc(q->probed, (q->count + 1) * sizeof *q->probed);
        q->probed[q->count++] = id->uint;
    }
    LL_APPEND(s->unmanaged.requests, q);
    start_missing_probes(q);
    search_resources(s, ids, on_searched, q);
    return true;
}
