/* Asks the fence devices of all other nodes for their status.
 *
 * Many devices allow only one session. So nodes that share a device are tested one after the other,
 * validations take turns (fence_turn.h), and all tests are cancelled as soon as a node is being
 * fenced. A node without quorum would not learn of a fencing, so it tests nothing; it waits one
 * lease for quorum, which outlasts an election. */
#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "node/calls/validate/inspection.h"
#include "node/host/config/config.h"
#include "node/quorum/fencing/device_health.h"
#include "node/quorum/fencing/fence.h"
#include "node/quorum/fencing/fence_devices.h"
#include "node/status/views/quorum.h"

enum { RUNNING_MAX = 8, LONG_WAIT_MS = 1000, DEVICES_MAX = FENCE_LEVELS_MAX * FENCE_ITEMS_MAX };

/* Why a fence device could not be tested, and what to do about it. */
struct obstacle {
    const char *sentence_end, *fix;
};
static const struct obstacle slow_device = {
    " in time",
    "Check the device's power and network. If it is only slow, validate with a longer --timeout."};
static const struct obstacle fencing = {", because a node is being fenced",
                                        "Validate again when the fencing has finished."};
static const struct obstacle no_quorum = {
    ", because it has no quorum, and the other nodes may need the device",
    "Validate again when there is a quorum."};
static const struct obstacle no_turn = {
    ", because it had to wait for another validation, or for the leader",
    "Validate again, or with a longer --timeout."};

struct target {
    struct inspection *in;
    uint32_t id;
    const char *node, *devices[DEVICES_MAX];
    unsigned count, answered;
    unsigned repeats;           /* Results to skip after a test restart: already counted. */
    struct fence_devices *work; /* The running device test, or NULL. */
    bool is_done;
};

struct fencing_check {
    struct inspection *in;
    struct target targets[NODES_MAX];
    unsigned count;
    struct fence_turn *turn;
    uint64_t quorate_ms; /* Time since the check began at which quorum was last seen. */
    uint64_t waited_ms;  /* Time since the check began at which the tests last had to wait. */
    const struct obstacle *obstacle;
};

static void on_device_status(unsigned, const struct fence_item *item, enum fence_outcome outcome,
                             const char *text, void *data)
{
    struct target *t = data;
    struct inspection *in = t->in;
    const struct node *n = cluster_node(inspection_get_cluster_state(in), t->id);
    struct validation_finding f = {
        "fence-device-failed",
        SEVERITY_WARNING,
        t->node,
        "device",
        item->device,
        .fix = arena_printf(in->a,
                            "Check the device and its parameters in `holdfast fence list`. Then "
                            "run `holdfast fence test %s` on %s.",
                            shell_operand(t->node).text, in->node)};

    if (t->repeats > 0) {
        t->repeats--;
        return;
    }
    t->answered++;
    in->fence_devices++;
    if (outcome == FENCE_FAILED || outcome == FENCE_TIMEOUT) {
        findings_add(&in->findings, f,
                     "Node %s could not fence %s, because the status request to device %s %s%s%s.",
                     in->node, t->node, item->device,
                     outcome == FENCE_FAILED ? "failed" : "timed out", text[0] != '\0' ? ": " : "",
                     text);
    } else if (outcome == FENCE_OFF && n != NULL && n->state != NODE_DOWN) {
        f.reason = "fence-device-wrong";
        findings_add(&in->findings, f,
                     "Device %s reports that %s is powered off, but the node is up. The device may "
                     "control another machine or outlet.",
                     item->device, t->node);
    }
}

static void on_node_fence_devices_tested(bool, const char *, void *data)
{
    struct target *t = data;

    t->work = NULL;
    t->is_done = true;
}

static void add_fencing_target(struct fencing_check *k, const struct node *n)
{
    struct target *t = &k->targets[k->count++];
    struct fence_item items[FENCE_ITEMS_MAX];
    unsigned count;

    *t = (struct target){.in = k->in, .id = n->id, .node = arena_printf(k->in->a, "%s", n->name)};
    for (unsigned level = 0; (level = fence_level_next(n, level)) != 0;)
        if (fence_level_items(n, level, items, &count))
            for (unsigned i = 0; i < count && t->count < DEVICES_MAX; i++)
                t->devices[t->count++] = arena_printf(k->in->a, "%s", items[i].device);
}

static bool test_is_due(const struct inspection *in, const struct node *n)
{
    struct devices_health *all = fence_devices_health(in->config->fence);
    uint64_t now_ms = clock_boot_ms();

    return !in->is_standing ||
           (n->state != NODE_DOWN &&
            device_test_is_due(
                all, device_health_of(all, inspection_get_cluster_state(in), n, now_ms), now_ms));
}

