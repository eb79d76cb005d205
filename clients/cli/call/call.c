#include "clients/cli/call/call.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "clients/cli/call/connect.h"
#include "clients/cli/call/exit_status.h"
#include "clients/cli/call/suggest.h"
#include "clients/cli/output/output.h"

enum {
    PAUSE_MS_MIN = 20, /* Pause before reconnecting after a broken connection. */
    PAUSE_MS_MAX = 500,
    ASKED_AGAIN_MAX = 5, /* Repeats of a read that is answered with ERROR_RETRY. */
    /* The client waits this much longer than the node, so that it still gets the node's answer,
     * which tells why the node gave up. */
    GRACE_MS = 250,
    /* Give up if the only known node closes each connection without an answer for this long. A
     * restart takes less. */
    ENDS_MS = 4000,
    /* Longest wait for an answer, if there are other nodes to ask. */
    ATTEMPT_MS = 6000,
    /* Longest wait for an answer in the first round: a node that is just starting behind a
     * published port accepts a connection and does not answer. */
    ATTEMPT_FIRST_MS = 1000,
};

/* ---------------------------------------------------------------- calling */

static unsigned time_left(uint64_t deadline_ms)
{
    uint64_t now_ms = clock_boot_ms();
    return now_ms < deadline_ms ? (unsigned)(deadline_ms - now_ms) : 0;
}

/* Make one attempt at the call. Returns true if the call has ended, with an answer or an error;
 * false if it may be tried again: the connection broke, or only this copy was refused. */
static bool attempt(struct cli *cli, const struct call *call, struct once *once,
                    unsigned timeout_ms, struct arena *a, const struct value **ret,
                    struct call_outcome *outcome)
{
    const struct request_attempt request = {
        call->method, &call->params, call->changing ? once : NULL, .ask_ms = timeout_ms + GRACE_MS,
        .answer_ms = timeout_ms + GRACE_MS};
    uint64_t give_up_ms = clock_boot_ms() + timeout_ms + GRACE_MS;
    const char *message = NULL;
    bool first = !cli->reached;

    outcome->from_node = false;
    if (cli->client == NULL) {
        outcome->code = connect_to_node(cli, timeout_ms, 0, a, &outcome->message);
        if (outcome->code != 0)
            return first;
    }
    outcome->code = request_attempt(cli->client, &request, a, ret, &message);
    outcome->message = message == NULL ? "" : sanitize_for_terminal(a, message, strlen(message));
    outcome->reason = client_reason(cli->client, outcome->code);
    /* RPC_S_CALL_FAILED (1726) from a node means that the node lost its own connection to the
     * leader: try again, as if our connection had broken. If ERROR_TIMEOUT comes before our own
     * time-out, it is the node's answer. */
    outcome->from_node = outcome->code != RPC_S_CALL_FAILED &&
                         (outcome->code != ERROR_TIMEOUT || clock_boot_ms() < give_up_ms);
    if (outcome->from_node && (outcome->code == RPC_S_CALL_FAILED_DNE ||
                               (outcome->code == RPC_S_SERVER_TOO_BUSY && once->uncertain))) {
        /* Only this copy of the call was refused: it came too late, or there was no room for its
         * answer. A new copy may be applied, and so may an earlier one. */
        outcome->from_node = false;
        return false;
    }
    cli->heard |= outcome->code == 0 || outcome->from_node;
    if (outcome->code == 0 || outcome->from_node)
        return true;
    cli_disconnect(cli);
    if (outcome->code == ERROR_TIMEOUT)
        return true;
    /* Go on with the next node: a published port accepts connections even without a daemon. */
    cli->asked = (cli->asked + 1) % cli->addresses.count;
    return false;
}

/* Returns whether to repeat a read because the node could not answer at that moment. */
static bool may_ask_again(const struct call *call, const struct call_outcome *outcome)
{
    return outcome->from_node && outcome->code == ERROR_RETRY && !call->changing;
}

/* Returns whether a node may need long for the call: it reads old files, simulates, or asks
 * devices or libvirt. */
