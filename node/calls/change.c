/* Hands the commands of changing calls on to the cluster, and answers with the replies. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/format/reason.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "groupmgr/state/resources/claim.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/locks.h"
#include "net/msgpack.h"
#include "node/calls/commands/build.h"
#include "node/calls/disks/disks.h"
#include "node/calls/handlers.h"
#include "node/calls/retry.h"
#include "node/calls/server/connection.h"
#include "node/calls/server/disk_prediction.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/calls/unmanaged_check.h"
#include "node/calls/validate/root_warning.h"
#include "node/checks/holders.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"
#include "node/services/redact.h"
#include "node/status/views/locks.h"
#include "node/status/views/move_blockers.h"
#include "node/status/warnings/startable.h"

enum { LOCK_GLANCE_MS = 500, GUEST_LOCK_WAIT_MS = 3000, GUEST_LOCK_POLL_MS = 50 };

struct submitted {
    struct api *api;
    struct rpc_request *request;
    const struct method *method;
    struct lent_client lent; /* Id 0: the call came with a client id. */
    uint64_t renewed_lock;   /* Of resource.lock; 0: the call takes a new lock. */
    uint64_t renewed_for;    /* The id of that lock's resource. */
    bool names_purpose;      /* The reply to the new lock says whether it keeps stopped. */
    bool is_of_service;      /* The resource's own service renews that lock. */
    char *warning;           /* Owned; NULL: none. */
    struct retry *retry;     /* Owned; NULL: the call is not tried again. */
    struct deferred *disk;   /* Owned: the call, if its answer reports a disk's guard; else NULL. */
    struct reply *reply;     /* Owned: kept while the answer waits. */
    struct disk_job *release;   /* Owned: to follow a deletion; else NULL. */
    struct root_inputs *inputs; /* Owned: to be examined once the change is made; or NULL. */
};

static void submitted_free(struct submitted *p)
{
    retry_free(p->retry);
    if (p->disk != NULL)
        deferred_free(p->disk);
    disk_job_free(p->release);
    root_inputs_free(p->inputs);
    free(p->reply);
    free(p->warning);
    free(p);
}

bool reply_code_means_accepted(uint32_t code)
{
    return code == 0 || code == ERROR_IO_PENDING || code == ERROR_CLUSTER_GROUP_QUEUED ||
           code == ERROR_RESOURCE_PROPERTIES_STORED;
}

/* Write to the journal that the state machine has refused the call, unless the caller is gone. */
static void journal_refusal(const struct submitted *p, const char *why)
{
    const struct rpc_conn *conn = rpc_request_conn(p->request);
    const struct connection *c = conn != NULL ? rpc_conn_user(conn) : NULL;

    if (c != NULL)
        audit_caller(p->api, &c->caller.author, AUDIT_LOG_REFUSAL, p->method->name, why);
}

static bool has_lost_lock(const struct submitted *p, const struct reply *reply)
{
    return p->renewed_lock != 0 && reply->code == ERROR_NOT_FOUND;
}

/* Get the message for the renewal of a lock that an unlock has released; NULL for other refusals.
 */
static const char *release_behind_refusal(const struct submitted *p, const struct reply *reply,
                                          struct arena *a)
{
    const struct resource *r =
        has_lost_lock(p, reply)
            ? cluster_resource(replica_cluster(p->api->config.replica), p->renewed_for)
            : NULL;

    if (r == NULL ||
        !lock_was_recently_released(&p->api->unlocks, r, p->renewed_lock, p->is_of_service))
        return NULL;
    return arena_printf(a, FORMAT_LOCK_RELEASED, p->renewed_lock, r->name);
}

/* Clients find the group at the end of the message, so blockers go first. */
static void answer_refusal(const struct submitted *p, const struct reply *reply)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *detail = reply_detail_masked(reply->detail, &a);
    const char *message = detail[0] != '\0' ? detail : NULL;
    const struct reason reason = reason_of_error(reply->code, message);
    const struct cluster *c = replica_cluster(p->api->config.replica);
    const char *blockers = explain_move_refusal(c, reply, &a);
    const char *released = release_behind_refusal(p, reply, &a);

    /* A step of registry.write has this code for a key that cannot be deleted. */
    if (reply->code == ERROR_ACCESS_DENIED && !reason_is(&reason, "step-refused"))
        journal_refusal(p, reply->detail);
    if (blockers != NULL)
        message = arena_printf(&a, "%s: %s", blockers, detail);
    rpc_reply_explained(p->request, reply->code, released != NULL ? released : message,
                        describe_lock_behind_refusal(c, reply, &a));
}

