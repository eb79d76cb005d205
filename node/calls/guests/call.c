#include "node/calls/guests/call.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/calls/commands/build.h"
#include "node/calls/server/permissions.h"
#include "node/checks/holders.h"
#include "node/peers/relay/relay.h"
#include "resources/os/foreign_text.h"

enum { TEXT_BYTES_MAX = 4096, LINE_BYTES_MAX = 500 };
enum { NEW_VERSION_SYNC_MS = 5000 };

static void call_free(struct guest_call *call)
{
    deferred_free(call->deferred);
    free(call);
}

static void fail(struct guest_call *call, uint32_t code, const char *message)
{
    rpc_reply_error(call->deferred->request.rpc, code,
                    message != NULL && message[0] != '\0' ? message : NULL);
    call_free(call);
}

void guest_call_answer(struct guest_call *call, struct message *result)
{
    const struct request *r = &call->deferred->request;

    /* The state machine has checked the author of a change, and a read may have waited long. */
    if (r->method->does == READS && refuse_if_not_permitted(call->api, r->rpc, r->method))
        message_release(result);
    else
        message_reply(r->rpc, result);
    call_free(call);
}

static bool is_repetition(const struct guest_call *call)
{
    return call->cmd.client != 0 && call->reply.index == 0 &&
           cluster_knows_call(api_cluster(call->api), call->cmd.client, call->cmd.seq);
}

/* The command names no resource, so it can do nothing but fetch the reply. */
static void fetch_first_reply(struct guest_call *call)
{
    call->cmd.guest.resource = 0;
    call->cmd.guest.xml = NULL;
    call->cmd.guest.facts = (struct guest_facts){0};
    guest_call_submit(call);
}

static const char *format_text(struct guest_call *call, const char *format, va_list args)
    __attribute__((format(printf, 2, 0)));
static const char *format_text(struct guest_call *call, const char *format, va_list args)
{
    char text[TEXT_BYTES_MAX];

    vsnprintf(text, sizeof text, format, args);
    foreign_text_sanitize(text, sizeof text);
    return arena_strdup(call->arena, text);
}

void guest_call_refuse(struct guest_call *call, uint32_t code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    const char *message = format_text(call, format, args);
    va_end(args);
    if (is_repetition(call))
        fetch_first_reply(call);
    else
        fail(call, code, message);
}

bool guest_call_refuse_if_invalid(struct guest_call *call)
{
    struct reply why = {0};
    uint32_t code = guest_command_check(api_cluster(call->api), &call->cmd, &why);

    if (code == 0)
        code = holders_check_command(api_cluster(call->api), &call->cmd, &why);
    if (code != 0)
        guest_call_refuse(call, code, "%s", why.detail);
    return code != 0;
}

bool guest_call_refuse_unless_held(struct guest_call *call, const struct resource *r)
{
    if (resource_held_guest(r) != NULL)
        return false;
    guest_call_refuse(call, ERROR_NOT_FOUND,
                      "the cluster does not hold the definition of %s: `holdfast guest adopt` "
                      "hands it over",
                      r->name);
    return true;
}

void guest_call_warn(struct guest_call *call, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    if (call->warning_count < COUNT(call->warnings))
        call->warnings[call->warning_count++] = format_text(call, format, args);
    va_end(args);
}

void guest_call_write_warnings(const struct guest_call *call, struct sink *s)
{
    sink_kv_array(s, "warnings", call->warning_count);
    for (unsigned i = 0; i < call->warning_count; i++)
        sink_str(s, call->warnings[i]);
}

/* ------------------------------------------------------------------ steps */

static const struct resource *find_call_resource(const struct guest_call *call)
{
    const struct cluster *c = api_cluster(call->api);

    if (call->cmd.guest.resource != 0 || call->cmd.name == NULL)
        return cluster_resource(c, call->cmd.guest.resource);
    return cluster_resource_by_name(c, call->cmd.name);
}

