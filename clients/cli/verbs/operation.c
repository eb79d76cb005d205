/* `holdfast operation ...`: operations of groups, under way or queued. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/wait/wait.h"

/* A drain that waits for a busy group has no operation meanwhile. Returns whether there is one. */
static bool tell_drains(struct cli *cli)
{
    const struct value *nodes = cli_read_quietly(cli, "node.list", NULL);
    bool any = false;

    for (uint32_t i = 0; nodes != NULL && nodes->type == VALUE_ARRAY && i < nodes->len; i++) {
        if (!value_is_str(value_get(&nodes->items[i], "drain"), "in-progress"))
            continue;
        fprintf(cli->io->out, "node %s is being drained\n",
                text_field(&cli->arena, &nodes->items[i], "name"));
        any = true;
    }
    return any;
}

static void print_operations(struct cli *cli, const struct value *list)
{
    static const struct column columns[] = {
        {.title = "ID", .right = true, .field = "id"},
        {.title = "GROUP", .field = "group"},
        {.title = "KIND", .field = "kind"},
        {.title = "RESOURCE", .optional = true, .field = "resource"},
        {.title = "FROM", .field = "source"},
        {.title = "TO", .optional = true, .field = "target"},
        {.title = "SINCE", .text = text_since},
        {.title = "BY", .optional = true, .field = "name", .within = "by"},
        {.title = "WHY", .field = "cause_text"},
        {.title = "WAITS", .optional = true, .field = "wait_text"},
    };

    if (list->type != VALUE_ARRAY || list->len == 0) {
        if (!tell_drains(cli))
            fputs("no operations in progress\n", cli->io->out);
        return;
    }
    show_table(cli, &cli->arena, "", columns, COUNT(columns), list);
    tell_drains(cli);
}

int run_operation_list(struct cli *cli)
{
    return cli_show(cli, &(struct call){.method = "operation.list"}, NULL, print_operations);
}

static const char *about_of(struct cli *cli)
{
    return arena_printf(&cli->arena, "operation %s", cli->operand);
}

static int read_operation(struct cli *cli, const struct value **ret)
{
    struct call call;

    call_init(&call, "operation.get", false);
    call_uint(&call, "id", strtoull(cli->operand, NULL, 10));
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(cli, &call, about_of(cli), &cli->arena, ret);
}

/* ----------------------------------------------------------------- one that has ended */

/* Return whether `event` is about a member, and `other` about its set, which speaks for it. */
static bool is_of_its_set(const struct value *event, const struct value *other)
{
    const char *member = value_text(event, "name"), *set = value_text(other, "name");

    return strncmp(member, set, strlen(set)) == 0 && member[strlen(set)] == '@';
}

/* Find the event with which operation `id` began. The number of an operation is the index of its
 * command, and the command's events have the same index. Only operations that a client asked for
 * are found: the death of a node begins one operation for each of its groups, all with the same
 * number. Returns NULL if there is no such event, or if it is too old. */
static const struct value *event_of(const struct value *events, uint64_t id)
{
    const struct value *found = NULL;
    const char *object, *command;
    uint64_t index;

    for (uint32_t i = 0; events->type == VALUE_ARRAY && i < events->len; i++)
        if (value_get_uint(&events->items[i], "index", &index) && index == id &&
            value_get_str(&events->items[i], "object", SIZE_MAX, &object) &&
            strcmp(object, "group") == 0 &&
            value_get_str(&events->items[i], "command", SIZE_MAX, &command) &&
            (strncmp(command, "group-", 6) == 0 || strncmp(command, "resource-", 9) == 0) &&
            (found == NULL || is_of_its_set(found, &events->items[i])))
            found = &events->items[i];
    return found;
}

/* Returns whether the event puts an operation in the queue. */
static bool queues(const struct value *event)
{
    return strncmp(value_text(event, "cause"), "waits-", 6) == 0;
}

/* Returns whether the event is the end of an operation that has never begun. */
static bool drops_queued(const struct value *event)
{
    return value_number(event, "code") == ERROR_CANCELLED &&
           value_is_str(value_get(event, "cause"), "cancelled");
}

