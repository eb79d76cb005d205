#include "node/checks/files/describer.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/resources/sets.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/recorder.h"
#include "node/checks/files/survey_terms.h"
#include "node/checks/standby_state.h"
#include "node/replica/replica.h"

enum {
    /* A process is Online before it has read its files. A run must have lasted this long before it
     * specifies anything, and longer after a failure, since it may be about to fail again. */
    SETTLE_MS = 2000,
    SETTLE_AFTER_FAILURE_MS = 10000,
    UNSEEN_START_MS = 2000, /* A longer start would have been pending at some visit. */
    CALLS_MAX = 2 * NODES_MAX,
    ANSWER_BYTES_MAX = 1 << 20, /* An answer ends with the specification that exceeds this. */
    ALL_ANSWERS_BYTES_MAX = 8 << 20,
};

/* A call of peer.specification that waits for descriptions. */
struct specification_call {
    struct rpc_request *request;
    struct message answer;
    struct sink *out;
    struct awaited {
        uint64_t id, known_digest; /* `id` is 0 once the item is answered. */
        bool is_being_described;
    } items[SPECIFICATIONS_PER_CALL_MAX];
    unsigned count, open;
    struct specification_call *next;
};

static struct described *described_of(struct check_job *job)
{
    struct described *e = (void *)job->state;

    e->survey.job = job;
    return e;
}

static bool is_online_here(const struct check_job *job, const struct resource *r)
{
    return r != NULL && r->state == RESOURCE_ONLINE &&
           r->group->owner == check_job_config(job)->self;
}

/* The state has only the time at which a resource came Online. This is the earliest time at which
 * its start can have begun. */
static uint64_t earliest_start_ms(const struct resource *r)
{
    return r->since_ms - MIN(r->since_ms, r->pending_timeout_ms);
}

static uint64_t get_start_ms(const struct resource *r, void *data)
{
    struct check_job *job = queue_find(data, CHECK_DESCRIPTION, r->id);
    const struct described *e = job != NULL ? described_of(job) : NULL;

    return e != NULL && e->started_run == r->operation ? e->started_ms : earliest_start_ms(r);
}

/* Follow the run of `r`, which is Online here. */
static void track_run(struct check_job *job, const struct resource *r)
{
    struct described *e = described_of(job);

    if (e->started_run != r->operation && clock_wall_ms() < r->since_ms + UNSEEN_START_MS) {
        e->started_run = r->operation;
        e->started_ms = r->since_ms - UNSEEN_START_MS;
    }
    if (e->run != r->operation) {
        check_job_forget(job);
        job->due_ms = 0;
        e->run = r->operation;
        e->online_ms = uv_now(check_job_config(job)->loop);
    }
}

struct obstacle {
    const char *why; /* NULL: the resource can be described. */
    bool passes;
};

static const char *why_unobserved(const struct check_job *job, const struct resource *r)
{
    return recorder_observes_type(r) ? recorder_why_unobserved(check_job_config(job)->recorder, r)
                                     : NULL;
}

static const struct obstacle not_online = {"it is not Online there", true};

static struct obstacle find_obstacle(struct check_job *job)
{
    const struct resource *r = check_job_resource(job);

    if (r == NULL || !is_online_here(job, r) || described_of(job)->run != r->operation)
        return not_online;
    bool awaits_record = recorder_observes_type(r) && why_unobserved(job, r) == NULL &&
                         recorder_record_version(check_job_config(job)->recorder, r->id) == 0;
    uint64_t settle_ms = r->failures > 0 ? SETTLE_AFTER_FAILURE_MS : SETTLE_MS;

    if (survey_settings_are_pending(r))
        return (struct obstacle){"its settings have changed since it was started", false};
    if (uv_now(check_job_config(job)->loop) < described_of(job)->online_ms + settle_ms ||
        awaits_record)
        return (struct obstacle){"it has only just started", true};
    return (struct obstacle){0};
}

static bool is_on_other_machine(const struct standby *s, const struct node *n)
{
    const struct check_result *root =
        check_results_find(check_record_list(s->config.record, CHECK_ROOT_DIRECTORY), n->id, 0);

    return n->id != s->config.self && root != NULL &&
           (root->value != s->root_directory || root->value == 0);
}

