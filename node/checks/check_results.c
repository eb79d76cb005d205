#include "node/checks/check_results.h"

#include <stdlib.h>

#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/groupmgr.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/standby_service.h"

static uint64_t hash_node_and_resource(const struct check_result *lack)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t mixed = (lack->resource * odd + lack->node) * odd;

    return (mixed ^ (mixed >> 32)) * odd;
}

struct check_result *check_results_add(struct check_results *l, uint32_t node, uint64_t resource,
                                       const char *text)
{
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 8;
        l->items = xrealloc(l->items, l->capacity * sizeof *l->items);
    }
    l->items[l->count] =
        (struct check_result){.node = node, .resource = resource, .text = xstrdup(text)};
    l->digest += hash_node_and_resource(&l->items[l->count]);
    return &l->items[l->count++];
}

void check_results_add_all(struct check_results *l, const struct check_results *from)
{
    for (unsigned i = 0; from != NULL && i < from->count; i++)
        check_results_add(l, from->items[i].node, from->items[i].resource, from->items[i].text);
}

static int compare_by_node_and_resource(const void *first, const void *second)
{
    const struct check_result *a = first, *b = second;

    if (a->node != b->node)
        return a->node < b->node ? -1 : 1;
    return (a->resource > b->resource) - (a->resource < b->resource);
}

void check_results_sort(struct check_results *l)
{
    if (l->count > 1)
        qsort(l->items, l->count, sizeof *l->items, compare_by_node_and_resource);
}

void check_results_drop_node(struct check_results *l, uint32_t node)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < l->count; i++) {
        if (l->items[i].node != node) {
            l->items[kept++] = l->items[i];
            continue;
        }
        l->digest -= hash_node_and_resource(&l->items[i]);
        free(l->items[i].text);
    }
    l->count = kept;
}

const struct check_result *check_results_find(const struct check_results *l, uint32_t node,
                                              uint64_t resource)
{
    const struct check_result key = {.node = node, .resource = resource};

    if (l == NULL || l->count == 0)
        return NULL;
    return bsearch(&key, l->items, l->count, sizeof key, compare_by_node_and_resource);
}

const char *check_results_find_text(const struct check_results *l, uint32_t node, uint64_t resource)
{
    const struct check_result *found = check_results_find(l, node, resource);

    return found != NULL ? found->text : NULL;
}

bool lack_is_about_image(const char *text)
{
    return text_starts_with(text, LACK_PULLS) || text_starts_with(text, STANDBY_OTHER_IMAGE);
}

bool lack_is_about_usability(const char *text)
{
    return text_starts_with(text, STANDBY_NOT_USABLE);
}

bool lack_is_about_running_guest(const char *text)
{
    return text_starts_with(text, LACK_RUNNING_GUEST);
}

bool lack_may_allow_start(const char *text)
{
    return text_starts_with(text, LACK_UNLIKE_OWNER) || lack_is_about_image(text) ||
           lack_is_about_usability(text) || lack_is_about_running_guest(text);
}

void check_results_release(struct check_results *l)
{
    for (unsigned i = 0; i < l->count; i++)
        free(l->items[i].text);
    free(l->items);
    *l = (struct check_results){0};
}

static void add_refused_starts(struct check_results *l, const struct check_results *checked,
                               const struct resource *r)
{
    for (unsigned i = 0; i < r->refused_count; i++)
        if (checked == NULL || check_results_find_text(checked, r->refused[i], r->id) == NULL)
            check_results_add(l, r->refused[i], r->id,
                              "the resource's last start on that node was refused");
}

struct check_results check_results_with_refused_starts(const struct check_results *checked,
                                                       const struct cluster *c)
{
    struct check_results all = {0};

    check_results_add_all(&all, checked);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            add_refused_starts(&all, checked, g->resources[i]);
    check_results_sort(&all);
    return all;
}

enum { SENT_TEXT_BYTES_MAX = 1000 };

unsigned check_results_write(const struct check_results *l, uint32_t node, const char *key,
                             struct sink *s)
{
    unsigned count = 0;

    sink_kv_array_begin(s, key);
    for (unsigned i = 0; i < l->count && count < CHECK_RESULTS_SENT_MAX; i++) {
        if (l->items[i].node != node)
            continue;
        count++;
        sink_map(s, 2);
        sink_kv_uint(s, "resource", l->items[i].resource);
        sink_kv_str(s, "text", l->items[i].text);
    }
    sink_end(s);
    return count;
}

void check_results_read(struct check_results *l, uint32_t node, const char *key,
                        const struct value *map)
{
    const struct value *list = value_get_array(map, key);
    const char *text;

    for (uint32_t i = 0; list != NULL && i < list->len && i < CHECK_RESULTS_SENT_MAX; i++)
        if (value_get_str(&list->items[i], "text", SENT_TEXT_BYTES_MAX, &text))
            check_results_add(l, node, value_number(&list->items[i], "resource"), text);
    check_results_sort(l);
}
