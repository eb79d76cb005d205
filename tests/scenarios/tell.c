/* What happened, as lines of the transcript. Nothing in them depends on the
 * numbers of commands: a line more in the set-up must not change the rest. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "groupmgr/state/resources/promotion.h"
#include "tests/scenarios/object.h"

const char *state_name(enum object_kind kind, uint32_t state)
{
    return event_state_name(&(struct event){.object = kind}, state);
}

/* "12:00:00", "12:00:00.500", "day 2 00:15:00". */
void tell_clock(char text[48], uint64_t stamp_ms)
{
    uint64_t day = stamp_ms / DAY_MS - STAGE_BEGIN_MS / DAY_MS + 1;
    unsigned ms = (unsigned)(stamp_ms % DAY_MS), seconds = ms / 1000;
    char prefix[24] = "", fraction[8] = "";

    if (day > 1)
        snprintf(prefix, sizeof prefix, "day %u ", (unsigned)day);
    if (ms % 1000 != 0)
        snprintf(fraction, sizeof fraction, ".%03u", ms % 1000);
    snprintf(text, 48, "%s%02u:%02u:%02u%s", prefix, seconds / 3600, seconds / 60 % 60,
             seconds % 60, fraction);
}

static void tell_time(struct stage *s)
{
    char text[48];

    if (s->clock_told_ms == s->now_ms)
        return;
    s->clock_told_ms = s->now_ms;
    tell_clock(text, s->now_ms);
    bytes_printf(&s->lines, "| -- %s\n", text);
}

void tell_reply(struct stage *s)
{
    const struct reply *reply = &s->reply;

    if (reply->code == 0 && cluster_change_count(s->cluster) > 0)
        return;
    tell_time(s);
    if (reply->code == 0) {
        bytes_printf(&s->lines, "| %s\n", s->changed ? "done" : "done, no change");
        return;
    }
    bytes_printf(&s->lines, "| %s", error_name(reply->code));
    if (reply->detail[0] != '\0')
        bytes_printf(&s->lines, ": %s", reply->detail);
    bytes_append(&s->lines, "\n", 1);
}

/* Why each of the nodes that were not chosen was not. */
static void tell_candidates(struct stage *s, const struct event *e)
{
    const char *joint = "not";

    for (unsigned i = 0; i < e->candidate_count; i++) {
        const struct candidate *k = &e->candidates[i];

        if (k->rule == PLACEMENT_CHOSEN)
            continue;
        bytes_printf(&s->lines, "%s %s %s", joint, node_name(s, k->node),
                     placement_rule_name(k->rule));
        if (k->value != k->best)
            bytes_printf(&s->lines, " (%u, not %u)", k->value, k->best);
        joint = ",";
    }
}

static void tell_change(struct stage *s, const struct event *e)
{
    const struct node *n = e->object != OBJECT_NODE ? cluster_node(s->cluster, e->node) : NULL;

    tell_time(s);
    bytes_printf(&s->lines, "|  %s%s", e->object == OBJECT_RESOURCE ? "  " : "", e->name);
    if (n != NULL)
        bytes_printf(&s->lines, " on %s", n->name);
    bytes_append(&s->lines, ": ", 2);
    if (e->from != e->to)
        bytes_printf(&s->lines, "%s -> %s, ", state_name(e->object, e->from),
                     state_name(e->object, e->to));
    bytes_printf(&s->lines, "%s", cause_name(e->cause));
    if (e->code != 0)
        bytes_printf(&s->lines, ", %s", error_name(e->code));
    if (e->text != NULL)
        bytes_printf(&s->lines, ", \"%s\"", e->text);
    if (e->by != NULL)
        bytes_printf(&s->lines, ", by %s", e->by->name);
    bytes_append(&s->lines, "\n", 1);
    if (e->candidate_count > 1) {
        bytes_append(&s->lines, "|      ", 7);
        tell_candidates(s, e);
        bytes_append(&s->lines, "\n", 1);
    }
}

void tell_changes(struct stage *s)
{
    for (unsigned i = 0; i < cluster_change_count(s->cluster); i++)
        tell_change(s, cluster_change(s->cluster, i));
}

void tell_notification(struct stage *s, const struct resource *copy)
{
    const struct resource *copies[NODES_MAX];
    struct copy_step step = current_clone_action(copy);
    size_t from = s->notified.len;

    if (s->quiet || s->notified_step == step.number)
        return;
    s->notified_step = step.number;
    bytes_printf(&s->notified, "%s %s", step_phase_name(step.phase),
                 notification_list_name(step.action));
    for (enum step_list list = 0; list <= STEP_SLAVE; list++) {
        unsigned count = get_notification_list(copy, list, copies);

        if (count > 0)
            bytes_printf(&s->notified, "; %s", notification_list_name(list));
        for (unsigned i = 0; i < count; i++)
            bytes_printf(&s->notified, " %s", node_name(s, copies[i]->group->owner));
    }
    bytes_printf(&s->notified, "\n");
    tell_time(s);
    bytes_printf(&s->lines, "|    notify %.*s", (int)(s->notified.len - from),
                 (const char *)s->notified.data + from);
}