static bool is_compared_elsewhere(const struct check_job *job, const struct resource *r)
{
    const struct cluster *c = check_job_cluster(job);

    if (survey_find_source(c, r) != r)
        return false;
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        const struct resource *there =
            r->original != NULL ? clone_instance_on_node(r->original, n->id) : r;

        if (there != NULL && is_on_other_machine(job->standby, n) && survey_compares_on(n, there))
            return true;
    }
    return false;
}

/* ---------------------------------------------------------------------- calls */

static void write_obstacle(uint64_t id, struct obstacle obstacle, struct sink *s)
{
    sink_map(s, 3);
    sink_kv_uint(s, "id", id);
    sink_kv_str(s, "why", obstacle.why);
    sink_kv_bool(s, "again", obstacle.passes);
}

static bool answer_has_space(const struct standby *s, const struct specification_call *k)
{
    size_t all = 0;

    for (const struct specification_call *other = s->specification_calls; other != NULL;
         other = other->next)
        all += other->answer.bytes.len;
    return k->answer.bytes.len < ANSWER_BYTES_MAX && all < ALL_ANSWERS_BYTES_MAX;
}

static void write_description(const struct check_job *job, struct specification_call *k,
                              const struct awaited *item, const struct value *result)
{
    uint64_t digest = value_number(result, "digest");
    const uint8_t *specification = NULL;
    size_t len = 0;

    if (digest != item->known_digest &&
        (!answer_has_space(job->standby, k) ||
         !value_get_bin(result, "specification", &specification, &len))) {
        write_obstacle(item->id, (struct obstacle){"its owner is busy", true}, k->out);
        return;
    }
    sink_map_begin(k->out);
    sink_kv_uint(k->out, "id", item->id);
    sink_kv_uint(k->out, "digest", digest);
    sink_kv_uint(k->out, "settings", survey_settings(check_job_resource(job)));
    if (specification != NULL)
        sink_kv_bin(k->out, "specification", specification, len);
    sink_end(k->out);
}

static void send_answer(struct standby *s, struct specification_call *k)
{
    sink_end(k->out);
    message_reply(k->request, &k->answer);
    LL_DELETE(s->specification_calls, k);
    free(k);
}

/* Answer the items for the resource of `job`: all with an obstacle, or those that were asked before
 * the process that has printed `result` began. */
static void answer_items(const struct check_job *job, struct obstacle obstacle,
                         const struct value *result)
{
    struct standby *s = job->standby;
    uint64_t id = job->resource;
    struct specification_call *k, *next;

    LL_FOREACH_SAFE(s->specification_calls, k, next)
    {
        for (struct awaited *item = k->items; item < k->items + k->count; item++) {
            if (item->id != id || (obstacle.why == NULL && !item->is_being_described))
                continue;
            if (obstacle.why != NULL)
                write_obstacle(id, obstacle, k->out);
            else
                write_description(job, k, item, result);
            item->id = 0;
            k->open--;
        }
        if (k->open == 0)
            send_answer(s, k);
    }
}

static void add_item(struct standby *s, struct specification_call *k, const struct value *asked)
{
    uint64_t id = value_number(asked, "id");
    const struct resource *r = cluster_resource(replica_cluster(s->config.replica), id);
    struct check_job *job = queue_find_or_add(s, CHECK_DESCRIPTION, r);

    if (job != NULL && is_online_here(job, r))
        track_run(job, r);
    if (job == nullptr || find_obstacle(job).why != NULL) {
        write_obstacle(id, job != nullptr ? find_obstacle(job) : not_online, k->out);
        return;
    }
    k->items[k->count++] =
        (struct awaited){.id = id, .known_digest = value_number(asked, "digest")};
    if (!job->is_running)
        check_job_run_now(job);
    survey_queue_add(s->describing, &described_of(job)->survey, true);
}

void describer_serve(struct standby *s, const struct value *params, struct rpc_request *request)
{
    const struct value *asked = value_array_or_empty(params, "resources");
    struct specification_call *k;
    unsigned count = CALLS_MAX;

    if (s != NULL && !s->closing)
        LL_COUNT(s->specification_calls, k, count);
    if (count >= CALLS_MAX) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    bool is_same = s->root_directory != 0 && value_number(params, "machine") == s->root_directory;

    k = xcalloc(1, sizeof *k);
    k->request = request;
    k->out = message_begin_map(&k->answer);
    sink_kv_bool(k->out, "same_machine", is_same);
    sink_kv_array_begin(k->out, "resources");
    LL_PREPEND(s->specification_calls, k);
    for (uint32_t i = 0; !is_same && i < asked->len && i < SPECIFICATIONS_PER_CALL_MAX; i++)
        add_item(s, k, &asked->items[i]);
    k->open = k->count;
    if (k->open == 0)
        send_answer(s, k);
    survey_queue_run(s->describing);
}