static void keep_reply(struct submitted *p, const struct reply *reply)
{
    p->reply = xmalloc(sizeof *p->reply);
    *p->reply = *reply;
}

/* Return whether this replica may have yet to learn of the lock that has refused the call, or of
 * the unlock that has ended the call's lock. */
static bool lacks_lock(const struct submitted *p, const struct reply *reply)
{
    const struct cluster *c = replica_cluster(p->api->config.replica);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool lacks = reply->code == ERROR_CLUSTER_RESOURCE_LOCKED_STATUS
                     ? describe_lock_behind_refusal(c, reply, &a) == NULL
                     : has_lost_lock(p, reply) && release_behind_refusal(p, reply, &a) == NULL;

    return lacks && !p->api->closing;
}

static void on_lock_learned(uint32_t code, void *data)
{
    struct submitted *p = data;

    (void)code; /* The refusal stands, even without its explanation. */
    answer_refusal(p, p->reply);
    submitted_free(p);
}

static void answer_success(const struct submitted *p, const struct reply *reply,
                           const struct bytes *disk_guard)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct message result;
    bool locks = p->method->command == COMMAND_RESOURCE_LOCK;
    struct sink *s = message_begin_map(&result);

    sink_kv_uint(s, "code", reply->code);
    sink_kv_uint(s, "index", reply->index);
    sink_kv_str(s, "detail", reply_detail_masked(reply->detail, &a));
    if (locks)
        sink_kv_uint(s, "lock", p->renewed_lock != 0 ? p->renewed_lock : reply->index);
    if (p->names_purpose)
        sink_kv_str(s, "keep",
                    strcmp(reply->detail, LOCK_DETAIL_KEPT_STOPPED) == 0 ? "stopped" : "running");
    if (p->warning != NULL)
        sink_kv_str(s, "warning", p->warning);
    if (disk_guard != NULL) {
        sink_str(s, "disk_guard");
        msgpack_sink_encoded(&result.msgpack, disk_guard->data, disk_guard->len);
    }
    message_reply(p->request, &result);
}

/* The change has been made, even if the prediction has failed. */
static void on_predicted(uint32_t, const struct bytes *view, void *data)
{
    struct submitted *p = data;

    answer_success(p, p->reply, view);
    submitted_free(p);
}

static void on_released(const char *warning, void *data)
{
    struct submitted *p = data;

    p->release = NULL;
    if (warning != NULL) {
        free(p->warning);
        p->warning = xstrdup(warning);
    }
    answer_success(p, p->reply, NULL);
    submitted_free(p);
}

static void on_root_inputs_examined(const struct root_inputs *examined, void *data)
{
    struct submitted *p = data;

    root_warning_append(p->api, examined, 0, &p->warning);
    if (p->release != NULL)
        disk_release_after_deletion(p->release, on_released, p);
    else if (p->disk != NULL)
        disk_prediction_start(&p->disk->request, on_predicted, p);
    else
        on_predicted(0, NULL, p);
}

/* The answer to an accepted change may wait for this node's files, and then for a disk. */
static void answer_after_checks(struct submitted *p, const struct reply *reply)
{
    struct root_inputs *inputs = p->inputs;

    keep_reply(p, reply);
    p->inputs = NULL;
    if (!root_warning_start(p->api, inputs, on_root_inputs_examined, p))
        on_root_inputs_examined(NULL, p);
}

