#include "node/calls/witness_setup/proof.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/memory.h"
#include "node/calls/server/server.h"
#include "node/calls/witness_setup/steps.h"
#include "node/peers/inquiry.h"

enum { POLL_MS = 50, DIAL_MS = 5000, ANSWER_MS = 5000, DELAY_SAMPLES = 3 };

enum { BY_OWN = 1 << SIDE_OWN, BY_PEER = 1 << SIDE_PEER, BY_BOTH = BY_OWN | BY_PEER };

/* A stage begins when both nodes have finished the one before. */
struct stage {
    struct store_step step;
    unsigned sides;
    unsigned winners; /* Of a trial: the sides that may hold its object afterwards. */
};

static const struct stage stages_of_new_store[] = {
    {{STORE_PREPARE, 0}, BY_OWN, 0},
    /* A second creation must fail, and show the first node's object. */
    {{STORE_RACE, 1}, BY_OWN, BY_OWN},
    {{STORE_RACE, 1}, BY_PEER, BY_OWN},
    {{STORE_RACE, 2}, BY_PEER, BY_PEER},
    {{STORE_RACE, 2}, BY_OWN, BY_PEER},
    /* Trials 3 to 6 only measure the delay. A contested claim may take much longer. */
    {{STORE_RACE, 3}, BY_OWN, BY_OWN},
    {{STORE_RACE, 4}, BY_PEER, BY_PEER},
    {{STORE_RACE, 5}, BY_OWN, BY_OWN},
    {{STORE_RACE, 6}, BY_PEER, BY_PEER},
    /* A server may check the condition and write the object in two steps. */
    {{STORE_RACE, 7}, BY_BOTH, BY_BOTH},
    {{STORE_RACE, 8}, BY_BOTH, BY_BOTH},
    {{STORE_RACE, 9}, BY_BOTH, BY_BOTH},
    {{STORE_RACE, 10}, BY_BOTH, BY_BOTH},
    {{STORE_RACE, PROOF_TRIALS}, BY_BOTH, BY_BOTH},
    {{STORE_TIDY, PROOF_TRIALS}, BY_OWN, 0},
    {{STORE_CHECK, 0}, BY_BOTH, 0},
};

static const struct stage stages_of_present_store[] = {{{STORE_CHECK, 0}, BY_BOTH, 0}};

struct proof {
    struct api *api;
    const struct tiebreaker_setting *setting;
    struct inquiry inquiry;
    const struct stage *stage, *end;
    bool is_running;   /* The requests of `stage` were made. */
    uint64_t stage_ms; /* The inquiry's time at which `stage` became due. */
    struct store_findings findings;
    unsigned delays_ms[SIDE_COUNT][DELAY_SAMPLES], delay_count[SIDE_COUNT];
    proof_done done;
    void *data;
};

static unsigned median(const unsigned samples[DELAY_SAMPLES])
{
    unsigned low = samples[0] < samples[1] ? samples[0] : samples[1];
    unsigned high = samples[0] < samples[1] ? samples[1] : samples[0];

    return samples[2] < low ? low : samples[2] > high ? high : samples[2];
}

static bool has_rightful_winner(const struct proof *p, unsigned side)
{
    const struct store_side *sides = p->findings.sides;
    uint32_t holder = sides[side].last.holder;

    if (p->stage->sides == BY_BOTH && holder != sides[SIDE_OWN].last.holder)
        return false;
    for (unsigned i = 0; i < SIDE_COUNT; i++)
        if (holder == sides[i].node)
            return (p->stage->winners & 1U << i) != 0;
    return false;
}

/* Judge the results of the stage that has just finished. */
static enum proof_outcome judge_stage(struct proof *p)
{
    const struct stage *stage = p->stage;
    struct store_findings *f = &p->findings;