/* Find the event with which an operation ended, or was cancelled in the queue. `begun` is the
 * operation's first event. A queued operation begins when the group next becomes Pending. NULL: it
 * has not ended. */
static const struct value *end_of(const struct value *events, const struct value *begun)
{
    uint64_t group = value_number(begun, "id");
    bool waits = queues(begun);

    for (const struct value *e = begun; e < events->items + events->len; e++) {
        bool was_pending = value_is_str(value_get(e, "from"), "Pending");
        bool is_pending = value_is_str(value_get(e, "to"), "Pending");
        if (value_number(e, "id") != group || !value_is_str(value_get(e, "object"), "group"))
            continue;
        if (waits && drops_queued(e))
            return e;
        if (waits && e != begun && queues(e))
            return NULL; /* A later operation has taken its place in the queue. */
        if (!waits && was_pending && !is_pending)
            return e;
        waits = waits && (was_pending || !is_pending);
    }
    return NULL;
}

static bool ended_as_wanted(const struct value *begun, const struct value *end)
{
    if (drops_queued(end))
        return false;
    if (strstr(value_text(begun, "command"), "offline") != NULL)
        return !value_is_str(value_get(end, "to"), "Failed") &&
               !value_is_str(value_get(end, "to"), "Online");
    return !value_is_str(value_get(end, "to"), "Failed");
}

/* Tell the cluster's `outcome`. JSON has the fields of the event `end` too, unless that is NULL. */
static int tell_outcome(struct cli *cli, const struct value *outcome, const struct value *end)
{
    struct arena *a = &cli->arena;
    uint64_t code = value_number(outcome, "code");

    if (cli_has(cli, OPTION_JSON)) {
        const struct value *both = tree_merge(a, outcome, end);

        json_print_value(cli, tree_merge(a, both, TREE_OF(TREE_PAIR("code", tree_uint(code)))));
    } else if (end != NULL && drops_queued(end)) {
        fprintf(cli->io->out, "%s was cancelled before it began\n", about_of(cli));
    } else if (outcome_is_of_drain(outcome)) {
        fprintf(cli->io->out, "%s has finished. %s\n", about_of(cli),
                text_field(a, outcome, "message"));
    } else {
        const char *owner = value_text(outcome, "owner"); /* A set has none. */

        fprintf(cli->io->out, "%s has finished: group %s: %s%s%s. %s\n", about_of(cli),
                text_field(a, outcome, "group"), text_field(a, outcome, "state"),
                owner[0] != '\0' ? " on " : "", owner, text_field(a, outcome, "message"));
    }
    return code == 0 ? CLI_DONE : CLI_FAILED;
}

/* Tell how operation `cli->operand` ended, or that this is not known. Without an `outcome`, the
 * events decide. */
static int tell_ended(struct cli *cli, const struct value *outcome)
{
    uint64_t id = strtoull(cli->operand, NULL, 10);
    struct arena *a = &cli->arena;
    const struct value *events, *begun, *end;
    struct call call;

    call_init(&call, "events.list", false);
    call_uint(&call, "since", id > 0 ? id - 1 : 0);
    call_uint(&call, "limit", EVENTS_LIMIT_MAX);
    int status = cli_call(cli, &call, about_of(cli), a, &events);
    if (status != CLI_DONE)
        return status;
    begun = event_of(events, id);
    end = begun != NULL ? end_of(events, begun) : NULL;
    if (outcome != NULL)
        return tell_outcome(cli, outcome, end);
    if (end == NULL) {
        cli_report(
            cli, about_of(cli), ERROR_NOT_FOUND,
            "the operation was cancelled before it began, finished too long ago, or never existed",
            NULL);
        return CLI_FAILED;
    }
    if (cli_has(cli, OPTION_JSON))
        json_print_value(cli, end);
    else if (drops_queued(end))
        fprintf(cli->io->out, "%s was cancelled before it began\n", about_of(cli));
    else
        fprintf(cli->io->out, "%s has finished: group %s: %s on %s, %s\n", about_of(cli),
                text_field(a, end, "name"), text_field(a, end, "to"), text_field(a, end, "node"),
                text_field(a, end, "cause_text"));
    return ended_as_wanted(begun, end) ? CLI_DONE : CLI_FAILED;
}

