#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "cli/call.h"
#include "cli/obstacles.h"
#include "cli/output.h"

enum { POLL_MS = 75 };

/* ----------------------------------------------------- waiting for a drain's end */

struct drain {
    struct cli *cli;
    const char *about; /* "node n1" */
    uint64_t begun_ms;
    struct arena answers; /* Holds only the last poll's answers: a wait may be long. */
    const struct value *node;
    /* The groups that the node owns or that have left it; NULL: not asked yet. */
    const struct value *left;
    uint64_t changed; /* Index of the last change of a group that has left. */
    uint64_t rest_ms; /* When all groups were first seen at rest after `changed`; 0: not yet. */
    bool needs_proof; /* A group that left has a service that cannot tell when it is ready. */
};

static bool is_elsewhere(const struct drain *d, const struct value *group)
{
    const char *owner;

    return !value_get_str(group, "owner", SIZE_MAX, &owner) || !name_equal(owner, d->cli->operand);
}

static bool is_failed(const struct value *group)
{
    return value_is_str(value_get(group, "state"), "Failed");
}

/* Returns whether the group is still Pending, or will soon be started again by itself. Nodes of
 * older versions do not send `recovers`. */
static bool is_on_its_way(const struct value *group)
{
    bool recovers = false;

    value_get_bool(group, "recovers", &recovers);
    return value_is_str(value_get(group, "state"), "Pending") || recovers;
}

/* Find a group that has left the node, but for which is_on_its_way() is still true on its new node.
 * The drain itself is over once all groups have left. */
static const struct value *find_on_its_way(const struct drain *d)
{
    for (uint32_t i = 0; d->left != NULL && i < d->left->len; i++)
        if (is_elsewhere(d, &d->left->items[i]) && is_on_its_way(&d->left->items[i]))
            return &d->left->items[i];
    return NULL;
}

static bool has_left(const struct drain *d, const char *group)
{
    for (uint32_t i = 0; i < d->left->len; i++)
        if (value_is_str(value_get(&d->left->items[i], "name"), group))
            return is_elsewhere(d, &d->left->items[i]);
    return false;
}

/* Returns whether a group that has left runs a service that cannot tell when it is ready. */
static bool has_unready(const struct drain *d)
{
    struct list_call call = {.method = "resource.list", .detail = "state"};
    const struct value *list;
    bool quiet = d->cli->quiet;

    d->cli->quiet = true;
    int status = cli_read_list(d->cli, &call, &list);
    d->cli->quiet = quiet;
    for (uint32_t i = 0; status == CLI_DONE && i < list->len; i++) {
        const struct value *r = &list->items[i];
        const char *group;
        bool tells_ready = true;

        value_get_bool(r, "tells_ready", &tells_ready);
        if (!tells_ready && !value_is_str(value_get(r, "state"), "Offline") &&
            value_get_str(r, "group", SIZE_MAX, &group) && has_left(d, group))
            return true;
    }
    return false;
}

/* Returns whether the groups that have left the node have been unchanged for long enough. wait.c
 * makes the same check after a single move. Call this only while is_on_its_way() is false for all
 * of these groups. */
static bool is_proved(struct drain *d)
{
    uint64_t now_ms = clock_boot_ms(), changed = 0;

    for (uint32_t i = 0; d->left != NULL && i < d->left->len; i++) {
        uint64_t index = value_number(value_get_map(&d->left->items[i], "why"), "index");

        if (is_elsewhere(d, &d->left->items[i]) && index > changed)
            changed = index;
    }
    if (d->rest_ms == 0 || changed != d->changed) {
        d->changed = changed;
        d->rest_ms = now_ms;
        d->needs_proof = d->needs_proof || (changed != 0 && has_unready(d));
    }
    return !d->needs_proof || now_ms - d->rest_ms >= MOVE_PROOF_MS;
}

