/* The texts for the effect of a story on one group. */
#include "base/format/duration.h"
#include "node/stories/text.h"

bool effect_missed_its_goal(const struct effect *effect)
{
    if (effect->setback != CAUSE_NONE)
        return true;
    if (effect->story->kind == STORY_STOP || effect->story->kind == STORY_PREEMPTION)
        return false;
    return (effect->failures > 0 || effect->state == GROUP_FAILED) &&
           effect->state != GROUP_ONLINE && effect->state != GROUP_PENDING &&
           effect->verdict != CAUSE_RESTART;
}

static bool has_moved(const struct effect *effect)
{
    return effect->from != effect->to || effect->hops != NULL;
}

/* Return whether another story took the group over before it ran on its new owner. */
static bool has_not_arrived(const struct effect *effect)
{
    return effect->taken_over && has_moved(effect) && effect->state != GROUP_ONLINE &&
           effect->state != GROUP_PARTIAL_ONLINE;
}

/* Get the state in which the downtime of a group ended, if that is less than Online; else NULL. */
static const char *partial_return_text(const struct effect *effect)
{
    if (effect->away_ms == 0)
        return NULL;
    if (effect->outcome == GROUP_PARTIAL_ONLINE)
        return ", then only partly online";
    return effect->outcome == GROUP_OFFLINE && effect->taken_over ? ", then Offline" : NULL;
}

bool effect_is_not_back(const struct effect *effect)
{
    return partial_return_text(effect) != NULL &&
           (effect->ran_whole || effect->outcome == GROUP_OFFLINE);
}

static const char *setback_text(const struct effect *effect)
{
    switch (effect->setback) {
    case CAUSE_CANCELLED:
        return ", cancelled";
    case CAUSE_RETURNED:
        return ", came back after a failure";
    case CAUSE_STAYED_ONLINE:
        return ", could not be stopped";
    case CAUSE_LOCKED:
        return ", stayed: a resource is locked";
    case CAUSE_NO_OTHER_NODE:
        return ", stayed: no other node can take it";
    default:
        return ", stayed";
    }
}

/* Get what went wrong with an effect that is not open; NULL: nothing. */
static const char *trouble_text(const struct effect *effect)
{
    if (effect->unknown)
        return ", the rest is not known";
    if (effect->setback != CAUSE_NONE)
        return setback_text(effect);
    if (effect->then_failed)
        return ", then failed";
    if (effect_missed_its_goal(effect))
        return has_moved(effect) ? ", then failed" : ", failed";
    return has_not_arrived(effect) ? ", did not come up there" : NULL;
}

enum sign story_text_sign_of_effect(const struct effect *effect)
{
    if (trouble_text(effect) != NULL || effect->overdue != NULL || effect_is_not_back(effect))
        return SIGN_WARNING;
    return effect->state == GROUP_OFFLINE && !effect->taken_over ? SIGN_OFF : SIGN_OK;
}

static const char *outcome_text(const struct effect *effect, struct arena *a)
{
    if (trouble_text(effect) != NULL)
        return trouble_text(effect);
    if (effect->story->kind == STORY_STOP)
        return "";
    if (effect->state == GROUP_OFFLINE && !effect->taken_over)
        return ", Offline";
    if (effect->failures == 0 || effect->overdue != NULL || effect->story->kind == STORY_FAILURE)
        return "";
    return effect->failures == 1 ? ", after a failure"
                                 : arena_printf(a, ", after %u failures", effect->failures);
}

static const char *name_or_unknown(const char *node)
{
    return node != NULL ? node : "?";
}

/* Get "on n1", "n1 → n3" or "n1 → … → n2 → n3". */
static const char *route_text(const struct effect *effect, struct arena *a)
{
    const struct hops *hops = effect->hops;
    const char *way = name_or_unknown(effect->from);

    if (!has_moved(effect))
        return arena_printf(a, "on %s", way);
    if (hops != NULL && hops->has_earlier)
        way = arena_printf(a, "%s → …", way);
    for (unsigned i = 0; hops != NULL && i < hops->count; i++)
        way = arena_printf(a, "%s → %s", way, name_or_unknown(hops->nodes[i]));
    return arena_printf(a, "%s → %s", way, name_or_unknown(effect->to));
}

const char *story_text_of_absence(const struct effect *effect, struct arena *a)
{
    /* The time until a start that did not last would read as the whole interruption. */
    if (effect->open || effect->away_ms == 0 || effect->then_failed)
        return NULL;
    return arena_printf(a, "%s%s", text_duration(a, effect->away_ms),
                        partial_return_text(effect) != NULL ? partial_return_text(effect) : "");
}

const char *story_text_of_effect(const struct effect *effect, const char *now, struct arena *a)
{
    const char *text = route_text(effect, a), *absence = story_text_of_absence(effect, a);

    if (effect->overdue != NULL)
        text = arena_printf(a, "%s, the stop of %s timed out", text, effect->overdue);
    if (effect->open)
        return arena_printf(a, "%s, %s", text, now);
    text = arena_printf(a, "%s%s", text, outcome_text(effect, a));
    /* COMPAT(e6146c99): the released console looks for these words. */
    return absence != NULL ? arena_printf(a, "%s, away for %s", text, absence) : text;
}
