/* The REST endpoints that stop, start, release or adopt all groups, or restart a group or a set.
 *
 * The response is sent when the routine (clients/routines/) has finished. After its first change, a
 * routine continues without the client: stopping a floating IP address may cut the connection. */
#include "clients/web/rest/routines.h"

#include <stdio.h>

#include "base/error.h"
#include "base/format/units.h"
#include "clients/routines/boot_wait.h"
#include "clients/routines/hand_over.h"
#include "clients/routines/routines.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/http/memory_limit.h"

/* --------------------------------------------------- callbacks of the routine */

/* The cluster answers a repeat of a client's last call with the former reply, and refuses a repeat
 * of an earlier call. */
static bool change_was_made_before(const struct run *run, uint32_t code, const struct value *answer)
{
    const struct reason reason = client_reason(run->rest->client, code);

    return code == 0 ? value_number(answer, "index") <= run->alone_since
                     : reason_is(&reason, "earlier-call");
}

const struct value *rest_relay_call(struct rest *r, struct call *call, struct arena *a)
{
    const struct value *params = NULL, *answer = NULL;
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;

    params_write(NULL, &call->params, &encoded);
    call_release(call);
    uint32_t code = msgpack_read(encoded.data, encoded.len, a, &params);
    if (code == 0)
        code = rest_try_call(r, call->method, params, a, &answer);
    call->outcome = (struct call_outcome){.code = code,
                                          .from_node = code != RPC_S_SERVER_UNAVAILABLE &&
                                                       code != RPC_S_CALL_FAILED,
                                          .message = code != 0 ? r->message : "",
                                          .reason = client_reason(r->client, code)};
    return code == 0 ? answer : NULL;
}

static const struct value *relay_routine_call(struct routine *routine, struct call *call,
                                              struct arena *a)
{
    struct run *run = routine->data;

    if (call->changing && run->client != 0) {
        call_uint(call, "client", run->client);
        call_uint(call, "seq", ++run->seq);
    }
    const struct value *answer = rest_relay_call(run->rest, call, a);
    if (call->changing && run->client != 0 && run->alone_since != 0)
        run->is_repeated |= change_was_made_before(run, call->outcome.code, answer);
    return answer;
}

static bool relay_call_or_send_error(struct routine *routine, struct call *call,
                                     const struct value **ret)
{
    const struct run *run = routine->data;

    *ret = relay_routine_call(routine, call, routine->arena);
    if (*ret == NULL && (call->tolerates == NULL || !call->tolerates(call->outcome.code)))
        rest_answer_error(run->rest, call->outcome.code);
    return *ret != NULL;
}

/* Send a routine's error as an HTTP response. Ignore `advice`, which names command-line options. */
static void send_error(struct routine *routine, const char *about, uint32_t code, const char *text,
                       const char *)
{
    struct exchange *x = ((struct run *)routine->data)->rest->x;

    if (x->status == 0)
        http_problem(x, code == ERROR_CANCELLED ? 503 : 409, code, "%s%s%s",
                     about != NULL ? about : "", about != NULL ? ": " : "", text);
}

static void save_progress_line(struct routine *routine, const char *line)
{
    struct run *run = routine->data;

    tree_append(routine->arena, line[0] == '!' ? &run->warnings : &run->lines,
                tree_text(arena_printf(routine->arena, "%s", line + strspn(line, "! "))));
}

/* Sleep for a routine. Abort it if the HTTP client has gone before the routine's first change. */
static bool on_rest_routine_sleep(struct routine *routine, unsigned ms)
{
    const struct run *run = routine->data;
    struct exchange *x = run->rest->x;

    if (run->is_repeated || (!run->has_begun && !http_try_begin_long_poll(x)))
        return false;
    memory_limit_unreserve();
    sleep_ms(ms);
    return change_feed_wait(x->web->changes, 0, &(struct change){0});
}

/* ---------------------------------------------------------------- the request */

bool rest_read_duration(struct rest *r, const struct value *body, const char *name,
                        uint64_t otherwise, uint64_t *ret_ms)
{
    const char *text = value_text(body, name);
    int64_t ms = (int64_t)otherwise;

    /* Demand a unit: a bare number means seconds in the command, and milliseconds elsewhere. */
    if (param_is_given(body, name) &&
        (!measure_parse_value(&(struct measure){.unit = UNIT_MS}, text, &ms) || ms < 0 ||
         ms > UINT32_MAX || (ms != 0 && strpbrk(text, "snhd") == NULL)))
        return REST_REFUSE(r, "`%s` must be a time such as 30s", name);
    *ret_ms = (uint64_t)ms;
    return true;
}

