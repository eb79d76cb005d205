#include "node/checks/check_record.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/memory.h"

/* This node's results of one check of one resource. */
struct entry {
    uint64_t resource;
    struct check_results results, latest_faults;
    UT_hash_handle hh;
};

struct check_record {
    uint32_t self;
    struct entry *own[CHECK_COUNT]; /* Hash tables, keyed by resource. */
    struct check_results shared[CHECK_COUNT], defects;
    bool is_outdated[CHECK_COUNT], has_outdated_defects; /* `own` has changed since then. */
    bool has_news;
};

static const struct check_results no_results;

struct check_record *check_record_new(uint32_t self)
{
    struct check_record *rec = xcalloc(1, sizeof *rec);

    rec->self = self;
    return rec;
}

static void delete_entry(struct check_record *rec, enum check_id check, struct entry *e)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
    HASH_DEL(rec->own[check], e);
    check_results_release(&e->results);
    check_results_release(&e->latest_faults);
    free(e);
}

void check_record_free(struct check_record *rec)
{
    if (rec == nullptr)
        return;
    for (enum check_id check = 0; check < CHECK_COUNT; check++) {
        while (rec->own[check] != nullptr)
            delete_entry(rec, check, rec->own[check]);
        check_results_release(&rec->shared[check]);
    }
    check_results_release(&rec->defects);
    free(rec);
}

/* -------------------------------------------------------------------- reading */

const struct check_results *check_record_list(const struct check_record *rec, enum check_id check)
{
    return rec != nullptr ? &rec->shared[check] : &no_results;
}

const struct check_results *check_record_defects(const struct check_record *rec)
{
    return rec != nullptr ? &rec->defects : &no_results;
}

uint64_t check_record_time_ms(const struct check_record *rec, uint32_t node, enum check_id check)
{
    const struct check_result *whole = check_results_find(check_record_list(rec, check), node, 0);

    return whole != nullptr && whole->kind == RESULT_PASSED ? whole->checked_ms : 0;
}

static struct entry *find_entry(const struct check_record *rec, enum check_id check,
                                uint64_t resource)
{
    struct entry *e = nullptr;

    if (rec != nullptr)
        HASH_FIND(hh, rec->own[check], &resource, sizeof resource, e);
    return e;
}

const struct check_results *check_record_own(const struct check_record *rec, enum check_id check,
                                             uint64_t resource)
{
    const struct entry *e = find_entry(rec, check, resource);

    return e != nullptr ? &e->results : &no_results;
}

const struct check_results *check_record_latest(const struct check_record *rec, enum check_id check,
                                                uint64_t resource)
{
    const struct entry *e = find_entry(rec, check, resource);

    return e != nullptr ? &e->latest_faults : &no_results;
}

enum start_verdict check_record_verdict(const struct check_record *rec, uint64_t resource)
{
    enum start_verdict verdict = VERDICT_FIT;

    for (enum check_id check = CHECK_PREREQUISITES; check < CHECK_COUNT; check++) {
        const struct check_results *own = check_record_own(rec, check, resource);

        RESULTS_EACH (result, own) {
            if (result->kind == RESULT_NO_MOUNT)
                return VERDICT_NO_STORAGE;
            if (result_spoils_takeover(result->kind) && result->kind != RESULT_GUEST_MEMORY)
                verdict = VERDICT_DEFECT;
        }
    }
    return verdict;
}

/* --------------------------------------------------------------- confirmation */

/* Get the fault in `l` that is about the same thing as `fault`. A text may have changing numbers,
 * so it only tells apart the several defects of a resource that have no path. */
static const struct check_result *find_same(const struct check_results *l,
                                            const struct check_result *fault)
{
    bool needs_text = result_is_defect(fault->kind) && fault->path[0] == '\0';

    RESULTS_EACH (other, l)
        if (other->resource == fault->resource && other->kind == fault->kind &&
            strcmp(other->path, fault->path) == 0 &&
            (!needs_text || strcmp(other->text, fault->text) == 0))
            return other;
    return nullptr;
}

