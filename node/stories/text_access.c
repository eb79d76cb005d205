/* The words for stories of access. They are made from the texts of access_event(). */
#include <inttypes.h>
#include <string.h>

#include "base/format/scan.h"
#include "node/stories/text.h"

/* One change, as a title and a sentence; `detail` may be NULL. */
struct change {
    const char *title, *detail;
};

/* Get `text` with `other` in the place of the first `part`, if it has one. */
static const char *replaced(const char *text, const char *part, const char *other, struct arena *a)
{
    const char *at = strstr(text, part);

    if (at == NULL)
        return text;
    return arena_printf(a, "%.*s%s%s", (int)(at - text), text, other, at + strlen(part));
}

/* `text` is "ops, to read, for 3 h". */
static struct change of_invitation(const char *text, struct arena *a)
{
    const char *end = strrchr(text, ','), *rest = end;

    if (end == NULL || !scan_text(&rest, ", for "))
        return (struct change){"An invitation was made", text};
    return (struct change){
        replaced(arena_printf(a, "%.*s", (int)(end - text), text), ",", " was invited", a),
        arena_printf(a, "The invitation holds for %s", rest)};
}

/* `text` is "for ops", or "for ops: there is a new one". */
static struct change of_revocation(const char *text, struct arena *a)
{
    const char *reason = strstr(text, ": ");
    size_t len = reason != NULL ? (size_t)(reason - text) : strlen(text);

    return (struct change){arena_printf(a, "The invitation %.*s was revoked", (int)len, text),
                           reason != NULL ? arena_printf(a, "The reason%s", reason) : NULL};
}

static struct change change_of(const struct event *e, struct arena *a)
{
    const char *text = e->text != NULL ? e->text : "", *rest;

    if (e->cause == CAUSE_INVITED)
        return of_invitation(text, a);
    if (e->cause == CAUSE_INVITATION_REVOKED)
        return of_revocation(text, a);
    if (e->cause == CAUSE_KEYS_CHANGED && (rest = strstr(text, " has ")) != NULL)
        return (struct change){
            arena_printf(a, "The keys of %.*s were listed", (int)(rest - text), text), text};
    if (e->command == COMMAND_CLUSTER_INIT)
        return (struct change){"The cluster was founded", NULL};
    if (e->command == COMMAND_USER_JOIN && (rest = strstr(text, " has logged in")) != NULL)
        return (struct change){
            arena_printf(a, "%.*s has accepted an invitation", (int)(rest - text), text), text};
    if (scan_text(&text, "token:"))
        text = arena_printf(a, "The token %s", text);
    else if (scan_text(&text, "the cluster is "))
        text = arena_printf(a, "The cluster is %s now", text);
    text = replaced(text, " is created", " was created", a);
    return (struct change){replaced(text, " is removed", " was removed", a), NULL};
}

static const char *title_of_several(const struct story *s, struct arena *a)
{
    switch (s->cause) {
    case CAUSE_INVITED:
        return arena_printf(a, "%" PRIu64 " invitations were made", s->count);
    case CAUSE_INVITATION_REVOKED:
        return arena_printf(a, "%" PRIu64 " invitations were revoked", s->count);
    case CAUSE_KEYS_CHANGED:
        return "Keys of nodes were listed";
    default:
        return arena_printf(a, "%" PRIu64 " changes of access", s->count);
    }
}

struct telling telling_of_access(const struct story *s, struct arena *a)
{
    const struct change first = change_of(&s->events[0]->event, a);
    struct telling t = {"access", SIGN_OK, s->count == 1 ? first.title : title_of_several(s, a),
                        ""};

    if (s->count == 1 && first.detail != NULL)
        telling_add(&t, a, first.detail);
    for (unsigned i = 0; s->count > 1 && i < s->count && i < STORY_NAMES_MAX; i++)
        telling_add(&t, a, change_of(&s->events[i]->event, a).title);
    if (s->count > STORY_NAMES_MAX)
        telling_add(&t, a, arena_printf(a, "And %" PRIu64 " more", s->count - STORY_NAMES_MAX));
    telling_add_author(&t, s, a);
    return t;
}