/* ----------------------------------------------------------------- describing */

/* Let the calls that wait for `job` take the next result. Returns the digest that all of them know.
 */
static uint64_t bind_waiting_calls(const struct check_job *job)
{
    const struct check_results *own =
        check_record_own(check_job_config(job)->record, job->check, job->resource);
    uint64_t known = own->count > 0 ? own->items[0].value : 0;

    for (struct specification_call *k = job->standby->specification_calls; k != NULL; k = k->next) {
        for (struct awaited *item = k->items; item < k->items + k->count; item++) {
            if (item->id != job->resource)
                continue;
            item->is_being_described = true;
            known = item->known_digest == known ? known : 0;
        }
    }
    return known;
}

static bool write_request(struct survey_job *survey, struct sink *s)
{
    struct check_job *job = survey->job;
    const struct resource *r = check_job_resource(job);
    const struct obstacle obstacle = find_obstacle(job);

    if (obstacle.why != NULL) {
        answer_items(job, obstacle, NULL);
        job->due_ms = 0;
        check_job_finish(job);
        return false;
    }
    described_of(job)->described_run = r->operation;
    sink_map_begin(s);
    survey_write_terms(check_job_cluster(job), r, check_job_config(job)->self, false, s);
    survey_write_start(check_job_cluster(job), r, why_unobserved(job, r), get_start_ms,
                       job->standby, s);
    sink_kv_uint(s, "known_digest", bind_waiting_calls(job));
    sink_end(s);
    return true;
}

static void on_described(struct survey_job *survey, const struct value *result)
{
    struct check_job *job = survey->job;
    struct obstacle obstacle = find_obstacle(job);
    struct check_result announced = {.value = value_number(result, "digest")};
    const char *gap = value_text(result, "gap");

    if (obstacle.why == NULL && described_of(job)->described_run != described_of(job)->run)
        obstacle = (struct obstacle){"it has only just started", true};
    else if (obstacle.why == NULL && result == NULL)
        obstacle = (struct obstacle){"the program that describes its files fails or hangs", true};
    else if (obstacle.why == NULL && announced.value == 0)
        obstacle =
            (struct obstacle){gap[0] != '\0' ? gap : "the record of its start is lost", false};
    described_of(job)->ports.count = 0;
    VALUE_EACH (port, value_get(result, "client_ports"))
        client_ports_add(&described_of(job)->ports, (uint16_t)port->uint);
    answer_items(job, obstacle, result);
    if (obstacle.why == NULL && is_compared_elsewhere(job, check_job_resource(job)))
        check_job_record(job, job->check, &(struct check_results){&announced, 1, 1});
    else if (!obstacle.passes)
        check_job_forget(job);
    if (!survey->is_queued) /* Otherwise a call has come meanwhile, and the run goes on. */
        check_job_finish(job);
}

/* -------------------------------------------------------------------- the row */

bool description_covers(const struct node *self, const struct resource *r)
{
    return r->group->owner == self->id && survey_covers(r);
}

enum check_need description_need(struct check_job *job, const struct resource *r)
{
    if (r->state == RESOURCE_ONLINE_PENDING) {
        described_of(job)->started_run = r->operation;
        described_of(job)->started_ms = r->since_ms;
    }
    if (r->state == RESOURCE_ONLINE)
        track_run(job, r);
    if (find_obstacle(job).why != NULL || !is_compared_elsewhere(job, r))
        return NEED_NOTHING;
    check_job_follow(job, recorder_record_version(check_job_config(job)->recorder, r->id) +
                              r->group->changed_index + resource_definition(r)->changed_index);
    return NEED_RUN;
}

void description_run(struct check_job *job, const struct resource *)
{
    survey_queue_add(job->standby->describing, &described_of(job)->survey, false);
}

const struct survey_plan description_plan = {CHECK_DESCRIPTION, "describe-files", write_request,
                                             on_described};

void describer_end_calls(struct standby *s)
{
    while (s->specification_calls != NULL)
        send_answer(s, s->specification_calls);
}
