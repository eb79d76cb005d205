#include "clients/cli/call/exit_status.h"

#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/config_text.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/cli/call/move_blockers.h"
#include "clients/cli/call/suggest.h"
#include "clients/cli/output/output.h"

static const char group_dependency_remedy[] =
    "`holdfast group show GROUP` lists its dependencies, and `holdfast group undepend` removes one";
const char refused_node_remedy[] =
    "correct the configuration of the misconfigured node, and restart holdfastd there";

/* Get the text of a refusal. The node's message only names the subject ("db", "Demo has 2
 * resources"), which says little alone. So put the meaning of the code before the message,
 * unless the message already begins with it. Leave the message out if it only repeats the name in
 * `about` ("group Demo"). */
static const char *format_error(struct arena *a, const char *about, const struct call_outcome *o)
{
    const char *text = error_text(o->code);
    const char *name = about == NULL || strchr(about, ' ') == NULL ? "" : strchr(about, ' ') + 1;
    const char *detail = strip_error_code_text(o->code, o->message);

    if (o->code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS && o->reason.subject[0] != '\0')
        return strcmp(o->message, o->reason.subject) != 0
                   ? o->message
                   : arena_printf(a, "resource %s is locked", o->reason.subject);
    if (reason_is(&o->reason, "no-common-owner") || reason_is(&o->reason, "data-elsewhere"))
        return detail;
    if (detail[0] == '\0' || name_equal(detail, name))
        return text;
    return arena_printf(a, "%s: %s", text, detail);
}

/* Returns whether neither the command line nor the environment names a node to ask. */
static bool uses_default_socket(const struct cli *cli)
{
    const char *socket = cli->io->socket;

    return !cli_has(cli, OPTION_SOCKET) && !cli_has(cli, OPTION_CONNECT) &&
           (socket == NULL || socket[0] == '\0');
}

static const char *choose_advice_for_unreachable_node(const struct cli *cli, uint32_t code)
{
    if (code == ERROR_ACCESS_DENIED && !cli->addresses.items[0].is_unix)
        return ""; /* No advice: the error says why this client does not trust the node. */
    if (code != RPC_S_SERVER_UNAVAILABLE && code != RPC_S_CALL_FAILED)
        return NULL;
    if (!uses_default_socket(cli) || cli->login.folder[0] != '\0')
        return error_advice(RPC_S_SERVER_UNAVAILABLE);
    if (cli->no_login != NULL)
        return "";
    if (access(CONFIG_DEFAULT, F_OK) != 0)
        return "this machine is not a node yet: `holdfast cluster create` on the first machine, "
               "then `holdfast node invite NAME` there for each additional node. For a remote "
               "cluster: `holdfast login TOKEN`, or --connect HOST";
    return "check that holdfastd runs: `systemctl status holdfastd` shows why it exited; --connect "
           "HOST asks another node";
}

static const struct {
    const char *reason, *advice;
} advice_by_reason[] = {
    {"refused-by-peer", refused_node_remedy},
    {"runs-on-node", "first move its group to another node: holdfast group move GROUP"},
    {"group-dependency", group_dependency_remedy},
    {"no-common-owner",
     "give the resources a common possible owner with `holdfast resource owners`, or make them "
     "alternatives: `holdfast resource depend RESOURCE --on '[a] or [b]'`"},
    {"no-alternative", "each alternative resource needs a possible owner; for an IP address, that "
                       "node must be in the address's subnet: `holdfast network list`"},
    {"data-elsewhere", "`holdfast resource show RESOURCE` lists all places of its data"},
    {"storage-missing", "`holdfast resource show RESOURCE` lists the mounts of its data"},
    {"awaits-fencing",
     "repeat the command when the wait is over: `holdfast cluster status` shows what "
     "the node's groups are waiting for"},
    {"node-cant-host-resource", "choose another node: this one is a witness, fails Requires, or "
                                "has a group with the same AntiAffinityClassNames"},
};

static bool command_has_verb(const struct command *c, const char *verb)
{
    return c->verb != NULL && strcmp(c->verb, verb) == 0;
}

