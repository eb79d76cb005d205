#include "node/checks/check_results.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "resources/os/foreign_text.h"

enum { READ_RESULTS_MAX = 2048, READ_TEXT_BYTES_MAX = 4096 };

const char *result_outcome_name(enum result_kind kind)
{
    switch (kind) {
    case RESULT_NOT_NEEDED:
        return "not-needed";
    case RESULT_NOT_POSSIBLE:
        return "not-possible";
    case RESULT_PENDING:
        return "pending";
    case RESULT_NOT_SAME:
    case RESULT_DIFFERS:
        return "differs";
    default:
        return result_is_fault(kind) ? "fault" : "passed";
    }
}

static const char *or_empty(const char *text)
{
    return text != nullptr ? text : "";
}

/* The three texts share one allocation, which begins with `text`. */
struct check_result *check_results_append(struct check_results *l,
                                          const struct check_result *result)
{
    struct check_result copy = *result;
    const char *text = or_empty(copy.text), *path = or_empty(copy.path);
    const char *remedy = or_empty(copy.remedy);
    char *at = xmalloc(strlen(text) + strlen(path) + strlen(remedy) + 3);

    copy.text = at;
    copy.path = at = stpcpy(at, text) + 1;
    copy.remedy = at = stpcpy(at, path) + 1;
    stpcpy(at, remedy);
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 1;
        l->items = xrealloc(l->items, l->capacity * sizeof *l->items);
    }
    l->items[l->count] = copy;
    return &l->items[l->count++];
}

static void release_result(const struct check_result *result)
{
    free((void *)(uintptr_t)result->text);
}

struct check_result *check_results_add(struct check_results *l, uint32_t node, uint64_t resource,
                                       const char *text)
{
    return check_results_append(
        l, &(struct check_result){.node = node, .resource = resource, .text = text});
}

void check_results_add_all(struct check_results *l, const struct check_results *from)
{
    for (unsigned i = 0; from != nullptr && i < from->count; i++)
        check_results_append(l, &from->items[i]);
}

static int compare_subjects(const void *first, const void *second)
{
    const struct check_result *a = first, *b = second;

    if (a->node != b->node)
        return a->node < b->node ? -1 : 1;
    return (a->resource > b->resource) - (a->resource < b->resource);
}

static int compare_results(const void *first, const void *second)
{
    const struct check_result *a = first, *b = second;
    int order = compare_subjects(a, b);

    order = order != 0 ? order : a->kind - b->kind;
    order = order != 0 ? order : (int)a->rank - (int)b->rank;
    return order != 0 ? order : a->check - b->check;
}

void check_results_sort(struct check_results *l)
{
    if (l->count > 1)
        qsort(l->items, l->count, sizeof *l->items, compare_results);
}

void check_results_drop_node(struct check_results *l, uint32_t node)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < l->count; i++) {
        if (l->items[i].node == node)
            release_result(&l->items[i]);
        else
            l->items[kept++] = l->items[i];
    }
    l->count = kept;
}

void check_results_release(struct check_results *l)
{
    RESULTS_EACH (result, l)
        release_result(result);
    free(l->items);
    *l = (struct check_results){};
}

const struct check_result *check_results_find(const struct check_results *l, uint32_t node,
                                              uint64_t resource)
{
    const struct check_result key = {.node = node, .resource = resource};

    if (l == nullptr || l->count == 0)
        return nullptr;
    const struct check_result *found =
        bsearch(&key, l->items, l->count, sizeof key, compare_subjects);

    while (found != nullptr && found > l->items && compare_subjects(found - 1, &key) == 0)
        found--;
    return found;
}

const char *check_results_find_text(const struct check_results *l, uint32_t node, uint64_t resource)
{
    const struct check_result *found = check_results_find(l, node, resource);

    return found != nullptr ? found->text : nullptr;
}

const struct check_result *check_results_first_fault(const struct check_results *l)
{
    RESULTS_EACH (result, l)
        if (result_is_fault(result->kind))
            return result;
    return nullptr;
}

static bool result_equals(const struct check_result *a, const struct check_result *b)
{
    return a->resource == b->resource && a->kind == b->kind && a->check == b->check &&
           (a->value == b->value || result_is_fault(a->kind)) && a->omitted == b->omitted &&
           strcmp(a->text, b->text) == 0 && strcmp(a->remedy, b->remedy) == 0 &&
           memcmp(&a->prediction, &b->prediction, sizeof a->prediction) == 0;
}

bool check_results_equal(const struct check_results *a, const struct check_results *b)
{
    for (unsigned i = 0; a->count == b->count && i < a->count; i++)
        if (!result_equals(&a->items[i], &b->items[i]))
            return false;
    return a->count == b->count;
}

/* ---------------------------------------------------------------------- paths */

