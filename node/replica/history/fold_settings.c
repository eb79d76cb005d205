/* Summarizes the events that affect no group's state: changes of settings and access, and notes. */
#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/state/resources/sets.h"
#include "node/replica/history/event_reason.h"
#include "node/replica/history/fold.h"
#include "node/replica/history/text.h"

/* Configuration changes this close together share a summary: a person pauses between commands. */
enum { MANUAL_PAUSE_MS = 5 * 60000 };
/* Commands that are at most this far apart come from a script. */
enum { SCRIPT_MS = 2000 };

static bool event_is_configuration_change(const struct event *e)
{
    /* Skip networks and interfaces, which are discovered, not configured. Skip a group's change of
     * state by gaining or losing a resource, since the resource has its own event. */
    if (e->object == OBJECT_INTERFACE || e->command == COMMAND_NODE_INTERFACES ||
        (e->object == OBJECT_GROUP && e->from != e->to))
        return false;
    switch (e->cause) {
    case CAUSE_CREATED:
    case CAUSE_DELETED:
        return e->object == OBJECT_GROUP || e->object == OBJECT_RESOURCE;
    case CAUSE_CONFIGURED:
    case CAUSE_RENAMED:
        return true;
    default:
        return false;
    }
}

/* Describe which settings the event has changed. The event of a *_SET command lists them. */
static const char *describe_changed_settings(const struct event *e)
{
    const struct command_info *info = command_info(e->command);

    if (info->lists_settings && e->text != NULL && e->text[0] != '\0')
        return e->text;
    return info->changes != NULL ? info->changes : "settings";
}

static bool summary_precedes_a_group_start(const struct story *s)
{
    while (s != NULL && s->kind != STORY_START)
        s = s->newer;
    return s != NULL;
}

static struct story *find_or_begin_settings_summary(const struct folding *f)
{
    struct story *s = find_summary_to_continue(f, STORY_SETTINGS, MANUAL_PAUSE_MS);

    /* Begin a new summary if the last one is full, or if a group has started since, whose creation
     * would then be listed after its start. But keep a script's rapid commands together. */
    if (s != NULL &&
        (s->edits->changes.count == STORY_NAMES_MAX ||
         s->edits->created_names.count == STORY_NAMES_MAX || summary_precedes_a_group_start(s)))
        s = find_summary_to_continue(f, STORY_SETTINGS, SCRIPT_MS);
    if (s != NULL)
        return s;
    s = begin_event_summary(f, STORY_SETTINGS);
    s->edits = arena_alloc(&s->arena, sizeof *s->edits);
    *s->edits = (struct settings_edits){0};
    return s;
}

static void record_settings_change(struct story *s, const struct event *e)
{
    const char *name = e->object == OBJECT_CLUSTER ? "the cluster" : e->name;
    char *change = NULL;

    add_name_to_summary_list(s, &s->names, name);
    if (s->edits->changes.has_more)
        return; /* The list is full. */
    if (e->cause == CAUSE_RENAMED) {
        const struct reason r = event_reason(e);

        if (r.subject[0] != '\0')
            change = xasprintf("the name of %s to %s", r.subject, name);
    }
    if (change == NULL)
        change = xasprintf("%s of %s", describe_changed_settings(e), name);
    add_name_to_summary_list(s, &s->edits->changes, change);
    free(change);
}

bool summarize_settings_event(const struct folding *f)
{
    const struct event *e = f->event;

    if (!event_is_configuration_change(e))
        return false;
    if (e->id >= COPY_ID_MIN && (e->object == OBJECT_GROUP || e->object == OBJECT_RESOURCE))
        return true; /* Skip clone instances: the event of their definition covers them. */
    struct story *s = find_or_begin_settings_summary(f);
    struct settings_edits *edits = s->edits;

    if (e->cause == CAUSE_CREATED) {
        edits->created[e->object]++;
        add_name_to_summary_list(s, &edits->created_names, e->name);
    } else if (e->cause == CAUSE_DELETED) {
        edits->deleted[e->object]++;
        add_name_to_summary_list(s, &edits->deleted_names, e->name);
    } else {
        record_settings_change(s, e);
    }
    move_summary_to_top(f, s);
    add_event_to_summary(f, s);
    return true;
}

bool summarize_access_event(const struct folding *f)
{
    const struct event *e = f->event;

    /* Skip the keys of joining nodes and initial members: other event summaries cover those. */
    bool has_new_keys = e->cause == CAUSE_KEYS_CHANGED && e->command == COMMAND_NODE_KEYS &&
                        cluster_next_node(f->cluster, NULL) != NULL;

    if (e->cause != CAUSE_ACCESS_CHANGED && e->cause != CAUSE_INVITED &&
        e->cause != CAUSE_INVITATION_REVOKED && !has_new_keys)
        return false;
    struct story *s = find_summary_to_continue(f, STORY_ACCESS, SCRIPT_MS);

    if (s == NULL || s->cause != e->cause || s->events[0]->event.command != e->command)
        s = begin_event_summary(f, STORY_ACCESS);
    s->count++;
    move_summary_to_top(f, s);
    add_event_to_summary(f, s);
    return true;
}

/* The resources that one lease expiry has suspended share one event summary. */
static void summarize_suspension_event(const struct folding *f)
{
    enum { TOGETHER_MS = 2000 };
    struct story *s = find_summary_to_continue(f, STORY_NOTE, TOGETHER_MS);

    if (s == NULL || s->cause != CAUSE_SUSPENDED)
        s = begin_event_summary(f, STORY_NOTE);
    add_name_to_summary_list(s, &s->names, f->event->name);
    add_event_to_summary(f, s);
}

void summarize_standalone_event(const struct folding *f)
{
    if (f->event->cause == CAUSE_SUSPENDED)
        summarize_suspension_event(f);
    else if (event_gets_standalone_summary(f->event))
        add_event_to_summary(f, begin_event_summary(f, STORY_NOTE));
}
