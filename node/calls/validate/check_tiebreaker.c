/* Repeats this node's standing check of a pair's share or bucket, and waits for the result. */
#include <ctype.h>

#include "base/clock.h"
#include "node/calls/validate/inspection.h"
#include "node/quorum/witness/pair/tiebreaker.h"
#include "node/status/views/view_pair.h"

struct store_check {
    struct inspection *in;
    uint64_t asked_ms;
};

static struct pair get_pair(const struct inspection *in)
{
    const struct view v = api_view(in->validator->api, replica_cluster(in->config->replica));

    return view_get_pair(&v);
}

static bool uses_store(const struct pair *p)
{
    return p->votes && !p->is_bystander && p->status.round != 0 && p->kind != TIEBREAKER_FENCING;
}

static void *start(struct inspection *in)
{
    struct store_check *c = arena_alloc(in->a, sizeof *c);
    const struct pair p = get_pair(in);

    *c = (struct store_check){in, clock_boot_ms()};
    if (uses_store(&p))
        tiebreaker_check_now(in->config->tiebreaker);
    return c;
}

static bool poll_result(void *state, uint64_t)
{
    const struct store_check *c = state;
    const struct pair p = get_pair(c->in);

    return !uses_store(&p) || p.status.checked_ms >= c->asked_ms;
}

static void finish(void *state)
{
    const struct store_check *c = state;
    struct inspection *in = c->in;

    if (in->validator->api->closing) /* The tiebreaker is closed. */
        return;
    const struct pair p = get_pair(in);
    if (!uses_store(&p))
        return;
    if (p.status.checked_ms < c->asked_ms) {
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "The witness has not answered %s in time.", in->node);
        return;
    }
    const struct pair_message m = pair_describe_problem(&p, &p.status.self, in->a);
    if (m.text == NULL)
        return;
    const struct validation_finding f = {
        attention_kind_info(ATTENTION_WITNESS_UNUSABLE)->name,
        SEVERITY_WARNING,
        in->node,
        "node",
        in->node,
        .fix = arena_printf(in->a, "%c%s.", toupper((unsigned char)m.advice[0]), m.advice + 1)};
    findings_add(&in->findings, f, "Node %s, so it could not take over from %s.", m.text,
                 p.peer_name.text);
}

const struct check check_tiebreaker = {start, poll_result, finish};
