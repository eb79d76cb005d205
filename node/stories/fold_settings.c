/* Folds the events that have no effects: changes of settings and of access, and notes. */
#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/sets.h"
#include "node/stories/event_reason.h"
#include "node/stories/fold.h"
#include "node/stories/text.h"

/* A person who builds a cluster manually pauses between commands. */
enum { MANUAL_PAUSE_MS = 5 * 60000 };
/* Commands that are at most this far apart come from a script. */
enum { SCRIPT_MS = 2000 };

static bool is_settings_event(const struct event *e)
{
    /* Nodes find networks and interfaces automatically. A group changes its state when it gains or
     * loses a resource, which has an event of its own. */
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

/* Get what the event has changed of its object. The text of a *_SET command lists the settings. */
static const char *changed_part_text(const struct event *e)
{
    const struct command_info *info = command_info(e->command);

    if (info->lists_settings && e->text != NULL && e->text[0] != '\0')
        return e->text;
    return info->changes != NULL ? info->changes : "settings";
}

static bool has_newer_start_story(const struct story *s)
{
    while (s != NULL && s->kind != STORY_START)
        s = s->newer;
    return s != NULL;
}

static struct story *find_or_begin_settings_story(const struct folding *f)
{
    struct story *s = story_to_continue(f, STORY_SETTINGS, MANUAL_PAUSE_MS);

    /* A story takes only the changes of a script if it has no space to name another, or if it would
     * rise above a start: an old creation would then stand after the start of its group. */
    if (s != NULL && (s->edits->changes.count == STORY_NAMES_MAX ||
                      s->edits->created_names.count == STORY_NAMES_MAX || has_newer_start_story(s)))
        s = story_to_continue(f, STORY_SETTINGS, SCRIPT_MS);
    if (s != NULL)
        return s;
    s = story_begin(f, STORY_SETTINGS);
    s->edits = arena_alloc(&s->arena, sizeof *s->edits);
    *s->edits = (struct settings_edits){0};
    return s;
}

static void record_change(struct story *s, const struct event *e)
{
    const char *name = e->object == OBJECT_CLUSTER ? "the cluster" : e->name;
    char *change = NULL;

    story_add_name(s, &s->names, name);
    if (s->edits->changes.has_more)
        return; /* The list is full. */
    if (e->cause == CAUSE_RENAMED) {
        const struct reason r = event_reason(e);

        if (r.subject[0] != '\0')
            change = xasprintf("the name of %s to %s", r.subject, name);
    }
    if (change == NULL)
        change = xasprintf("%s of %s", changed_part_text(e), name);
    story_add_name(s, &s->edits->changes, change);
    free(change);
}

bool fold_settings(const struct folding *f)
{
    const struct event *e = f->event;

    if (!is_settings_event(e))
        return false;
    if (e->id >= COPY_ID_MIN && (e->object == OBJECT_GROUP || e->object == OBJECT_RESOURCE))
        return true; /* The event of the set or the original stands for its copies. */
    struct story *s = find_or_begin_settings_story(f);
    struct settings_edits *edits = s->edits;

    if (e->cause == CAUSE_CREATED) {
        edits->created[e->object]++;
        story_add_name(s, &edits->created_names, e->name);
    } else if (e->cause == CAUSE_DELETED) {
        edits->deleted[e->object]++;
        story_add_name(s, &edits->deleted_names, e->name);
    } else {
        record_change(s, e);
    }
    story_move_to_top(f, s);
    story_add_event(f, s);
    return true;
}

bool fold_access(const struct folding *f)
{
    const struct event *e = f->event;

    /* A node that joins brings its keys, as do the initial members: other stories report that. */
    bool has_new_keys = e->cause == CAUSE_KEYS_CHANGED && e->command == COMMAND_NODE_KEYS &&
                        cluster_next_node(f->cluster, NULL) != NULL;

    if (e->cause != CAUSE_ACCESS_CHANGED && e->cause != CAUSE_INVITED &&
        e->cause != CAUSE_INVITATION_REVOKED && !has_new_keys)
        return false;
    struct story *s = story_to_continue(f, STORY_ACCESS, SCRIPT_MS);

    if (s == NULL || s->cause != e->cause || s->events[0]->event.command != e->command)
        s = story_begin(f, STORY_ACCESS);
    s->count++;
    story_move_to_top(f, s);
    story_add_event(f, s);
    return true;
}

/* The resources that one lease expiry has suspended share a story. */
static void fold_suspension(const struct folding *f)
{
    enum { TOGETHER_MS = 2000 };
    struct story *s = story_to_continue(f, STORY_NOTE, TOGETHER_MS);

    if (s == NULL || s->cause != CAUSE_SUSPENDED)
        s = story_begin(f, STORY_NOTE);
    story_add_name(s, &s->names, f->event->name);
    story_add_event(f, s);
}

void fold_note(const struct folding *f)
{
    if (f->event->cause == CAUSE_SUSPENDED)
        fold_suspension(f);
    else if (story_text_has_note(f->event))
        story_add_event(f, story_begin(f, STORY_NOTE));
}