static int read_drain(struct drain *d)
{
    struct cli *cli = d->cli;
    const struct value *answer;
    struct call call;
    int status;

    arena_release(&d->answers);
    d->left = NULL;
    call_init(&call, "node.get", false);
    call_str(&call, "name", cli->operand);
    status = cli_call(cli, &call, d->about, &d->answers, &d->node);
    if (status != CLI_DONE || !value_is_str(value_get(d->node, "drain"), "completed"))
        return status;
    call_init(&call, "why.get", false);
    call_str(&call, "name", cli->operand);
    call_str(&call, "kind", "node");
    status = cli_call(cli, &call, d->about, &d->answers, &answer);
    if (status == CLI_DONE)
        d->left = value_get_array(answer, "groups");
    return status;
}

/* Get why a failed drain has left its first group behind: "; web stays: n2 is paused", or "". */
static const char *text_staying(const struct drain *d)
{
    struct cli *cli = d->cli;
    const struct value *groups;
    struct call call;

    if (!value_is_str(value_get(d->node, "drain"), "failed"))
        return "";
    call_init(&call, "why.get", false);
    call_str(&call, "name", cli->operand);
    call_str(&call, "kind", "node");
    groups = value_get_array(cli_call_quietly(cli, &call), "groups");
    for (uint32_t i = 0; groups != NULL && i < groups->len; i++) {
        const char *name = text_field(&cli->arena, &groups->items[i], "name"), *text, *remedy;

        if (!is_elsewhere(d, &groups->items[i]))
            return obstacles_of_drain(cli, name, &text, &remedy)
                       ? arena_printf(&cli->arena, "; %s stays: %s", name, text)
                       : "";
    }
    return "";
}

/* Print where the first groups went, and every group that has failed on its new node. */
static void show_moved(const struct drain *d)
{
    enum { SHOWN_MAX = 20 };
    struct arena *a = &d->cli->arena;
    FILE *out = d->cli->io->out;
    unsigned count = 0;

    for (uint32_t i = 0; d->left != NULL && i < d->left->len; i++) {
        const struct value *group = &d->left->items[i];
        const char *name = text_field(a, group, "name"), *owner = text_field(a, group, "owner");

        if (!is_elsewhere(d, group))
            continue;
        if (is_failed(group))
            fprintf(out, "! group %s is Failed on %s: `holdfast why %s`\n", name, owner, name);
        else if (++count <= SHOWN_MAX)
            fprintf(out, "  group %s moved to %s and is %s\n", name, owner,
                    text_field(a, group, "state"));
    }
    if (count > SHOWN_MAX)
        fprintf(out, "  and %u more: `holdfast why %s` lists all\n", count - SHOWN_MAX,
                d->cli->operand);
}

static int drain_ended(const struct drain *d)
{
    struct cli *cli = d->cli;
    struct arena *a = &cli->arena;
    const char *drain = text_field(a, d->node, "drain");
    const char *elapsed = text_duration(a, d->rest_ms - d->begun_ms);

    if (strcmp(drain, "completed") != 0) {
        cli_report(cli, d->about, ERROR_OPERATION_ABORTED,
                   arena_printf(a, "the drain ended after %s: %s; it owns %s%s", elapsed, drain,
                                text_group_count(a, d->node), text_staying(d)),
                   arena_printf(a, "holdfast why %s", cli->operand));
        return CLI_FAILED;
    }
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, d->node);
    fprintf(cli->io->out, "%s: %s and drained after %s%s\n", d->about,
            text_field(a, d->node, "state"), elapsed,
            d->needs_proof ? text_watched(a, d->rest_ms) : "");
    show_moved(d);
    return CLI_DONE;
}

static int drain_late(const struct drain *d)
{
    struct cli *cli = d->cli;
    struct arena *a = &cli->arena;
    const struct value *group = find_on_its_way(d);
    const char *name = text_field(a, group, "name");

    if (group == NULL)
        cli_report(cli, d->about, ERROR_TIMEOUT, "still draining; that goes on",
                   arena_printf(a, "holdfast node show %s", cli->operand));
    else
        cli_report(cli, d->about, ERROR_TIMEOUT,
                   arena_printf(a, "drained, but group %s is still %s on %s; that goes on", name,
                                text_field(a, group, "state"), text_field(a, group, "owner")),
                   arena_printf(a, "holdfast why %s", name));
    return CLI_TIMED_OUT;
}

