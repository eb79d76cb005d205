/* Describes the event summaries that are about groups. */
#include "node/replica/history/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/format/duration.h"
#include "base/format/scan.h"

void append_summary_sentence(struct story_text *t, struct arena *a, const char *format, ...)
{
    va_list arguments;
    char *sentence;

    va_start(arguments, format);
    if (vasprintf(&sentence, format, arguments) < 0)
        abort();
    va_end(arguments);
    t->text = arena_printf(a, "%s%s%s.", t->text, t->text[0] != '\0' ? " " : "", sentence);
    free(sentence);
}

void append_requester_sentence(struct story_text *t, const struct story *s, struct arena *a)
{
    const char *name = s->by != NULL ? s->by->name : NULL;
    const char *inviter =
        name != NULL && s->by->kind == AUTHOR_GUEST ? strstr(name, AUTHOR_INVITED_BY) : NULL;

    if (inviter != NULL && scan_text(&inviter, AUTHOR_INVITED_BY))
        append_summary_sentence(t, a, "Invited by %.*s", (int)strlen(inviter) - 1, inviter);
    else if (name != NULL)
        append_summary_sentence(t, a, "Asked for by %s", name);
}

const char *join_summary_names(const struct story_names *names, struct arena *a)
{
    const char *text = names->count > 0 ? names->items[0] : "nodes";

    for (unsigned i = 1; i < names->count; i++)
        text = arena_printf(a, "%s%s%s", text,
                            i + 1 == names->count && !names->has_more ? " and " : ", ",
                            names->items[i]);
    return names->has_more ? arena_printf(a, "%s and others", text) : text;
}

static const char *format_affected_group_names(const struct story *s, struct arena *a)
{
    if (s->effect_count == 1)
        return s->object == OBJECT_RESOURCE ? s->name : s->effects[0]->name;
    if (s->effect_count == 2)
        return arena_printf(a, "%s and %s", s->effects[0]->name, s->effects[1]->name);
    return arena_printf(a, "%u groups", s->effect_count);
}

static const char *describe_last_resource_failure(const struct story *s, struct arena *a)
{
    const struct last_failure *last = &s->last_failure;
    bool has_text = last->text != NULL && last->text[0] != '\0';

    return arena_printf(a, "%s: %s (error %u)", last->node != NULL ? last->node : "its node",
                        has_text ? last->text : error_text(last->code), last->code);
}

static const char *format_number_of_times(unsigned count, struct arena *a)
{
    return count == 2 ? "twice" : arena_printf(a, "%u times", count);
}

static void add_recovery_sentence(struct story_text *t, const struct effect *effect,
                                  struct arena *a)
{
    struct phrase phrase;

    if (effect->verdict == CAUSE_RESTART)
        append_summary_sentence(
            t, a, "It was %srestarted %s", group_recovered_incompletely(effect) ? "to be " : "",
            effect->from == effect->to && effect->hops == NULL ? "in place" : "there");
    else if (effect->verdict == CAUSE_ELECTION)
        append_summary_sentence(t, a, "The agent elected another copy, so its group went there");
    else if (effect->verdict == CAUSE_FAILOVER)
        append_summary_sentence(t, a, "No restarts were left, so its group was failed over");
    else if (effect->verdict != CAUSE_NONE && effect->verdict != CAUSE_RETURNED &&
             effect->verdict != CAUSE_WAS_STOPPING)
        append_summary_sentence(t, a, "Then the resource stayed failed, because %s",
                                cause_text(effect->verdict, effect->to, &phrase));
}

static struct story_text describe_failure(const struct story *s, struct arena *a)
{
    const struct effect *first = s->effects[0];
    struct story_text t = {"failure", SIGN_WARNING, NULL, ""};

