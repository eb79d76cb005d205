/* Answers the calls of node/checks/standby.h, by which one node has another run a check. */
#include <stdlib.h>
#include <utlist.h>

#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/placement/move_check.h"
#include "net/rpc/rpc.h"
#include "node/checks/standby_state.h"
#include "node/replica/replica.h"

enum { SERVED_MAX = 64 };

struct served_check {
    struct standby *standby;
    struct rpc_request *request;
    uint64_t resource;
    struct standby_check *check;
    struct served_check *next;
};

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

static void finish_served_check(struct served_check *k, const char *key, const char *text)
{
    answer_with_text(k->request, key, text);
    LL_DELETE(k->standby->served_checks, k);
    free(k);
}

static void start_served_check(struct standby *s, struct rpc_request *request,
                               const struct resource *r, enum standby_depth depth,
                               standby_check_done done)
{
    struct served_check *k;
    unsigned count;

    LL_COUNT(s->served_checks, k, count);
    if (count >= SERVED_MAX) {
        rpc_reply_error(request, RPC_S_SERVER_TOO_BUSY, NULL);
        return;
    }
    k = xmalloc(sizeof *k);
    *k = (struct served_check){.standby = s, .request = request, .resource = r->id};
    LL_PREPEND(s->served_checks, k);
    k->check = standby_check_start(&s->config, r, depth, done, k);
}

static const struct resource *find_named_resource(const struct standby *s,
                                                  const struct value *params)
{
    return s == NULL || s->closing ? NULL
                                   : cluster_resource(replica_cluster(s->config.replica),
                                                      value_number(params, "resource"));
}

static void on_target_checked(const char *lack, const struct disk_report *, void *data)
{
    struct served_check *k = data;
    /* A check without the running guest has shown nothing about it. */
    bool is_answer = lack != NULL && (lack[0] != '\0' || !standby_check_missed_guest(k->check));

    if (is_answer)
        standby_recheck_if_result_differs(k->standby, k->resource, lack[0] != '\0');
    finish_served_check(k, "lack", is_answer ? lack : NULL);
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

static void on_running_xml_printed(const char *lack, const struct disk_report *, void *data)
{
    struct served_check *k = data;

    finish_served_check(k, "xml", lack != NULL ? standby_check_running_xml(k->check) : NULL);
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
static void on_configuration_tested(const char *lack, const struct disk_report *, void *data)
{
    struct served_check *k = data;
    enum config_test_outcome test = standby_check_config_test(k->check, &(const char *){NULL});
    const char *outcome =
        test == CONFIG_TEST_PASSED || test == CONFIG_TEST_WRITES ? "passed" : "not-passed";

    finish_served_check(k, "outcome", lack != NULL ? outcome : NULL);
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

void standby_kill_served_checks(struct standby *s)
{
    for (const struct served_check *k = s->served_checks; k != NULL; k = k->next)
        standby_check_kill(k->check);
}
