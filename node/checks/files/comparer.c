#include <inttypes.h>
#include <stdlib.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/management.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/sets.h"
#include "node/checks/files/comparer_private.h"
#include "node/checks/files/survey_terms.h"
#include "node/checks/standby_check.h"
#include "node/replica/replica.h"

enum {
    ROUTINE_MS = 30000,
    CONFIRM_MS = 5000,
    /* The interval while there are findings, and how long it lasts if they stay the same. */
    FINDINGS_MS = 5000,
    FINDINGS_ARE_NEW_MS = 600000,
    FRESH_WAIT_MS = 15000,
    WANTED_MS = 120000,
    STALLS_MAX = 2,
    FINDINGS_MAX = 4096, /* Beyond this number, a resource keeps only its first of each kind. */
};

static const struct cluster *state_of(const struct comparer *k)
{
    return replica_cluster(k->config->replica);
}

struct compared *comparer_find(const struct comparer *k, uint64_t id)
{
    struct compared *e;

    HASH_FIND(hh, k->resources, &id, sizeof id, e);
    return e;
}

static bool runs_on_other_node(const struct comparer *k, const struct resource *r)
{
    return r->state == RESOURCE_ONLINE && r->group->owner != k->config->self &&
           cluster_node(state_of(k), r->group->owner)->state != NODE_DOWN;
}

const struct resource *comparer_find_source(const struct comparer *k, const struct resource *r)
{
    if (r == NULL || r->original == NULL)
        return r != NULL && runs_on_other_node(k, r) ? r : NULL;
    for (unsigned i = 0; i < r->group->set->member_count; i++) {
        const struct resource *copy =
            clone_instance_in_member(r->original, r->group->set->members[i]);

        if (copy != NULL && runs_on_other_node(k, copy))
            return copy;
    }
    return NULL;
}

/* Copies that run are not compared: each may have an identity, a role and data of its own. */
static bool node_could_take_over(const struct comparer *k, const struct resource *r)
{
    const struct node *self = cluster_node(state_of(k), k->config->self);

    return self != NULL && !resource_is_active_on_node(r, self->id) &&
           (r->original == NULL || (r->group->owner == self->id && resource_is_spare_copy(r))) &&
           group_is_allowed_on(r->group, self) && !resource_is_unused_on(r, self) &&
           !cluster_is_released(state_of(k));
}

static bool is_to_be_compared(const struct comparer *k, const struct compared *e,
                              const struct resource *r)
{
    return r != NULL && node_could_take_over(k, r) &&
           (resource_is_desired(r) || uv_now(k->config->loop) < e->wanted_until_ms);
}

/* ------------------------------------------------------------------- findings */

static const struct file_finding *find_first(const struct file_findings *l,
                                             enum file_finding_kind kind, bool is_confirmed)
{
    for (unsigned i = 0; i < l->count; i++)
        if (l->items[i].kind == kind && (l->items[i].is_confirmed || !is_confirmed))
            return &l->items[i];
    return NULL;
}

/* Take `found` as the findings of `e`. Returns whether the confirmed ones have changed. */
static bool replace_findings(struct comparer *k, struct compared *e, struct file_findings found)
{
    bool has_changed = !file_findings_confirmed_equal(&found, &e->findings);

    k->changed |= has_changed;
    k->finding_count += found.count - e->findings.count;
    file_findings_release(&e->findings);
    e->findings = found;
    return has_changed;
}

static void note_all_topics(const struct comparer *k, const struct compared *e,
                            enum coverage_outcome outcome, const char *text)
{
    for (enum coverage_topic topic = COVERAGE_FILES; topic <= COVERAGE_PORTS; topic++)
        coverage_note(k->config->coverage, e->id, topic, outcome, text);
}

static void forget_results(struct comparer *k, struct compared *e)
{
    replace_findings(k, e, (struct file_findings){0});
    for (enum coverage_topic topic = COVERAGE_FILES; topic <= COVERAGE_PORTS; topic++)
        coverage_forget(k->config->coverage, e->id, topic);
    e->found_ms = e->due_ms = e->job_digest = e->compared_digest = 0;
    e->is_complete = false;
}

