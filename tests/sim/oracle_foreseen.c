/* "Foreseen": see trial.h. A prediction is the set of machines that will run each service. It is
 * asked for only if the cluster has had time to notice all that is wrong, and can know of it. */
#include <stdlib.h>
#include <string.h>

#include "net/msgpack.h"
#include "tests/sim/api_call.h"
#include "tests/sim/excuse.h"
#include "tests/sim/runs.h"
#include "tests/sim/trial.h"

enum { QUIET_S = 6 };

static struct {
    uint64_t step_ns; /* When the last step was taken. */
    uint64_t lost_ns; /* When `lost` was lost; 0: there is no prediction. */
    bool is_of_this_step;
    const struct machine *lost;
    uint32_t hosts[SERVICES];           /* Before the loss. */
    const struct value *dry_run, *risk; /* The answers, in `arena`. */
    struct arena arena;
} asked;

void oracle_forget_predictions(void)
{
    arena_release(&asked.arena);
    memset(&asked, 0, sizeof asked);
}

/* Any later step voids a prediction, even one that fell due while it was being asked for. */
void oracle_on_step(void)
{
    if (!asked.is_of_this_step && (asked.lost_ns == 0 || excuse(EXCUSE_UNFORESEEN_FAULT, true)))
        oracle_forget_predictions();
    asked.is_of_this_step = false;
    asked.step_ns = sim.now_ns;
}

/* Return whether the state may lack a fault, because it is recent or no command records it. */
static bool has_unknown_fault(void)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        if (!sim.machines[id].tended && !machine_is_sound(&sim.machines[id]))
            return true;
    return sim.now_ns - asked.step_ns < QUIET_S * SECONDS || !clients_idle() || links_are_cut();
}

static bool may_a_start_fail(void)
{
    /* A start that hangs outlasts the cure of its ailment, and looks like a slow one. */
    for (const struct run *r = runs_newest(); r != NULL; r = r->earlier)
        if (r->hung_ns != 0 && r->end == RUN_LIVE)
            return true;
    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        for (const struct service *s = services; s < services + SERVICES; s++)
            if (s->ailments[id] != AILMENT_NONE || (s->is_wanted && !service_is_served(s)))
                return true;
    return false;
}

static const struct value *ask_dry_run(struct machine *lost)
{
    struct bytes params = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &params);
    sink_map(&m.sink, 2);
    sink_kv_uint(&m.sink, "horizon_ms", FORESEEN_S * UINT64_C(1000));
    sink_kv_array(&m.sink, "steps", 1);
    sink_map(&m.sink, 2);
    sink_kv_str(&m.sink, "method", "node.down");
    sink_kv_str(&m.sink, "name", lost->name);
    const struct value *answer = api_call(lost, "whatif.run", &params, &asked.arena);
    bytes_release(&params);
    return answer;
}

void oracle_predict_loss(struct machine *m)
{
    bool predicts = m->on && !excuse(EXCUSE_UNFORESEEN_FAULT, has_unknown_fault()) &&
                    !excuse(EXCUSE_UNFORESEEN_FAILURE, may_a_start_fail());

    oracle_forget_predictions();
    if (!predicts)
        return;
    asked.dry_run = ask_dry_run(m);
    asked.risk = api_call(m, "cluster.risk", NULL, &asked.arena);
    if (asked.dry_run == NULL || asked.risk == NULL) /* It has no quorum. */
        return;
    asked.lost = m;
    asked.is_of_this_step = true;
    asked.lost_ns = sim.now_ns;
    for (unsigned i = 0; i < SERVICES; i++)
        asked.hosts[i] = service_hosts(&services[i]);
}

/* Get the bit of the machine that the string `key` of `v` names; 0: it names none. */
static uint32_t machine_bit(const struct value *v, const char *key)
{
    const char *name = api_text(v, key);

    return name[0] == 'n' ? 1U << strtoul(name + 1, NULL, 10) : 0;
}

static void compare(const char *check, const struct service *s, uint32_t predicted)
{
    uint32_t hosts = service_hosts(s);

    trace(1, "---- %s was predicted on the machines 0x%x", s->name, predicted >> 1);
    if (predicted != hosts)
        trial_fail(check, s,
                   "after the loss of %s, %s runs on the machines 0x%x, and was predicted on 0x%x",
                   asked.lost->name, s->name, hosts >> 1, predicted >> 1);
}

/* The answer lists the groups that change. */
static void judge_dry_run(const struct service *s, uint32_t hosts)
{
    const struct value *groups = value_get_array(asked.dry_run, "groups");

    for (const struct value *g = groups->items; g < groups->items + groups->len; g++) {
        if (service_of(api_text(g, "name")) != s)
            continue;
        hosts &= ~machine_bit(g, "owner_before");
        if (strcmp(api_text(g, "state"), "Online") == 0)
            hosts |= machine_bit(g, "owner");
    }
    compare("foreseen, what-if", s, hosts);
}

static void judge_forecast(const struct service *s, uint32_t hosts)
{
    const struct value *nodes = value_get_array(asked.risk, "nodes"), *said = nodes->items;

    while (said < nodes->items + nodes->len - 1 &&
           machine_bit(said, "name") != 1U << asked.lost->id)
        said++;
    const struct value *moves = value_get_array(said, "moves");

    hosts &= ~(1U << asked.lost->id);
    for (const struct value *move = moves->items; move < moves->items + moves->len; move++)
        if (service_of(api_text(move, "group")) == s)
            hosts |= machine_bit(move, "to");
    compare("foreseen, forecast", s, value_is_true(said, "stops_all") ? 0 : hosts);
}

void oracle_look_foreseen(void)
{
    if (asked.lost_ns == 0 || sim.now_ns - asked.lost_ns < FORESEEN_S * SECONDS)
        return;
    asked.lost_ns = 0;
    for (unsigned i = 0; i < SERVICES; i++) {
        if (!services[i].exists)
            continue;
        judge_dry_run(&services[i], asked.hosts[i]);
        judge_forecast(&services[i], asked.hosts[i]);
    }
    arena_release(&asked.arena);
}