bool rest_init_routine(struct run *run, struct rest *r, struct routine *routine)
{
    static const struct routine_program program = {relay_routine_call, relay_call_or_send_error,
                                                   send_error, save_progress_line,
                                                   on_rest_routine_sleep};

    *run = (struct run){r, TREE_ARRAY, TREE_ARRAY, .is_dry = value_is_true(&r->options, "dry_run")};
    *routine = (struct routine){.program = &program,
                                .data = run,
                                .arena = r->arena,
                                .ignores_locks = value_is_true(r->body, "ignore_locked"),
                                .waits_for_locks = value_is_true(r->body, "wait_for_locks")};
    if (!rest_check_body(r))
        return false;
    return !routine->ignores_locks || !routine->waits_for_locks ||
           REST_REFUSE(r, "`wait_for_locks` excludes `ignore_locked`");
}

const struct value *rest_describe_result(struct routine *routine, struct routine_result result)
{
    const struct setback *s = routine->halt.reason != NULL ? &routine->halt : &result.failure;
    const struct run *run = routine->data;
    const char *text =
        s->reason == NULL ? result.success : routine_failure_text(routine, s, result.standing);

    return tree_merge(routine->arena, &result.document,
                      TREE_OF(TREE_PAIR("text", tree_text(text)), TREE_PAIR("lines", run->lines),
                              TREE_PAIR("warnings", run->warnings)));
}

void rest_send_routine_result(struct routine *routine, struct routine_result result)
{
    const struct setback *s = routine->halt.reason != NULL ? &routine->halt : &result.failure;
    const struct run *run = routine->data;
    const struct value *document = rest_describe_result(routine, result);

    if (s->reason == NULL) {
        http_answer_json(run->rest->x, 200, document);
        return;
    }
    struct reason reason = {0};
    bool is_cut_off = s == &routine->halt &&
                      (strcmp(s->reason, "unreachable") == 0 || s->code == ERROR_CANCELLED);
    snprintf(reason.word, sizeof reason.word, "%s", s->reason);
    unsigned status = s->code == ERROR_ACCESS_DENIED ? 403 : 409;
    http_problem_with(run->rest->x, is_cut_off ? 504 : status, s->code, &reason,
                      value_text(document, "text"), TREE_OF(TREE_PAIR("result", *document)));
}

struct routine_result rest_dry_run_result(struct arena *a)
{
    return (struct routine_result){.document = tree_map_of(a, "outcome", tree_text("planned")),
                                   .success = "nothing was changed",
                                   .standing = "Nothing was changed"};
}

static bool wait_for_resource_locks(struct schedule *s)
{
    for (bool is_locked = cluster_stop_find_lock(s->routine.arena, s->status) != NULL; is_locked;) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        struct call call;

        if (!routine_sleep(&s->routine, LOCK_POLL_MS)) {
            send_error(&s->routine, NULL, ERROR_CANCELLED,
                       "nothing was stopped: the wait for locks has ended early", NULL);
            return false;
        }
        call_init(&call, "cluster.status", false);
        is_locked =
            cluster_stop_find_lock(&a, routine_call(&s->routine, &call, &a, NULL)) != NULL ||
            s->routine.halt.reason != NULL;
    }
    return cluster_stop_plan(s);
}

void rest_stop_cluster(struct rest *r)
{
    struct schedule s = {0};
    struct run run;

    if (!rest_init_routine(&run, r, &s.routine) || !cluster_stop_plan(&s) ||
        !cluster_stop_check_locks(&s) ||
        (s.routine.waits_for_locks && !run.is_dry && !wait_for_resource_locks(&s)))
        return;
    cluster_stop_print_plan(&s);
    run.has_begun = true;
    rest_send_routine_result(&s.routine,
                             run.is_dry ? rest_dry_run_result(r->arena) : cluster_stop_run(&s));
}

