#include "node/checks/files/survey_queue.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "base/digest.h"
#include "base/memory.h"
#include "net/message.h"
#include "node/host/config/config.h"
#include "node/replica/replica.h"
#include "resources/inspect/survey.h"
#include "resources/os/subprocess.h"

enum {
    BATCH_MAX = 128,
    INPUT_BYTES_MAX = 1 << 20,  /* A batch ends with the resource that exceeds this. */
    RESULT_BYTES_MAX = 1 << 20, /* Of one resource. */
    TEXT_BYTES_MAX = 1000,
    KILL_MS = 5000,
    PAUSE_FACTOR = 4,
    PAUSE_MS_MAX = 10000,
};

struct survey_queue {
    const struct standby_config *config;
    const struct survey_plan *plan;
    char *dir; /* Owned. */
    bool closing, must_prune;
    struct survey_job *waiting; /* The urgent jobs come first. */
    uint64_t started_ms, rest_until_ms;
    /* The running process, or NULL. A job of its batch becomes NULL when it has its result. */
    struct subprocess *process;
    struct survey_job *batch[BATCH_MAX];
    unsigned count;
    struct bytes input, output;
    struct msgpack_scan scan;
    bool is_garbled;
};

struct survey_queue *survey_queue_new(const struct standby_config *config,
                                      const struct survey_plan *plan)
{
    struct survey_queue *q = xmalloc(sizeof *q);

    *q = (struct survey_queue){.config = config, .plan = plan};
    q->dir = xasprintf("%s/observed", config->file->data_dir);
    return q;
}

void survey_queue_close(struct survey_queue *q)
{
    q->closing = true;
    if (q->process != NULL)
        subprocess_kill(q->process);
}

void survey_queue_free(struct survey_queue *q)
{
    free(q->dir);
    free(q);
}

static void survey_queue_remove(struct survey_queue *q, struct survey_job *job)
{
    if (job->is_queued)
        DL_DELETE(q->waiting, job);
    job->is_queued = job->is_urgent = false;
}

void survey_queue_add(struct survey_queue *q, struct survey_job *job, bool is_urgent)
{
    if (job->is_queued && (job->is_urgent || !is_urgent))
        return;
    survey_queue_remove(q, job);
    job->is_queued = true;
    job->is_urgent = is_urgent;
    if (is_urgent)
        DL_PREPEND(q->waiting, job);
    else
        DL_APPEND(q->waiting, job);
}

void survey_queue_prune(struct survey_queue *q)
{
    q->must_prune = true;
}

/* --------------------------------------------------------------------- output */

static struct check_result classify_finding(const struct value *item)
{
    const struct value *kind = value_get(item, "kind"), *topic = value_get(item, "topic");
    struct check_result defect = {.check = CHECK_FILES, .kind = RESULT_UNFIT};

    if (value_is_str(kind, "differs"))
        defect.kind = value_is_str(topic, "same") ? RESULT_NOT_SAME : RESULT_DIFFERS;
    else if (value_is_str(topic, "mounts"))
        defect = (struct check_result){.check = CHECK_WRITES, .kind = RESULT_NO_MOUNT};
    else if (value_is_str(topic, "writes") || value_is_str(topic, "ports"))
        defect.check = value_is_str(topic, "writes") ? CHECK_WRITES : CHECK_PORTS;
    return defect;
}

struct check_results survey_read_defects(const struct value *result)
{
    unsigned counts[RESULT_KIND_COUNT] = {0};
    struct check_results all = {0};

    VALUE_EACH (item, value_get(result, "findings")) {
        struct check_result defect = classify_finding(item);

        defect.rank = counts[defect.kind]++;
        defect.text = value_text_or(item, "text", TEXT_BYTES_MAX, "");
        defect.path = value_text_or(item, "path", TEXT_BYTES_MAX, "");
        defect.remedy = value_text_or(item, "remedy", TEXT_BYTES_MAX, "");
        if (defect.rank < FINDINGS_OF_KIND_MAX)
            check_results_append_foreign(&all, defect);
    }
    return all;
}

static void finish_job(struct survey_queue *q, unsigned position, const struct value *result)
{
    struct survey_job *job = q->batch[position];

    q->batch[position] = NULL;
    job->is_running = false;
    if (!q->closing)
        q->plan->finished(job, result);
}

static void deliver_result(struct survey_queue *q, const uint8_t *data, size_t len)
{
    const struct value *result = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    q->is_garbled = msgpack_read(data, len, &a, &result) != 0;
    for (unsigned i = 0; !q->is_garbled && i < q->count; i++) {
        if (q->batch[i] != NULL && q->batch[i]->job->resource == value_number(result, "id")) {
            q->batch[i]->stalls = 0;
            finish_job(q, i, result);
        }
    }
}

static void on_survey_output(bool is_error, const char *text, size_t len, void *data)
{
    struct survey_queue *q = data;

    if (is_error || q->is_garbled)
        return;
    bytes_append(&q->output, text, len);
    while (q->output.len > 0 && !q->is_garbled) {
        enum msgpack_scan_result state =
            msgpack_scan(&q->scan, q->output.data, q->output.len, RESULT_BYTES_MAX);

        q->is_garbled = state == MSGPACK_SCAN_BAD;
        if (state != MSGPACK_SCAN_DONE)
            return;
        deliver_result(q, q->output.data, q->scan.position);
        bytes_consume(&q->output, q->scan.position);
        q->scan = (struct msgpack_scan){0};
    }
}

