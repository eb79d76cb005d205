/* Folds the events that have no effects: changes of settings, and notes. */
#include "node/stories/fold.h"
#include "node/stories/telling.h"

/* A person who builds a cluster by hand pauses between commands. */
enum { SITTING_MS = 5 * 60000 };

static bool is_setting(const struct event *e)
{
    /* Nodes find networks and interfaces by themselves. A group changes its state when it gains or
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
    case CAUSE_ACCESS_CHANGED:
    case CAUSE_INVITED:
    case CAUSE_INVITATION_REVOKED:
        return true;
    default:
        return false;
    }
}

bool fold_settings(const struct folding *f)
{
    const struct event *e = f->event;

    if (!is_setting(e))
        return false;
    struct story *s = story_to_continue(f, STORY_SETTINGS, SITTING_MS);
    if (s == NULL)
        s = story_begin(f, STORY_SETTINGS);
    if (e->cause == CAUSE_CREATED)
        s->created[e->object]++;
    else if (e->cause == CAUSE_DELETED)
        s->deleted[e->object]++;
    else
        s->changed++;
    story_add_name(s, e->object == OBJECT_CLUSTER ? "the cluster" : e->name);
    story_take(f, s);
    return true;
}

void fold_note(const struct folding *f)
{
    if (telling_has_note(f->event))
        story_take(f, story_begin(f, STORY_NOTE));
}