static void change_answer(uint32_t code, const struct reply *reply, void *data)
{
    struct submitted *p = data;
    char refusal[READ_FAILURE_BYTES];

    if (p->lent.id != 0 && code == 0)
        api_take_back_client(p->api, p->lent);
    if (code == 0 && reply->code == ERROR_REVISION_MISMATCH && p->retry != NULL) {
        retry_after_refusal(p->retry);
        p->retry = NULL;
    } else if (code == ERROR_CLUSTER_NO_QUORUM &&
               api_describe_refusal(p->api, refusal, sizeof refusal)) {
        rpc_reply_error(p->request, code, refusal);
    } else if (code != 0) {
        rpc_reply_error(p->request, code,
                        reply != NULL && reply->detail[0] != '\0' ? reply->detail : NULL);
    } else if (lacks_lock(p, reply)) {
        keep_reply(p, reply);
        relay_glance(p->api->config.relay, LOCK_GLANCE_MS, on_lock_learned, p);
        return;
    } else if (!reply_code_means_accepted(reply->code)) {
        answer_refusal(p, reply);
    } else {
        answer_after_checks(p, reply);
        return;
    }
    submitted_free(p);
}

static void note_renewal(struct submitted *p, const struct command *cmd)
{
    const struct resource *r =
        cluster_resource_by_name(replica_cluster(p->api->config.replica), cmd->name);

    p->renewed_lock = cmd->lock.id;
    p->renewed_for = r != NULL ? r->id : 0;
    p->is_of_service = cmd->lock.by_service;
    p->names_purpose = cmd->lock.id == 0;
}

static void submit(struct building *b, const struct request *r, struct retry *t)
{
    struct submitted *p = xcalloc(1, sizeof *p);
    unsigned timeout_ms = api_timeout(b->params);

    if (t != NULL && t->refusals > 0) {
        b->cmd.client = retry_client_id(t, b->cmd.client);
        timeout_ms = retry_left_ms(t);
    }
    p->retry = t;
    p->api = b->api;
    p->request = r->rpc;
    p->method = r->method;
    if (b->cmd.kind == COMMAND_RESOURCE_LOCK)
        note_renewal(p, &b->cmd);
    p->warning = b->warning != NULL ? xstrdup(b->warning) : NULL;
    if (disk_prediction_is_needed(replica_cluster(b->api->config.replica), &b->cmd))
        p->disk = deferred_new(r);
    p->release = disk_release_job_for_deletion(r, &b->cmd);
    p->inputs = root_inputs_new();
    root_inputs_add_command(p->inputs, replica_cluster(b->api->config.replica), &b->cmd);
    if (b->cmd.client == 0) {
        p->lent = api_lend_client(b->api);
        b->cmd.client = p->lent.id;
        b->cmd.seq = ++p->lent.seq;
        b->cmd.until_ms = 0;
    } else if (b->cmd.until_ms == 0) {
        b->cmd.again = true;
    }
    if (!relay_change(b->api->config.relay, &b->cmd, timeout_ms, change_answer, p)) {
        rpc_reply_error(r->rpc, ERROR_INVALID_PARAMETER, "the request is too large");
        submitted_free(p);
    }
}

/* Refuse what the state machine lets pass, and warn of a risk that the caller has accepted. */
static uint32_t check_safety(struct building *b)
{
    struct cluster *c = replica_cluster(b->api->config.replica);
    struct reply why = {0};

    if (check_resource_can_start(c, &b->cmd, &why) != 0 ||
        holders_check_command(c, &b->cmd, &why) != 0) {
        snprintf(b->fault, sizeof b->fault, "%s", why.detail);
        return why.code;
    }
    if (b->cmd.risk_running_twice && double_run_check(c, &b->cmd, &why) != 0)
        build_warn(b, "a lost node may still run the affected resources: they can now run twice, "
                      "and destroy shared data");
    return 0;
}

static void on_unmanaged_searched(const struct request *r, const struct check_results *findings);

