#include "node/status/warnings/attention.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/format/duration.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "node/status/warnings/attention_private.h"

static const struct attention_kind_info kinds[ATTENTION_KIND_COUNT] = {
#define KIND(id, name, severity, object, ...) \
    {name, SEVERITY_##severity, OBJECT_##object, __VA_ARGS__},
#include "node/status/warnings/attention_kinds.def"
#undef KIND
};

const struct attention_kind_info *attention_kind_info(enum attention_kind kind)
{
    assert(kind < ATTENTION_KIND_COUNT);
    return &kinds[kind];
}

bool attention_kind_has(enum attention_kind kind, enum attention_trait trait)
{
    return (attention_kind_info(kind)->traits & trait) != 0;
}

bool attention_stops_roll(enum attention_kind kind, enum severity severity)
{
    return !attention_kind_has(kind, TRAIT_NEVER_STOPS_ROLL) &&
           (severity == SEVERITY_CRITICAL || attention_kind_has(kind, TRAIT_STOPS_ROLL));
}

const char *attention_trait_name(enum attention_trait trait)
{
    switch (trait) {
    case TRAIT_FIRST_HAND:
        return "first-hand";
    case TRAIT_REPEATS_OBJECT:
        return "repeats-object";
    case TRAIT_START_PROBLEM:
        return "start-problem";
    case TRAIT_OUTAGE:
        return "outage";
    case TRAIT_PAUSED_NODE:
        return "paused-node";
    case TRAIT_UNMANAGED:
        return "unmanaged";
    case TRAIT_AWAITS_ADOPTION:
        return "awaits-adoption";
    case TRAIT_NOT_ALERTED:
        return "not-alerted";
    default:
        return NULL;
    }
}

const char *severity_name(enum severity s)
{
    static const char *const names[] = {
        [SEVERITY_CRITICAL] = "critical",
        [SEVERITY_WARNING] = "warning",
        [SEVERITY_NOTICE] = "notice",
    };

    return names[s];
}

struct attention_item *attention_add(const struct finder *f, enum attention_kind kind,
                                     const char *subject)
{
    const struct attention_kind_info *info = attention_kind_info(kind);
    struct attention *list = f->found;

    if (list->count == list->size) {
        list->size = 2 * list->size + 16;
        list->items = xrealloc(list->items, list->size * sizeof *list->items);
    }
    list->items[list->count] = (struct attention_item){
        .kind = kind,
        .key = subject == NULL ? info->name : arena_printf(f->a, "%s:%s", info->name, subject),
        .severity = info->severity};
    return &list->items[list->count++];
}

struct attention_item *attention_add_for_object(const struct finder *f, enum attention_kind kind,
                                                uint64_t id, const char *name)
{
    struct attention_item *item = attention_add(f, kind, arena_printf(f->a, "%" PRIu64, id));

    attention_names_add(&item->names, name);
    return item;
}

void attention_names_add(struct attention_names *names, const char *name)
{
    if (names->count < ATTENTION_NAMES_MAX)
        names->first[names->count] = name;
    names->count++;
}

const char *attention_format_names(const struct finder *f, const struct attention_names *names)
{
    const char *text = "";

    for (unsigned i = 0; i < names->count && i < ATTENTION_NAMES_MAX; i++)
        text = arena_printf(f->a, "%s%s%s", text, i == 0 ? "" : ", ", names->first[i]);
    if (names->count > ATTENTION_NAMES_MAX)
        text = arena_printf(f->a, "%s and %u more", text, names->count - ATTENTION_NAMES_MAX);
    return text;
}

const char *attention_format_time_since(const struct finder *f, uint64_t since_ms)
{
    uint64_t now_ms = f->facts->now_ms;

    return text_duration(f->a, now_ms > since_ms ? now_ms - since_ms : 0);
}

const char *attention_format_time_until(const struct finder *f, uint64_t until_ms)
{
    uint64_t now_ms = f->facts->now_ms;

    return text_duration(f->a, until_ms > now_ms ? until_ms - now_ms : 0);
}

static int compare_health_warnings(const void *first, const void *second)
{
    const struct attention_item *a = first, *b = second;

    if (a->severity != b->severity)
        return a->severity < b->severity ? -1 : 1;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->since_ms != b->since_ms)
        return a->since_ms < b->since_ms ? -1 : 1;
    return strcmp(a->key, b->key);
}

/* Fill the name of the item's first object into the remedy of its row. */
static const char *format_remedy(const struct finder *f, const struct attention_item *item)
{
    const char *text = attention_kind_info(item->kind)->remedy, *done = "", *at;

    if (text == NULL)
        return NULL;
    for (; (at = strchr(text, '@')) != NULL; text = at + 1)
        done = arena_printf(f->a, "%s%.*s%s", done, (int)(at - text), text,
                            shell_operand(item->names.first[0]).text);
    return arena_printf(f->a, "%s%s", done, text);
}

void attention_collect_warnings(const struct attention_facts *facts, struct attention *ret)
{
    struct finder f = {.facts = facts, .found = ret, .a = &ret->arena};

    *ret = (struct attention){0};
    f.streaks = crash_loops_find(facts->cluster, f.a);
    attention_check_cluster(&f);
    attention_check_pair(&f);
    attention_check_nodes(&f);
    attention_check_networks(&f);
    attention_check_groups(&f);
    attention_check_disks(&f);
    attention_check_data(&f);
    attention_check_unmanaged_services(&f);
    attention_check_boot_stops(&f);
    attention_check_failover_targets(&f);
    attention_check_guests(&f);
    for (unsigned i = 0; i < ret->count; i++)
        if (ret->items[i].advice == NULL)
            ret->items[i].advice = format_remedy(&f, &ret->items[i]);
    /* Without quorum, keep all health warnings, or alerting would report them as fixed. But drop
     * their texts about automatic recovery, which needs quorum. */
    for (unsigned i = 0; !facts->quorum && i < ret->count; i++) {
        if (ret->items[i].kind != ATTENTION_NO_QUORUM)
            ret->items[i].does = NULL;
        if (!attention_kind_has(ret->items[i].kind, TRAIT_ADVICE_WITHOUT_QUORUM))
            ret->items[i].advice = NULL;
    }
    for (unsigned i = 0; i < ret->count; i++)
        attention_add_title_and_actions(&f, &ret->items[i]);
    if (ret->count > 1)
        qsort(ret->items, ret->count, sizeof *ret->items, compare_health_warnings);
}

void attention_release(struct attention *a)
{
    free(a->items);
    arena_release(&a->arena);
}
