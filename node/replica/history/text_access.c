/* Describes the event summaries of access changes, from the reason codes of their events. */
#include <inttypes.h>

#include "base/format/scan.h"
#include "node/replica/history/event_reason.h"
#include "node/replica/history/text.h"

/* One access change, as a title and a sentence; `detail` may be NULL. */
struct change {
    const char *title, *detail;
};

static const char *describe_invited_role(const struct reason *r)
{
    if (reason_is(r, "node-invited"))
        return "as a node";
    if (reason_is(r, "operator-invited"))
        return "to operate";
    if (reason_is(r, "limited-operator-invited"))
        return "to operate certain groups";
    return reason_is(r, "reader-invited") ? "with read access" : "with full access";
}

static struct change describe_invitation(const struct reason *r, struct arena *a)
{
    return (struct change){
        arena_printf(a, "%s was invited %s", r->subject, describe_invited_role(r)),
        arena_printf(a, "The invitation is valid for %s", r->rest)};
}

static const char *format_access_change_title(const struct reason *r, const char *text,
                                              struct arena *a)
{
    if (reason_is(r, "cluster-secured"))
        return "The cluster is secured now";
    if (reason_is(r, "cluster-opened"))
        return "The cluster is open now";
    if (reason_is(r, "token-created"))
        text = arena_printf(a, "%s was created, and %s", r->subject, r->rest);
    if (reason_is(r, "access-removed"))
        text = arena_printf(a, "%s was removed", r->subject);
    /* The title begins with the name of the access list entry, such as "token:NAME". */
    return scan_text(&text, "token:") ? arena_printf(a, "The token %s", text) : text;
}

static struct change describe_access_change(const struct event *e, struct arena *a)
{
    const struct reason r = event_reason(e);

    if (e->cause == CAUSE_INVITED)
        return describe_invitation(&r, a);
    if (e->cause == CAUSE_INVITATION_REVOKED)
        return (struct change){
            arena_printf(a, "The invitation for %s was revoked", r.subject),
            reason_is(&r, "invitation-voided") ? arena_printf(a, "The reason: %s", r.rest) : NULL};
    if (e->cause == CAUSE_KEYS_CHANGED)
        return (struct change){arena_printf(a, "The keys of %s were registered", r.subject),
                               e->text};
    if (e->command == COMMAND_CLUSTER_INIT)
        return (struct change){"The cluster was created", NULL};
    if (reason_is(&r, "logged-in"))
        return (struct change){arena_printf(a, "%s has accepted an invitation", r.subject),
                               e->text};
    return (struct change){format_access_change_title(&r, e->text != NULL ? e->text : "", a), NULL};
}

static const char *format_title_for_several_changes(const struct story *s, struct arena *a)
{
    switch (s->cause) {
    case CAUSE_INVITED:
        return arena_printf(a, "%" PRIu64 " invitations were created", s->count);
    case CAUSE_INVITATION_REVOKED:
        return arena_printf(a, "%" PRIu64 " invitations were revoked", s->count);
    case CAUSE_KEYS_CHANGED:
        return "Keys of nodes were registered";
    default:
        return arena_printf(a, "%" PRIu64 " changes of access", s->count);
    }
}

struct story_text describe_access_summary(const struct story *s, struct arena *a)
{
    const struct change first = describe_access_change(&s->events[0]->event, a);
    struct story_text t = {"access", SIGN_OK,
                           s->count == 1 ? first.title : format_title_for_several_changes(s, a),
                           ""};

    if (s->count == 1 && first.detail != NULL)
        append_summary_sentence(&t, a, "%s", first.detail);
    for (unsigned i = 0; s->count > 1 && i < s->count && i < STORY_NAMES_MAX; i++)
        append_summary_sentence(&t, a, "%s", describe_access_change(&s->events[i]->event, a).title);
    if (s->count > STORY_NAMES_MAX)
        append_summary_sentence(&t, a, "And %" PRIu64 " more", s->count - STORY_NAMES_MAX);
    append_requester_sentence(&t, s, a);
    return t;
}