static void note_topic(const struct comparer *k, const struct compared *e,
                       enum coverage_topic topic, const struct value *result, struct arena *a)
{
    static const char *const counted[][2] = {[COVERAGE_FILES] = {"files", "file"},
                                             [COVERAGE_WRITES] = {"directories", "directory"},
                                             [COVERAGE_PORTS] = {"ports", "port"}};
    uint64_t count = value_number(result, counted[topic][0]);
    const char *gap = value_text(result, "gap");
    const char *text = arena_printf(a, "%" PRIu64 " %s", count, counted[topic][count == 1]);
    enum coverage_outcome outcome = count > 0 ? COVERAGE_PASSED : COVERAGE_NOT_NEEDED;

    for (unsigned i = 0; i < e->findings.count; i++) {
        const struct file_finding *f = &e->findings.items[i];

        if (f->kind != FILE_FINDING_UNFIT || f->topic != topic)
            continue;
        if (f->is_confirmed)
            coverage_note(k->config->coverage, e->id, topic, COVERAGE_FAULT, f->text);
        else /* Until the second look, the topic has neither passed nor failed. */
            coverage_forget(k->config->coverage, e->id, topic);
        return;
    }
    if (gap[0] != '\0' && topic != COVERAGE_PORTS) {
        outcome = COVERAGE_NOT_POSSIBLE;
        text = count > 0 ? arena_printf(a, "%s passed, but %s", text, gap) : gap;
    } else if (count == 0) {
        text = arena_printf(a, "its start has used no %s", counted[topic][0]);
    }
    coverage_note(k->config->coverage, e->id, topic, outcome, text);
}

/* The copies of a set may well have configurations of their own, so contents do not count. */
static struct file_findings parse_findings(const struct comparer *k, const struct resource *r,
                                           const struct value *result)
{
    unsigned count = k->finding_count < FINDINGS_MAX ? FILE_FINDINGS_PER_RESOURCE_MAX : 1;
    struct file_findings all = file_findings_from_survey(result, k->config->self, count),
                         kept = {0};

    for (unsigned i = 0; i < all.count; i++)
        if (all.items[i].kind == FILE_FINDING_UNFIT || r->original == NULL)
            file_findings_add(&kept, &all.items[i]);
    file_findings_release(&all);
    return kept;
}

static void log_change(const struct resource *r, const struct compared *e, bool was_unfit)
{
    const struct file_finding *unfit = find_first(&e->findings, FILE_FINDING_UNFIT, true);

    if (unfit != NULL && !was_unfit)
        log_info("standby", "comparison of files: %s may not work on this node: %s", r->name,
                 unfit->text);
    else if (unfit == NULL && was_unfit)
        log_info("standby", "comparison of files: this node has what %s needs again", r->name);
}

static void record_findings(struct comparer *k, struct compared *e, const struct resource *r,
                            struct file_findings found, bool is_fresh)
{
    uint64_t now_ms = uv_now(k->config->loop);
    bool is_second_look = is_fresh && e->found_ms != 0 && now_ms >= e->found_ms + CONFIRM_MS;
    bool was_unfit = find_first(&e->findings, FILE_FINDING_UNFIT, true) != NULL;

    if (!file_findings_confirm(&found, &e->findings, is_second_look))
        e->found_ms = 0;
    else if (e->found_ms == 0 || is_second_look)
        e->found_ms = now_ms;
    if (replace_findings(k, e, found)) {
        e->changed_ms = now_ms;
        log_change(r, e, was_unfit);
        k->hooks.changed(e->id,
                         was_unfit && e->compared_digest == e->job_digest &&
                             find_first(&e->findings, FILE_FINDING_UNFIT, false) == NULL,
                         k->hooks.data);
    }
    e->compared_digest = e->job_digest;
    if (e->findings.count > 0 && e->found_ms == 0 && e->due_ms > now_ms + FINDINGS_MS &&
        now_ms < e->changed_ms + FINDINGS_ARE_NEW_MS)
        e->due_ms = now_ms + FINDINGS_MS - now_ms % FINDINGS_MS;
}

/* ------------------------------------------------------------------ comparing */

static void end_fresh_look(struct compared *e)
{
    e->fresh = FRESH_NONE;
    e->is_refreshing = false;
}