/* A process that hung or died has stopped at its first job without a result. That job has failed if
 * it had the whole time or has stalled before, and else gets another try at the front. */
static void finish_jobs_without_result(struct survey_queue *q, int end)
{
    bool has_stalled = end == SUBPROCESS_TIMED_OUT || end == SUBPROCESS_SIGNALLED;
    unsigned first = 0;

    while (first < q->count && q->batch[first] == NULL)
        first++;
    for (unsigned i = q->count; i-- > first;) {
        struct survey_job *job = q->batch[i];

        if (job == NULL)
            continue;
        if (has_stalled && (i > first || (i > 0 && job->stalls == 0))) {
            job->is_running = false;
            survey_queue_add(q, job, true);
            continue;
        }
        job->stalls += has_stalled;
        finish_job(q, i, NULL);
    }
}

static void on_survey_exit(int end, void *data)
{
    struct survey_queue *q = data;
    uint64_t now_ms = uv_now(q->config->loop);

    finish_jobs_without_result(q, end);
    q->process = NULL;
    q->count = 0;
    q->rest_until_ms = now_ms + MIN(PAUSE_FACTOR * (now_ms - q->started_ms), PAUSE_MS_MAX);
    q->scan = (struct msgpack_scan){0};
    q->is_garbled = false;
    bytes_release(&q->input);
    bytes_release(&q->output);
    survey_queue_run(q);
}

/* ---------------------------------------------------------------------- input */

static void write_job(struct survey_queue *q, struct survey_job *job, struct sink *s)
{
    survey_queue_remove(q, job);
    job->is_running = q->plan->write(job, s);
    if (job->is_running)
        q->batch[q->count++] = job;
}

/* A batch has one job that has stalled before, at its end. */
static void write_jobs(struct survey_queue *q, struct sink *s)
{
    struct survey_job *job, *next, *stalled = NULL;

    DL_FOREACH_SAFE(q->waiting, job, next)
    {
        if (q->count == BATCH_MAX - 1 || q->input.len > INPUT_BYTES_MAX)
            break;
        if (job->stalls == 0)
            write_job(q, job, s);
        else if (stalled == NULL)
            stalled = job;
    }
    if (stalled != NULL)
        write_job(q, stalled, s);
}

static void write_existing_resources(const struct cluster *c, struct sink *s)
{
    sink_kv_array_begin(s, "keep");
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            sink_uint(s, g->resources[i]->id);
    sink_end(s);
}

/* Pruning has a process of its own, which is brief. A long one could delete the record of a
 * resource that was created after its start. */
static bool write_input(struct survey_queue *q)
{
    const struct cluster *c = replica_cluster(q->config->replica);
    bool prunes = q->must_prune && replica_is_live(q->config->replica);
    struct msgpack_sink m;

    msgpack_sink_init(&m, &q->input);
    sink_map_begin(&m.sink);
    sink_kv_str(&m.sink, "dir", q->dir);
    sink_kv_str(&m.sink, "node", q->config->file->node);
    sink_kv_uint(&m.sink, "key", digest_bytes(cluster_name(c), strlen(cluster_name(c))));
    sink_kv_array_begin(&m.sink, "resources");
    if (!prunes)
        write_jobs(q, &m.sink);
    sink_end(&m.sink);
    if (prunes)
        write_existing_resources(c, &m.sink);
    sink_end(&m.sink);
    q->must_prune &= !prunes;
    return prunes || q->count > 0;
}

/* A process that waits for a disk cannot be killed, and a second one would wait there too. Until it
 * exits all jobs fail, so that their last results do not pass for current ones. */
static void fail_all_jobs(struct survey_queue *q)
{
    struct survey_job *job, *next;
    struct message unsent;

    for (unsigned i = 0; i < q->count; i++)
        if (q->batch[i] != NULL)
            finish_job(q, i, NULL);
    DL_FOREACH_SAFE(q->waiting, job, next)
    {
        survey_queue_remove(q, job);
        if (q->plan->write(job, message_begin(&unsent)))
            q->plan->finished(job, NULL);
        message_release(&unsent);
    }
}

void survey_queue_run(struct survey_queue *q)
{
    uint64_t now_ms = uv_now(q->config->loop);
    bool is_urgent = q->waiting != NULL && q->waiting->is_urgent;

    if (!q->closing && q->process != NULL &&
        now_ms >= q->started_ms + check_table[q->plan->check].limit_ms + KILL_MS)
        fail_all_jobs(q);
    if (q->closing || q->process != NULL || (q->waiting == NULL && !q->must_prune) ||
        (!is_urgent && now_ms < q->rest_until_ms))
        return;
    if (!write_input(q)) {
        bytes_release(&q->input);
        return;
    }
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct subprocess_plan plan = {.args =
                                             (char *[]){arena_strdup(&a, q->config->file->monitor),
                                                        arena_strdup(&a, q->plan->verb), NULL},
                                         .input = &q->input,
                                         .timeout_ms = check_table[q->plan->check].limit_ms,
                                         .printed = on_survey_output,
                                         .done = on_survey_exit,
                                         .data = q};

    q->started_ms = now_ms;
    subprocess_start(q->config->loop, &plan, &q->process);
}
