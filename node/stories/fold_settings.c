/* Folds the events that have no effects: changes of settings and of access, and notes. */
#include <stdlib.h>

#include "base/memory.h"
#include "groupmgr/sets.h"
#include "node/stories/event_reason.h"
#include "node/stories/fold.h"
#include "node/stories/text.h"

/* A person who builds a cluster manually pauses between commands. */
enum { SITTING_MS = 5 * 60000 };
/* A script does not pause for so long. */
enum { SCRIPT_MS = 2000 };

static bool is_setting(const struct event *e)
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
static const char *part_changed(const struct event *e)
{
    const struct command_info *info = command_info(e->command);

    if (info->lists_settings && e->text != NULL && e->text[0] != '\0')
        return e->text;
    return info->changes != NULL ? info->changes : "settings";
}

static bool is_before_a_start(const struct story *s)
{
    while (s != NULL && s->kind != STORY_START)
        s = s->newer;
    return s != NULL;
}

static struct story *story_of_sitting(const struct folding *f)
{
    struct story *s = story_to_continue(f, STORY_SETTINGS, SITTING_MS);

    /* A story takes only the changes of a script if it has no space to name another, or if it would
     * rise above a start: an old creation would then stand after the start of its group. */
    if (s != NULL && (s->sitting->changes.count == STORY_NAMES_MAX ||
                      s->sitting->created_names.count == STORY_NAMES_MAX || is_before_a_start(s)))
        s = story_to_continue(f, STORY_SETTINGS, SCRIPT_MS);
    if (s != NULL)
        return s;
    s = story_begin(f, STORY_SETTINGS);
    s->sitting = arena_alloc(&s->arena, sizeof *s->sitting);
    *s->sitting = (struct sitting){0};
    return s;
}

static void note_change(struct story *s, const struct event *e)
{
    const char *name = e->object == OBJECT_CLUSTER ? "the cluster" : e->name;
    char *change = NULL;

    story_add_name(s, &s->names, name);
    if (s->sitting->changes.has_more)
        return; /* The list is full. */
    if (e->cause == CAUSE_RENAMED) {
        const struct reason r = event_reason(e);

        if (r.subject[0] != '\0')
            change = xasprintf("the name of %s to %s", r.subject, name);
    }
    if (change == NULL)
        change = xasprintf("%s of %s", part_changed(e), name);
    story_add_name(s, &s->sitting->changes, change);
    free(change);
}

bool fold_settings(const struct folding *f)
{
    const struct event *e = f->event;

    if (!is_setting(e))
        return false;
    if (e->id >= COPY_ID_MIN && (e->object == OBJECT_GROUP || e->object == OBJECT_RESOURCE))
        return true; /* The event of the set or the original stands for its copies. */
    struct story *s = story_of_sitting(f);
    struct sitting *sitting = s->sitting;

    if (e->cause == CAUSE_CREATED) {
        sitting->created[e->object]++;
        story_add_name(s, &sitting->created_names, e->name);
    } else if (e->cause == CAUSE_DELETED) {
        sitting->deleted[e->object]++;
        story_add_name(s, &sitting->deleted_names, e->name);
    } else {
        note_change(s, e);
    }
    story_raise(f, s);
    story_take(f, s);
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
    story_raise(f, s);
    story_take(f, s);
    return true;
}

/* The resources that one trouble has suspended share a story. */
static void fold_suspension(const struct folding *f)
{
    enum { TOGETHER_MS = 2000 };
    struct story *s = story_to_continue(f, STORY_NOTE, TOGETHER_MS);

    if (s == NULL || s->cause != CAUSE_SUSPENDED)
        s = story_begin(f, STORY_NOTE);
    story_add_name(s, &s->names, f->event->name);
    story_take(f, s);
}

void fold_note(const struct folding *f)
{
    if (f->event->cause == CAUSE_SUSPENDED)
        fold_suspension(f);
    else if (story_text_has_note(f->event))
        story_take(f, story_begin(f, STORY_NOTE));
}