static bool takes_long(const struct call *call)
{
    const char *method = call->method;

    return call->begins || text_starts_with(method, "guest.") ||
           strcmp(method, "history.get") == 0 || strcmp(method, "whatif.run") == 0 ||
           strcmp(method, "fence.test") == 0 || strcmp(method, "cluster.validate") == 0 ||
           strcmp(method, "cluster.probe") == 0 || strcmp(method, "group.propose") == 0 ||
           strcmp(method, "group.visit") == 0;
}

/* Connect to another node if the last one could not serve the call because it is cut off, is
 * stopping or hangs. Returns whether to repeat the call on the new connection. Each node is asked
 * once; `asked` has one bit for each node already asked. When all nodes have been asked, start
 * over, but only if the last node did not answer. */
static bool may_ask_another(struct cli *cli, const struct call_outcome *o, struct arena *a,
                            unsigned *asked)
{
    const char *why;

    if (o->code == 0 || !cli->reached || cli->addresses.count == 1 ||
        (o->from_node && !error_code_is_transient(o->code)))
        return false;
    *asked |= 1U << cli->asked;
    cli->silent |= o->from_node ? 0 : 1U << cli->asked;
    cli_disconnect(cli);
    if (connect_to_node(cli, UINT_MAX, *asked, a, &why) == 0)
        return true;
    *asked = 0;
    return !o->from_node && connect_to_node(cli, UINT_MAX, 0, a, &why) == 0;
}

/* Get how long the next attempt may take. */
static unsigned attempt_ms(const struct cli *cli, const struct call *call, unsigned attempts,
                           unsigned left_ms)
{
    unsigned most_ms = attempts < cli->addresses.count ? ATTEMPT_FIRST_MS : ATTEMPT_MS;

    if (cli->addresses.count == 1 || takes_long(call))
        return left_ms;
    if (attempts < cli->addresses.count) /* Leave time for the nodes that were not asked yet. */
        left_ms /= cli->addresses.count - attempts;
    return left_ms < most_ms ? left_ms : most_ms;
}

/* Returns whether to give up, because the only known node ends each time before it answers. */
static bool ends_always(const struct cli *cli, const struct call_outcome *o, uint64_t begun_ms)
{
    return !cli->heard && cli->addresses.count == 1 && o->code != ERROR_TIMEOUT &&
           clock_boot_ms() - begun_ms >= ENDS_MS;
}

/* Repeat the call until it is answered, or until `deadline_ms`. A change is repeated only as long
 * as the cluster recognizes its copies (net/client/exactly_once.h). */
static struct call_outcome call_until(struct cli *cli, struct call *call, uint64_t deadline_ms,
                                      struct arena *a, const struct value **ret)
{
    struct call_outcome outcome = {.message = ""}, answered = {0};
    unsigned pause_ms = PAUSE_MS_MIN, again = 0, asked = 0, attempts = 0;
    struct once once = {0};
    uint64_t begun_ms = clock_boot_ms();

    while (!attempt(cli, call, &once, attempt_ms(cli, call, attempts++, time_left(deadline_ms)), a,
                    ret, &outcome) ||
           (may_ask_again(call, &outcome) && again++ < ASKED_AGAIN_MAX) ||
           may_ask_another(cli, &outcome, a, &asked)) {
        if (outcome.from_node)
            answered = outcome;
        if (!once.uncertain && ends_always(cli, &outcome, begun_ms)) {
            outcome.message = arena_printf(
                a, "holdfastd at %s keeps closing the connection before it answers; check its log",
                cli->where);
            break;
        }
        if (time_left(deadline_ms) <= pause_ms || exactly_once_retry_expired(&once, outcome.code))
            break;
        sleep_ms(pause_ms);
        pause_ms = 2 * pause_ms < PAUSE_MS_MAX ? 2 * pause_ms : PAUSE_MS_MAX;
    }
    /* If one node gave a reason, and the node asked after it did not answer, report the reason. */
    if (outcome.code != 0 && !outcome.from_node && answered.from_node && !once.uncertain)
        outcome = answered;
    /* Report the first node's temporary error, too, if a later node only asks for a login. */
    if (outcome.code == ERROR_ACCESS_DENIED && answered.from_node &&
        error_code_is_transient(answered.code))
        outcome = answered;
    outcome.maybe_done = outcome.code != 0 && !outcome.from_node &&
                         (once.uncertain || (call->begins && outcome.code == ERROR_TIMEOUT));
    return outcome;
}