static bool text_has_word(const char *text, const char *word)
{
    size_t len = strlen(word);

    for (const char *at = text; (at = strstr(at, word)) != nullptr; at++)
        if ((at == text || at[-1] == ' ') && strchr(" ,:;", at[len]) != nullptr)
            return true;
    return false;
}

/* A unit is named without its directory. A name without a dot could as well be that of a user. */
bool check_result_is_named_in(const struct check_result *result, const char *text)
{
    const char *name = strrchr(result->path, '/');

    if (text == nullptr || name == nullptr)
        return text != nullptr && strcmp(text, result->text) == 0;
    return text_has_word(text, result->path) ||
           (strchr(name, '.') != nullptr && text_has_word(text, name + 1));
}

const char *check_result_acceptance(const struct check_result *result, struct arena *a)
{
    /* The command takes a comma for the end of an item. */
    bool has_comma = strchr(result->path, ',') != nullptr;

    return arena_printf(a, "%s+=%s",
                        result_spoils_takeover(result->kind) ? "MayBeMissing" : "MayDiffer",
                        has_comma ? "DIRECTORY" : shell_path(result->path).text);
}

/* ------------------------------------------------------------------- messages */

static void write_unless_zero(const char *key, uint64_t number, struct sink *s)
{
    if (number != 0)
        sink_kv_uint(s, key, number);
}

void check_result_write(const struct check_result *result, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_uint(s, "resource", result->resource);
    sink_kv_str(s, "text", or_empty(result->text));
    write_unless_zero("check", result->check, s);
    write_unless_zero("kind", result->kind, s);
    write_unless_zero("rank", result->rank, s);
    write_unless_zero("omitted", result->omitted, s);
    write_unless_zero("value", result->value, s);
    write_unless_zero("setting", result->prediction.setting, s);
    write_unless_zero("guard", result->prediction.guard, s);
    write_unless_zero("flags", result->prediction.flags, s);
    if (result->kind != RESULT_FACT)
        sink_kv_uint(s, "age_ms", clock_boot_ms() - result->checked_ms);
    if (result_is_defect(result->kind)) {
        sink_kv_str(s, "path", result->path);
        sink_kv_str(s, "remedy", result->remedy);
    }
    sink_end(s);
}

static unsigned read_below(const struct value *map, const char *key, unsigned end)
{
    return value_number(map, key) < end ? (unsigned)value_number(map, key) : 0;
}

struct check_result check_result_read(const struct value *map, uint32_t node)
{
    uint64_t now_ms = clock_boot_ms();

    return (struct check_result){
        .node = node,
        .check = (enum check_id)read_below(map, "check", CHECK_COUNT),
        .kind = (enum result_kind)read_below(map, "kind", RESULT_KIND_COUNT),
        .resource = value_number(map, "resource"),
        .rank = read_below(map, "rank", UINT16_MAX),
        .omitted = read_below(map, "omitted", INT32_MAX),
        .value = value_number(map, "value"),
        .checked_ms = now_ms - MIN(value_number(map, "age_ms"), now_ms - 1),
        .text = value_text_or(map, "text", READ_TEXT_BYTES_MAX, ""),
        .path = value_text_or(map, "path", READ_TEXT_BYTES_MAX, ""),
        .remedy = value_text_or(map, "remedy", READ_TEXT_BYTES_MAX, ""),
        .prediction = {read_below(map, "setting", DISK_FENCING_COUNT),
                       read_below(map, "guard", DISK_GUARD_COUNT),
                       (uint32_t)value_number(map, "flags")}};
}

static const char *sanitize(const char *text, struct arena *a)
{
    char *copy = arena_strdup(a, text);

    foreign_text_sanitize(copy, strlen(copy) + 1);
    return copy;
}

/* A path that had to be changed is dropped: a command that accepts it would name another file. */
void check_results_append_foreign(struct check_results *l, struct check_result result)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};

    if (result_is_fault(result.kind)) {
        result.text = sanitize(result.text, &a);
        result.remedy = sanitize(result.remedy, &a);
        if (result.path[0] != '/' || strcmp(sanitize(result.path, &a), result.path) != 0)
            result.path = "";
    }
    check_results_append(l, &result);
}

unsigned check_results_write(const struct check_results *l, uint32_t node, const char *key,
                             struct sink *s)
{
    unsigned count = 0;

    sink_kv_array_begin(s, key);
    RESULTS_EACH (result, l) {
        if (result->node != node)
            continue;
        check_result_write(result, s);
        count++;
    }
    sink_end(s);
    return count;
}

void check_results_read(struct check_results *l, uint32_t node, const char *key,
                        const struct value *map)
{
    const struct value *list = value_array_or_empty(map, key);

    for (uint32_t i = 0; i < list->len && i < READ_RESULTS_MAX; i++)
        check_results_append_foreign(l, check_result_read(&list->items[i], node));
    if (list->len > 0)
        check_results_sort(l);
}