    if (s->effect_count > 1) {
        t.title = arena_printf(a, "Resources of %s failed", format_affected_group_names(s, a));
        append_summary_sentence(&t, a, "The last resource to fail was %s on %s",
                                s->last_failure.resource, describe_last_resource_failure(s, a));
        return t;
    }
    t.title = arena_printf(a, "%s of %s failed", s->name, first->name);
    if (strcmp(s->name, first->name) == 0)
        t.title = arena_printf(a, "%s failed", s->name);
    if (first->failures == 1) {
        append_summary_sentence(&t, a, "On %s", describe_last_resource_failure(s, a));
    } else {
        append_summary_sentence(
            &t, a, "%s failed %s in %s", first->name, format_number_of_times(first->failures, a),
            text_duration(a, s->position_ms > s->stamp_ms ? s->position_ms - s->stamp_ms : 0));
        append_summary_sentence(&t, a, "The last failure was of %s on %s", s->last_failure.resource,
                                describe_last_resource_failure(s, a));
    }
    add_recovery_sentence(&t, first, a);
    return t;
}

static struct story_text describe_suspension(const struct story *s, struct arena *a)
{
    const char *details = s->events[0]->event.text;
    struct story_text t = {
        "suspended", SIGN_WARNING,
        arena_printf(a, "%s resumed after a suspension", join_summary_names(&s->names, a)), ""};

    append_summary_sentence(&t, a,
                            "A lease expired, but was renewed before another node took over");
    if (details != NULL)
        append_summary_sentence(&t, a, "%s was %s", s->name, details);
    return t;
}

static struct story_text describe_lease_expiry(const struct story *s, struct arena *a)
{
    const struct silence *silence = &s->silence;
    const char *nodes = join_summary_names(&s->names, a);
    bool one = s->names.count == 1;
    struct story_text t = {"lapse", SIGN_WARNING,
                           arena_printf(a, "The lease%s of %s expired", one ? "" : "s", nodes), ""};

    if (silence->ms == 0)
        append_summary_sentence(
            &t, a,
            "This node saw no gap between lease renewals: a daemon or monitor may have "
            "stalled; see the affected node's log");
    else if (2 * silence->stall_ms > silence->ms)
        append_summary_sentence(&t, a,
                                "The cluster committed nothing for %s: it had no quorum, or its "
                                "machines or disks stalled",
                                text_duration(a, silence->stall_ms));
    else
        append_summary_sentence(&t, a,
                                "The cluster kept working, but got no lease renewal from %s for %s",
                                nodes, text_duration(a, silence->ms));
    append_summary_sentence(
        &t, a, "No node was declared down, so %s %s stopped for a restart on the same node",
        format_affected_group_names(s, a), s->effect_count == 1 ? "was" : "were");
    return t;
}

static const struct {
    const char *kind, *done;
    enum sign sign;
} operations[] = {
    [STORY_START] = {"start", "started", SIGN_OK},
    [STORY_STOP] = {"stop", "taken offline", SIGN_OFF},
    [STORY_MOVE] = {"move", "moved", SIGN_OK},
    [STORY_RESTART] = {"restart", "restarted", SIGN_OK},
    [STORY_AUTO_START] = {"auto-start", "started by the cluster", SIGN_OK},
    [STORY_FAILBACK] = {"failback", "moved back", SIGN_OK},
    [STORY_PREEMPTION] = {"preemption", "taken offline for another group", SIGN_WARNING},
    [STORY_CONDITION] = {"condition", "taken off an unsuitable node", SIGN_WARNING},
    [STORY_SCORE] = {"score", "demoted", SIGN_WARNING},
    [STORY_GIVE_WAY] = {"give-way", "moved for anti-affinity", SIGN_OK},
    [STORY_DEPENDENCY] = {"dependency", "stopped for a dependency", SIGN_WARNING},
};

static const char *choose_auxiliary_verb_for_title(const struct story *s)
{
    bool one = s->effect_count == 1, under_way = false;
    unsigned missed = 0;

    for (unsigned i = 0; i < s->effect_count; i++) {
        const struct effect *effect = s->effects[i];

        if (group_missed_target_state(effect))
            missed++;
        else if (s->kind != STORY_CONDITION && s->kind != STORY_SCORE &&
                 s->kind != STORY_DEPENDENCY && s->kind != STORY_PREEMPTION)
            under_way |= effect->open && !effect->taken_over;
    }
    if (missed == s->effect_count)
        return s->effects[0]->setback != CAUSE_CANCELLED ? "could not be"
               : one                                     ? "was not"
                                                         : "were not";
    if (under_way)
        return one ? "is being" : "are being";
    return missed > 0 ? "were to be" : one ? "was" : "were";
}

