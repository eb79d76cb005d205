#include "node/checks/files/comparer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <utlist.h>

#include "base/memory.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/sets.h"
#include "net/rpc/rpc.h"
#include "node/checks/files/survey_terms.h"
#include "node/checks/standby_state.h"
#include "node/peers/peers.h"
#include "resources/os/foreign_text.h"

enum {
    ANSWER_MS = 25000,
    FRESH_WAIT_MS = 15000, /* For an owner that is about to have a description. */
    FRESH_PAUSE_MS = 500,
    ASK_AGAIN_MS = 5000,
    ASK_ROUTINE_MS = 300000, /* An owner announces only a limited number of its resources. */
    DEFECTS_ARE_NEW_MS = 600000,
    UNSTORED_BYTES_MAX = 4 << 20,
    WHY_BYTES_MAX = 300,
};

static struct comparison *comparison_of(struct check_job *job)
{
    return (void *)job->state;
}

static struct comparer *comparer_of(const struct comparison *e)
{
    return &e->survey.job->standby->comparer;
}

static uint64_t now_ms(const struct comparison *e)
{
    return uv_now(check_job_config(e->survey.job)->loop);
}

/* Get the resource on another node whose files `r` is compared with; null if there is none. */
static const struct resource *find_source(const struct check_job *job, const struct resource *r)
{
    const struct resource *source =
        r != nullptr ? survey_find_source(check_job_cluster(job), r) : nullptr;

    return source != nullptr && source->group->owner != check_job_config(job)->self ? source
                                                                                    : nullptr;
}

static bool is_to_be_compared(const struct check_job *job, const struct resource *r)
{
    const struct node *self = cluster_node(check_job_cluster(job), check_job_config(job)->self);

    if (r == nullptr || self == nullptr || cluster_is_released(check_job_cluster(job)) ||
        !survey_compares_on(self, r))
        return false;
    if (resource_is_active_on_node(r, self->id))
        return find_source(job, r) != nullptr;
    return resource_is_desired(r) || uv_now(check_job_config(job)->loop) < job->asked_until_ms;
}

/* -------------------------------------------------------------- specifications */

static void drop_unstored(struct comparison *e)
{
    comparer_of(e)->unstored_bytes -= e->unstored.len;
    bytes_release(&e->unstored);
}

/* Replace the specification. `bytes` may be null if it is stored already; `digest` 0: none. */
static void set_specification(struct comparison *e, uint64_t digest, const uint8_t *bytes,
                              size_t len)
{
    drop_unstored(e);
    bytes_append(&e->unstored, bytes, len);
    comparer_of(e)->unstored_bytes += len;
    e->digest = digest;
    if (digest == 0) {
        e->is_complete = false;
        check_job_forget(e->survey.job);
        return;
    }
    free(e->why_none);
    e->why_none = nullptr;
}

/* Drop a specification that cannot be used, and ask for another. */
static void lose_specification(struct comparison *e, uint64_t ask_in_ms)
{
    set_specification(e, 0, nullptr, 0);
    e->is_outdated = true;
    e->ask_at_ms = now_ms(e) + ask_in_ms;
}

/* ------------------------------------------------------------------ comparing */

static void note_all(struct check_job *job, enum result_kind kind, const char *text)
{
    struct check_result one = {.kind = kind, .text = text};

    for (enum check_id check = CHECK_FILES; check <= CHECK_PORTS; check++)
        check_job_record(job, check, &(struct check_results){&one, 1, 1});
}

/* Go on with a run after the owner has answered, or without asking it. */
static void compare(struct comparison *e)
{
    struct check_job *job = e->survey.job;

    if (e->digest != 0) {
        survey_queue_add(e->survey.job->standby->comparing, &e->survey, job->is_answering);
        return;
    }
    if (job->has_fault)
        check_job_forget(job);
    if (e->is_needless)
        note_all(job, RESULT_NOT_NEEDED, "the owner runs on the same machine");
    else if (e->why_none != nullptr)
        note_all(job, RESULT_NOT_POSSIBLE, e->why_none);
    else if (find_source(job, check_job_resource(job)) == nullptr)
        note_all(job, RESULT_NOT_POSSIBLE,
                 "this node knows of no successful start with the present settings");
    check_job_finish(job);
}

static bool write_request(struct survey_job *survey, struct sink *s)
{
    struct comparison *e = (struct comparison *)survey;
    const struct resource *r = check_job_resource(survey->job);

    if (e->digest == 0 || !is_to_be_compared(survey->job, r)) {
        check_job_finish(survey->job);
        return false;
    }
    e->compared_digest = e->digest;
    sink_map_begin(s);
    survey_write_terms(check_job_cluster(survey->job), r, e->described_by, true, s);
    if (e->unstored.len > 0)
        sink_kv_bin(s, "specification", e->unstored.data, e->unstored.len);
    sink_end(s);
    return true;
}

