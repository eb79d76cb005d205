/* The words for stories without effects: settings and notes. */
#include <inttypes.h>

#include "node/stories/telling.h"

/* ------------------------------------------------------------------ notes */

/* '@' in a title is the object's name. */
static const struct note {
    enum object_kind object;
    enum cause cause;
    enum sign sign;
    const char *title;
} notes[] = {
    {OBJECT_CLUSTER, CAUSE_LEVEL_RAISED, SIGN_OK, "The functional level was raised"},
    {OBJECT_NODE, CAUSE_JOINED, SIGN_OK, "@ was added"},
    {OBJECT_NODE, CAUSE_QUARANTINED, SIGN_WARNING, "@ was put in quarantine"},
    {OBJECT_NODE, CAUSE_QUARANTINE_ENDED, SIGN_OK, "The quarantine of @ ended"},
    {OBJECT_NODE, CAUSE_POWER_ON_FAILED, SIGN_WARNING, "@ could not be switched on again"},
    {OBJECT_NODE, CAUSE_DISK_LOW, SIGN_WARNING, "The disk of @ ran out of room"},
    {OBJECT_NODE, CAUSE_DISK_ROOM, SIGN_OK, "The disk of @ had room again"},
    {OBJECT_NODE, CAUSE_DAEMON_RESTARTED, SIGN_OK,
     "The daemon of @ was restarted, and its services ran on"},
    {OBJECT_RESOURCE, CAUSE_MAINTENANCE_BEGUN, SIGN_OFF, "@ was put into maintenance"},
    {OBJECT_RESOURCE, CAUSE_MAINTENANCE_ENDED, SIGN_OK, "The maintenance of @ ended"},
    {OBJECT_RESOURCE, CAUSE_EMBEDDED_FAILURE, SIGN_WARNING, "Something within @ failed"},
    {OBJECT_RESOURCE, CAUSE_EMBEDDED_RECOVERED, SIGN_OK, "What had failed within @ was well again"},
    {OBJECT_INTERFACE, CAUSE_LINK_CHANGED, SIGN_OK, "@ got its link"},
};
static const struct note link_lost = {OBJECT_INTERFACE, CAUSE_LINK_CHANGED, SIGN_WARNING,
                                      "@ lost its link"};

static const struct note *note_of(const struct event *e)
{
    if (e->object == OBJECT_INTERFACE && e->cause == CAUSE_LINK_CHANGED && e->to != INTERFACE_UP)
        return &link_lost;
    for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++)
        if (notes[i].cause == e->cause && notes[i].object == e->object)
            return &notes[i];
    return NULL;
}

bool telling_has_note(const struct event *e)
{
    return note_of(e) != NULL;
}

struct telling telling_of_note(const struct story *s, struct arena *a)
{
    const struct note *note = note_of(&s->events[0]->event);
    struct phrase phrase;
    struct telling t = {cause_name(s->cause), note->sign,
                        arena_printf(a, "%s", phrase_fill(note->title, s->name, NULL, &phrase)),
                        ""};

    telling_add_author(&t, s, a);
    return t;
}

/* --------------------------------------------------------------- settings */

static unsigned objects_in(const unsigned counts[])
{
    return counts[OBJECT_GROUP] + counts[OBJECT_RESOURCE];
}

/* Get "web", or "2 groups and 5 resources". */
static const char *objects_in_words(const unsigned counts[], struct arena *a)
{
    unsigned groups = counts[OBJECT_GROUP], resources = counts[OBJECT_RESOURCE];
    const char *of_groups = arena_printf(a, "%u group%s", groups, plural_s(groups));
    const char *of_resources = arena_printf(a, "%u resource%s", resources, plural_s(resources));

    if (groups == 0 || resources == 0)
        return groups == 0 ? of_resources : of_groups;
    return arena_printf(a, "%s and %s", of_groups, of_resources);
}

static const char *objects_were(const unsigned counts[], const char *done, struct arena *a)
{
    return arena_printf(a, "%s %s %s", objects_in_words(counts, a),
                        objects_in(counts) == 1 ? "was" : "were", done);
}

static bool is_about_access(const struct story *s)
{
    for (unsigned i = 0; i < s->event_count; i++)
        if (s->events[i]->event.cause == CAUSE_CONFIGURED ||
            s->events[i]->event.object != OBJECT_CLUSTER)
            return false;
    return !s->has_more_events;
}

static const char *access_in_words(const struct story *s)
{
    enum command_kind command = s->events[0]->event.command;

    if (s->event_count == 1 && command == COMMAND_INVITATION_CREATE)
        return "An invitation was made";
    if (s->event_count == 1 && command == COMMAND_USER_JOIN)
        return "An invited user logged in";
    return "Access to the cluster was changed";
}

struct telling telling_of_settings(const struct story *s, struct arena *a)
{
    unsigned created = objects_in(s->created), deleted = objects_in(s->deleted);
    struct telling t = {"settings", SIGN_OK, NULL, ""};
    const struct event *first = &s->events[0]->event;

    if (first->command == COMMAND_CLUSTER_INIT && s->changed == 1 && created == 0)
        return (struct telling){t.kind, t.sign, "The cluster was founded", ""};
    if (created + deleted == 0 && is_about_access(s)) {
        t.title = access_in_words(s);
    } else if (created + deleted == 0) {
        t.title = arena_printf(a, "Settings of %s were changed", telling_names(s, a));
    } else if (created + deleted == 1 && s->name_count == 1) {
        t.title = arena_printf(a, "%s was %s", s->name, created > 0 ? "created" : "deleted");
    } else {
        t.title = created > 0 ? objects_were(s->created, "created", a)
                              : objects_were(s->deleted, "deleted", a);
        telling_add(&t, a, arena_printf(a, "This concerns %s", telling_names(s, a)));
    }
    if (s->event_count == 1 && s->changed == 1 && first->text != NULL && first->text[0] != '\0')
        telling_add(&t, a, arena_printf(a, "In detail: %s", first->text));
    if (created > 0 && deleted > 0)
        telling_add(&t, a, objects_were(s->deleted, "deleted", a));
    if (s->changed > (created + deleted == 0))
        telling_add(&t, a,
                    arena_printf(a, "Settings were changed %" PRIu64 " time%s", s->changed,
                                 plural_s(s->changed)));
    telling_add_author(&t, s, a);
    return t;
}
