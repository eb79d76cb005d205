#include "node/calls/witness_setup/fence_proof.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "net/message.h"
#include "node/calls/handlers.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/server.h"
#include "node/peers/inquiry.h"
#include "node/peers/relay/relay.h"
#include "node/quorum/fencing/fence.h"
#include "node/quorum/fencing/shared_outlets.h"
#include "node/quorum/witness/pair/fence_claim_rules.h"
#include "node/replica/replica.h"

enum { POLL_MS = 20, DIAL_MS = 5000, READ_MS = 5000, PEER_MS = 120000 };

struct fence_proof {
    struct api *api;
    struct arena *arena;
    uint32_t peer;
    struct inquiry inquiry;
    bool peer_has_answered, has_begun_here, is_virtual;
    struct fence_findings findings;
    fence_proof_done done;
    void *data;
};

const char *setup_refuse_fence_settings(const struct cluster *c, struct arena *arena)
{
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        const struct shared_outlet shared = find_shared_outlet(c, n);

        if (!n->witness && n->fence_levels.len == 0)
            return arena_printf(arena,
                                "%s has no fence device, so the other node could not power it off: "
                                "give it one with `holdfast fence level %s 1 DEVICE`",
                                n->name, shell_operand(n->name).text);
        if (shared.with != NULL)
            return arena_printf(arena,
                                "device %s would switch the same machine for %s and for %s: give "
                                "each node its own device or outlet; see `holdfast fence list`",
                                shared.item.device, n->name, shared.with->name);
    }
    return NULL;
}

/* ------------------------------------------------------------------ warnings */

static bool has_only_controllers(const struct cluster *c, const struct node *n)
{
    for (unsigned level = 0; (level = fence_level_next(n, level)) != 0;)
        if (!fence_level_has_only_controllers(c, n, level))
            return false;
    return n->fence_levels.len > 0;
}

static const char *warn_of_controllers(const struct cluster *c, struct arena *arena)
{
    const char *names = NULL;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (has_only_controllers(c, n))
            names = names == NULL ? n->name : arena_printf(arena, "%s or %s", names, n->name);
    if (names == NULL)
        return NULL;
    return arena_printf(
        arena,
        "if %s loses all power, its controller does too, and failover waits for "
        "`holdfast fence confirm`: add a switched power strip as another fence level",
        names);
}

/* ------------------------------------------------------------------- proving */

static void note_problem(struct fence_proof *p, uint32_t by, uint32_t of, const char *problem)
{
    const struct replica *replica = p->api->config.replica;

    if (problem != NULL && problem[0] != '\0')
        p->findings.refusal =
            arena_printf(p->arena, "%s could not power %s off: %s", replica_label(replica, by).text,
                         replica_label(replica, of).text, problem);
}

static void on_own_result(const char *problem, void *data)
{
    struct fence_proof *p = data;

    note_problem(p, p->api->config.self, p->peer, problem);
    inquiry_unref(&p->inquiry);
}

static void on_peer_answer(const struct inquiry_answer *answer, void *data)
{
    struct fence_proof *p = data;

    p->peer_has_answered = answer->code == 0;
    if (answer->code != 0)
        return;
    p->is_virtual |= value_is_true(answer->result, "is_virtual");
    note_problem(p, p->peer, p->api->config.self, value_text(answer->result, "problem"));
}

/* Returns whether the proof goes on. */
static bool advance(void *data)
{
    struct fence_proof *p = data;
    const struct api_config *config = &p->api->config;
    struct message params;

    if (p->api->closing)
        return false;
    sink_kv_uint(message_begin_map(&params), "node", config->self);
    bool is_asked =
        inquiry_ask_once(&p->inquiry, p->peer, "peer.fence_proof", message_bytes(&params), PEER_MS);

    message_release(&params);
    if (!is_asked)
        return inquiry_elapsed_ms(&p->inquiry) < DIAL_MS;
    if (inquiry_is_waiting(&p->inquiry))
        return true;
    if (!p->peer_has_answered || p->findings.refusal != NULL || p->has_begun_here)
        return false;
    p->has_begun_here = true;
    inquiry_ref(&p->inquiry);
    if (!fence_prove(config->fence, p->peer, on_own_result, p))
        on_own_result("other tests of fence devices are under way", p);
    return true;
}

static void finish(void *data)
{
    struct fence_proof *p = data;
    struct fence_findings *f = &p->findings;

    if (f->refusal == NULL && !p->has_begun_here)
        f->refusal = arena_printf(p->arena,
                                  "%s did not answer during the test of the fence devices: repeat "
                                  "this command when both nodes are up",
                                  replica_label(p->api->config.replica, p->peer).text);
    f->warnings[0] = warn_of_controllers(api_cluster(p->api), p->arena);
    if (p->is_virtual)
        f->warnings[1] = "never save a virtual node or revert it to a snapshot with its memory: it "
                         "counts as off meanwhile, and both nodes could then go on alone";
    p->done(f, p->data);
    free(p);
}

void fence_proof_start(struct api *a, uint32_t peer, struct arena *arena, fence_proof_done done,
                       void *data)
{
    static const struct inquiry_plan plan = {
        .poll_ms = POLL_MS, .poll = advance, .answered = on_peer_answer, .done = finish};
    struct fence_proof *p = xmalloc(sizeof *p);

    *p = (struct fence_proof){.api = a,
                              .arena = arena,
                              .peer = peer,
                              .is_virtual = clock_is_virtual(),
                              .done = done,
                              .data = data};
    inquiry_start(&p->inquiry, &plan, a->config.peers, p);
}

/* ------------------------------------------------------ asked by the other node */

static void reply_with_result(const char *problem, void *data)
{
    struct message answer;
    struct sink *s = message_begin_map(&answer);

    sink_kv_str(s, "problem", problem);
    sink_kv_bool(s, "is_virtual", clock_is_virtual());
    message_reply(data, &answer);
}

static void on_state_read(uint32_t code, void *data)
{
    struct deferred *call = data;
    const struct request *r = &call->request;

    if (code != 0)
        rpc_reply_error(r->rpc, code, NULL);
    else if (!fence_prove(r->api->config.fence, (uint32_t)value_number(r->params, "node"),
                          reply_with_result, r->rpc))
        reply_with_result("other tests of fence devices are under way", r->rpc);
    deferred_free(call);
}

/* The devices may just have been set through the other node. */
void serve_fence_proof(const struct request *r)
{
    relay_read(r->api->config.relay, READ_MS, on_state_read, deferred_new(r));
}