static struct story_text describe_operation(const struct story *s, struct arena *a)
{
    const struct effect *first = s->effects[0];
    struct story_text t = {operations[s->kind].kind, operations[s->kind].sign,
                           arena_printf(a, "%s %s %s", format_affected_group_names(s, a),
                                        choose_auxiliary_verb_for_title(s),
                                        operations[s->kind].done),
                           ""};
    struct phrase phrase;

    if (s->kind == STORY_FAILBACK)
        append_summary_sentence(&t, a, "A preferred or previously drained node is available again");
    else if (s->kind == STORY_PREEMPTION)
        append_summary_sentence(&t, a,
                                "A group of higher priority needed the node or its capacity");
    else if (s->kind == STORY_CONDITION && s->cause == CAUSE_DEAD_PORT)
        append_summary_sentence(
            &t, a, "Clients could not reach the group's address: check the switch port");
    else if (s->kind == STORY_CONDITION && s->cause == CAUSE_CHECK_FAILED)
        append_summary_sentence(&t, a, "The group's tracked check failed on its node");
    else if (s->kind == STORY_CONDITION)
        append_summary_sentence(&t, a, "The node's attributes no longer met the group's Requires");
    else if (s->kind == STORY_SCORE)
        append_summary_sentence(&t, a, "The agent withdrew the node's promotion score");
    else if (s->kind == STORY_GIVE_WAY)
        append_summary_sentence(&t, a,
                                "The group has GivesWay set, and shared its node with a group of "
                                "the same anti-affinity class");
    else if (s->kind == STORY_AUTO_START || s->kind == STORY_DEPENDENCY)
        append_summary_sentence(&t, a, "The reason: %s", cause_text(s->cause, NULL, &phrase));
    else
        append_requester_sentence(&t, s, a);
    if (s->effect_count == 1 && first->failure != NULL) {
        append_summary_sentence(&t, a, "Resource %s failed on %s", s->last_failure.resource,
                                describe_last_resource_failure(s, a));
        if (first->failures > 1)
            append_summary_sentence(&t, a, "That was the last of %u failures", first->failures);
        add_recovery_sentence(&t, first, a);
    }
    return t;
}

static struct story_text describe_summary_by_kind(const struct story *s, struct arena *a)
{
    if (s->kind <= STORY_RECOVERY)
        return describe_node_summary(s, a);
    switch (s->kind) {
    case STORY_LEASE_EXPIRY:
        return describe_lease_expiry(s, a);
    case STORY_FAILURE:
        return describe_failure(s, a);
    case STORY_END:
        return (struct story_text){
            "end", SIGN_OFF,
            arena_printf(a, "%s stopped without a request", format_affected_group_names(s, a)),
            "A resource exited cleanly on its own."};
    case STORY_SETTINGS:
        return describe_settings_summary(s, a);
    case STORY_ACCESS:
        return describe_access_summary(s, a);
    case STORY_NOTE:
        return s->cause == CAUSE_SUSPENDED ? describe_suspension(s, a)
                                           : describe_single_event_summary(s, a);
    case STORY_GAP:
        return (struct story_text){"gap", SIGN_OFF, "This node has a gap in its event history",
                                   arena_printf(a,
                                                "This node resumed from a snapshot, after a start "
                                                "or because it was far behind, and lacks %" PRIu64
                                                " event%s. Another node may know more.",
                                                s->count, plural_s(s->count))};
    default:
        return describe_operation(s, a);
    }
}

struct story_text describe_event_summary(const struct story *s, struct arena *a)
{
    struct story_text t = describe_summary_by_kind(s, a);

    if (s->incomplete && s->kind != STORY_GAP)
        append_summary_sentence(&t, a, "This node saw only some of these events");
    return t;
}