/* The copies of a set may have configurations of their own, and a running one also has an identity,
 * a role and data of its own. */
static bool defect_applies(const struct check_job *job, const struct resource *r,
                           enum result_kind kind)
{
    return r->original == nullptr || kind == RESULT_NOT_SAME ||
           (result_spoils_takeover(kind) &&
            !resource_is_active_on_node(r, check_job_config(job)->self));
}

static void record_part(struct check_job *job, enum check_id check, const struct value *answer,
                        const struct check_results *defects)
{
    static const char *const counted[][2] = {[CHECK_FILES] = {"files", "file"},
                                             [CHECK_WRITES] = {"directories", "directory"},
                                             [CHECK_PORTS] = {"ports", "port"}};
    [[gnu::cleanup(check_results_release)]] struct check_results found = {};
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct resource *r = check_job_resource(job);
    uint64_t count = value_number(answer, counted[check][0]);
    const char *gap = check != CHECK_PORTS ? value_text(answer, "gap") : "";
    struct check_result whole = {
        .kind = RESULT_PASSED,
        .text = arena_printf(&a, "%" PRIu64 " %s", count, counted[check][count == 1])};

    RESULTS_EACH (defect, defects)
        if (defect->check == check && defect_applies(job, r, defect->kind))
            check_results_append(&found, defect);
    if (resource_is_active_on_node(r, check_job_config(job)->self)) {
        whole.kind = check == CHECK_FILES ? RESULT_PASSED : RESULT_NOT_NEEDED;
        whole.text = "of a running copy, only SameFiles are compared";
    } else if (gap[0] != '\0') {
        whole.kind = RESULT_NOT_POSSIBLE;
        whole.text = count > 0 ? arena_printf(&a, "%s passed, but %s", whole.text, gap) : gap;
    } else if (count == 0) {
        whole.kind = RESULT_NOT_NEEDED;
        whole.text = arena_printf(&a, "its start has used no %s", counted[check][0]);
    }
    if (found.count == 0)
        check_results_append(&found, &whole);
    check_job_record(job, check, &found);
}

static void record_answer(struct comparison *e, const struct value *answer)
{
    [[gnu::cleanup(check_results_release)]] struct check_results defects =
        survey_read_defects(answer);

    if (!e->stays_in_memory || comparer_of(e)->unstored_bytes > UNSTORED_BYTES_MAX / 2)
        drop_unstored(e);
    e->is_complete = value_text(answer, "gap")[0] == '\0';
    for (enum check_id check = CHECK_FILES; check <= CHECK_PORTS; check++)
        record_part(e->survey.job, check, answer, &defects);
}

/* A file that hangs the comparison would hang the service's start, too. A failure shows no repair,
 * so the defects that are known stay. */
static void record_failure(struct comparison *e)
{
    struct check_job *job = e->survey.job;

    e->is_complete = false;
    if (!job->has_fault)
        note_all(job, RESULT_NOT_POSSIBLE, "the program that compares them fails or hangs");
    if (e->survey.stalls > 0)
        check_job_note(job, RESULT_UNFIT,
                       "reading the files that the service needs hangs or fails");
}

static void on_compared(struct survey_job *survey, const struct value *answer)
{
    struct comparison *e = (struct comparison *)survey;
    struct check_job *job = survey->job;
    bool counts = e->compared_digest != 0 && e->compared_digest == e->digest &&
                  is_to_be_compared(job, check_job_resource(job));
    bool is_lost = counts && answer != nullptr && value_number(answer, "digest") != e->digest;

    if (is_lost && e->unstored.len == 0) {
        /* The disk may be full, which is just what the defects are about. So they stay. */
        e->digest = 0;
        e->stays_in_memory = true;
        DL_APPEND2(comparer_of(e)->to_ask, e, ask_prev, ask_next);
        return;
    }
    if (is_lost || (counts && answer == nullptr && e->unstored.len > 0 && survey->stalls == 0))
        lose_specification(e, check_table[CHECK_FILES].period_ms);
    if (counts && (is_lost || answer == nullptr))
        record_failure(e);
    else if (counts)
        record_answer(e, answer);
    if (now_ms(e) < job->changed_ms + DEFECTS_ARE_NEW_MS)
        check_job_finish(job);
    else
        check_job_finish_with_period(job, check_table[CHECK_FILES].period_ms);
}