/* Return whether a call uses `code` in a sense of its own, which its message explains. */
static bool call_explains_code(const struct call *call, uint32_t code)
{
    if (strcmp(call->method, "cluster.set_witness") == 0)
        return code == ERROR_INVALID_STATE || code == ERROR_INVALID_PARAMETER;
    if (strcmp(call->method, "group.propose") == 0)
        return code == ERROR_INVALID_PARAMETER || code == ERROR_BUSY ||
               code == ERROR_SERVICE_REQUEST_TIMEOUT || code == ERROR_PROCESS_ABORTED;
    if (strcmp(call->method, "fence.confirm") == 0 && !call->changing)
        return code == ERROR_INVALID_STATE || code == ERROR_ACCESS_DENIED;
    return text_starts_with(call->method, "guest.") &&
           (code == ERROR_INVALID_DATA || code == ERROR_INVALID_PARAMETER ||
            code == ERROR_INVALID_STATE || code == ERROR_NOT_FOUND ||
            code == ERROR_ALREADY_EXISTS || code == ERROR_RESOURCE_ONLINE ||
            code == ERROR_HOST_NODE_NOT_AVAILABLE);
}

int cli_call(struct cli *cli, struct call *call, const char *about, struct arena *a,
             const struct value **ret)
{
    uint64_t deadline_ms = cli->deadline_ms;
    struct call_outcome outcome;

    if (deadline_ms == 0)
        deadline_ms = clock_boot_ms() + cli->timeout_ms;
    if (call->changing) {
        if (cli->client_id == 0)
            cli->client_id = request_new_client_id();
        call_uint(call, "client", cli->client_id);
        call_uint(call, "seq", ++cli->seq);
    }
    call_uint(call, "timeout_ms", time_left(deadline_ms) + 1);
    outcome = call_until(cli, call, deadline_ms, a, ret);
    outcome.is_explained = outcome.message[0] != '\0' && call_explains_code(call, outcome.code);
    call_release(call);
    call->outcome = outcome;
    cli->refused = outcome.from_node ? outcome.code : 0;
    if (cli->refused != 0 && ((call->tolerates != NULL && call->tolerates(outcome.code)) ||
                              (call->explain != NULL && call->explain(cli, outcome.code))))
        return CLI_FAILED;
    return outcome.code == 0 ? CLI_DONE : report_failed_call(cli, about, &outcome);
}

void cli_warn_of_silent_nodes(const struct cli *cli)
{
    char text[300];

    for (unsigned i = 0; i < cli->addresses.count; i++)
        if ((cli->silent >> i & 1) != 0)
            fprintf(cli->io->err, "! %s does not answer\n",
                    address_format(&cli->addresses.items[i], text, sizeof text));
}

int cli_read(struct cli *cli, const char *method, const char *name, const char *about,
             const struct value **ret)
{
    struct call call;

    call_init(&call, method, false);
    call_str(&call, "name", name);
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(cli, &call, about, &cli->arena, ret);
}

int cli_show(struct cli *cli, struct call *call, const char *about,
             void (*print)(struct cli *cli, const struct value *answer))
{
    const struct value *answer;

    if (cli_has(cli, OPTION_STALE))
        call_true(call, "stale");
    int status = cli_call(cli, call, about, &cli->arena, &answer);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, answer);
    print(cli, answer);
    return CLI_DONE;
}

const struct value *cli_call_quietly(struct cli *cli, struct call *call)
{
    bool quiet = cli->quiet;
    const struct value *answer;

    if (cli_has(cli, OPTION_STALE))
        call_true(call, "stale");
    cli->quiet = true;
    int status = cli_call(cli, call, NULL, &cli->arena, &answer);
    cli->quiet = quiet;
    return status == CLI_DONE ? answer : NULL;
}

const struct value *cli_read_quietly(struct cli *cli, const char *method, const char *name)
{
    struct call call;

    call_init(&call, method, false);
    call_str(&call, "name", name);
    return cli_call_quietly(cli, &call);
}

const struct value *cli_read_stale_quietly(struct cli *cli, const char *method, const char *name)
{
    struct call call;

    call_init(&call, method, false);
    call_str(&call, "name", name);
    if (!cli_has(cli, OPTION_STALE)) /* With the option, cli_call_quietly() adds it. */
        call_true(&call, "stale");
    return cli_call_quietly(cli, &call);
}