static void ask_afresh(struct comparer *k, struct compared *e)
{
    e->fresh = FRESH_TO_ASK;
    e->fresh_until_ms = uv_now(k->config->loop) + FRESH_WAIT_MS;
    comparer_want_ask(k, e, true);
}

static void drop_unstored(struct comparer *k, struct compared *e)
{
    k->unstored_bytes -= e->unstored.len;
    bytes_release(&e->unstored);
}

void comparer_set_specification(struct comparer *k, struct compared *e, uint64_t digest,
                                const uint8_t *bytes, size_t len)
{
    drop_unstored(k, e);
    bytes_append(&e->unstored, bytes, len);
    k->unstored_bytes += len;
    e->digest = digest;
    e->due_ms = 0;
    if (digest == 0) {
        forget_results(k, e);
        return;
    }
    free(e->why_none);
    e->why_none = NULL;
}

/* Drop a specification that cannot be used, and ask for another. */
static void lose_specification(struct comparer *k, struct compared *e, uint64_t ask_in_ms)
{
    comparer_set_specification(k, e, 0, NULL, 0);
    e->ask_at_ms = uv_now(k->config->loop) + ask_in_ms;
}

static void note_missing_specification(const struct comparer *k, const struct compared *e,
                                       const struct resource *r)
{
    if (e->is_needless)
        note_all_topics(k, e, COVERAGE_NOT_NEEDED, "the owner runs on the same machine");
    else if (e->why_none != NULL)
        note_all_topics(k, e, COVERAGE_NOT_POSSIBLE, e->why_none);
    else if (comparer_find_source(k, r) == NULL)
        note_all_topics(k, e, COVERAGE_NOT_POSSIBLE,
                        "this node knows of no successful start with the present settings");
}

static void queue_comparison(struct comparer *k, struct compared *e, const struct resource *r)
{
    uint64_t now_ms = uv_now(k->config->loop);

    e->due_ms = now_ms + ROUTINE_MS - now_ms % ROUTINE_MS; /* One process serves all. */
    if (e->digest != 0) {
        survey_queue_add(k->queue, &e->job, e->id, e->is_refreshing);
        return;
    }
    if (e->fresh == FRESH_TO_ASK || e->fresh == FRESH_ASKING)
        return;
    replace_findings(k, e, (struct file_findings){0});
    e->found_ms = 0;
    e->is_complete = false;
    note_missing_specification(k, e, r);
    if (e->fresh == FRESH_TO_COMPARE)
        end_fresh_look(e);
}

void comparer_on_asked(struct comparer *k, struct compared *e)
{
    const struct resource *r = cluster_resource(state_of(k), e->id);

    if (e->fresh == FRESH_ASKING)
        e->fresh = FRESH_TO_COMPARE;
    if (r != NULL && (e->fresh == FRESH_TO_COMPARE || e->due_ms == 0 || e->digest == 0))
        queue_comparison(k, e, r);
}

static bool write_job(struct survey_job *job, struct sink *s, void *data)
{
    struct comparer *k = data;
    struct compared *e = (struct compared *)job;
    const struct resource *r = cluster_resource(state_of(k), e->id);
    bool is_possible = e->digest != 0 && is_to_be_compared(k, e, r);

    if (e->fresh == FRESH_TO_COMPARE || e->fresh == FRESH_COMPARING)
        e->fresh = FRESH_COMPARING;
    if (!is_possible && e->fresh == FRESH_COMPARING)
        end_fresh_look(e);
    if (!is_possible)
        return false;
    e->job_digest = e->digest;
    sink_map_begin(s);
    survey_write_terms(state_of(k), r, e->described_by, true, s);
    if (e->unstored.len > 0)
        sink_kv_bin(s, "specification", e->unstored.data, e->unstored.len);
    sink_end(s);
    return true;
}

