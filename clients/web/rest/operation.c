/* GET /operations/{id}: reads a running or finished operation, or waits for it to finish.
 *
 * A daemon that no longer has the outcome of a drain knows only the drain's group moves, and only
 * the first moves have the drain's ID. The drain's state is then read from its node. */

#include "base/array.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/format/units.h"
#include "clients/common/outcome.h"
#include "clients/common/request.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/rest/request.h"

enum {
    WAIT_MS_MAX = 60000,
    PAUSE_MS = 20,
    /* An operation may finish without an event, so a waiting request polls at least this often. */
    POLL_MS = 1000,
    WATCHED_POLL_MS = 100,
    EVENTS_KEPT_MAX = 10000,
};

struct drain {
    uint64_t id;
    const char *node; /* The drained node; NULL if the ID is not a drain's. */
    uint64_t since_ms, ended_ms;
    struct value by;
    const char *outcome; /* NULL: the node is still being drained. */
};

/* Get a drain's outcome from a later `event` of its node; NULL if the event does not end it. */
static const char *drain_outcome_of_event(const struct value *event)
{
    const char *cause = value_text(event, "cause");

    if (strcmp(cause, "drain-completed") == 0)
        return "done";
    if (strcmp(cause, "drain-failed") == 0)
        return "failed";
    if (strcmp(cause, "resumed") == 0)
        return "cancelled";
    return strcmp(value_text(event, "to"), "Paused") != 0 ? "aborted" : NULL;
}

static uint32_t find_drain_in_events(struct rest *r, struct arena *a, struct drain *d)
{
    struct value params = tree_map_of(a, "since", tree_number((int64_t)d->id - 1));
    const struct value *events;

    tree_put(a, &params, "limit", tree_number(EVENTS_KEPT_MAX));
    uint32_t code = rest_try_call(r, "events.list", &params, a, &events);
    for (uint32_t i = 0; code == 0 && d->outcome == NULL && i < events->len; i++) {
        const struct value *e = &events->items[i];

        if (!value_is_str(value_get(e, "object"), "node"))
            continue;
        if (d->node != NULL && value_is_str(value_get(e, "name"), d->node)) {
            d->outcome = drain_outcome_of_event(e);
            d->ended_ms = value_number(e, "stamp_ms");
        } else if (value_number(e, "index") == d->id &&
                   value_is_str(value_get(e, "command"), "node-pause") &&
                   value_is_str(value_get(e, "cause"), "drain")) {
            d->node = value_text(e, "name");
            d->since_ms = value_number(e, "stamp_ms");
            d->by = tree_find(e, "by");
        }
    }
    return code;
}

/* Find drain `d->id` among the nodes' latest requests: the event history may have dropped it. */
static uint32_t find_drain_in_nodes(struct rest *r, struct arena *a, struct drain *d)
{
    const struct value *nodes, *why;
    uint32_t code = rest_try_call(r, "node.list", NULL, a, &nodes);

    for (uint32_t i = 0; code == 0 && d->node == NULL && i < nodes->len; i++) {
        struct value params = rest_build_name_params(a, value_text(&nodes->items[i], "name"));

        if (value_number(&nodes->items[i], "drain_code") == 0)
            continue;
        tree_put(a, &params, "kind", tree_text("node"));
        code = rest_try_call(r, "why.get", &params, a, &why);
        if (code != 0 || value_number(value_get(why, "asked"), "index") != d->id)
            continue;
        const char *drain = value_text(value_get(why, "node"), "drain");
        d->node = value_text(&params, "name");
        d->by = tree_find(why, "asked");
        d->since_ms = value_number(&d->by, "stamp_ms");
        if (strcmp(drain, "in-progress") != 0)
            d->outcome = strcmp(drain, "completed") == 0 ? "done" : "failed";
    }
    return code;
}

/* Treat a drain as unfinished while its groups still move, even if the node is already empty. */
static uint32_t clear_drain_outcome_if_groups_move(struct rest *r, struct arena *a, struct drain *d)
{
    const struct value *operations;
    uint32_t code = rest_try_call(r, "operation.list", NULL, a, &operations);

    VALUE_EACH (op, code == 0 ? operations : NULL) {
        if (value_is_str(value_get(op, "cause"), "drain") &&
            value_is_str(value_get(op, "source"), d->node) &&
            (d->ended_ms == 0 || value_number(op, "since_ms") <= d->ended_ms))
            d->outcome = NULL;
    }
    return code;
}

static struct value build_drain_document(struct arena *a, const struct drain *d)
{
    struct value op = TREE_MAP;

    tree_put(a, &op, "id", tree_number((int64_t)d->id));
    tree_put(a, &op, "kind", tree_text("drain"));
    tree_put(a, &op, "node", tree_text(d->node));
    tree_put(a, &op, "since_ms", tree_number((int64_t)d->since_ms));
    tree_put(a, &op, "by", d->by);
    tree_put(a, &op, "ended", tree_bool(d->outcome != NULL));
    if (d->outcome != NULL)
        tree_put(a, &op, "outcome", tree_text(d->outcome));
    return op;
}