static void run_next_step(uint32_t code, void *data)
{
    struct guest_call *call = data;
    const struct resource *r = find_call_resource(call);
    char message[READ_FAILURE_BYTES];
    struct reply why = {0};

    code = api_read_failure(call->api, code, message, sizeof message);
    if (code != 0 || call->api->closing) {
        fail(call, code != 0 ? code : ERROR_CLUSTER_NODE_SHUTTING_DOWN, message);
        return;
    }
    code = check_command_functional_level(api_cluster(call->api), &call->cmd, &why);
    if (code != 0) {
        fail(call, code, why.detail);
    } else if (is_repetition(call)) {
        fetch_first_reply(call);
    } else if (r == NULL) {
        guest_call_refuse(call, ERROR_RESOURCE_NOT_FOUND, "%s%s%s",
                          error_text(ERROR_RESOURCE_NOT_FOUND), call->cmd.name != NULL ? ": " : "",
                          call->cmd.name != NULL ? call->cmd.name : "");
    } else if (strcmp(r->type, GUEST_TYPE) != 0) {
        guest_call_refuse(call, ERROR_INVALID_PARAMETER, "%s is not a virtual machine", r->name);
    } else {
        call->cmd.guest.resource = r->id;
        call->next(call, r);
    }
}

static void catch_up(void *data)
{
    struct guest_call *call = data;

    relay_read_quietly(call->api->config.relay, api_timeout(call->params), run_next_step, call);
}

/* The commands of a driver are the cluster's own: they do no harm if they are applied twice. */
static bool is_of_client(const struct guest_call *call)
{
    return call->cmd.kind == COMMAND_GUEST_DEFINE || call->cmd.kind == COMMAND_GUEST_RELEASE;
}

void guest_call_begin(const struct request *r, const struct guest_call_plan *plan)
{
    struct guest_call *call = xcalloc(1, sizeof *call);
    struct command *cmd = &call->cmd;

    call->api = r->api;
    call->deferred = deferred_new(r);
    call->params = call->deferred->request.params;
    call->arena = &call->deferred->arena;
    call->next = plan->first;
    call->after_reply = plan->after_reply;
    cmd->kind = plan->kind;
    cmd->name = value_text_or(call->params, "name", NAME_BYTES_MAX, NULL);
    cmd->guest.resource = value_number(call->params, "resource");
    if (is_of_client(call) && !value_is_true(call->params, "check_only")) {
        cmd->by = get_request_author(&call->deferred->request);
        cmd->client = value_number(call->params, "client");
        cmd->seq = value_number(call->params, "seq");
        cmd->until_ms = value_number(call->params, "until_ms");
    }
    if (cmd->client != 0 && cmd->seq == 0)
        fail(call, ERROR_INVALID_PARAMETER, "`seq` must number the client's calls, starting at 1");
    else if (plan->may_be_stale)
        run_next_step(0, call);
    else
        catch_up(call);
}

void guest_call_ask(struct guest_call *call, const struct guest_question *question,
                    unsigned limit_ms, guest_step *next)
{
    call->next = next;
    guest_ask_nodes(call->api, question, limit_ms, &call->answers, call->arena, catch_up, call);
}

void guest_call_run_task(struct guest_call *call, uint32_t node, const char *task,
                         unsigned limit_ms, guest_step *next)
{
    call->answers.count = 0;
    node_answers_add(&call->answers, cluster_node(api_cluster(call->api), node), call->arena);
    guest_call_ask(call, &(struct guest_question){call->cmd.guest.resource, task, NULL}, limit_ms,
                   next);
}

const char *guest_call_line(struct guest_call *call, const char *output)
{
    char line[LINE_BYTES_MAX + 1];

    snprintf(line, sizeof line, "%.*s", (int)strcspn(output, "\n"), output);
    foreign_text_sanitize(line, sizeof line);
    return arena_strdup(call->arena, line);
}

