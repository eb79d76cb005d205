/* The lines about guests that the cluster holds. */
#include "tests/lib/draft_guest.h"
#include "tests/scenarios/act.h"
#include "tests/scenarios/object.h"

static uint32_t take_number(struct stage *s, struct words *w)
{
    uint32_t number;

    if (!number_parse(needed(s, w, "a number"), &number))
        stage_alarm(s, "not a number");
    return number;
}

static uint32_t take_node(struct stage *s, struct words *w)
{
    const struct node *n = cluster_node_by_name(s->cluster, needed(s, w, "a node"));

    if (n == NULL)
        stage_alarm(s, "no such node");
    return n->id;
}

static uint64_t take_marked_index(struct stage *s, struct words *w)
{
    const struct mark *m = stage_find_mark(s, needed(s, w, "a mark"));

    if (m == NULL)
        stage_alarm(s, "no such mark");
    return cluster_index(m->as);
}

static void take_options(struct stage *s, struct words *w, struct guest_draft *d,
                         struct command *cmd)
{
    while (!words_done(w)) {
        if (words_take(w, "on"))
            cmd->guest.node = take_node(s, w);
        else if (words_take(w, "base"))
            cmd->guest.base = take_number(s, w);
        else if (words_take(w, "as-of"))
            cmd->guest.base = take_marked_index(s, w);
        else if (words_take(w, "domain"))
            cmd->guest.facts.domain = needed(s, w, "a name");
        else if (words_take(w, "uuid"))
            guest_draft_set_uuid(d, take_number(s, w));
        else if (words_take(w, "mac"))
            guest_draft_set_mac(d, take_number(s, w));
        else if (words_take(w, "force"))
            cmd->guest.force = true;
        else
            stage_alarm(s, "what is \"%s\"?", words_peek(w)->text);
    }
}

bool act_guest(struct stage *s, struct words *w)
{
    struct guest_draft d;

    if (!words_take(w, "guest"))
        return false;
    bool adopts = words_take(w, "adopt"), gives_up = words_take(w, "give-up");
    struct command cmd = {.kind = adopts || words_take(w, "define")    ? COMMAND_GUEST_DEFINE
                                  : gives_up || words_take(w, "claim") ? COMMAND_GUEST_CLAIM
                                  : words_take(w, "hand-in")           ? COMMAND_GUEST_HAND_IN
                                  : words_take(w, "release")           ? COMMAND_GUEST_RELEASE
                                                                       : COMMAND_NONE};
    bool has_text = cmd.kind == COMMAND_GUEST_DEFINE || cmd.kind == COMMAND_GUEST_HAND_IN;

    if (cmd.kind == COMMAND_NONE)
        stage_alarm(s, "expected: guest define|adopt|hand-in|claim|give-up|release");
    cmd.name = needed(s, w, "a resource");
    guest_draft_fill(&d, s->cluster, has_text ? needed(s, w, "a text") : NULL, &cmd);
    if (cmd.kind == COMMAND_GUEST_DEFINE || cmd.kind == COMMAND_GUEST_RELEASE)
        cmd.by = s->caller;
    if (cmd.kind == COMMAND_GUEST_DEFINE && !adopts)
        cmd.guest.node = 0;
    if (gives_up) {
        cmd.guest.gives_up = true;
        cmd.guest.base = cluster_index(s->cluster);
    }
    take_options(s, w, &d, &cmd);
    stage_command(s, &cmd);
    return true;
}