static struct value drain_outcome_to_rest_format(struct arena *a, const struct value *outcome)
{
    static const char *const kept[] = {"watched",    "code",     "ended_ms", "decided_ms", "fault",
                                       "fault_node", "resource", "text",     "message"};
    struct drain d = {.id = value_number(outcome, "id"),
                      .node = value_text(outcome, "owner"),
                      .since_ms = value_number(outcome, "since_ms"),
                      .by = tree_find(outcome, "by")};

    value_get_str(outcome, "outcome", SIZE_MAX, &d.outcome);
    struct value op = build_drain_document(a, &d);
    for (size_t i = 0; i < COUNT(kept); i++)
        if (value_get(outcome, kept[i]) != NULL)
            tree_put(a, &op, kept[i], tree_find(outcome, kept[i]));
    return op;
}

static bool operation_is_not_part_of_drain(const struct value *op)
{
    const struct value *by = value_get_map(op, "by");

    return by != NULL && !value_is_str(value_get(by, "command"), "node-pause");
}

static uint32_t operation_read(struct rest *r, struct arena *a, struct value *ret)
{
    struct drain d = {.id = value_number(&r->params, "id")};
    const struct value *op = NULL;
    uint32_t found = rest_try_call(r, "operation.get", &r->params, a, &op);
    uint32_t code = found == ERROR_NOT_FOUND ? 0 : found;

    if (found == 0 && outcome_is_of_drain(op)) {
        *ret = drain_outcome_to_rest_format(a, op);
        return 0;
    }
    if (code == 0 && d.id != 0 && d.id <= INT64_MAX &&
        (found != 0 || !operation_is_not_part_of_drain(op))) {
        code = find_drain_in_events(r, a, &d);
        if (code == 0 && d.node == NULL)
            code = find_drain_in_nodes(r, a, &d);
        if (code == 0 && d.outcome != NULL)
            code = clear_drain_outcome_if_groups_move(r, a, &d);
    }
    if (code != 0)
        return code;
    if (d.node == NULL && found != 0) {
        r->message = "there is no such operation, or its outcome is no longer retained: check the "
                     "state of the group";
        return found;
    }
    *ret = d.node != NULL ? build_drain_document(a, &d) : *op;
    return 0;
}

static bool parse_wait_option(struct rest *r, int64_t *ret_ms)
{
    const char *text = value_text(&r->options, "wait");

    *ret_ms = 0;
    if (param_is_given(&r->options, "wait") &&
        (!measure_parse_value(&(struct measure){.unit = UNIT_MS}, text, ret_ms) || *ret_ms < 0 ||
         *ret_ms > WAIT_MS_MAX || (*ret_ms != 0 && strpbrk(text, "sn") == NULL)))
        return REST_REFUSE(r, "`wait` must be a time such as 30s, and at most 60s");
    return true;
}

/* Wait for a cluster change newer than `seen`, at most for `ms` and until `until_ms`. Returns false
 * if holdfast-web is stopping, or the request has been answered. */
static bool await_cluster_change(struct rest *r, struct change *seen, unsigned ms,
                                 uint64_t until_ms)
{
    uint64_t now_ms = clock_boot_ms();

    if (now_ms >= until_ms)
        return true;
    if (!http_try_begin_long_poll(r->x))
        return false;
    /* Limit the poll rate: a large failover makes thousands of changes in a second. */
    sleep_ms(PAUSE_MS);
    return change_feed_wait(r->x->web->changes,
                            until_ms - now_ms < ms ? (unsigned)(until_ms - now_ms) : ms, seen);
}

void rest_serve_operation(struct rest *r)
{
    struct change seen = {0};
    int64_t wait_ms;

    if (!parse_wait_option(r, &wait_ms) || !rest_add_index_header(r))
        return;
    uint64_t until_ms = clock_boot_ms() + (uint64_t)wait_ms;
    tree_put(r->arena, &r->params, "ended", tree_bool(true));
    change_feed_wait(r->x->web->changes, 0, &seen);
    while (r->x->status == 0) {
        struct arena a = {0}; /* One arena per poll: a wait may make hundreds of polls. */
        struct value op = TREE_NIL;
        uint32_t code = operation_read(r, &a, &op);
        unsigned ms = value_is_true(&op, "watched") ? WATCHED_POLL_MS : POLL_MS;

        if (code != 0)
            rest_answer_error(r, code);
        else if (value_is_true(&op, "ended") || clock_boot_ms() >= until_ms)
            http_answer_json(r->x, 200, &op);
        arena_release(&a);
        if (r->x->status == 0 && !await_cluster_change(r, &seen, ms, until_ms))
            until_ms = 0;
    }
}
