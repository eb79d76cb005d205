/* Keeps what happened to each group of an event summary (an "effect"), until it recovers. */
#include <stdlib.h>

#include "base/memory.h"
#include "node/replica/history/fold.h"

static struct track *find_group_tracking_entry(const struct story_log *stories, uint64_t group)
{
    struct track *t;

    HASH_FIND(hh, stories->tracks, &group, sizeof group, t);
    return t;
}

struct track *get_group_tracking_entry(struct story_log *stories, uint64_t group)
{
    struct track *t = find_group_tracking_entry(stories, group);

    if (t == NULL) {
        t = xcalloc(1, sizeof *t);
        t->group = group;
        HASH_ADD(hh, stories->tracks, group, sizeof t->group, t);
    }
    return t;
}

void delete_group_tracking_entry(struct story_log *stories, struct track *t)
{
    HASH_DEL(stories->tracks, t);
    free(t);
}

void free_group_tracking_entries(struct story_log *stories)
{
    struct track *t = stories->tracks;

    HASH_CLEAR(hh, stories->tracks);
    while (t != NULL) {
        struct track *next = t->hh.next;

        free(t);
        t = next;
    }
}

struct effect *get_unfinished_group_entry(const struct track *t)
{
    return t->last != NULL && t->last->open ? t->last : NULL;
}

static struct effect *add_affected_group_to_summary(const struct folding *f, struct story *s,
                                                    uint64_t group, const char *name,
                                                    uint32_t owner)
{
    struct effect *effect = arena_alloc(&s->arena, sizeof *effect);
    unsigned count = s->effect_count++;

    *effect = (struct effect){.story = s,
                              .group = group,
                              .name = arena_strdup(&s->arena, name),
                              .from = get_node_name_for_summary(f, s, owner),
                              .index = f->event->index,
                              .state = GROUP_PENDING,
                              .outcome = GROUP_PENDING};
    effect->to = effect->from;
    if ((count & (count - 1)) == 0) /* The array is full at each power of two: double it. */
        s->effects = xrealloc(s->effects, (count == 0 ? 1 : 2 * count) * sizeof *s->effects);
    s->effects[count] = effect;
    return effect;
}

struct effect *add_or_reopen_affected_group(const struct folding *f, struct story *s,
                                            struct track *t, const char *name, uint32_t owner)
{
    struct effect *before = t->last;

    if (before == NULL || before->story != s) {
        t->last = add_affected_group_to_summary(f, s, t->group, name, owner);
        if (before != NULL && before->open) {
            before->taken_over = true;
            t->last->earlier = before;
        }
    }
    t->last->open = true;
    return t->last;
}

void set_owner_of_affected_group(struct effect *effect, const char *node)
{
    struct hops *hops = effect->hops;
    const char *former = effect->to;

    effect->to = node;
    if (node == former || (hops == NULL && former == effect->from))
        return;
    if (hops == NULL) {
        hops = effect->hops = arena_alloc(&effect->story->arena, sizeof *hops);
        *hops = (struct hops){0};
    }
    if (hops->count == HOPS_MAX) {
        memmove(hops->nodes, hops->nodes + 1, --hops->count * sizeof *hops->nodes);
        hops->has_earlier = true;
    }
    hops->nodes[hops->count++] = former;
}

/* Before a drain fails, it emits an event with the reason for each group that stays behind. */
void add_undrained_groups_to_summary(const struct folding *f, struct story *s)
{
    const struct event *e = f->event;

    for (const struct track *t = f->story_log->tracks; t != NULL; t = t->hh.next) {
        const struct group *g = cluster_group(f->cluster, t->group);

        if (g == NULL || t->owner != e->node || t->noted_index != e->index)
            continue;
        add_name_to_summary_list(s, &s->names, g->name);
        /* The groups of a stopping node are added to the summary later, when it goes down. */
        if (s->kind != STORY_PAUSE || (t->last != NULL && t->last->story == s))
            continue;
        struct effect *effect = add_affected_group_to_summary(f, s, g->id, g->name, e->node);
        effect->left_behind = true;
        effect->setback = t->noted;
    }
}

/* Close a group's entry in an event summary. Returns its open entry in an older one, or NULL. */
static struct effect *finish_affected_group_entry(struct effect *effect)
{
    struct effect *earlier = effect->earlier;

    effect->open = false;
    effect->left_ms = 0;
    effect->earlier = NULL;
    return earlier;
}

void story_log_set_downtime_callback(struct story_log *stories, story_log_return on_return,
                                     void *data)
{
    stories->on_return = on_return;
    stories->on_return_data = data;
}

/* Several event summaries may share one downtime of a group. Count it once, for the first. */
void report_group_downtime(const struct story_log *stories, const struct track *t, uint64_t now_ms)
{
    const struct effect *first = NULL;

    for (const struct effect *effect = t->last; effect != NULL; effect = effect->earlier)
        if (effect->left_ms != 0 && (first == NULL || effect->left_ms <= first->left_ms))
            first = effect;
    if (stories->on_return != NULL && first != NULL && now_ms >= first->left_ms)
        stories->on_return(first->story->kind, now_ms - first->left_ms, stories->on_return_data);
}

void finish_group_in_all_summaries(struct track *t, enum group_state outcome, uint64_t now_ms)
{
    t->settled_ms = now_ms;
    for (struct effect *effect = t->last; effect != NULL;
         effect = finish_affected_group_entry(effect)) {
        effect->outcome = outcome;
        if (effect->left_ms != 0 && now_ms > effect->left_ms)
            effect->away_ms += now_ms - effect->left_ms;
    }
}

void mark_open_group_outcomes_unknown(struct story_log *stories)
{
    for (struct track *t = stories->tracks; t != NULL; t = t->hh.next)
        for (struct effect *effect = t->last; effect != NULL && effect->open;
             effect = finish_affected_group_entry(effect))
            effect->unknown = effect->story->incomplete = true;
    free_group_tracking_entries(stories);
}

void unlink_summary_from_groups(struct story_log *stories, const struct story *s)
{
    for (unsigned i = 0; i < s->effect_count; i++) {
        struct track *t = find_group_tracking_entry(stories, s->effects[i]->group);

        for (struct effect **at = t != NULL ? &t->last : NULL; at != NULL && *at != NULL;
             at = &(*at)->earlier)
            if (*at == s->effects[i]) {
                *at = s->effects[i]->earlier;
                break;
            }
    }
}
