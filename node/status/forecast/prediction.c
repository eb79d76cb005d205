#include "node/status/forecast/prediction.h"

#include "base/format/shell_quote.h"
#include "node/status/warnings/settings_warnings.h"

const char *fencing_step_name(enum fencing_step step)
{
    static const char *const names[] = {[FENCING_STEP_DEVICE] = "device",
                                        [FENCING_STEP_BY_HAND] = "by-hand"};

    return names[step];
}

struct command make_simulated_node_down_command(const struct node *n)
{
    struct command cmd = {.kind = COMMAND_NODE_DOWN,
                          .node_down = {.node = n->id,
                                        .incarnation = n->incarnation,
                                        .renewed_seq = n->renewed_seq,
                                        .suspicion = SUSPICION_ASSUMED,
                                        .cause = CAUSE_NODE_LEASE_EXPIRED}};

    if (n->life.lease_ms != 0) /* Simulate a silence just long enough for the lease to expire. */
        cmd.node_down.silent_ms = (uint32_t)lease_with_drift_ms(n->life.lease_ms) + 1;
    return cmd;
}

static void forward_simulated_event(const struct event *e, uint64_t after_ms, void *data)
{
    const struct prediction *p = data;

    if (p->how.changed != NULL)
        p->how.changed(e, after_ms, p->how.data);
}

static void forward_applied_command(const struct command *cmd, const struct reply *reply,
                                    void *data)
{
    const struct prediction *p = data;

    if (p->how.applied != NULL)
        p->how.applied(cmd, reply, p->how.data);
}

static const char *find_settings_error_at_start(const struct resource *r, void *data)
{
    struct prediction *p = data;

    arena_release(&p->fault_arena);
    return explain_unstartable_settings(r, &p->fault_arena);
}

static const char *find_missing_prerequisite(const struct resource *r, uint32_t node, void *data)
{
    const struct prediction *p = data;
    const struct check_result *lack = check_results_find(&p->lacks, node, r->id);
    const struct operation *op = &r->group->operation;
    /* A guest whose node was lost boots, and need not fit as it runs now. */
    bool keeps_memory = r->state == RESOURCE_ONLINE || op->kind == OPERATION_MOVE;

    return lack == NULL || (lack->kind == RESULT_GUEST_MEMORY && !keeps_memory) ? NULL : lack->text;
}

static struct rehearsal make_zero_time_dry_run_settings(struct prediction *p)
{
    return (struct rehearsal){.commands_max = p->how.commands_max,
                              .changed = forward_simulated_event,
                              .fault = find_settings_error_at_start,
                              .lack = find_missing_prerequisite,
                              .data = p};
}

static struct rehearsal_result deduct_from_command_limit(struct prediction *p,
                                                         struct rehearsal_result result)
{
    p->how.commands_max -=
        result.commands < p->how.commands_max ? result.commands : p->how.commands_max;
    return result;
}

static void simulate_leader_command(struct prediction *p, struct cluster *copy,
                                    const struct command *cmd)
{
    const struct rehearsal how = make_zero_time_dry_run_settings(p);

    deduct_from_command_limit(p, rehearse(copy, &how, cmd, 1, &(struct reply){0}));
}

const struct node_loss *prediction_find_node_loss(const struct prediction *p, uint32_t id)
{
    for (unsigned i = 0; i < p->loss_count; i++)
        if (p->losses[i].node == id)
            return &p->losses[i];
    return NULL;
}

/* Record the loss of `n` before simulating it, which would erase its last fencing failure. */
static void record_node_loss(struct prediction *p, const struct node *n)
{
    if (n == NULL || n->state == NODE_DOWN || prediction_find_node_loss(p, n->id) != NULL)
        return;
    const char *device_fault = check_results_find_text(&p->lacks, n->id, LOSS_UNFENCED);

    p->losses[p->loss_count++] = (struct node_loss){
        .node = n->id,
        .devices_fail =
            n->fence_levels.len > 0 && (n->fencing.state == FENCING_FAILED || device_fault != NULL),
        .device_fault = device_fault,
        .cut_off = check_results_find_text(&p->lacks, n->id, LOSS_CUT_OFF)};
}

