#include "node/checks/files/describer.h"

#include <stdlib.h>
#include <sys/param.h>
#include <uthash.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/resources/sets.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/recorder.h"
#include "node/checks/files/survey_queue.h"
#include "node/checks/files/survey_terms.h"
#include "node/replica/replica.h"

enum {
    ROUTINE_MS = 30000,
    CONFIRM_MS = 5000,
    /* A process is Online before it has read its files. A run must have lasted this long before it
     * specifies anything, and longer after a failure, since it may be about to fail again. */
    SETTLE_MS = 2000,
    SETTLE_AFTER_FAILURE_MS = 10000,
    UNSEEN_START_MS = 2000, /* A longer start would have been pending at some visit. */
    CALLS_MAX = 2 * NODES_MAX,
    ANSWER_BYTES_MAX = 1 << 20, /* An answer ends with the specification that exceeds this. */
    ALL_ANSWERS_BYTES_MAX = 8 << 20,
    RESOURCES_WITH_ALL_FINDINGS_MAX = 256,
};

/* A resource that runs, or has run, on this node. */
struct described {
    struct survey_job job; /* First, so that a job is a struct described. */
    uint64_t id, pass;
    uint64_t run, online_ms; /* The `operation` that was last seen Online, and since when. */
    uint64_t started_run,
        started_ms;   /* The wall time at which that run was ordered, at the earliest. */
    uint64_t job_run; /* The run that the last process was asked to describe. */
    uint64_t record_version, changed_index;
    uint64_t due_ms;
    uint64_t digest; /* Of the last description of this run; 0: there is none. */
    bool has_standby;
    struct file_findings findings;
    uint64_t found_ms; /* When the oldest unconfirmed finding was made; 0: there is none. */
    UT_hash_handle hh;
};

/* A call of peer.specification that waits for descriptions. */
struct call {
    struct rpc_request *request;
    struct message answer;
    struct sink *out;
    struct awaited {
        uint64_t id, known_digest; /* `id` is 0 once the item is answered. */
        bool is_being_described;
    } items[SPECIFICATIONS_PER_CALL_MAX];
    unsigned count, open;
    struct call *next;
};

struct describer {
    const struct standby_config *config;
    struct survey_queue *queue;
    struct described *resources; /* Hash table, keyed by resource id. */
    struct call *calls;
    uint64_t pass;
    bool closing, changed;
};

static const struct resource *find_resource(const struct describer *d, uint64_t id)
{
    return cluster_resource(replica_cluster(d->config->replica), id);
}

static bool is_online_here(const struct describer *d, const struct resource *r)
{
    return r != NULL && r->state == RESOURCE_ONLINE && r->group->owner == d->config->self;
}

static void forget_description(struct describer *d, struct described *e)
{
    d->changed |= e->digest != 0 || e->findings.count > 0;
    e->digest = e->due_ms = e->found_ms = 0;
    file_findings_release(&e->findings);
}

static struct described *find_or_add(struct describer *d, const struct resource *r)
{
    struct described *e;

    HASH_FIND(hh, d->resources, &r->id, sizeof r->id, e);
    if (e == NULL) {
        e = xcalloc(1, sizeof *e);
        e->id = r->id;
        HASH_ADD(hh, d->resources, id, sizeof e->id, e);
    }
    e->pass = d->pass;
    return e;
}

/* The state has only the time at which a resource came Online. This is the earliest time at which
 * its start can have begun. */
static uint64_t earliest_start_ms(const struct resource *r)
{
    return r->since_ms - MIN(r->since_ms, r->pending_timeout_ms);
}

static uint64_t get_start_ms(const struct resource *r, void *data)
{
    const struct describer *d = data;
    const struct described *e;

    HASH_FIND(hh, d->resources, &r->id, sizeof r->id, e);
    return e != NULL && e->started_run == r->operation ? e->started_ms : earliest_start_ms(r);
}

/* Get the entry of `r`, which is Online here. */
static struct described *track_run(struct describer *d, const struct resource *r)
{
    struct described *e = find_or_add(d, r);

