/* Describes the event summaries of configuration changes, and those of a single event ("notes"). */
#include "node/replica/history/text.h"

/* Titles for single events. '@' is replaced by the object's name. */
static const struct note {
    enum object_kind object;
    enum cause cause;
    enum sign sign;
    const char *title;
} notes[] = {
    {OBJECT_CLUSTER, CAUSE_LEVEL_RAISED, SIGN_OK, "The functional level was raised"},
    {OBJECT_CLUSTER, CAUSE_WITNESS_DROPPED, SIGN_WARNING,
     "The forced recovery removed the witness"},
    {OBJECT_CLUSTER, CAUSE_MAINTENANCE_BEGUN, SIGN_OFF, "Recovery was suspended in the cluster"},
    {OBJECT_CLUSTER, CAUSE_MAINTENANCE_PROBES, SIGN_OK, "The cluster was told to resume recovery"},
    {OBJECT_CLUSTER, CAUSE_FOUND_PROMOTED, SIGN_WARNING,
     "Recovery stays suspended, because a copy was promoted by hand"},
    {OBJECT_CLUSTER, CAUSE_MAINTENANCE_ENDED, SIGN_OK, "The cluster resumed recovery"},
    {OBJECT_NODE, CAUSE_JOINED, SIGN_OK, "@ was added"},
    {OBJECT_NODE, CAUSE_QUARANTINED, SIGN_WARNING, "@ was put in quarantine"},
    {OBJECT_NODE, CAUSE_QUARANTINE_ENDED, SIGN_OK, "The quarantine of @ ended"},
    {OBJECT_NODE, CAUSE_POWER_ON_FAILED, SIGN_WARNING, "@ could not be powered on again"},
    {OBJECT_NODE, CAUSE_DISK_LOW, SIGN_WARNING, "The disk of @ ran out of space"},
    {OBJECT_NODE, CAUSE_DISK_ROOM, SIGN_OK, "The disk of @ had free space again"},
    {OBJECT_NODE, CAUSE_DAEMON_RESTARTED, SIGN_OK,
     "The daemon of @ was restarted, and its services kept running"},
    {OBJECT_NODE, CAUSE_RULES_CUT_OFF, SIGN_WARNING, "The scheduler did not converge"},
    {OBJECT_GROUP, CAUSE_RULES_CUT_OFF, SIGN_WARNING, "The scheduler did not converge at @"},
    {OBJECT_RESOURCE, CAUSE_MAINTENANCE_BEGUN, SIGN_OFF, "@ was put into maintenance"},
    {OBJECT_RESOURCE, CAUSE_MAINTENANCE_ENDED, SIGN_OK, "The maintenance of @ ended"},
    {OBJECT_RESOURCE, CAUSE_EMBEDDED_FAILURE, SIGN_WARNING, "A component inside @ failed"},
    {OBJECT_RESOURCE, CAUSE_EMBEDDED_RECOVERED, SIGN_OK, "The failed component inside @ recovered"},
    {OBJECT_RESOURCE, CAUSE_RUN_REQUESTED, SIGN_OK, "A run of the job @ was requested"},
    {OBJECT_RESOURCE, CAUSE_JOB_FAILED, SIGN_WARNING, "A run of the job @ failed"},
    {OBJECT_RESOURCE, CAUSE_DATA_FOUND, SIGN_OK, "Data of @ was found outside its group's storage"},
    {OBJECT_RESOURCE, CAUSE_UNMANAGED_STOPPED, SIGN_WARNING,
     "An unmanaged instance of @ was stopped"},
    {OBJECT_RESOURCE, CAUSE_UNMANAGED_STOP_FAILED, SIGN_WARNING,
     "An unmanaged instance of @ could not be stopped"},
    {OBJECT_INTERFACE, CAUSE_LINK_CHANGED, SIGN_OK, "@ regained its link"},
    {OBJECT_INTERFACE, CAUSE_REACH_CHANGED, SIGN_OK, "@ was reachable again"},
};
static const struct note link_lost = {OBJECT_INTERFACE, CAUSE_LINK_CHANGED, SIGN_WARNING,
                                      "@ lost its link"};
static const struct note reach_lost = {OBJECT_INTERFACE, CAUSE_REACH_CHANGED, SIGN_WARNING,
                                       "@ became unreachable"};