/* Get the operation that the command line names, if it is under way or queued. Otherwise tell how
 * it ended, or report the error, and return NULL with *ret_status. */
static const struct value *operation_now(struct cli *cli, int *ret_status)
{
    const struct value *op = NULL;
    struct wait w = {
        .cli = cli, .about = about_of(cli), .operation = strtoull(cli->operand, NULL, 10)};
    bool quiet = cli->quiet;

    *ret_status = wait_read_outcome(&w, &cli->arena);
    if (*ret_status != CLI_DONE)
        return NULL;
    if (w.stage == STAGE_DECIDED) {
        *ret_status = tell_ended(cli, w.outcome);
        return NULL;
    }
    if (w.stage != STAGE_MISSING)
        return w.outcome;
    cli->quiet = true;
    *ret_status = read_operation(cli, &op);
    cli->quiet = quiet;
    if (*ret_status == CLI_DONE)
        return op;
    if (*ret_status == CLI_FAILED && cli->refused == ERROR_NOT_FOUND)
        *ret_status = tell_ended(cli, NULL);
    else
        *ret_status = read_operation(cli, &op);
    return *ret_status == CLI_DONE ? op : NULL;
}

int run_operation_show(struct cli *cli)
{
    static const char *const keys[] = {"kind",   "group",     "state",     "owner",
                                       "source", "target",    "resource",  "cause_text",
                                       "queued", "wait_text", "returning", "cancelled"};
    struct arena *a = &cli->arena;
    struct table t;
    int status;
    const struct value *op = operation_now(cli, &status);

    if (op == NULL)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, op);
    if (outcome_is_of_drain(op))
        fprintf(cli->io->out, "%s: drain of node %s, begun %s\n", about_of(cli),
                text_field(a, op, "source"), text_since(a, op));
    else
        fprintf(cli->io->out, "%s: %s of group %s, begun %s\n", about_of(cli),
                text_field(a, op, "kind"), text_field(a, op, "group"), text_since(a, op));
    pairs_init(&t, a);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        const char *text = text_field(a, op, keys[i]);
        if (strcmp(text, "-") != 0 && strcmp(text, "no") != 0)
            pairs_add(&t, keys[i], text);
    }
    if (value_get_map(op, "by") != NULL)
        pairs_add(&t, "by", text_author(&cli->arena, value_get_map(op, "by")));
    table_print(&t, cli);
    return CLI_DONE;
}

/* group.cancel ends whatever operation the group has. If the group begins another one between the
 * two calls, that one is cancelled. This is accepted: much more time has passed since the operator
 * looked the number up. */
int run_operation_cancel(struct cli *cli)
{
    const struct value *op;
    struct call call;
    int status = read_operation(cli, &op);

    if (status != CLI_DONE)
        return status;
    const char *group = value_text(op, "group");
    call_init(&call, "group.cancel", true);
    call_str(&call, "name", group);
    return cli_change(cli, &call, CLI_DONE,
                      &(struct change){.kind = "operation",
                                       .name = cli->operand,
                                       .doing = "being cancelled",
                                       .done = "cancelled"});
}

/* Get the state in which the operation should end. */
static const char *wanted(const char *kind)
{
    if (strcmp(kind, "offline") == 0)
        return "Offline";
    return strcmp(kind, "online") == 0 ? "Online" : "";
}

int run_operation_wait(struct cli *cli)
{
    uint64_t id = strtoull(cli->operand, NULL, 10);
    struct change change = {.kind = "group"};
    int status;
    const struct value *op = operation_now(cli, &status);

    if (op == NULL)
        return status;
    if (outcome_is_of_drain(op) && value_get_str(op, "source", SIZE_MAX, &change.name))
        return cli_wait_drain(cli, change.name, id, clock_boot_ms());
    value_get_str(op, "group", SIZE_MAX, &change.name);
    change.want = wanted(text_field(&cli->arena, op, "kind"));
    if (value_get_str(op, "resource", SIZE_MAX, &change.name))
        change.kind = "resource";
    value_get_str(op, "target", SIZE_MAX, &change.owner);
    return cli_wait(cli, &change, id, clock_boot_ms());
}