    if (e->started_run != r->operation && clock_wall_ms() < r->since_ms + UNSEEN_START_MS) {
        e->started_run = r->operation;
        e->started_ms = r->since_ms - UNSEEN_START_MS;
    }
    if (e->run != r->operation) {
        forget_description(d, e);
        e->run = r->operation;
        e->online_ms = uv_now(d->config->loop);
    }
    return e;
}

struct obstacle {
    const char *why; /* NULL: the resource can be described. */
    bool passes;
};

static struct obstacle find_obstacle(const struct describer *d, const struct described *e,
                                     const struct resource *r)
{
    if (e == NULL || !is_online_here(d, r) || e->run != r->operation)
        return (struct obstacle){"it is not Online there", true};
    bool needs_record = recorder_observes_type(r);
    const char *why = needs_record ? recorder_why_unobserved(d->config->recorder, r) : NULL;
    uint64_t settle_ms = r->failures > 0 ? SETTLE_AFTER_FAILURE_MS : SETTLE_MS;

    if (why != NULL)
        return (struct obstacle){why, false};
    if (survey_settings_are_pending(r))
        return (struct obstacle){"its settings have changed since it was started", false};
    if (uv_now(d->config->loop) < e->online_ms + settle_ms ||
        (needs_record && recorder_record_version(d->config->recorder, r->id) == 0))
        return (struct obstacle){"it has only just started", true};
    return (struct obstacle){0};
}

/* ---------------------------------------------------------------------- calls */

static void write_obstacle(uint64_t id, struct obstacle obstacle, struct sink *s)
{
    sink_map(s, 3);
    sink_kv_uint(s, "id", id);
    sink_kv_str(s, "why", obstacle.why);
    sink_kv_bool(s, "again", obstacle.passes);
}

static bool answer_has_space(const struct describer *d, const struct call *k)
{
    size_t all = 0;

    for (const struct call *other = d->calls; other != NULL; other = other->next)
        all += other->answer.bytes.len;
    return k->answer.bytes.len < ANSWER_BYTES_MAX && all < ALL_ANSWERS_BYTES_MAX;
}

static void write_description(const struct describer *d, struct call *k, const struct awaited *item,
                              const struct value *result)
{
    uint64_t digest = value_number(result, "digest");
    const uint8_t *specification = NULL;
    size_t len = 0;

    if (digest != item->known_digest &&
        (!answer_has_space(d, k) ||
         !value_get_bin(result, "specification", &specification, &len))) {
        write_obstacle(item->id, (struct obstacle){"its owner is busy", true}, k->out);
        return;
    }
    sink_map_begin(k->out);
    sink_kv_uint(k->out, "id", item->id);
    sink_kv_uint(k->out, "digest", digest);
    sink_kv_uint(k->out, "settings", survey_settings(find_resource(d, item->id)));
    if (specification != NULL)
        sink_kv_bin(k->out, "specification", specification, len);
    sink_end(k->out);
}

static void send_answer(struct describer *d, struct call *k)
{
    sink_end(k->out);
    message_reply(k->request, &k->answer);
    LL_DELETE(d->calls, k);
    free(k);
}

/* Answer the items for resource `id`: all with an obstacle, or those that were asked before the
 * process that has printed `result` began. */
static void answer_items(struct describer *d, uint64_t id, struct obstacle obstacle,
                         const struct value *result)
{
    struct call *k, *next;

    LL_FOREACH_SAFE(d->calls, k, next)
    {
        for (struct awaited *item = k->items; item < k->items + k->count; item++) {
            if (item->id != id || (obstacle.why == NULL && !item->is_being_described))
                continue;
            if (obstacle.why != NULL)
                write_obstacle(id, obstacle, k->out);
            else
                write_description(d, k, item, result);
            item->id = 0;
            k->open--;
        }
        if (k->open == 0)
            send_answer(d, k);
    }
}

