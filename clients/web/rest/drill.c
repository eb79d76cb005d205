/* The REST endpoints that run, follow and cancel a drill (clients/routines/drill.h).
 *
 * A cancel, or a client that goes away, interrupts the drill as a signal does in the command: the
 * groups stay away. But the drill of this server's own node goes on without its client, since the
 * drill itself moves the floating IP by which the client may have come. */
#include "clients/routines/drill.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "clients/common/outcome.h"
#include "clients/web/rest/last_drill.h"
#include "clients/web/rest/routines.h"

struct drill_request {
    struct run run; /* First, since the routine's `data` points to it. */
    const struct routine_program *usual;
    struct last_drill *last;
    const struct drill *drill;
    uint64_t begun_ms; /* In ms since 1970. */
    bool needs_client;
};

static const struct value *describe_progress(const struct drill_request *q, struct arena *a)
{
    const struct value *lines = &q->run.lines;

    return tree_merge(a, NULL,
                      TREE_OF(TREE_PAIR("node", tree_text(q->drill->name)),
                              TREE_PAIR("outcome", tree_text("running")),
                              TREE_PAIR("begun_ms", tree_uint(q->begun_ms)),
                              TREE_PAIR("text", lines->len > 0 ? lines->items[lines->len - 1]
                                                               : tree_text("the drill begins")),
                              TREE_PAIR("lines", *lines), TREE_PAIR("warnings", q->run.warnings)));
}

static void on_drill_line(struct routine *routine, const char *line)
{
    const struct drill_request *q = routine->data;

    q->usual->say(routine, line);
    last_drill_update(q->last, describe_progress(q, routine->arena), false);
}

static bool on_drill_sleep(struct routine *routine, unsigned ms)
{
    const struct drill_request *q = routine->data;

    return q->usual->sleep(routine, ms) && !last_drill_is_cancelled(q->last) &&
           !(q->needs_client && http_client_has_gone(q->run.rest->x));
}

static void print_prediction(struct drill *d)
{
    struct routine *r = &d->routine;

    VALUE_EACH (group, &d->before) {
        const struct value after_loss = drill_predict_placement(d, group);

        routine_print(r, "%s %s. If the node were lost: %s", value_text(group, "name"),
                      drill_describe_move(d, group),
                      format_predicted_placement(r->arena, &after_loss));
    }
}

static void print_warnings(struct drill *d)
{
    struct routine *r = &d->routine;

    if (!drill_warn_of_fencing(d)) {
        VALUE_EACH (node, value_get(d->loss, "fencing"))
            if (!field_equals(node, "by", "device"))
                routine_print(r, "! %s", value_text(node, "text"));
        VALUE_EACH (doubt, value_get(d->loss, "doubts"))
            routine_print(r, "! %s", value_text(doubt, "text"));
    }
    drill_warn_of_quorum(d);
}

/* Run the planned drill, and keep its report for other requests. */
static void run_and_publish(struct drill_request *q, struct drill *d, uint64_t request_id)
{
    struct routine *routine = &d->routine;
    struct routine_program program = *routine->program;
    struct exchange *x = q->run.rest->x;

    q->begun_ms = clock_wall_ms();
    if (!http_try_begin_long_poll(x))
        return;
    if (!last_drill_begin(q->last, d->about, request_id, describe_progress(q, routine->arena))) {
        http_problem(x, 409, ERROR_INVALID_STATE,
                     "the drill has not begun: this server runs another drill");
        return;
    }
    q->usual = routine->program;
    q->run.has_begun = true;
    program.say = on_drill_line;
    program.sleep = on_drill_sleep;
    routine->program = &program;
    struct routine_result result = drill_run(d);
    routine->program = q->usual;
    tree_put(routine->arena, &result.document, "begun_ms", tree_uint(q->begun_ms));
    last_drill_update(q->last, rest_describe_result(routine, result), true);
    rest_send_routine_result(routine, result);
}

static bool is_of_group(const struct rest *r)
{
    return text_starts_with(r->endpoint->path, "/groups/");
}

void rest_run_drill(struct rest *r)
{
    const char *name = value_text(&r->params, "name");
    struct drill d = {.name = name,
                      .group = is_of_group(r) ? name : nullptr,
                      .target = value_text_or(r->body, "to", NAME_BYTES_MAX, nullptr)};
    struct drill_request q = {.last = r->x->web->last_drill, .drill = &d};
    uint64_t request_id = rest_derive_idempotency_id(r, r->endpoint->id);

    /* A limited operator passes the endpoint's check, but may not run a drill. */
    if (!rest_init_routine(&q.run, r, &d.routine) ||
        !rest_read_duration(r, r->body, "settle", SETTLE_DEFAULT_MS, &d.settle_ms) ||
        (!q.run.is_dry && !login_require_role(r->x, ROLE_OPERATE)))
        return;
    if (!q.run.is_dry && last_drill_is_of_request(q.last, request_id)) {
        http_problem(r->x, 504, ERROR_IO_PENDING,
                     "an earlier request with this Idempotency-Key has begun the drill: a GET "
                     "shows its report");
        return;
    }
    if (!drill_plan(&d))
        return;
    drill_test_fence_devices(&d);
    print_warnings(&d);
    if (q.run.is_dry) {
        print_prediction(&d);
        rest_send_routine_result(&d.routine, rest_dry_run_result(r->arena));
        return;
    }
    q.needs_client = !value_is_true(r->body, "unattended") && !name_equal(d.name, d.asked_node);
    run_and_publish(&q, &d, request_id);
}

static void send_last_drill(struct rest *r, bool cancels)
{
    const char *about = arena_printf(r->arena, "%s %s", is_of_group(r) ? "group" : "node",
                                     value_text(&r->params, "name"));
    [[gnu::cleanup(bytes_release)]] struct bytes report = BYTES_INIT;

    if (last_drill_read(r->x->web->last_drill, about, cancels, &report))
        http_answer_bytes(r->x, 200, "application/json", &report);
    else
        http_problem(r->x, 404, ERROR_NOT_FOUND,
                     "this server has no drill of %.200s: it keeps only the last drill that it has "
                     "run itself",
                     about);
}

void rest_read_drill(struct rest *r)
{
    send_last_drill(r, false);
}

void rest_cancel_drill(struct rest *r)
{
    bool cancels = !value_is_true(&r->options, "dry_run");

    /* No call reaches the daemon, which would refuse a limited operator. */
    if (rest_check_body(r) && (!cancels || login_require_role(r->x, ROLE_OPERATE)))
        send_last_drill(r, cancels);
}