static void *fencing_check_start(struct inspection *in)
{
    struct fencing_check *k = arena_alloc(in->a, sizeof *k);

    k->in = in;
    k->turn = fence_device_lock_new(in);
    k->obstacle = &slow_device;
    for (const struct node *n = NULL;
         (n = cluster_next_node(inspection_get_cluster_state(in), n)) != NULL;)
        if (n->id != in->config->self && n->fence_levels.len > 0 && test_is_due(in, n))
            add_fencing_target(k, n);
    return k;
}

static bool targets_share_fence_device(const struct target *a, const struct target *b)
{
    for (unsigned i = 0; i < a->count; i++)
        for (unsigned j = 0; j < b->count; j++)
            if (name_equal(a->devices[i], b->devices[j]))
                return true;
    return false;
}

static bool device_test_may_start(const struct fencing_check *k, const struct target *t)
{
    unsigned running = 0;

    for (const struct target *other = k->targets; other < k->targets + k->count; other++)
        if (other->work != NULL &&
            (++running == RUNNING_MAX || targets_share_fence_device(t, other)))
            return false;
    return true;
}

static void start_fence_device_test(struct target *t)
{
    const struct api_config *config = t->in->config;
    const struct node *n = cluster_node(inspection_get_cluster_state(t->in), t->id);
    const struct fence_devices_plan plan = {.loop = config->loop,
                                            .replica = config->replica,
                                            .agents = fence_agents_of(config->fence),
                                            .kind = FENCE_DEVICES_TEST,
                                            .health = fence_devices_health(config->fence),
                                            .is_periodic = t->in->is_standing,
                                            .told = on_device_status,
                                            .done = on_node_fence_devices_tested,
                                            .data = t};

    t->is_done = n == NULL;
    t->repeats = t->answered;
    if (n != NULL)
        t->work = fence_devices_start(&plan, n);
}

static void cancel_device_tests(struct fencing_check *k)
{
    for (struct target *t = k->targets; t < k->targets + k->count; t++) {
        if (t->work != NULL)
            fence_devices_cancel(t->work);
        t->work = NULL;
    }
}

static const struct obstacle *find_reason_to_postpone_tests(const struct fencing_check *k)
{
    const struct view v = api_view(k->in->validator->api, replica_cluster(k->in->config->replica));

    for (const struct node *n = NULL; (n = cluster_next_node(v.cluster, n)) != NULL;)
        if (n->fencing.state == FENCING_UNDER_WAY ||
            (n->fencing.state == FENCING_CONFIRMED && n->fencing.power_on))
            return &fencing;
    if (!quorum_is_present(&v))
        return &no_quorum;
    return fence_device_lock_try_acquire(k->turn) ? NULL : &no_turn;
}

static bool fencing_check_poll(void *state, uint64_t elapsed_ms)
{
    struct fencing_check *k = state;
    bool is_done = true;

    k->obstacle = find_reason_to_postpone_tests(k);
    if (k->obstacle != &no_quorum)
        k->quorate_ms = elapsed_ms;
    if (k->obstacle != NULL) {
        cancel_device_tests(k);
        k->waited_ms = elapsed_ms;
        return k->obstacle == &fencing ||
               elapsed_ms - k->quorate_ms > k->in->config->file->timing.lease_ms;
    }
    k->obstacle = k->waited_ms >= LONG_WAIT_MS ? &no_turn : &slow_device;
    for (struct target *t = k->targets; t < k->targets + k->count; t++) {
        if (!t->is_done && t->work == NULL && device_test_may_start(k, t))
            start_fence_device_test(t);
        is_done &= t->is_done;
    }
    return is_done;
}

static void fencing_check_finish(void *state)
{
    struct fencing_check *k = state;

    cancel_device_tests(k);
    fence_device_lock_release(k->turn);
    for (const struct target *t = k->targets; t < k->targets + k->count; t++) {
        for (unsigned i = t->answered; !t->is_done && i < t->count; i++) {
            struct validation_finding f =
                make_not_checked_finding(t->node, "device", t->devices[i]);

            f.fix = k->obstacle->fix;
            findings_add(&k->in->findings, f, "Node %s got no status of %s from fence device %s%s.",
                         k->in->node, t->node, t->devices[i], k->obstacle->sentence_end);
        }
    }
}

const struct check check_fencing = {fencing_check_start, fencing_check_poll, fencing_check_finish};