/* A file that hangs the comparison would hang the service's start, too. */
static void record_failure(struct comparer *k, struct compared *e, const struct resource *r)
{
    static char text[] = "reading the files that the service needs hangs or fails";
    const struct file_finding hang = {.node = k->config->self,
                                      .resource = e->id,
                                      .topic = COVERAGE_FILES,
                                      .is_confirmed = true,
                                      .path = (char[]){""},
                                      .text = text};
    struct file_findings found = {0};

    e->is_complete = false;
    note_all_topics(k, e, COVERAGE_NOT_POSSIBLE, "the program that compares them fails or hangs");
    e->found_ms = 0;
    if (e->job.stalls < STALLS_MAX)
        return;
    bool was_unfit = find_first(&e->findings, FILE_FINDING_UNFIT, true) != NULL;

    file_findings_add(&found, &hang);
    replace_findings(k, e, found);
    log_change(r, e, was_unfit);
}

static void on_compared(struct survey_job *job, const struct value *result, void *data)
{
    struct comparer *k = data;
    struct compared *e = (struct compared *)job;
    const struct resource *r = cluster_resource(state_of(k), e->id);
    bool is_fresh = e->fresh == FRESH_COMPARING;
    bool counts = e->job_digest != 0 && e->job_digest == e->digest && is_to_be_compared(k, e, r);
    bool is_lost = counts && result != NULL && value_number(result, "digest") != e->digest;

    if (is_lost && e->unstored.len == 0) {
        /* The disk may be full, which is just what the findings are about. So they stay. */
        e->digest = 0;
        e->stays_in_memory = true;
        ask_afresh(k, e);
        return;
    }
    if (is_fresh)
        end_fresh_look(e);
    if (!counts)
        return;
    if (is_lost || (result == NULL && e->unstored.len > 0 && job->stalls == 0))
        lose_specification(k, e, ROUTINE_MS);
    if (is_lost || result == NULL) {
        record_failure(k, e, r);
        return;
    }
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (!e->stays_in_memory || k->unstored_bytes > UNSTORED_BYTES_MAX / 2)
        drop_unstored(k, e);
    e->is_complete = value_text(result, "gap")[0] == '\0';
    record_findings(k, e, r, parse_findings(k, r, result), is_fresh);
    for (enum coverage_topic topic = COVERAGE_FILES; topic <= COVERAGE_PORTS; topic++)
        note_topic(k, e, topic, result, &a);
}

static const struct survey_plan plan = {"compare-files", write_job, on_compared};

/* ------------------------------------------------------------------ resources */

static struct compared *find_or_add(struct comparer *k, uint64_t id)
{
    struct compared *e = comparer_find(k, id);

    if (e == NULL) {
        e = xcalloc(1, sizeof *e);
        e->id = id;
        HASH_ADD(hh, k->resources, id, sizeof e->id, e);
    }
    e->pass = k->pass;
    return e;
}

static void follow_settings(struct comparer *k, struct compared *e, const struct resource *r)
{
    uint64_t changed_index = r->group->changed_index + resource_definition(r)->changed_index;

    if (changed_index == e->changed_index)
        return;
    e->changed_index = changed_index;
    e->due_ms = 0; /* The accepted paths or the group's mounts may have changed. */
    if (e->digest == 0 || e->settings != survey_settings(r))
        lose_specification(k, e, 0);
}

static void ask_if_due(struct comparer *k, struct compared *e, const struct resource *r)
{
    const struct resource *source = comparer_find_source(k, r);
    uint64_t now_ms = uv_now(k->config->loop);
    bool is_due = !e->is_asking && now_ms >= e->ask_at_ms;

    if (e->fresh == FRESH_NONE && e->found_ms != 0 && now_ms >= e->found_ms + CONFIRM_MS)
        ask_afresh(k, e);
    if (e->fresh == FRESH_TO_ASK)
        comparer_want_ask(k, e, true);
    if (source == NULL)
        return;
    uint64_t announced = k->hooks.announced(source->group->owner, source->id, k->hooks.data);

    if (announced != 0 && announced == e->digest)
        is_due = false;
    if (is_due || source->operation != e->source_run ||
        (announced != e->announced && announced != e->digest))
        comparer_want_ask(k, e, true);
    e->source_run = source->operation;
    e->announced = announced;
}

/* A start on this node makes the running comparison void, since it may take the ports. The findings
 * stay until the start has disproved them, and the specification until this run has a better one.
 */
