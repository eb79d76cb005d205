/* Checks that no other user can change the programs and files that root uses on this node. */
#include "node/calls/validate/inspection.h"
#include "node/calls/validate/probe.h"
#include "node/checks/root_risks/inputs.h"

enum { PATIENCE_MS = 10000 };

struct root_check {
    struct inspection *in;
    bool has_inputs;
    struct probe *probe;
};

static void *root_check_start(struct inspection *in)
{
    const struct cluster *c = inspection_get_cluster_state(in);
    const struct node *self = cluster_node(c, in->config->self);
    struct root_check *k = arena_alloc(in->a, sizeof *k);
    struct root_inputs *inputs = root_inputs_new();

    if (self != NULL)
        root_inputs_add_node(inputs, c, self);
    k->in = in;
    k->has_inputs = inputs->first != NULL;
    k->probe = probe_root_inputs(&in->validator->probes, inputs);
    return k;
}

static bool root_check_poll(void *state, uint64_t elapsed_ms)
{
    const struct root_check *k = state;

    return k->probe == NULL || probe_is_done(k->probe) || elapsed_ms >= PATIENCE_MS;
}

static void report_risk(struct inspection *in, const struct root_input *input)
{
    const struct validation_finding f = {
        "risky-setup", SEVERITY_WARNING,
        in->node,      input->object,
        input->name,   .fix = arena_printf(in->a, "Correct that on %s.", in->node)};

    findings_add(&in->findings, f, "Node %s found a risk for %s %s: %s.", in->node, input->object,
                 input->name, input->risk);
}

static void root_check_finish(void *state)
{
    const struct root_check *k = state;
    struct inspection *in = k->in;

    if (probe_is_done(k->probe)) {
        for (const struct root_input *i = k->probe->inputs->first; i != NULL; i = i->next)
            if (i->risk != NULL)
                report_risk(in, i);
    } else if (k->has_inputs) {
        findings_add(&in->findings, make_not_checked_finding(in->node, "node", in->node),
                     "Node %s did not finish checking who can change the files that root uses.",
                     in->node);
    }
    probe_abandon(k->probe);
}

const struct check check_root = {root_check_start, root_check_poll, root_check_finish};