/* ----------------------------------------------------------- asking the owners */

static const struct value *find_item(const struct value *result, uint64_t id)
{
    VALUE_EACH (item, value_get(result, "resources"))
        if (value_number(item, "id") == id)
            return item;
    return nullptr;
}

static bool take_specification(struct comparison *e, uint32_t node, const struct value *item)
{
    const struct resource *r = check_job_resource(e->survey.job);
    uint64_t digest = value_number(item, "digest");
    const uint8_t *bytes = nullptr;
    size_t len = 0;

    if (r == nullptr || value_number(item, "settings") != survey_settings(r) ||
        (digest != e->digest && !value_get_bin(item, "specification", &bytes, &len)))
        return false;
    if (digest != e->digest)
        set_specification(e, digest, bytes, len);
    e->settings = survey_settings(r);
    e->described_by = node;
    return true;
}

/* Use the answer of `node`. Returns false if the owner will have a better one within seconds. */
static bool use_answer(struct comparison *e, uint32_t node, const struct value *result,
                       const struct value *item)
{
    const char *why = value_text_or(item, "why", WHY_BYTES_MAX, nullptr);

    e->is_needless = value_is_true(result, "same_machine");
    if (value_number(item, "digest") != 0)
        return take_specification(e, node, item);
    if (why != nullptr) {
        free(e->why_none);
        e->why_none = xasprintf("its start on %s was not observed: %s",
                                cluster_node_name(check_job_cluster(e->survey.job), node), why);
        foreign_text_sanitize(e->why_none, strlen(e->why_none) + 1);
    }
    if (!e->is_needless && (why == nullptr || value_is_true(item, "again")))
        return false;
    set_specification(e, 0, nullptr, 0);
    return true;
}

static void go_on_after_asking(struct comparison *e, bool is_answered, bool will_answer)
{
    const struct check_job *job = e->survey.job;
    bool needs_fresh = job->is_second_look || job->is_answering;

    e->is_outdated |= !is_answered;
    e->ask_at_ms = now_ms(e) + (is_answered ? ASK_ROUTINE_MS : ASK_AGAIN_MS);
    if (is_answered || !will_answer || !needs_fresh || now_ms(e) >= job->began_ms + FRESH_WAIT_MS) {
        compare(e);
        return;
    }
    e->waits_until_ms = now_ms(e) + FRESH_PAUSE_MS;
    DL_APPEND2(comparer_of(e)->to_ask, e, ask_prev, ask_next);
}

static void on_answer(uint32_t code, const char *, const struct value *result, void *data)
{
    struct fetch *f = data;

    if (f->standby->closing)
        return;
    for (unsigned i = 0; i < f->count; i++) {
        struct comparison *e = f->items[i].comparison;

        go_on_after_asking(
            e, code == 0 && use_answer(e, f->node, result, find_item(result, f->items[i].source)),
            code == 0);
    }
    f->node = 0;
    comparer_flush(f->standby);
}

static bool node_is_being_asked(const struct comparer *k, uint32_t node)
{
    for (unsigned i = 0; node != 0 && i < FETCHES_MAX; i++)
        if (k->fetches[i].node == node)
            return true;
    return false;
}

/* Move the waiting runs of one owner into `f`. Returns the connection; null: there are none. */
static struct rpc_conn *fill_fetch(struct standby *s, struct fetch *f)
{
    struct comparer *k = &s->comparer;
    struct rpc_conn *conn = nullptr;
    struct comparison *e, *next;

    *f = (struct fetch){.standby = s};
    DL_FOREACH_SAFE2(k->to_ask, e, next, ask_next)
    {
        const struct resource *source =
            find_source(e->survey.job, check_job_resource(e->survey.job));
        uint32_t node = source != nullptr ? source->group->owner : 0;

        if (f->count == SPECIFICATIONS_PER_CALL_MAX)
            break;
        if (now_ms(e) < e->waits_until_ms ||
            (conn != nullptr ? node != f->node : node_is_being_asked(k, node)))
            continue;
        DL_DELETE2(k->to_ask, e, ask_prev, ask_next);
        if (conn == nullptr && node != 0)
            conn = peers_get(s->config.peers, node);
        if (conn == nullptr) {
            go_on_after_asking(e, false, false);
            continue;
        }
        e->is_outdated = false;
        f->node = node;
        f->items[f->count].comparison = e;
        f->items[f->count++].source = source->id;
    }
    return conn;
}