void rest_start_cluster(struct rest *r)
{
    struct schedule s = {0};
    struct run run;

    if (!rest_init_routine(&run, r, &s.routine) || (!run.is_dry && !boot_wait(&s.routine)) ||
        !cluster_start_plan(&s))
        return;
    if (cluster_start_print_plan(&s) && !run.is_dry && !value_is_true(r->body, "with_nodes_down")) {
        send_error(&s.routine, NULL, ERROR_CLUSTER_NODE_DOWN,
                   "nothing was started, because a node is down. Start the node, or choose to "
                   "start with nodes down",
                   NULL);
        return;
    }
    run.has_begun = true;
    rest_send_routine_result(&s.routine,
                             run.is_dry ? rest_dry_run_result(r->arena) : cluster_start_run(&s));
}

static void run_release_or_adopt(struct rest *r, bool (*plan)(struct hand_over *),
                                 struct routine_result (*carry_out)(struct hand_over *))
{
    struct hand_over h = {0};
    struct run run;

    if (!rest_init_routine(&run, r, &h.schedule.routine))
        return;
    h.is_dry = run.is_dry;
    h.skips_probes = run.is_dry && r->x->user.role < ROLE_FULL;
    if (!plan(&h))
        return;
    run.has_begun = true;
    rest_send_routine_result(&h.schedule.routine,
                             run.is_dry ? rest_dry_run_result(r->arena) : carry_out(&h));
}

void rest_release_cluster(struct rest *r)
{
    run_release_or_adopt(r, cluster_release_plan, cluster_release_run);
}

void rest_adopt_cluster(struct rest *r)
{
    run_release_or_adopt(r, cluster_adopt_plan, cluster_adopt_run);
}

/* Ask the daemon whether a limited operator's restart of `resource` would affect a group of
 * others. If so, answer with that refusal, and return false. */
static bool check_restart_permission(struct rest *r, const char *resource)
{
    struct value step = rest_build_name_params(r->arena, resource), steps = TREE_ARRAY;

    if (r->x->user.operates == NULL)
        return true;
    tree_put(r->arena, &step, "method", tree_text("resource.restart"));
    tree_append(r->arena, &steps, step);
    const struct value *answer = rest_call(r, "whatif.run", TREE_OF(TREE_PAIR("steps", steps)));
    VALUE_EACH (reply, value_get(answer, "replies")) {
        if (value_number(reply, "code") == ERROR_ACCESS_DENIED) {
            http_problem(r->x, 403, ERROR_ACCESS_DENIED, "%s", value_text(reply, "detail"));
            return false;
        }
    }
    return answer != NULL;
}

void rest_restart_group(struct rest *r)
{
    struct restart s = {0};
    struct run run;
    const struct value *group =
        rest_init_routine(&run, r, &s.routine) ? rest_call(r, "group.get", &r->params) : NULL;

    if (group == NULL || !group_restart_plan(&s, group))
        return;
    VALUE_EACH (root, run.is_dry ? &s.roots : NULL)
        if (!check_restart_permission(r, root->str))
            return;
    if (run.is_dry)
        group_restart_print_plan(&s);
    /* Honour Idempotency-Key, so that a retried request does not restart the group twice. */
    run.client = rest_derive_idempotency_id(r, r->endpoint->id);
    run.has_begun = true;
    rest_send_routine_result(&s.routine,
                             run.is_dry ? rest_dry_run_result(r->arena) : group_restart_run(&s));
}

void rest_restart_copies_in_turn(struct rest *r)
{
    struct routine routine;
    struct run run;
    const struct value *resource =
        rest_init_routine(&run, r, &routine) ? rest_call(r, "resource.get", &r->params) : NULL;
    const struct value *cluster = resource != NULL ? rest_call(r, "cluster.get", NULL) : NULL;
    struct routine_result result = rest_dry_run_result(r->arena);

    if (cluster == NULL)
        return;
    /* A browser repeats a request whose connection breaks, as when a floating IP moves away from
     * the next copy. Two restarts side by side could stop two copies at once. */
    run.client = rest_derive_idempotency_id(r, r->endpoint->id);
    run.alone_since = value_number(cluster, "index");
    run.has_begun = true;
    if (run.is_dry)
        result.failure = rolling_restart_print_plan(&routine, resource);
    else
        result = rolling_restart_run(&routine, resource);
    if (run.is_repeated)
        http_problem(r->x, 504, ERROR_IO_PENDING,
                     "an earlier request with this Idempotency-Key has begun the restart, and goes "
                     "on by itself: check the state of the copies");
    else
        rest_send_routine_result(&routine, result);
}
