/* Writes event summaries ("stories") for API answers: docs/api/calls.md. */
#include <stdlib.h>

#include "base/memory.h"
#include "node/replica/history/stories.h"
#include "node/replica/history/text.h"
#include "node/status/views/badge.h"
#include "node/status/views/parts.h"

enum { BRIEF_EFFECTS = 8 };

/* One affected group of an event summary, with the status to show for it. */
struct effect_line {
    const struct effect *effect;
    struct badge badge; /* Its text is used only while the group has not recovered. */
};

/* Make a group's line in an event summary. While its outage is open, show its current status. */
static struct effect_line make_affected_group_line(const struct view *v,
                                                   const struct effect *effect, bool quorum,
                                                   struct arena *a)
{
    const struct group *g = effect->open ? cluster_group(v->cluster, effect->group) : NULL;

    if (g != NULL)
        return (struct effect_line){effect, get_group_status_badge(v, g, quorum, a)};
    return (struct effect_line){effect, {get_affected_group_severity(effect), "deleted"}};
}

static int compare_affected_groups(const void *first, const void *second)
{
    const struct effect_line *a = first, *b = second;

    if (a->badge.sign != b->badge.sign)
        return a->badge.sign < b->badge.sign ? -1 : 1;
    if (a->effect->away_ms != b->effect->away_ms)
        return a->effect->away_ms > b->effect->away_ms ? -1 : 1;
    if (a->effect->group != b->effect->group)
        return a->effect->group < b->effect->group ? -1 : 1;
    return a->effect->index < b->effect->index ? -1 : a->effect->index > b->effect->index;
}

static void select_worst_affected_groups(const struct view *v, const struct story *story,
                                         bool quorum, struct effect_line *lines, unsigned capacity,
                                         struct arena *a)
{
    for (unsigned i = 0; i < capacity; i++)
        lines[i] = make_affected_group_line(v, story->effects[i], quorum, a);
    qsort(lines, capacity, sizeof *lines, compare_affected_groups);
    for (unsigned i = capacity; i < story->effect_count; i++) {
        const struct effect_line line = make_affected_group_line(v, story->effects[i], quorum, a);
        unsigned at = capacity;

        for (; at > 0 && compare_affected_groups(&line, &lines[at - 1]) < 0; at--)
            if (at < capacity)
                lines[at] = lines[at - 1];
        if (at < capacity)
            lines[at] = line;
    }
}

static void write_affected_group(const struct effect_line *line, struct arena *a, struct sink *s)
{
    const struct effect *effect = line->effect;

    sink_map(s, 7);
    sink_kv_str(s, "group", effect->name);
    sink_kv_str(s, "mark", sign_name(line->badge.sign));
    sink_kv_str(s, "from", effect->from);
    sink_kv_str(s, "to", effect->to);
    sink_kv_str(s, "text", describe_affected_group(effect, line->badge.word, a));
    sink_kv_str(s, "away_text", format_group_downtime(effect, a));
    sink_str(s, "away_ms");
    if (effect->open || effect->unknown)
        sink_nil(s);
    else
        sink_uint(s, effect->away_ms);
}

static void write_event_summary(const struct view *v, const struct story *story, bool quorum,
                                bool whole, struct sink *s)
{
    unsigned count = story->effect_count;
    unsigned shown = whole || count < BRIEF_EFFECTS ? count : BRIEF_EFFECTS;
    struct effect_line *lines = xmalloc((shown + 1) * sizeof *lines);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct story_text t = describe_event_summary(story, &a);

    select_worst_affected_groups(v, story, quorum, lines, shown, &a);
    if (shown > 0 && lines[0].badge.sign < t.sign && !severity_is_ok_or_off(lines[0].badge.sign))
        t.sign = lines[0].badge.sign;
    sink_map_begin(s);
    sink_kv_uint(s, "id", story->id);
    sink_kv_uint(s, "index", story->index);
    sink_kv_uint(s, "stamp_ms", story->stamp_ms);
    sink_kv_uint(s, "position", story->position);
    sink_kv_uint(s, "latest_ms", story->position_ms);
    sink_kv_str(s, "kind", t.kind);
    sink_kv_str(s, "mark", sign_name(t.sign));
    sink_kv_str(s, "title", t.title);
    sink_kv_str(s, "text", t.text);
    sink_kv_str(s, "object", object_kind_name(story->object));
    sink_kv_str(s, "name", story->name);
    view_authorship(v, "by", story->by, s);
    sink_kv_bool(s, "incomplete", story->incomplete);
    sink_kv_uint(s, "count", count);
    sink_kv_array(s, "effects", shown);
    for (unsigned i = 0; i < shown; i++)
        write_affected_group(&lines[i], &a, s);
    if (whole) {
        sink_kv_bool(s, "more_events", story->has_more_events);
        sink_kv_array(s, "events", story->event_count);
        for (unsigned i = 0; i < story->event_count; i++)
            view_event(v, &story->events[i]->event, story->events[i]->number, true, s);
    }
    sink_end(s);
    free(lines);
}

void view_event_summaries(const struct view *v, bool quorum, uint64_t before, uint32_t limit,
                          struct sink *s)
{
    const struct story *stories[STORIES_MAX];
    uint32_t count = v->story_log != NULL ? story_log_list(v->story_log, before, stories) : 0;

    if (count > limit)
        count = limit;
    sink_array(s, count);
    for (uint32_t i = 0; i < count; i++)
        write_event_summary(v, stories[i], quorum, false, s);
}

bool view_event_summary_by_id(const struct view *v, bool quorum, uint64_t id, struct sink *s)
{
    const struct story *story = v->story_log != NULL ? story_log_newest(v->story_log) : NULL;

    while (story != NULL && story->id != id)
        story = story->older;
    if (story == NULL)
        return false;
    write_event_summary(v, story, quorum, true, s);
    return true;
}