    for (f->failed = 0; f->failed < SIDE_COUNT; f->failed++)
        if (f->sides[f->failed].last.problem[0] != '\0')
            return PROOF_REQUEST_FAILED;
    f->failed = SIDE_OWN;
    f->is_prepared |= stage->step.action == STORE_PREPARE;
    for (unsigned i = 0; i < SIDE_COUNT && stage->step.action == STORE_RACE; i++) {
        if ((stage->sides & 1U << i) != 0 && !has_rightful_winner(p, i))
            return PROOF_TWO_WINNERS;
        if (stage->sides == 1U << i && stage->winners == stage->sides)
            p->delays_ms[i][p->delay_count[i]++ % DELAY_SAMPLES] = f->sides[i].last.took_ms;
    }
    return PROOF_PASSED;
}

static void on_own_result(const struct store_result *result, void *data)
{
    struct proof *p = data;

    p->findings.sides[SIDE_OWN].last = *result;
    inquiry_poll_soon(&p->inquiry);
    inquiry_unref(&p->inquiry);
}

static void on_peer_answer(const struct inquiry_answer *answer, void *data)
{
    struct proof *p = data;

    if (answer->code == 0)
        store_step_read_result(answer->result, &p->findings.sides[SIDE_PEER].last);
    else
        p->findings.outcome = PROOF_NODE_SILENT;
    inquiry_poll_soon(&p->inquiry);
}

/* Returns false if there is no connection to the other node yet. */
static bool ask_peer(struct proof *p)
{
    struct message params;

    store_step_write(p->setting, p->stage->step, message_begin(&params));
    bool is_asked = inquiry_ask(&p->inquiry, p->findings.sides[SIDE_PEER].node, "peer.store_step",
                                message_bytes(&params), STORE_STEP_MS + ANSWER_MS);
    message_release(&params);
    return is_asked;
}

/* Returns whether the proof goes on. */
static bool advance(void *data)
{
    struct proof *p = data;
    struct store_findings *f = &p->findings;

    if (p->api->closing)
        return false;
    if (inquiry_is_waiting(&p->inquiry))
        return true;
    if (p->is_running) {
        if (f->outcome == PROOF_PASSED)
            f->outcome = judge_stage(p);
        if (f->outcome != PROOF_PASSED || ++p->stage == p->end)
            return false;
        p->is_running = false;
        p->stage_ms = inquiry_elapsed_ms(&p->inquiry);
    }
    if ((p->stage->sides & BY_PEER) != 0 && !ask_peer(p))
        return inquiry_elapsed_ms(&p->inquiry) - p->stage_ms < DIAL_MS;
    if ((p->stage->sides & BY_OWN) != 0) {
        inquiry_ref(&p->inquiry);
        store_step_run(p->api->store_steps, p->setting, p->stage->step, on_own_result, p);
    }
    p->is_running = true;
    return true;
}

static void finish(void *data)
{
    struct proof *p = data;

    if (p->findings.outcome == PROOF_PASSED && p->stage != p->end)
        p->findings.outcome = PROOF_NODE_SILENT;
    for (unsigned i = 0; i < SIDE_COUNT; i++)
        p->findings.sides[i].delay_ms = median(p->delays_ms[i]);
    p->done(&p->findings, p->data);
    free(p);
}

void proof_start(struct api *a, const struct tiebreaker_setting *setting, uint32_t peer,
                 enum proof_scope scope, proof_done done, void *data)
{
    static const struct inquiry_plan plan = {
        .poll_ms = POLL_MS, .poll = advance, .answered = on_peer_answer, .done = finish};
    struct proof *p = xcalloc(1, sizeof *p);
    bool is_new = scope == PROOF_OF_NEW_STORE;

    p->api = a;
    p->setting = setting;
    p->stage = is_new ? stages_of_new_store : stages_of_present_store;
    p->end = p->stage + (is_new ? COUNT(stages_of_new_store) : COUNT(stages_of_present_store));
    p->findings.sides[SIDE_OWN].node = a->config.self;
    p->findings.sides[SIDE_PEER].node = peer;
    p->done = done;
    p->data = data;
    inquiry_start(&p->inquiry, &plan, a->config.peers, p);
}