/* A text may cover several files, of which one is just being edited on all nodes. So a new text
 * needs a second look, too. Returns whether `fault` counts as it is. */
static bool count_look(struct check_result *fault, const struct entry *last, unsigned needed,
                       bool is_second_look)
{
    const struct check_result *before = find_same(&last->latest_faults, fault);

    if (before == nullptr || needed == 0)
        return needed == 0;
    fault->looks = (uint8_t)MIN(before->looks + is_second_look, (int)needed);
    fault->has_new_text =
        before->has_new_text ? !is_second_look : strcmp(before->text, fault->text) != 0;
    return fault->looks == needed && !fault->has_new_text;
}

/* Fill `next` with what counts of `found`. While a fault is in doubt, the check has not passed, so
 * its earlier result stays. Returns whether that is so. */
static bool confirm(const struct check_results *found, const struct entry *last, unsigned needed,
                    bool is_second_look, struct entry *next)
{
    bool is_in_doubt = false;

    RESULTS_EACH (result, found) {
        if (!result_is_fault(result->kind))
            continue;
        struct check_result *fault = check_results_append(&next->latest_faults, result);
        bool counts = count_look(fault, last, needed, is_second_look);
        const struct check_result *counted = counts ? fault : find_same(&last->results, fault);

        if (counted != nullptr)
            check_results_append(&next->results, counted);
        is_in_doubt |= !counts;
    }
    RESULTS_EACH (result, found)
        if (result->kind == RESULT_FACT || (!result_is_fault(result->kind) && !is_in_doubt))
            check_results_append(&next->results, result);
    RESULTS_EACH (result, &last->results)
        if (is_in_doubt && result->kind != RESULT_FACT && !result_is_fault(result->kind))
            check_results_append(&next->results, result);
    check_results_sort(&next->results);
    return is_in_doubt;
}

/* -------------------------------------------------------------------- sharing */

static void replace_own(struct check_record *rec, struct check_results *shared,
                        struct check_results *own)
{
    check_results_drop_node(shared, rec->self);
    check_results_add_all(shared, own);
    check_results_sort(shared);
    check_results_release(own);
}

/* The result about the check as a whole comes first, and is shared beyond the limit. */
static void share_results(struct check_record *rec, enum check_id check)
{
    struct check_results own = {};
    unsigned count = 0;

    for (const struct entry *e = rec->own[check]; e != nullptr; e = e->hh.next)
        RESULTS_EACH (result, &e->results)
            if (!result_is_defect(result->kind) &&
                (result->resource == 0 || count++ < check_table[check].sent_max))
                check_results_append(&own, result);
    replace_own(rec, &rec->shared[check], &own);
    rec->is_outdated[check] = false;
}

static int compare_by_kind_and_rank(const void *first, const void *second)
{
    const struct check_result *a = first, *b = second;

    if (a->kind != b->kind || a->rank != b->rank)
        return a->kind != b->kind ? a->kind - b->kind : (int)a->rank - (int)b->rank;
    return (a->resource > b->resource) - (a->resource < b->resource);
}

/* Every resource keeps its first defect of a kind before any keeps a second. */
static void share_defects(struct check_record *rec)
{
    [[gnu::cleanup(check_results_release)]] struct check_results all = {};
    struct check_results own = {};
    unsigned counts[RESULT_KIND_COUNT] = {};

    for (enum check_id check = 0; check < CHECK_COUNT; check++)
        for (const struct entry *e = rec->own[check]; e != nullptr; e = e->hh.next)
            RESULTS_EACH (result, &e->results)
                if (result_is_defect(result->kind))
                    check_results_append(&all, result);
    if (all.count > 1)
        qsort(all.items, all.count, sizeof *all.items, compare_by_kind_and_rank);
    RESULTS_EACH (defect, &all) {
        if (counts[defect->kind]++ < DEFECTS_OF_KIND_MAX)
            check_results_append(&own, defect);
        else
            own.items[own.count - 1].omitted++;
    }
    replace_own(rec, &rec->defects, &own);
    rec->has_outdated_defects = false;
}