/* `unmanaged` has the findings of the call's search (unmanaged.h); NULL: it has not searched. */
static void build_and_submit(const struct request *r, const struct type_found *found,
                             struct retry *t, const struct check_results *unmanaged)
{
    const struct cluster *c = replica_cluster(r->api->config.replica);
    struct building b = {.api = r->api, .params = r->params, .found = found};
    uint32_t code = build_command(&b, r->method, get_call_handlers(r->method)->build);
    const struct resource *own = find_calling_service_resource(r);
    if (own != NULL) {
        b.cmd.name = own->name;
        b.cmd.lock.by_service = true;
    }
    b.cmd.by = get_request_author(r);
    value_get_uint(r->params, "client", &b.cmd.client);
    value_get_uint(r->params, "seq", &b.cmd.seq);
    value_get_uint(r->params, "until_ms", &b.cmd.until_ms);
    if (code == 0 && b.cmd.client != 0 && b.cmd.seq == 0) {
        code = ERROR_INVALID_PARAMETER;
        snprintf(b.fault, sizeof b.fault, "`seq` must number the client's calls, starting at 1");
    }
    struct reply why = {0};
    if (code == 0) {
        code = check_command_functional_level(c, &b.cmd, &why);
        b.fault[0] = '\0';
        if (code != 0)
            snprintf(b.fault, sizeof b.fault, "%s", why.detail);
    }
    if (code == 0)
        code = build_check_stop_instructions(&b);
    if (code == 0)
        code = check_safety(&b);
    if (code == 0 && unmanaged != NULL)
        code = unmanaged_check_command(&b, unmanaged);
    if (code != 0) {
        rpc_reply_error(r->rpc, code, b.fault[0] != '\0' ? b.fault : NULL);
        retry_free(t);
    } else if (unmanaged != NULL ||
               !unmanaged_search_before_call(r, &b.cmd, on_unmanaged_searched)) {
        submit(&b, r, t);
    }
    arena_release(&b.arena);
}

static void on_unmanaged_searched(const struct request *r, const struct check_results *findings)
{
    build_and_submit(r, NULL, NULL, findings);
}

/* The driver's lock of a guest outlasts libvirt's job until the owner has reported its end. A stop
 * that meets such a lock therefore waits a moment. It cannot be retried after its refusal, since
 * the cluster remembers that as the call's reply. */
struct lock_wait {
    uv_timer_t timer;
    struct deferred *call;
    uint64_t until_ms;
};

static bool stop_meets_guest_lock(const struct request *r)
{
    const struct cluster *c = replica_cluster(r->api->config.replica);
    const char *name = value_text(r->params, "name");
    const enum command_kind kind = r->method->command;
    const struct group *g = nullptr;

    if (kind == COMMAND_GROUP_OFFLINE || kind == COMMAND_GROUP_MOVE)
        g = cluster_group_by_name(c, name);
    else if ((kind == COMMAND_RESOURCE_OFFLINE || kind == COMMAND_RESOURCE_RESTART) &&
             cluster_resource_by_name(c, name) != nullptr)
        g = cluster_resource_by_name(c, name)->group;
    const struct resource *locked = g != nullptr ? group_stop_locked_by(g) : nullptr;

    return locked != nullptr && resource_driver_lock(locked) != nullptr &&
           type_is_virtual_machine(locked->type) &&
           (value_number(r->params, "flags") & GROUP_OFFLINE_IGNORE_RESOURCE_STATUS) == 0;
}

static void lock_wait_free(uv_handle_t *timer)
{
    struct lock_wait *w = timer->data;

    deferred_free(w->call);
    free(w);
}

static void poll_guest_lock(uv_timer_t *timer)
{
    const struct lock_wait *w = timer->data;
    const struct request *r = &w->call->request;

    if (r->api->closing)
        rpc_reply_error(r->rpc, ERROR_CLUSTER_NODE_SHUTTING_DOWN, nullptr);
    else if (uv_now(timer->loop) >= w->until_ms || !stop_meets_guest_lock(r))
        build_and_submit(r, nullptr, nullptr, nullptr);
    else
        return;
    uv_close((uv_handle_t *)timer, lock_wait_free);
}

void serve_change(const struct request *r)
{
    if (!stop_meets_guest_lock(r)) {
        build_and_submit(r, NULL, NULL, NULL);
        return;
    }
    struct lock_wait *w = xmalloc(sizeof *w);
    uv_loop_t *loop = r->api->config.loop;

    *w = (struct lock_wait){.timer.data = w,
                            .call = deferred_new(r),
                            .until_ms =
                                uv_now(loop) + MIN(GUEST_LOCK_WAIT_MS, api_timeout(r->params) / 2)};
    uv_timer_init(loop, &w->timer);
    uv_timer_start(&w->timer, poll_guest_lock, GUEST_LOCK_POLL_MS, GUEST_LOCK_POLL_MS);
}

void change_attempt(const struct request *r, const struct type_found *found, struct retry *t)
{
    build_and_submit(r, found, t, NULL);
}