static const struct note *find_title_for_single_event(const struct event *e)
{
    if (e->object == OBJECT_INTERFACE && e->cause == CAUSE_LINK_CHANGED &&
        e->to < INTERFACE_UNREACHABLE)
        return &link_lost;
    if (e->object == OBJECT_INTERFACE && e->cause == CAUSE_REACH_CHANGED && e->to != INTERFACE_UP)
        return &reach_lost;
    for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++)
        if (notes[i].cause == e->cause && notes[i].object == e->object)
            return &notes[i];
    return NULL;
}

bool event_gets_standalone_summary(const struct event *e)
{
    return find_title_for_single_event(e) != NULL;
}

struct story_text describe_single_event_summary(const struct story *s, struct arena *a)
{
    const struct note *note = find_title_for_single_event(&s->events[0]->event);
    struct phrase phrase;
    struct story_text t = {cause_name(s->cause), note->sign,
                           arena_printf(a, "%s", phrase_fill(note->title, s->name, NULL, &phrase)),
                           ""};

    /* The author of a job's failure is only the process that has reported it. */
    if ((s->cause == CAUSE_JOB_FAILED || s->cause == CAUSE_EMBEDDED_FAILURE ||
         s->cause == CAUSE_UNMANAGED_STOPPED || s->cause == CAUSE_UNMANAGED_STOP_FAILED ||
         s->cause == CAUSE_DATA_FOUND) &&
        s->events[0]->event.text != NULL)
        append_summary_sentence(&t, a, "Details: %s", s->events[0]->event.text);
    else
        append_requester_sentence(&t, s, a);
    return t;
}

static unsigned count_objects(const unsigned counts[])
{
    return counts[OBJECT_GROUP] + counts[OBJECT_RESOURCE];
}

static const char *format_group_and_resource_counts(const unsigned counts[], struct arena *a)
{
    unsigned groups = counts[OBJECT_GROUP], resources = counts[OBJECT_RESOURCE];
    const char *of_groups = arena_printf(a, "%u group%s", groups, plural_s(groups));
    const char *of_resources = arena_printf(a, "%u resource%s", resources, plural_s(resources));

    if (groups == 0 || resources == 0)
        return groups == 0 ? of_resources : of_groups;
    return arena_printf(a, "%s and %s", of_groups, of_resources);
}

static const char *describe_created_or_deleted_objects(const unsigned counts[],
                                                       const struct story_names *names,
                                                       const char *done, struct arena *a)
{
    if (count_objects(counts) == 1)
        return arena_printf(a, "%s was %s", names->items[0], done);
    return arena_printf(a, "%s were %s", format_group_and_resource_counts(counts, a), done);
}

static const char *format_list_of_settings_changes(const struct story_names *changes,
                                                   struct arena *a)
{
    const char *text = changes->items[0];

    for (unsigned i = 1; i < changes->count; i++) /* Use ";": a change may contain commas. */
        text = arena_printf(a, "%s; %s", text, changes->items[i]);
    return arena_printf(a, "Changed: %s%s", text, changes->has_more ? "; and more" : "");
}

struct story_text describe_settings_summary(const struct story *s, struct arena *a)
{
    const struct settings_edits *edits = s->edits;
    unsigned created = count_objects(edits->created), deleted = count_objects(edits->deleted);
    struct story_text t = {"settings", deleted > 0 ? SIGN_OFF : SIGN_OK, NULL, ""};
    const char *creations =
        describe_created_or_deleted_objects(edits->created, &edits->created_names, "created", a);
    const char *deletions =
        describe_created_or_deleted_objects(edits->deleted, &edits->deleted_names, "deleted", a);

    if (created + deleted == 0)
        t.title = arena_printf(a, "Settings of %s were changed", join_summary_names(&s->names, a));
    else if (created > 0 && deleted > 0)
        t.title = arena_printf(a, "%s, and %s", deletions, creations);
    else
        t.title = created > 0 ? creations : deletions;
    if (created > 1)
        append_summary_sentence(&t, a, "New: %s", join_summary_names(&edits->created_names, a));
    if (deleted > (created == 0))
        append_summary_sentence(&t, a, "Deleted: %s", join_summary_names(&edits->deleted_names, a));
    if (edits->changes.count > 0)
        append_summary_sentence(&t, a, "%s", format_list_of_settings_changes(&edits->changes, a));
    append_requester_sentence(&t, s, a);
    return t;
}
