#include "node/checks/files/file_findings.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "resources/os/foreign_text.h"

static const char *const kind_names[FILE_FINDING_KIND_COUNT] = {
    [FILE_FINDING_UNFIT] = "unfit",
    [FILE_FINDING_DIFFERS] = "differs",
    [FILE_FINDING_STAYS_BEHIND] = "stays-behind",
};

struct file_finding *file_findings_add(struct file_findings *l, const struct file_finding *f)
{
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 2;
        l->items = xrealloc(l->items, l->capacity * sizeof *l->items);
    }
    struct file_finding *copy = &l->items[l->count++];

    *copy = *f;
    copy->path = xstrdup(f->path);
    copy->text = xstrdup(f->text);
    copy->new_text = NULL;
    return copy;
}

static void release_finding(struct file_finding *f)
{
    free(f->path);
    free(f->text);
    free(f->new_text);
}

void file_findings_drop_node(struct file_findings *l, uint32_t node)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < l->count; i++) {
        if (l->items[i].node == node)
            release_finding(&l->items[i]);
        else
            l->items[kept++] = l->items[i];
    }
    l->count = kept;
}

void file_findings_release(struct file_findings *l)
{
    for (unsigned i = 0; i < l->count; i++)
        release_finding(&l->items[i]);
    free(l->items);
    *l = (struct file_findings){0};
}

/* Get the finding of `l` that is about the same thing as `f`. A text may have changing numbers. */
static const struct file_finding *find_same(const struct file_findings *l,
                                            const struct file_finding *f)
{
    for (unsigned i = 0; i < l->count; i++) {
        const struct file_finding *other = &l->items[i];

        if (other->node == f->node && other->resource == f->resource && other->kind == f->kind &&
            strcmp(other->path, f->path) == 0 &&
            (f->path[0] != '\0' || strcmp(other->text, f->text) == 0))
            return other;
    }
    return NULL;
}

bool file_findings_confirm(struct file_findings *fresh, const struct file_findings *last,
                           bool is_second_look)
{
    bool has_unconfirmed = false;

    for (unsigned i = 0; i < fresh->count; i++) {
        struct file_finding *f = &fresh->items[i];
        const struct file_finding *before = find_same(last, f);

        if (before != NULL && strcmp(before->text, f->text) != 0 &&
            !(is_second_look && before->new_text != NULL)) {
            free(f->new_text);
            f->new_text = f->text;
            f->text = xstrdup(before->text);
        }
        f->is_confirmed =
            before != NULL && (before->is_confirmed || (is_second_look && f->new_text == NULL));
        has_unconfirmed |= !f->is_confirmed || f->new_text != NULL;
    }
    return has_unconfirmed;
}

static const struct file_finding *next_confirmed(const struct file_findings *l, unsigned *at)
{
    while (*at < l->count)
        if (l->items[(*at)++].is_confirmed)
            return &l->items[*at - 1];
    return NULL;
}

bool file_findings_confirmed_equal(const struct file_findings *a, const struct file_findings *b)
{
    for (unsigned i = 0, k = 0;;) {
        const struct file_finding *first = next_confirmed(a, &i), *second = next_confirmed(b, &k);

        if (first == NULL || second == NULL)
            return first == second;
        if (first->kind != second->kind || strcmp(first->text, second->text) != 0)
            return false;
    }
}

static bool text_has_word(const char *text, const char *word)
{
    size_t len = strlen(word);

    for (const char *at = text; (at = strstr(at, word)) != NULL; at++)
        if ((at == text || at[-1] == ' ') && strchr(" ,:;", at[len]) != NULL)
            return true;
    return false;
}

/* A unit is named without its directory. A name without a dot could as well be that of a user. */
bool file_finding_is_named_in(const struct file_finding *f, const char *text)
{
    const char *name = strrchr(f->path, '/');

    if (text == NULL || name == NULL)
        return text != NULL && strcmp(text, f->text) == 0;
    return text_has_word(text, f->path) ||
           (strchr(name, '.') != NULL && text_has_word(text, name + 1));
}

const char *file_finding_acceptance(const struct file_finding *f, struct arena *a)
{
    /* The command takes a comma for the end of an item. */
    return arena_printf(a, "%s+=%s", f->kind == FILE_FINDING_UNFIT ? "MayBeMissing" : "MayDiffer",
                        strchr(f->path, ',') == NULL ? shell_path(f->path).text : "DIRECTORY");
}