void describer_serve(struct describer *d, const struct value *params, struct rpc_request *request)
{
    const struct value *asked = value_array_or_empty(params, "resources");
    struct call *k;
    unsigned count;

    LL_COUNT(d->calls, k, count);
    if (d->closing || count >= CALLS_MAX) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    k = xcalloc(1, sizeof *k);
    k->request = request;
    k->out = message_begin_map(&k->answer);
    sink_kv_array_begin(k->out, "resources");
    LL_PREPEND(d->calls, k);
    for (uint32_t i = 0; i < asked->len && i < SPECIFICATIONS_PER_CALL_MAX; i++) {
        uint64_t id = value_number(&asked->items[i], "id");
        const struct resource *r = find_resource(d, id);
        struct described *e = is_online_here(d, r) && survey_covers(r) ? track_run(d, r) : NULL;
        const struct obstacle obstacle = find_obstacle(d, e, r);

        if (obstacle.why != NULL) {
            write_obstacle(id, obstacle, k->out);
            continue;
        }
        k->items[k->count++] =
            (struct awaited){.id = id, .known_digest = value_number(&asked->items[i], "digest")};
        survey_queue_add(d->queue, &e->job, id, true);
    }
    k->open = k->count;
    if (k->open == 0)
        send_answer(d, k);
    survey_queue_run(d->queue);
}

/* ----------------------------------------------------------------- describing */

/* Let the calls that wait for `e` take the next result. Returns the digest that all of them know.
 */
static uint64_t bind_waiting_calls(struct describer *d, const struct described *e)
{
    uint64_t known = e->digest;

    for (struct call *k = d->calls; k != NULL; k = k->next) {
        for (struct awaited *item = k->items; item < k->items + k->count; item++) {
            if (item->id != e->id)
                continue;
            item->is_being_described = true;
            known = item->known_digest == known ? known : 0;
        }
    }
    return known;
}

static bool write_job(struct survey_job *job, struct sink *s, void *data)
{
    struct describer *d = data;
    struct described *e = (struct described *)job;
    const struct resource *r = find_resource(d, e->id);
    const struct obstacle obstacle = find_obstacle(d, e, r);

    if (obstacle.why != NULL) {
        answer_items(d, e->id, obstacle, NULL);
        return false;
    }
    e->job_run = e->run;
    sink_map_begin(s);
    survey_write_terms(replica_cluster(d->config->replica), r, d->config->self, false, s);
    survey_write_start(replica_cluster(d->config->replica), r, get_start_ms, d, s);
    sink_kv_uint(s, "known_digest", bind_waiting_calls(d, e));
    sink_end(s);
    return true;
}

static void record_findings(struct describer *d, struct described *e, const struct value *result)
{
    bool keeps_all = HASH_COUNT(d->resources) <= RESOURCES_WITH_ALL_FINDINGS_MAX;
    struct file_findings found = file_findings_from_survey(
        result, d->config->self, keeps_all ? FILE_FINDINGS_PER_RESOURCE_MAX : 1);
    uint64_t now_ms = uv_now(d->config->loop);
    bool is_second_look = e->found_ms != 0 && now_ms >= e->found_ms + CONFIRM_MS;

    if (!file_findings_confirm(&found, &e->findings, is_second_look))
        e->found_ms = 0;
    else if (e->found_ms == 0 || is_second_look)
        e->found_ms = now_ms;
    if (e->found_ms != 0)
        e->due_ms = e->found_ms + CONFIRM_MS;
    d->changed |= !file_findings_confirmed_equal(&found, &e->findings);
    file_findings_release(&e->findings);
    e->findings = found;
}

static void on_described(struct survey_job *job, const struct value *result, void *data)
{
    struct describer *d = data;
    struct described *e = (struct described *)job;
    struct obstacle obstacle = find_obstacle(d, e, find_resource(d, e->id));
    uint64_t digest = value_number(result, "digest");
    const char *gap = value_text(result, "gap");

    if (obstacle.why == NULL && e->job_run != e->run)
        obstacle = (struct obstacle){"it has only just started", true};
    else if (obstacle.why == NULL && result == NULL)
        obstacle = (struct obstacle){"the program that describes its files fails or hangs", true};
    else if (obstacle.why == NULL && digest == 0)
        obstacle =
            (struct obstacle){gap[0] != '\0' ? gap : "the record of its start is lost", false};
    answer_items(d, e->id, obstacle, result);
    if (obstacle.passes)
        return;
    digest = obstacle.why == NULL ? digest : 0;
    d->changed |= digest != e->digest;
    e->digest = digest;
    record_findings(d, e, digest != 0 ? result : NULL);
}