const struct value *cli_read_events_quietly(struct cli *cli, uint64_t index)
{
    const struct value *events;
    struct call call;

    call_init(&call, "events.list", false);
    call_uint(&call, "since", index > 0 ? index - 1 : 0);
    call_uint(&call, "limit", EVENTS_LIMIT_MAX);
    events = cli_call_quietly(cli, &call);
    return events != NULL && events->type == VALUE_ARRAY ? events : NULL;
}

/* -------------------------------------------------------------- resources */

const char *resource_plain_name(const char *words)
{
    const char *slash = strchr(words, '/');
    return slash == NULL ? words : slash + 1;
}

/* Find the length of GROUP in GROUP/NAME. Both names may contain slashes, so take the longest
 * prefix that is the name of an existing group. */
static int find_group(struct cli *cli, const char *words, size_t *ret_len)
{
    struct arena *a = &cli->arena;
    const char *first = arena_strndup(a, words, strcspn(words, "/"));
    struct list_call call = {.method = "group.list", .prefix = first, .detail = "name"};
    const struct value *list;
    int status = cli_read_list(cli, &call, &list);

    for (uint32_t i = 0; status == CLI_DONE && i < list->len; i++) {
        const char *name;
        if (!value_get_str(&list->items[i], "name", SIZE_MAX, &name))
            continue;
        size_t len = strlen(name);
        if (len > *ret_len && len < strlen(words) && words[len] == '/' &&
            name_equal(name, arena_strndup(a, words, len)))
            *ret_len = len;
    }
    return status;
}

int cli_split_resource(struct cli *cli, const char *words, const char **ret_group,
                       const char **ret_name)
{
    const char *slash = strchr(words, '/');
    size_t len = slash != NULL ? (size_t)(slash - words) : 0;
    int status = CLI_DONE;

    *ret_group = NULL;
    *ret_name = words;
    if (slash == NULL)
        return CLI_DONE;
    if (strchr(slash + 1, '/') != NULL)
        status = find_group(cli, words, &len);
    *ret_group = arena_strndup(&cli->arena, words, len);
    *ret_name = words + len + 1;
    return status;
}

int cli_check_group(struct cli *cli, const char *about, const char *group,
                    const struct value *resource)
{
    struct arena *a = &cli->arena;
    const char *is_in;

    if (group == NULL ||
        (value_get_str(resource, "group", SIZE_MAX, &is_in) && name_equal(is_in, group)))
        return CLI_DONE;
    cli->refused = ERROR_RESOURCE_NOT_FOUND;
    cli_report(cli, about, ERROR_RESOURCE_NOT_FOUND,
               arena_printf(a, "the resource is not in group %s but in %s", group,
                            text_field(a, resource, "group")),
               NULL);
    return CLI_FAILED;
}

int cli_read_resource(struct cli *cli, const char *words, const struct value **ret)
{
    struct arena *a = &cli->arena;
    const char *group, *name, *about;
    int status = cli_split_resource(cli, words, &group, &name);

    if (status != CLI_DONE)
        return status;
    about = arena_printf(a, "resource %s", name);
    status = cli_read(cli, "resource.get", name, about, ret);
    return status != CLI_DONE ? status : cli_check_group(cli, about, group, *ret);
}

int cli_read_logs(struct cli *cli, const char *resource, const char *node, unsigned lines,
                  const struct value *after, struct arena *a, const struct value **ret)
{
    uint64_t next = 0;
    const char *from;
    struct call call;

    call_init(&call, "resource.logs", false);
    call_str(&call, "name", resource);
    call_str(&call, "node", node);
    call_uint(&call, "lines", lines);
    if (after != NULL && value_get_uint(after, "next", &next) &&
        value_get_str(after, "node", SIZE_MAX, &from)) {
        call_uint(&call, "after", next);
        call_str(&call, "after_node", from);
    }
    return cli_call(cli, &call, arena_printf(a, "resource %s", resource), a, ret);
}

int cli_check_resource(struct cli *cli, const char *words, const char **ret_name)
{
    const struct value *resource;
    const char *group;
    int status = cli_split_resource(cli, words, &group, ret_name);

    return status != CLI_DONE || group == NULL ? status : cli_read_resource(cli, words, &resource);
}