bool check_record_publish(struct check_record *rec)
{
    bool has_news = rec->has_news;

    for (enum check_id check = 0; check < CHECK_COUNT; check++)
        if (rec->is_outdated[check])
            share_results(rec, check);
    if (rec->has_outdated_defects)
        share_defects(rec);
    rec->has_news = false;
    return has_news;
}

bool check_record_write(const struct check_record *rec, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_array(s, "lacks", 0); /* Without this, a node of 0.5.0 ignores the message. */
    bool has_faults = check_results_write(&rec->defects, rec->self, "defects", s) > 0;

    for (enum check_id check = 0; check < CHECK_COUNT; check++)
        if (check_table[check].sent_max > 0)
            check_results_write(&rec->shared[check], rec->self, check_table[check].name, s);
    sink_end(s);
    return has_faults || check_record_own(rec, CHECK_UNMANAGED, 0)->count > 0;
}

void check_record_read(struct check_record *rec, uint32_t node, const struct value *message)
{
    check_results_drop_node(&rec->defects, node);
    check_results_read(&rec->defects, node, "defects", message);
    for (enum check_id check = 0; check < CHECK_COUNT; check++) {
        if (check_table[check].sent_max == 0 ||
            (message == nullptr && check_table[check].is_lasting))
            continue;
        check_results_drop_node(&rec->shared[check], node);
        check_results_read(&rec->shared[check], node, check_table[check].name, message);
    }
}

/* -------------------------------------------------------------------- writing */

static void note_change(struct check_record *rec, enum check_id check,
                        const struct check_results *before, const struct check_results *after)
{
    if (check_results_equal(before, after))
        return;
    bool has_defects = check_table[check].scope == SCOPE_RESOURCE &&
                       (check_results_first_fault(before) != nullptr ||
                        check_results_first_fault(after) != nullptr);

    rec->is_outdated[check] |= check_table[check].sent_max > 0;
    rec->has_outdated_defects |= has_defects;
    rec->has_news |= has_defects || check_table[check].sent_max > 0;
}

bool check_record_put(struct check_record *rec, enum check_id check, uint64_t resource,
                      const struct check_results *found, bool is_second_look)
{
    [[gnu::cleanup(check_results_release)]] struct check_results stamped = {};
    struct entry *e = find_entry(rec, check, resource), next = {};
    enum check_id maker = check_table[check].made_by != 0 ? check_table[check].made_by : check;

    if (rec == nullptr || (e == nullptr && (found == nullptr || found->count == 0)))
        return false;
    if (e == nullptr) {
        e = xmalloc(sizeof *e);
        *e = (struct entry){.resource = resource};
        HASH_ADD(hh, rec->own[check], resource, sizeof resource, e);
    }
    check_results_add_all(&stamped, found);
    for (unsigned i = 0; i < stamped.count; i++) {
        struct check_result *result = &stamped.items[i];

        result->node = rec->self;
        result->resource = resource != 0 ? resource : result->resource;
        result->check = check == CHECK_RESOURCES ? result->check : check;
        result->checked_ms = result->checked_ms != 0 ? result->checked_ms : clock_boot_ms();
    }
    bool is_in_doubt =
        confirm(&stamped, e, check_table[maker].confirmations, is_second_look, &next);

    note_change(rec, check, &e->results, &next.results);
    check_results_release(&e->results);
    check_results_release(&e->latest_faults);
    e->results = next.results;
    e->latest_faults = next.latest_faults;
    if (stamped.count == 0)
        delete_entry(rec, check, e);
    if (check_table[check].scope == SCOPE_NODE && check_table[check].sent_max > 0)
        share_results(rec, check);
    return is_in_doubt;
}

void check_record_note(struct check_record *rec, enum check_id check, uint64_t resource,
                       enum result_kind kind, const char *text)
{
    struct check_result one = {.kind = kind, .text = text};

    check_record_put(rec, check, resource, &(struct check_results){&one, 1, 1}, false);
}
