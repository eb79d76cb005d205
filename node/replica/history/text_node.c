/* Describes the event summaries that are about nodes. */
#include <time.h>

#include "base/format/duration.h"
#include "node/replica/history/text.h"

static struct story_text make_node_summary_title(const struct story *s, const char *kind,
                                                 enum sign sign, const char *rest, struct arena *a)
{
    return (struct story_text){
        kind, sign, arena_printf(a, "%s %s", s->name != NULL ? s->name : "A node", rest), ""};
}

static struct story_text make_node_down_title(const struct story *s, struct arena *a)
{
    switch (s->cause) {
    case CAUSE_NODE_LEASE_EXPIRED:
        return make_node_summary_title(s, "node-lost", SIGN_WARNING, "was lost", a);
    case CAUSE_NODE_STOPPED:
        return make_node_summary_title(s, "node-stopped", SIGN_OFF, "was stopped", a);
    case CAUSE_NODE_RESTARTED:
        return make_node_summary_title(s, "node-restarted", SIGN_WARNING, "restarted", a);
    case CAUSE_NONE:
        break;
    default:
        return make_node_summary_title(s, "node-fenced", SIGN_WARNING, "was fenced", a);
    }
    if (s->leaving)
        return s->over ? make_node_summary_title(s, "node-stopped", SIGN_OFF, "was to stop", a)
                       : make_node_summary_title(s, "node-stopped", SIGN_BUSY, "is stopping", a);
    if (s->fencing == CAUSE_FENCING_BEGUN && !s->over)
        return make_node_summary_title(s, "node-fenced", SIGN_BUSY, "is being fenced", a);
    return make_node_summary_title(s, "node-fenced", SIGN_WARNING,
                                   s->fencing == CAUSE_FENCING_FAILED  ? "could not be fenced"
                                   : s->fencing == CAUSE_FENCING_BEGUN ? "was to be fenced"
                                                                       : "was fenced",
                                   a);
}

static const char *describe_fencing_result(const struct story *s)
{
    switch (s->fencing) {
    case CAUSE_FENCING_BEGUN:
        return s->over ? NULL : "Fencing is in progress";
    case CAUSE_FENCING_FAILED:
        return "The node could not be powered off";
    case CAUSE_FENCED:
        return "The node's fence devices powered it off";
    case CAUSE_FENCING_CONFIRMED:
        return "An operator confirmed that the node is off";
    default:
        return NULL;
    }
}

static const char *format_undrained_group_names(const struct story *s, struct arena *a)
{
    return s->names.count > 0 ? join_summary_names(&s->names, a) : "Some groups";
}

static struct story_text describe_node_going_down(const struct story *s, struct arena *a)
{
    struct story_text t = make_node_down_title(s, a);
    struct phrase phrase;

    append_requester_sentence(&t, s, a);
    if (s->cause == CAUSE_NODE_RESTARTED)
        append_summary_sentence(
            &t, a, "The node returned before it was declared down, but its services had stopped");
    if (s->silence.ms != 0 && s->cause != CAUSE_NODE_STOPPED &&
        (s->cause == CAUSE_NODE_LEASE_EXPIRED || s->by == NULL))
        append_summary_sentence(&t, a, "It was unreachable for %s",
                                text_duration(a, s->silence.ms));
    if (describe_fencing_result(s) != NULL)
        append_summary_sentence(&t, a, "%s", describe_fencing_result(s));
    if (s->drain == CAUSE_DRAIN_FAILED)
        append_summary_sentence(&t, a, "%s could not move away first",
                                format_undrained_group_names(s, a));
    if (s->lapse != CAUSE_NONE)
        append_summary_sentence(&t, a, "The node reported that %s, for %s",
                                cause_text(s->lapse, s->name, &phrase),
                                text_duration(a, s->lapse_ms));
    return t;
}

static struct story_text describe_node_coming_up(const struct story *s, struct arena *a)
{
    struct story_text t = {"node-up", SIGN_OK,
                           arena_printf(a, "%s came %s", join_summary_names(&s->names, a),
                                        s->absence_ms != 0 ? "back" : "up"),
                           ""};

    if (s->absence_ms != 0)
        append_summary_sentence(&t, a, "It was away for %s", text_duration(a, s->absence_ms));
    return t;
}

static struct story_text describe_node_pause(const struct story *s, struct arena *a)
{
    switch (s->drain) {
    case CAUSE_DRAIN:
        return s->over
                   ? make_node_summary_title(s, "node-drained", SIGN_OFF, "was partly drained", a)
                   : make_node_summary_title(s, "node-drained", SIGN_BUSY, "is being drained", a);
    case CAUSE_DRAIN_COMPLETED:
        return make_node_summary_title(s, "node-drained", SIGN_OK, "was drained", a);
    case CAUSE_DRAIN_FAILED:
        return make_node_summary_title(s, "node-drained", SIGN_WARNING, "could not be drained", a);
    default:
        return make_node_summary_title(s, "node-paused", SIGN_OFF, "was paused", a);
    }
}