static int wait_for_drain(struct cli *cli, const char *about, uint64_t begun_ms)
{
    struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    struct drain d = {.cli = cli, .about = about, .begun_ms = begun_ms};
    int status;

    while ((status = read_drain(&d)) == CLI_DONE) {
        bool rests =
            !value_is_str(value_get(d.node, "drain"), "in-progress") && find_on_its_way(&d) == NULL;
        bool proved = rests && is_proved(&d);
        bool late = cli->deadline_ms != 0 && clock_boot_ms() + POLL_MS >= cli->deadline_ms;

        if (proved || (rests && late)) {
            status = drain_ended(&d);
            break;
        }
        if (late) {
            status = drain_late(&d);
            break;
        }
        nanosleep(&pause, NULL);
    }
    arena_release(&d.answers);
    return status;
}

/* ------------------------------------------------------------------ the changes */

int run_node_pause(struct cli *cli)
{
    const char *about = arena_printf(&cli->arena, "node %s", cli->operand);
    uint64_t begun_ms = clock_boot_ms();
    bool wait = cli_has(cli, OPTION_WAIT) && cli_has(cli, OPTION_DRAIN);
    struct change change = {.kind = "node",
                            .name = cli->operand,
                            .doing = "paused; its groups move away",
                            .done = "paused",
                            .quiet = wait};
    struct call call;
    int status;

    call_init(&call, "node.pause", true);
    status = params_node_pause(cli, &call);
    status = cli_change(cli, &call, status, &change);
    return status == CLI_DONE && wait ? wait_for_drain(cli, about, begun_ms) : status;
}

int run_node_resume(struct cli *cli)
{
    struct call call;
    int status;

    call_init(&call, "node.resume", true);
    status = params_node_resume(cli, &call);
    return cli_change(cli, &call, status,
                      &(struct change){.kind = "node",
                                       .name = cli->operand,
                                       .doing = "resumed; groups come back",
                                       .done = "resumed"});
}

int run_node_evict(struct cli *cli)
{
    struct call call;
    int status;

    call_init(&call, "node.evict", true);
    status = params_node_evict(cli, &call);
    return cli_change(
        cli, &call, status,
        &(struct change){
            .kind = "node", .name = cli->operand, .doing = "being evicted", .done = "evicted"});
}

int cli_set_properties(struct cli *cli, const char *method, const char *kind, const char *name)
{
    struct call call;
    int status;

    if (cli->rest_count == 0)
        return cli_usage(cli, "nothing to set: give PROP=VALUE");
    call_init(&call, method, true);
    call_str(&call, "name", cli->operand);
    status = cli_add_properties(cli, &call);
    return cli_change(
        cli, &call, status,
        &(struct change){.kind = kind, .name = name, .doing = "being changed", .done = "changed"});
}

int run_node_set(struct cli *cli)
{
    return cli_set_properties(cli, "node.set", "node", cli->operand);
}

int run_cluster_update_level(struct cli *cli)
{
    const char *level = cli->options[OPTION_LEVEL];
    struct call call;

    call_init(&call, "cluster.update_level", true);
    if (level != NULL)
        call_uint(&call, "level", strtoull(level, NULL, 10)); /* Checked by the parser. */
    return cli_change(
        cli, &call, CLI_DONE,
        &(struct change){.kind = "the",
                         .name = "cluster",
                         .doing = "being raised",
                         .done = level != NULL
                                     ? arena_printf(&cli->arena, "at functional level %s", level)
                                     : "at the highest functional level that all "
                                       "nodes know"});
}

int run_cluster_set(struct cli *cli)
{
    return cli_set_properties(cli, "cluster.set", "the", "cluster");
}