static void simulate_fence_devices(struct prediction *p, struct cluster *copy, const struct node *n,
                                   bool fail)
{
    const struct node *by = cluster_next_node(copy, NULL);
    uint32_t id = n->id;

    while (by != NULL && by->state == NODE_DOWN)
        by = cluster_next_node(copy, by);
    if (by == NULL)
        return;
    simulate_leader_command(p, copy,
                            &(struct command){.kind = COMMAND_FENCE_ATTEMPT,
                                              .fence_attempt = {.node = n->id,
                                                                .incarnation = n->incarnation,
                                                                .level = fence_level_next(n, 0),
                                                                .by = by->id}});
    n = cluster_node(copy, id);
    simulate_leader_command(
        p, copy,
        &(struct command){
            .kind = COMMAND_FENCE_RESULT,
            .fence_result = {.node = n->id,
                             .incarnation = n->incarnation,
                             .attempt = n->fencing.attempt,
                             .result = fail ? FENCE_RESULT_FAILED : FENCE_RESULT_OFF,
                             .text = fail ? "its fence devices have failed before" : NULL}});
}

static void simulate_fencing(struct prediction *p, struct cluster *copy, struct node_loss *loss)
{
    const struct node *n = cluster_node(copy, loss->node);

    if (n == NULL || n->state != NODE_DOWN)
        return;
    if (n->fencing.state == FENCING_UNDER_WAY) {
        simulate_fence_devices(p, copy, n, loss->devices_fail);
        loss->step = loss->devices_fail ? FENCING_STEP_NONE : FENCING_STEP_DEVICE;
    } else {
        loss->devices_fail = false; /* A later command has confirmed that the node is off. */
    }
    if (node_awaits_fencing(copy, cluster_node(copy, loss->node)))
        loss->step = FENCING_STEP_BY_HAND;
}

struct rehearsal_result prediction_simulate(struct prediction *p, struct cluster *copy,
                                            const struct command *commands, unsigned count,
                                            struct reply *ret_replies)
{
    struct rehearsal how = make_zero_time_dry_run_settings(p);
    unsigned first_loss = p->loss_count;

    for (unsigned i = 0; i < count && !p->has_no_quorum; i++)
        if (commands[i].kind == COMMAND_NODE_DOWN)
            record_node_loss(p, cluster_node(copy, commands[i].node_down.node));
    how.check = p->how.check;
    how.applied = forward_applied_command;
    if (p->loss_count > first_loss) {
        deduct_from_command_limit(p, rehearse(copy, &how, commands, count, ret_replies));
        for (unsigned i = first_loss; i < p->loss_count; i++)
            simulate_fencing(p, copy, &p->losses[i]);
        how = make_zero_time_dry_run_settings(p);
        count = 0;
    }
    how.horizon_ms = p->how.horizon_ms;
    return deduct_from_command_limit(p, rehearse(copy, &how, commands, count, ret_replies));
}

const char *prediction_fencing_text(const struct cluster *c, const struct node_loss *loss,
                                    struct arena *a)
{
    const struct node *n = cluster_node(c, loss->node);

    if (n == NULL || (loss->step == FENCING_STEP_NONE && !loss->devices_fail))
        return NULL;
    if (loss->step == FENCING_STEP_DEVICE)
        return arena_printf(
            a,
            "Node %s would be fenced%s. This assumes that its fence devices work, "
            "which `holdfast fence test %s` checks.",
            n->name, cluster_in_maintenance(c) ? ", although recovery is suspended" : " first",
            shell_operand(n->name).text);
    const char *cause =
        loss->devices_fail
            ? arena_printf(a, "The last fencing of %s failed. If it fails again,", n->name)
            : arena_printf(a, "Node %s has no fence device, so", n->name);
    if (loss->devices_fail && loss->device_fault != NULL)
        cause = arena_printf(a, "No node could fence %s at the last test: %s. If that lasts,",
                             n->name, loss->device_fault);
    if (loss->step == FENCING_STEP_NONE)
        return arena_printf(a, "%s its groups fail over without fencing.", cause);
    return arena_printf(a,
                        "%s groups that need fencing wait until you make sure that the node is "
                        "off, and run `holdfast fence confirm %s`.",
                        cause, shell_operand(n->name).text);
}

void prediction_release(struct prediction *p)
{
    check_results_release(&p->lacks);
    arena_release(&p->fault_arena);
}