static int compare_by_kind_and_rank(const void *first, const void *second)
{
    const struct file_finding *a = first, *b = second;

    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    return (a->resource > b->resource) - (a->resource < b->resource);
}

void file_findings_limit(struct file_findings *l)
{
    unsigned kept = 0, counts[FILE_FINDING_KIND_COUNT] = {0};

    if (l->count > 1)
        qsort(l->items, l->count, sizeof *l->items, compare_by_kind_and_rank);
    for (unsigned i = 0; i < l->count; i++) {
        if (counts[l->items[i].kind]++ < FILE_FINDINGS_PER_NODE_MAX) {
            l->items[kept++] = l->items[i];
            continue;
        }
        l->items[kept - 1].omitted++;
        release_finding(&l->items[i]);
    }
    l->count = kept;
}

static bool parse_kind(const struct value *item, enum file_finding_kind *ret)
{
    for (enum file_finding_kind kind = 0; kind < FILE_FINDING_KIND_COUNT; kind++) {
        if (value_is_str(value_get(item, "kind"), kind_names[kind])) {
            *ret = kind;
            return true;
        }
    }
    return false;
}

static enum coverage_topic parse_topic(const struct value *item)
{
    for (enum coverage_topic topic = COVERAGE_WRITES; topic <= COVERAGE_PORTS; topic++)
        if (value_is_str(value_get(item, "topic"), coverage_topic_name(topic)))
            return topic;
    return COVERAGE_FILES;
}

/* A service chooses the names of its files, so they may have control characters. A path that had to
 * be changed is dropped: a command that accepts it would name another file. */
static void add_with_safe_texts(struct file_findings *l, struct file_finding f,
                                const struct value *item)
{
    const char *path = value_text_or(item, "path", FILE_FINDING_BYTES_MAX, "");

    f.path = xstrdup(path);
    f.text = xstrndup(value_text(item, "text"),
                      strnlen(value_text(item, "text"), FILE_FINDING_BYTES_MAX));
    foreign_text_sanitize(f.path, strlen(f.path) + 1);
    foreign_text_sanitize(f.text, strlen(f.text) + 1);
    if (path[0] != '/' || strcmp(f.path, path) != 0)
        f.path[0] = '\0';
    file_findings_add(l, &f);
    release_finding(&f);
}

struct file_findings file_findings_from_survey(const struct value *result, uint32_t node,
                                               unsigned per_kind_max)
{
    struct file_finding f = {.node = node, .resource = value_number(result, "id")};
    unsigned counts[FILE_FINDING_KIND_COUNT] = {0};
    struct file_findings l = {0};

    VALUE_EACH (item, value_get(result, "findings")) {
        if (!parse_kind(item, &f.kind) || counts[f.kind] == per_kind_max)
            continue;
        f.rank = counts[f.kind]++;
        f.topic = parse_topic(item);
        add_with_safe_texts(&l, f, item);
    }
    return l;
}

void file_findings_write(const struct file_findings *l, uint32_t node, struct sink *s)
{
    sink_kv_array_begin(s, "findings");
    for (unsigned i = 0; i < l->count; i++) {
        const struct file_finding *f = &l->items[i];

        if (f->node != node)
            continue;
        sink_map(s, 6);
        sink_kv_uint(s, "resource", f->resource);
        sink_kv_str(s, "kind", kind_names[f->kind]);
        sink_kv_uint(s, "rank", f->rank);
        sink_kv_uint(s, "omitted", f->omitted);
        sink_kv_str(s, "path", f->path);
        sink_kv_str(s, "text", f->text);
    }
    sink_end(s);
}

void file_findings_read(struct file_findings *l, uint32_t node, const struct value *map)
{
    struct file_finding f = {.node = node, .is_confirmed = true};
    unsigned counts[FILE_FINDING_KIND_COUNT] = {0};

    VALUE_EACH (item, value_get(map, "findings")) {
        if (!parse_kind(item, &f.kind) || counts[f.kind]++ >= FILE_FINDINGS_PER_NODE_MAX)
            continue;
        f.resource = value_number(item, "resource");
        f.rank = (unsigned)MIN(value_number(item, "rank"), FILE_FINDINGS_PER_RESOURCE_MAX);
        f.omitted = (unsigned)MIN(value_number(item, "omitted"), INT32_MAX);
        add_with_safe_texts(l, f, item);
    }
}
