/* Answers the calls of node/checks/standby.h, by which one node has another run a check. */
#include "base/error.h"
#include "base/text.h"
#include "groupmgr/state/placement/move_check.h"
#include "net/rpc/rpc.h"
#include "node/checks/standby_state.h"
#include "node/replica/replica.h"

enum { SERVED_MAX = 64 };

/* `text` is NULL if the check has given no answer. */
static void answer_with_text(struct rpc_request *request, const char *key, const char *text)
{
    struct message result;

    if (text == NULL) {
        rpc_reply_error(request, ERROR_TIMEOUT, NULL);
        return;
    }
    sink_kv_str(message_begin_map(&result), key, text);
    message_reply(request, &result);
}

static void start_served_check(struct standby *s, struct rpc_request *request,
                               const struct resource *r, enum standby_depth depth,
                               standby_check_done done)
{
    if (s->served_checks == SERVED_MAX) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    s->served_checks++;
    standby_check_start(s, r, depth, done, request);
}

static const struct resource *find_named_resource(const struct standby *s,
                                                  const struct value *params)
{
    return s == NULL || s->closing ? NULL
                                   : cluster_resource(replica_cluster(s->config.replica),
                                                      value_number(params, "resource"));
}

static void on_target_checked(const struct standby_answer *answer, void *request)
{
    const char *lack = answer->lack;
    /* A check without the running guest has shown nothing about it. */
    bool counts = lack != NULL && (lack[0] != '\0' || !answer->has_missed_guest);

    answer->standby->served_checks--;
    if (counts)
        standby_recheck_if_result_differs(answer->standby, answer->resource, lack[0] != '\0');
    answer_with_text(request, "lack", counts ? lack : NULL);
}

void standby_serve_move_check(struct standby *s, const struct value *params,
                              struct rpc_request *request)
{
    const struct resource *r = find_named_resource(s, params);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (r == NULL) {
        rpc_reply_error(request, ERROR_RESOURCE_NOT_FOUND, NULL);
        return;
    }
    const char *lack = find_missing_type_or_setting(&s->config, r, &a);

    if (lack != NULL || !standby_check_has_program(r))
        answer_with_text(request, "lack", lack != NULL ? lack : "");
    else
        start_served_check(s, request, r,
                           value_is_true(params, "keeps_memory") ? STANDBY_BEFORE_RESUME
                                                                 : STANDBY_BEFORE_START,
                           on_target_checked);
}

static void on_running_xml_printed(const struct standby_answer *answer, void *request)
{
    const char *xml = answer->output;
    bool is_xml = xml != NULL && xml[0] == '<' && utf8_is_valid(xml, strlen(xml));

    answer->standby->served_checks--;
    answer_with_text(request, "xml", is_xml ? xml : NULL);
}

void standby_serve_running_xml(struct standby *s, const struct value *params,
                               struct rpc_request *request)
{
    const struct resource *r = find_named_resource(s, params);

    if (r == NULL || !resource_needs_move_check(r) || r->state != RESOURCE_ONLINE ||
        r->group->owner != s->config.self)
        rpc_reply_error(request, ERROR_RESOURCE_NOT_ONLINE, NULL);
    else
        start_served_check(s, request, r, STANDBY_RUNNING_XML, on_running_xml_printed);
}

/* A test that gets as far as writing has not failed. */
static void on_configuration_tested(const struct standby_answer *answer, void *request)
{
    enum config_test_outcome test = answer->config_test;
    const char *outcome =
        test == CONFIG_TEST_PASSED || test == CONFIG_TEST_WRITES ? "passed" : "not-passed";

    answer->standby->served_checks--;
    answer_with_text(request, "outcome", answer->lack != NULL ? outcome : NULL);
}

void standby_serve_config_test(struct standby *s, const struct value *params,
                               struct rpc_request *request)
{
    const struct resource *r = find_named_resource(s, params);

    if (r == NULL || !standby_check_has_program(r) || r->state != RESOURCE_ONLINE ||
        r->group->owner != s->config.self || r->group->operation.kind != OPERATION_NONE)
        rpc_reply_error(request, ERROR_RESOURCE_NOT_ONLINE, NULL);
    else
        start_served_check(s, request, r, STANDBY_CONFIG_TEST, on_configuration_tested);
}