static void rest(struct comparer *k, struct compared *e, const struct resource *r)
{
    bool is_starting = r->state == RESOURCE_ONLINE_PENDING && r->group->owner == k->config->self;

    if (!is_starting && e->due_ms + e->compared_digest + e->findings.count != 0)
        forget_results(k, e);
    if (e->unstored.len > 0)
        lose_specification(k, e, 0);
    e->job_digest = e->due_ms = 0;
    end_fresh_look(e);
    comparer_want_ask(k, e, false);
}

void comparer_visit(struct comparer *k, const struct resource *r, uint64_t own_digest)
{
    if (own_digest == 0 && comparer_find(k, r->id) == NULL && !node_could_take_over(k, r))
        return;
    struct compared *e = find_or_add(k, r->id);

    follow_settings(k, e, r);
    if (own_digest != 0 && own_digest != e->digest) { /* Describing has stored it. */
        comparer_set_specification(k, e, own_digest, NULL, 0);
        e->settings = survey_settings(r);
        e->described_by = k->config->self;
    }
    if (!is_to_be_compared(k, e, r)) {
        rest(k, e, r);
        return;
    }
    ask_if_due(k, e, r);
    if (uv_now(k->config->loop) >= e->due_ms)
        queue_comparison(k, e, r);
}

void comparer_end_pass(struct comparer *k)
{
    struct compared *e, *next;

    HASH_ITER(hh, k->resources, e, next)
    {
        if (e->pass == k->pass || !survey_queue_remove(k->queue, &e->job))
            continue;
        comparer_want_ask(k, e, false);
        replace_findings(k, e, (struct file_findings){0});
        drop_unstored(k, e);
        survey_queue_prune(k->queue);
        /* NOLINTNEXTLINE(clang-analyzer-*): it does not follow uthash's links. */
        HASH_DEL(k->resources, e);
        free(e->why_none);
        free(e);
    }
    k->pass++;
}

void comparer_run(struct comparer *k)
{
    comparer_ask_owners(k);
    survey_queue_run(k->queue);
}

bool comparer_tick(struct comparer *k)
{
    comparer_run(k);
    bool changed = k->changed;

    k->changed = false;
    return changed;
}

void comparer_add_findings(const struct comparer *k, struct file_findings *to)
{
    for (const struct compared *e = k->resources; e != NULL; e = e->hh.next)
        for (unsigned i = 0; i < e->findings.count; i++)
            if (e->findings.items[i].is_confirmed)
                file_findings_add(to, &e->findings.items[i]);
}

/* ----------------------------------------------------------------- on request */

bool comparer_is_complete(const struct comparer *k, uint64_t resource)
{
    const struct compared *e = comparer_find(k, resource);

    return e != NULL && e->is_complete;
}

void comparer_recheck(struct comparer *k, uint64_t resource)
{
    struct compared *e = comparer_find(k, resource);

    if (e != NULL && e->findings.count > 0)
        e->due_ms = 0;
}

bool comparer_refresh(struct comparer *k, const struct resource *r)
{
    if (k->closing || !node_could_take_over(k, r))
        return false;
    struct compared *e = find_or_add(k, r->id);

    follow_settings(k, e, r);
    e->wanted_until_ms = uv_now(k->config->loop) + WANTED_MS;
    e->is_refreshing = true;
    ask_afresh(k, e);
    return true;
}

const struct file_findings *comparer_refreshed_findings(const struct comparer *k, uint64_t resource)
{
    static const struct file_findings none;
    const struct compared *e = comparer_find(k, resource);

    if (e == NULL)
        return &none;
    return e->is_refreshing ? NULL : &e->findings;
}

struct comparer *comparer_new(const struct standby_config *config,
                              const struct comparer_hooks *hooks)
{
    struct comparer *k = xcalloc(1, sizeof *k);

    k->config = config;
    k->hooks = *hooks;
    k->queue = survey_queue_new(config, &plan, k);
    return k;
}

void comparer_close(struct comparer *k)
{
    k->closing = true;
    survey_queue_close(k->queue);
}

void comparer_free(struct comparer *k)
{
    k->pass++;
    comparer_end_pass(k);
    survey_queue_free(k->queue);
    free(k);
}
