/* The words for stories of nodes. */
#include "base/duration.h"
#include "node/stories/telling.h"

static struct telling titled(const struct story *s, const char *kind, enum sign sign,
                             const char *rest, struct arena *a)
{
    return (struct telling){
        kind, sign, arena_printf(a, "%s %s", s->name != NULL ? s->name : "A node", rest), ""};
}

static struct telling departure_title(const struct story *s, struct arena *a)
{
    switch (s->cause) {
    case CAUSE_NODE_LEASE_EXPIRED:
        return titled(s, "node-lost", SIGN_WARNING, "was lost", a);
    case CAUSE_NODE_STOPPED:
        return titled(s, "node-stopped", SIGN_OFF, "was stopped", a);
    case CAUSE_NODE_RESTARTED:
        return titled(s, "node-restarted", SIGN_WARNING, "started anew", a);
    case CAUSE_NONE:
        break;
    default:
        return titled(s, "node-fenced", SIGN_WARNING, "was fenced", a);
    }
    if (s->leaving)
        return s->over ? titled(s, "node-stopped", SIGN_OFF, "was to stop", a)
                       : titled(s, "node-stopped", SIGN_BUSY, "is stopping", a);
    if (s->fencing == CAUSE_FENCING_BEGUN && !s->over)
        return titled(s, "node-fenced", SIGN_BUSY, "is being fenced", a);
    return titled(s, "node-fenced", SIGN_WARNING,
                  s->fencing == CAUSE_FENCING_FAILED  ? "could not be fenced"
                  : s->fencing == CAUSE_FENCING_BEGUN ? "was to be fenced"
                                                      : "was fenced",
                  a);
}

static const char *fencing_in_words(const struct story *s)
{
    switch (s->fencing) {
    case CAUSE_FENCING_BEGUN:
        return s->over ? NULL : "Its fence devices are being used";
    case CAUSE_FENCING_FAILED:
        return "It could not be switched off";
    case CAUSE_FENCED:
        return "Its fence devices switched it off";
    case CAUSE_FENCING_CONFIRMED:
        return "An operator confirmed that it is off";
    default:
        return NULL;
    }
}

static struct telling of_departure(const struct story *s, struct arena *a)
{
    struct telling t = departure_title(s, a);
    struct phrase phrase;

    telling_add_author(&t, s, a);
    if (s->cause == CAUSE_NODE_RESTARTED)
        telling_add(&t, a, "It was back before it was declared down, and what ran there had ended");
    if (s->silence.ms != 0 && (s->cause == CAUSE_NODE_LEASE_EXPIRED || s->by == NULL))
        telling_add(&t, a,
                    arena_printf(a, "It was not heard of for %s", text_duration(a, s->silence.ms)));
    if (fencing_in_words(s) != NULL)
        telling_add(&t, a, fencing_in_words(s));
    if (s->drain == CAUSE_DRAIN_FAILED)
        telling_add(&t, a, "Some groups could not move away first");
    if (s->lapse != CAUSE_NONE)
        telling_add(&t, a,
                    arena_printf(a, "By its own word %s, for %s",
                                 cause_text(s->lapse, s->name, &phrase),
                                 text_duration(a, s->lapse_ms)));
    return t;
}

static struct telling of_arrival(const struct story *s, struct arena *a)
{
    struct telling t = {
        "node-up", SIGN_OK,
        arena_printf(a, "%s came %s", telling_names(s, a), s->absence_ms != 0 ? "back" : "up"), ""};

    if (s->absence_ms != 0)
        telling_add(&t, a, arena_printf(a, "It was away for %s", text_duration(a, s->absence_ms)));
    return t;
}

static struct telling of_pause(const struct story *s, struct arena *a)
{
    switch (s->drain) {
    case CAUSE_DRAIN:
        return s->over ? titled(s, "node-drained", SIGN_OFF, "was drained in part", a)
                       : titled(s, "node-drained", SIGN_BUSY, "is being drained", a);
    case CAUSE_DRAIN_COMPLETED:
        return titled(s, "node-drained", SIGN_OK, "was drained", a);
    case CAUSE_DRAIN_FAILED:
        return titled(s, "node-drained", SIGN_WARNING, "could not be drained", a);
    default:
        return titled(s, "node-paused", SIGN_OFF, "was paused", a);
    }
}

struct telling telling_of_node(const struct story *s, struct arena *a)
{
    struct telling t;

    switch (s->kind) {
    case STORY_DEPARTURE:
        return of_departure(s, a);
    case STORY_ARRIVAL:
        return of_arrival(s, a);
    case STORY_PAUSE:
        t = of_pause(s, a);
        break;
    case STORY_RESUME:
        t = titled(s, "node-resumed", SIGN_OK, "was resumed", a);
        break;
    case STORY_EVICTION:
        t = titled(s, "node-evicted", SIGN_OFF, "was evicted", a);
        break;
    default:
        t = (struct telling){"recovery", SIGN_WARNING, "The cluster was recovered",
                             "A majority was lost for good, and the cluster went on without it."};
    }
    telling_add_author(&t, s, a);
    return t;
}