/* Get error advice specific to the command; NULL selects the error code's general advice. */
static const char *choose_advice_for_command(struct cli *cli, const struct call_outcome *o)
{
    const struct command *c = cli->command;
    struct arena *a = &cli->arena;

    if (c == NULL)
        return NULL;
    switch (o->code) {
    case ERROR_CLUSTER_NO_QUORUM:
        return arena_printf(a,
                            "start nodes or fix the network to restore quorum; `holdfast cluster "
                            "status --stale` names the missing nodes%s",
                            options_have(c->options, OPTION_STALE)
                                ? "; `--stale` shows this node's last known state"
                                : "");
    case ERROR_INVALID_PARAMETER:
        if (c->verb == NULL || (strcmp(c->noun, "resource") == 0 && c->rest == REST_SETTINGS))
            return NULL;
        return arena_printf(a, "holdfast %s %s --help", c->noun, c->verb);
    case ERROR_INVALID_FUNCTION:
        return "the node may run an older release: `holdfast version` shows that";
    case ERROR_CIRCULAR_DEPENDENCY:
        return c->operand == WORD_GROUP ? group_dependency_remedy : NULL;
    case ERROR_BUSY:
    case ERROR_IO_DEVICE: /* Errors of `disk` commands include their own advice. */
        return strcmp(c->noun, "disk") == 0 ? "" : NULL;
    case ERROR_NOT_ENOUGH_QUOTA: /* No advice for the registry: the default is about resources. */
        return strcmp(c->noun, "registry") == 0 ? "" : NULL;
    case ERROR_ACCESS_DENIED:
        /* The error code's general advice, to be root, helps only on a Unix socket. */
        return cli->addresses.items[0].is_unix ? NULL : "";
    case ERROR_INVALID_STATE:
        /* Override the default advice, "wait until the state is no longer Pending". It fits only
         * groups and resources, and is wrong for a cancel, which works only while Pending. */
        if (strcmp(c->noun, "fence") == 0)
            return "holdfast fence list";
        if (strcmp(c->noun, "access") == 0 || strcmp(c->noun, "user") == 0 ||
            command_has_verb(c, "secure"))
            return ""; /* No advice: the error message includes it. */
        if (command_has_verb(c, "lock"))
            return cli_has(cli, OPTION_KEEP)
                       ? "repeat the command later, or wait longer with --timeout"
                       : "add --keep running or --keep stopped, which waits for that state";
        if (command_has_verb(c, "cancel"))
            return "holdfast operation list";
        return c->operand == WORD_NODE
                   ? arena_printf(a, "holdfast why %s", shell_operand(cli->operand).text)
                   : NULL;
    case ERROR_CLUSTER_NODE_DRAIN_IN_PROGRESS: /* Say how to cancel: a drain can take days. */
        if (c->operand != WORD_NODE)
            return NULL;
        return arena_printf(a,
                            "`holdfast why %s` shows what the drain waits for, and `holdfast node "
                            "resume %s` cancels it",
                            shell_operand(cli->operand).text, shell_operand(cli->operand).text);
    case ERROR_RESOURCE_ONLINE:
        return command_has_verb(c, "lock") ? arena_printf(a, "holdfast resource offline --wait %s",
                                                          shell_operand(cli->operand).text)
                                           : NULL;
    case ERROR_RESOURCE_NOT_ONLINE:
        return command_has_verb(c, "restart") ? arena_printf(a, "holdfast resource online %s",
                                                             shell_operand(cli->operand).text)
                                              : NULL;
    default:
        return NULL;
    }
}

static const char *choose_advice_for_refusal(struct cli *cli, const struct call_outcome *o)
{
    for (size_t i = 0; i < sizeof advice_by_reason / sizeof advice_by_reason[0]; i++)
        if (reason_is(&o->reason, advice_by_reason[i].reason))
            return advice_by_reason[i].advice;
    return choose_advice_for_command(cli, o);
}

static void report_refusal(struct cli *cli, const char *about, const struct call_outcome *o)
{
    struct arena *a = &cli->arena;
    const char *text, *advice;

    if (o->is_explained) {
        text = o->message;
        advice = "";
    } else if (cli->quiet || !explain_no_target_node(cli, &o->reason, &text, &advice)) {
        text = arena_printf(a, "%s%s", format_error(a, about, o),
                            suggest_correction_for_error(cli, about, o->code, &o->reason));
        advice = choose_advice_for_refusal(cli, o);
    }
    cli_report_refusal(cli, about, o, text, advice);
}

int report_failed_call(struct cli *cli, const char *about, const struct call_outcome *o)
{
    struct arena *a = &cli->arena;

    if (o->from_node) {
        report_refusal(cli, about, o);
        return o->code == ERROR_TIMEOUT ? CLI_TIMED_OUT : CLI_FAILED;
    }
    if (o->maybe_done || o->code == ERROR_TIMEOUT) {
        const char *message = arena_printf(
            a, "no answer from %s within %s%s", cli->where, text_duration(a, cli->timeout_ms),
            o->maybe_done ? "; the change may still be applied" : "");
        cli_report(
            cli, about, ERROR_TIMEOUT, message,
            o->maybe_done
                ? "check the state before you repeat the command, or give more time with --timeout"
                : "give more time with --timeout, or ask another node");
        return CLI_TIMED_OUT;
    }
    const char *why = cli->no_login != NULL ? cli->no_login : o->message;
    cli_report(cli, NULL, o->code,
               why[0] == '\0' ? arena_printf(a, "no cluster reached at %s", cli->where)
                              : arena_printf(a, "no cluster reached: %s", why),
               choose_advice_for_unreachable_node(cli, o->code));
    return CLI_NO_CLUSTER;
}