static void send_fetch(struct fetch *f, struct rpc_conn *conn)
{
    struct message params;
    struct sink *s = message_begin_map(&params);

    sink_kv_uint(s, "machine", f->standby->root_directory);
    sink_kv_array(s, "resources", f->count);
    for (unsigned i = 0; i < f->count; i++) {
        sink_map(s, 2);
        sink_kv_uint(s, "id", f->items[i].source);
        sink_kv_uint(s, "digest", f->items[i].comparison->digest);
    }
    message_call(conn, "peer.specification", &params, ANSWER_MS, on_answer, f);
}

/* No call is made while too many specifications wait in memory to be stored. */
void comparer_flush(struct standby *s)
{
    struct comparer *k = &s->comparer;

    for (struct fetch *f = k->fetches; f < k->fetches + FETCHES_MAX; f++) {
        if (f->node != 0 || k->to_ask == nullptr || k->unstored_bytes > UNSTORED_BYTES_MAX)
            continue;
        struct rpc_conn *conn = fill_fetch(s, f);

        if (conn != nullptr)
            send_fetch(f, conn);
    }
    survey_queue_run(s->comparing);
}

/* -------------------------------------------------------------------- the row */

bool comparison_covers(const struct node *, const struct resource *r)
{
    return survey_covers(r);
}

/* A former owner keeps its own description, and compares itself with that as a standby. */
static void follow_own_description(struct comparison *e, const struct resource *r)
{
    const struct standby_config *config = check_job_config(e->survey.job);
    const struct check_results *own = check_record_own(config->record, CHECK_DESCRIPTION, r->id);

    if (own->count == 0 || own->items[0].value == e->digest || survey_settings_are_pending(r))
        return;
    set_specification(e, own->items[0].value, nullptr, 0);
    e->settings = survey_settings(r);
    e->described_by = config->self;
}

static void follow_source(struct comparison *e, const struct resource *source)
{
    struct check_job *job = e->survey.job;
    const struct check_result *description =
        check_results_find(check_record_list(check_job_config(job)->record, CHECK_DESCRIPTION),
                           source->group->owner, source->id);
    uint64_t announced = description != nullptr ? description->value : 0;

    if (source->operation != e->source_run ||
        (announced != e->announced && announced != e->digest)) {
        e->is_outdated = true;
        e->ask_at_ms = 0;
        job->due_ms = 0;
    }
    e->source_run = source->operation;
    e->announced = announced;
    if (e->is_outdated && !job->is_running && now_ms(e) >= e->ask_at_ms)
        job->due_ms = 0;
}

enum check_need comparison_need(struct check_job *job, const struct resource *r)
{
    struct comparison *e = comparison_of(job);
    bool is_starting =
        r->state == RESOURCE_ONLINE_PENDING && r->group->owner == check_job_config(job)->self;

    e->survey.job = job;
    /* The accepted paths or the group's mounts may have changed, too. */
    if (check_job_follow(job, r->group->changed_index + resource_definition(r)->changed_index) &&
        (e->digest == 0 || e->settings != survey_settings(r)))
        lose_specification(e, 0);
    follow_own_description(e, r);
    if (is_to_be_compared(job, r)) {
        if (find_source(job, r) != nullptr)
            follow_source(e, find_source(job, r));
        return NEED_RUN;
    }
    /* A start on this node makes the running comparison void, since it may take the ports. The
     * defects stay until the start has disproved them. */
    if (e->unstored.len > 0)
        lose_specification(e, 0);
    e->compared_digest = job->due_ms = 0;
    return is_starting ? NEED_WAIT : NEED_NOTHING;
}

void comparison_run(struct check_job *job, const struct resource *r)
{
    struct comparison *e = comparison_of(job);
    bool may_be_outdated = e->is_outdated || e->announced == 0 || e->announced != e->digest;
    bool must_ask =
        job->is_second_look || job->is_answering || (may_be_outdated && now_ms(e) >= e->ask_at_ms);

    if (must_ask && find_source(job, r) != nullptr)
        DL_APPEND2(comparer_of(e)->to_ask, e, ask_prev, ask_next);
    else
        compare(e);
}

void comparison_release(struct check_job *job)
{
    struct comparison *e = comparison_of(job);

    e->survey.job = job;
    drop_unstored(e);
    free(e->why_none);
    survey_queue_prune(e->survey.job->standby->comparing);
}

bool comparison_is_complete(const struct standby *s, uint64_t resource)
{
    struct check_job *job = queue_find(s, CHECK_FILES, resource);

    return job != nullptr && comparison_of(job)->is_complete &&
           comparison_of(job)->compared_digest != 0;
}

const struct survey_plan comparison_plan = {CHECK_FILES, "compare-files", write_request,
                                            on_compared};