const char *guest_call_task_fault(struct guest_call *call)
{
    const struct node_answer *answer = &call->answers.items[0];

    if (answer->output == NULL)
        return answer->failure;
    return answer->output[0] != '\0' ? guest_call_line(call, answer->output) : NULL;
}

/* ---------------------------------------------------------------- changes */

static void run_after_reply(void *data)
{
    struct guest_call *call = data;

    call->after_reply(call, find_call_resource(call));
}

/* Let libvirt get a new version before the answer, so that the caller's next `virsh edit` builds on
 * it. If that fails, the version counts all the same, and a health warning follows. */
static void sync_new_version(struct guest_call *call)
{
    const struct resource *r = find_call_resource(call);
    const struct held_guest *h = r != NULL ? resource_held_guest(r) : NULL;

    if (h == NULL || call->api->closing) {
        run_after_reply(call);
        return;
    }
    uint32_t node = h->defined_on != 0 ? h->defined_on : r->group->owner;

    call->answers.count = 0;
    node_answers_add(&call->answers, cluster_node(api_cluster(call->api), node), call->arena);
    guest_ask_nodes(call->api, &(struct guest_question){.resource = r->id, .task = GUEST_TASK_SYNC},
                    NEW_VERSION_SYNC_MS, &call->answers, call->arena, run_after_reply, call);
}

/* A driver reads the replica next, so it needs the change there. A client's change stands. */
static void on_applied_here(uint32_t code, void *data)
{
    struct guest_call *call = data;

    if (code != 0 && !is_of_client(call))
        fail(call, code, NULL);
    else if (call->cmd.kind == COMMAND_GUEST_DEFINE)
        sync_new_version(call);
    else
        run_after_reply(call);
}

static void on_reply(uint32_t code, const struct reply *reply, void *data)
{
    struct guest_call *call = data;
    char refusal[READ_FAILURE_BYTES];

    if (call->lent.id != 0 && code == 0)
        api_take_back_client(call->api, call->lent);
    if (code == ERROR_CLUSTER_NO_QUORUM &&
        api_describe_refusal(call->api, refusal, sizeof refusal)) {
        fail(call, code, refusal);
    } else if (code != 0 || !reply_code_means_accepted(reply->code)) {
        if (code == 0 && reply->code == ERROR_ACCESS_DENIED)
            audit_request(&call->deferred->request, AUDIT_LOG_REFUSAL, reply->detail);
        fail(call, code != 0 ? code : reply->code, reply != NULL ? reply->detail : NULL);
    } else {
        call->reply = *reply;
        if (cluster_index(api_cluster(call->api)) >= reply->index)
            on_applied_here(0, call);
        else
            relay_read_quietly(call->api->config.relay, api_timeout(call->params), on_applied_here,
                               call);
    }
}

void guest_call_submit(struct guest_call *call)
{
    struct command *cmd = &call->cmd;
    struct reply why = {0};

    if (holders_check_command(api_cluster(call->api), cmd, &why) != 0) {
        fail(call, why.code, why.detail);
        return;
    }
    if (is_of_client(call) && cmd->client == 0) {
        call->lent = api_lend_client(call->api);
        cmd->client = call->lent.id;
        cmd->seq = ++call->lent.seq;
        cmd->until_ms = 0;
    } else if (is_of_client(call) && cmd->until_ms == 0) {
        cmd->again = true;
    }
    if (!relay_change(call->api->config.relay, cmd, api_timeout(call->params), on_reply, call))
        fail(call, ERROR_INVALID_PARAMETER, "the request is too large");
}

uint64_t guest_call_new_version(const struct guest_call *call)
{
    const char *detail = call->reply.detail;

    return text_starts_with(detail, GUEST_VERSION_DETAIL)
               ? strtoull(detail + strlen(GUEST_VERSION_DETAIL), NULL, 10)
               : 0;
}