static const struct survey_plan plan = {"describe-files", write_job, on_described};

uint64_t describer_visit(struct describer *d, const struct resource *r, bool has_standby)
{
    uint64_t now_ms = uv_now(d->config->loop);
    struct described *e;

    if (r->state == RESOURCE_ONLINE_PENDING && r->group->owner == d->config->self) {
        e = find_or_add(d, r);
        e->started_run = r->operation;
        e->started_ms = r->since_ms;
    }
    if (!is_online_here(d, r)) {
        HASH_FIND(hh, d->resources, &r->id, sizeof r->id, e);
        if (e != NULL) {
            e->pass = d->pass;
            forget_description(d, e);
        }
        return 0;
    }
    e = track_run(d, r);
    d->changed |= e->has_standby != has_standby && e->findings.count > 0;
    e->has_standby = has_standby;
    if (!has_standby || find_obstacle(d, e, r).why != NULL) {
        if (has_standby)
            forget_description(d, e);
        return 0;
    }
    uint64_t version = recorder_record_version(d->config->recorder, r->id);
    uint64_t changed_index = r->group->changed_index + resource_definition(r)->changed_index;

    if (now_ms >= e->due_ms || version != e->record_version || changed_index != e->changed_index) {
        e->due_ms = now_ms + ROUTINE_MS - now_ms % ROUTINE_MS; /* One process serves all. */
        survey_queue_add(d->queue, &e->job, e->id, false);
    }
    e->record_version = version;
    e->changed_index = changed_index;
    return e->digest;
}

void describer_end_pass(struct describer *d)
{
    struct described *e, *next;

    HASH_ITER(hh, d->resources, e, next)
    {
        if (e->pass == d->pass || !survey_queue_remove(d->queue, &e->job))
            continue;
        answer_items(d, e->id, find_obstacle(d, NULL, NULL), NULL);
        forget_description(d, e);
        survey_queue_prune(d->queue);
        /* NOLINTNEXTLINE(clang-analyzer-*): it does not follow uthash's links. */
        HASH_DEL(d->resources, e);
        free(e);
    }
    d->pass++;
}

bool describer_tick(struct describer *d)
{
    bool changed = d->changed;

    survey_queue_run(d->queue);
    d->changed = false;
    return changed;
}

void describer_write_digests(const struct describer *d, unsigned count_max, struct sink *s)
{
    unsigned count = 0;

    sink_kv_array_begin(s, "specifications");
    for (const struct described *e = d->resources; e != NULL && count < count_max; e = e->hh.next) {
        if (e->digest == 0)
            continue;
        count++;
        sink_array(s, 2);
        sink_uint(s, e->id);
        sink_uint(s, e->digest);
    }
    sink_end(s);
}

/* The copies of a set never move, so their data is meant to stay. */
void describer_add_findings(const struct describer *d, struct file_findings *to)
{
    for (const struct described *e = d->resources; e != NULL; e = e->hh.next)
        for (unsigned i = 0; e->has_standby && e->id < COPY_ID_MIN && i < e->findings.count; i++)
            if (e->findings.items[i].is_confirmed)
                file_findings_add(to, &e->findings.items[i]);
}

struct describer *describer_new(const struct standby_config *config)
{
    struct describer *d = xcalloc(1, sizeof *d);

    d->config = config;
    d->queue = survey_queue_new(config, &plan, d);
    return d;
}

void describer_close(struct describer *d)
{
    d->closing = true;
    survey_queue_close(d->queue);
    while (d->calls != NULL)
        send_answer(d, d->calls);
}

void describer_free(struct describer *d)
{
    d->pass++;
    describer_end_pass(d);
    survey_queue_free(d->queue);
    free(d);
}