static const char *format_utc_time(uint64_t ms, bool with_day, struct arena *a)
{
    time_t seconds = (time_t)(ms / 1000);
    char text[48] = "?";
    struct tm utc;

    if (gmtime_r(&seconds, &utc) != NULL)
        strftime(text, sizeof text, with_day ? "%F %T" : "%T", &utc);
    return arena_printf(a, "%s", text);
}

static void append_sentence_about_nodes(struct story_text *t, const struct story_names *nodes,
                                        const char *did, struct arena *a)
{
    if (nodes->count > 0)
        append_summary_sentence(t, a, "%s %s", join_summary_names(nodes, a), did);
}

static bool outage_stopped_any_group(const struct story *s)
{
    for (unsigned i = 0; i < s->effect_count; i++)
        if (s->effects[i]->left_ms != 0 || s->effects[i]->away_ms != 0)
            return true;
    return false;
}

static struct story_text describe_outage(const struct story *s, struct arena *a)
{
    enum { DAY_MS = 24 * 3600 * 1000 };
    const struct outage *o = s->outage;
    const char *length = arena_printf(a, "%s%s", o->is_vague ? "at most " : "",
                                      text_duration(a, o->to_ms - o->from_ms));
    bool with_day = o->from_ms / DAY_MS != o->to_ms / DAY_MS;
    struct story_text t = {"outage", SIGN_WARNING, NULL, ""};

    t.title = o->is_total
                  ? arena_printf(a, "The whole cluster was down for %s", length)
                  : arena_printf(a, "No quorum for %s%s", length,
                                 outage_stopped_any_group(s) ? ": all services stopped" : "");
    append_summary_sentence(&t, a, "From %s to %s UTC the cluster could commit nothing%s",
                            format_utc_time(o->from_ms, with_day, a),
                            format_utc_time(o->to_ms, with_day, a),
                            o->is_total ? ""
                                        : ": too few nodes ran or reached each other, or they "
                                          "stalled");
    if (o->is_vague)
        append_summary_sentence(
            &t, a, "The outage may have begun later: an idle cluster writes no timestamps");
    append_sentence_about_nodes(&t, &o->returned, "came back", a);
    append_sentence_about_nodes(&t, &o->restarted, "restarted", a);
    append_sentence_about_nodes(
        &t, &o->lost, "stayed silent, and could be declared lost only after the outage", a);
    return t;
}

static struct story_text describe_clock_jump(const struct story *s, struct arena *a)
{
    const struct outage *o = s->outage;
    const struct {
        const struct story_names *nodes;
        const char *kind, *did;
        enum sign sign;
    } parts[] = {
        {&o->lost, "node-lost", o->lost.count > 1 ? "were lost" : "was lost", SIGN_WARNING},
        {&o->restarted, "node-restarted", "restarted", SIGN_WARNING},
        {&o->returned, "node-up", "came back", SIGN_OK}};
    struct story_text t = {"lapse", SIGN_WARNING, "A lease expired", ""};
    bool has_title = false;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (parts[i].nodes->count == 0)
            continue;
        const char *said =
            arena_printf(a, "%s %s", join_summary_names(parts[i].nodes, a), parts[i].did);
        if (has_title)
            append_summary_sentence(&t, a, "%s", said);
        else
            t = (struct story_text){parts[i].kind, parts[i].sign, said, ""};
        has_title = true;
    }
    append_summary_sentence(&t, a, "Just before, the cluster's clock had jumped ahead by %s",
                            text_duration(a, o->jump_ms));
    return t;
}

struct story_text describe_node_summary(const struct story *s, struct arena *a)
{
    struct story_text t;

    switch (s->kind) {
    case STORY_DEPARTURE:
        return describe_node_going_down(s, a);
    case STORY_ARRIVAL:
        return describe_node_coming_up(s, a);
    case STORY_OUTAGE:
        return s->outage->jump_ms != 0 ? describe_clock_jump(s, a) : describe_outage(s, a);
    case STORY_PAUSE:
        t = describe_node_pause(s, a);
        if (s->drain == CAUSE_DRAIN_FAILED)
            append_summary_sentence(&t, a, "%s stayed there", format_undrained_group_names(s, a));
        break;
    case STORY_RESUME:
        t = make_node_summary_title(s, "node-resumed", SIGN_OK, "was resumed", a);
        break;
    case STORY_EVICTION:
        t = make_node_summary_title(s, "node-evicted", SIGN_OFF, "was evicted", a);
        break;
    default:
        t = (struct story_text){"recovery", SIGN_WARNING, "The cluster was recovered",
                                "Quorum was permanently lost, and an operator forced a recovery."};
    }
    append_requester_sentence(&t, s, a);
    return t;
}
