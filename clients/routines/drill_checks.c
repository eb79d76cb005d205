#include "clients/routines/drill_checks.h"

#include "base/usability.h"

/* --------------------------------------------------------------- failures */

void failure_watch_init(struct failure_watch *w, struct arena *a, const struct value *watched,
                        const struct value *all, uint64_t index)
{
    *w = (struct failure_watch){
        watched,    all,       arena_alloc(a, (watched->len + 1) * sizeof *w->of),
        TREE_ARRAY, index - 1, false};
}

static void record_request_event(struct failure_watch *w, struct arena *a,
                                 const struct value *event)
{
    bool is_of_group = field_equals(event, "object", "group");
    const char *group = value_text(event, is_of_group ? "name" : "group");
    /* The events of a drain and of a failback have other causes. */
    bool is_request = field_equals(event, "cause", "requested-offline") ||
                      (field_equals(event, "cause", "requested-move") && !w->expects_moves) ||
                      field_equals(event, "cause", "requested-restart") ||
                      (is_of_group && field_equals(event, "command", "group-delete"));

    if (is_request && group[0] != '\0' && !value_has_str(&w->requests, group))
        tree_append(a, &w->requests, tree_text(arena_strdup(a, group)));
}

bool failure_watch_saw_request(const struct failure_watch *w, const struct value *group)
{
    if (value_has_str(&w->requests, value_text(group, "name")) ||
        value_has_str(&w->requests, value_text(group, "set")))
        return true;
    VALUE_EACH (provider, value_get_array(group, "providers"))
        if (!field_equals(provider, "kind", "start-only") &&
            failure_watch_saw_request(w, tree_find_named(w->all, value_text(provider, "name"))))
            return true;
    return false;
}

/* A service that exits with status 0 has not failed, but the drill counts it as down. */
static bool is_service_exit(const struct value *event)
{
    return field_equals(event, "object", "resource") &&
           field_equals(event, "cause", "ended-itself");
}

static void record_failure_event(struct failure_watch *w, struct arena *a,
                                 const struct value *event)
{
    if (!event_is_failure(event) && !is_service_exit(event))
        return;
    const char *group = value_text(event, "group");
    const char *set = value_text(tree_find_named(w->all, group), "set");
    uint64_t number = value_number(event, "number");

    for (uint32_t i = 0; i < w->watched->len; i++) {
        const struct value *g = &w->watched->items[i];
        struct first_failure *f = &w->of[i];

        if ((f->number != 0 && f->number <= number) ||
            !(field_equals(g, "name", group) || field_equals(g, "set", set)))
            continue;
        *f = (struct first_failure){number, arena_printf(a, "%s", value_text(event, "name")),
                                    arena_printf(a, "%s", value_text(event, "node")), NULL};
        f->text = is_service_exit(event)
                      ? arena_printf(a, "resource %s exited on %s without a stop request",
                                     f->resource, f->node)
                      : event_failure_text(a, event);
    }
}

void failure_watch_update(struct failure_watch *w, struct routine *r)
{
    uint64_t since = w->index, before = 0;

    do { /* Read the events page by page, newest first. */
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        struct call call;

        call_init(&call, "events.list", false);
        call_uint(&call, "since", since);
        call_uint(&call, "limit", EVENTS_LIMIT_MAX);
        if (before != 0)
            call_uint(&call, "before", before);
        const struct value *page = routine_call(r, &call, &a, NULL);
        uint32_t count = page != NULL && page->type == VALUE_ARRAY ? page->len : 0;

        for (uint32_t i = 0; i < count; i++) {
            record_failure_event(w, r->arena, &page->items[i]);
            record_request_event(w, r->arena, &page->items[i]);
        }
        if (count > 0 && before == 0)
            w->index = value_number(&page->items[count - 1], "index");
        before = count == EVENTS_LIMIT_MAX ? value_number(&page->items[0], "number") : 0;
    } while (before != 0);
}

/* Record in `f` if a resource of `group` is not usable. Returns false while that is not known. */
static bool check_group_is_usable(struct first_failure *f, struct arena *a,
                                  const struct value *group)
{
    bool is_known = true;

    VALUE_EACH (resource, value_get_array(group, "resources")) {
        const char *notices = value_text(value_get_map(resource, "notice"), "text");
        const char *why = notice_find(notices, NOTICE_NOT_USABLE);

        is_known &= notice_find(notices, NOTICE_NOT_USABLE_YET) == NULL;
        if (why == NULL || f->number != 0)
            continue;
        *f = (struct first_failure){UINT64_MAX, arena_strdup(a, value_text(resource, "name")),
                                    arena_strdup(a, value_text(group, "owner")), NULL};
        f->text = arena_printf(a, "resource %s was Online, but not usable on %s: %s", f->resource,
                               f->node, why);
    }
    return is_known;
}

void failure_watch_await_usable(struct failure_watch *w, struct routine *r)
{
    for (uint32_t i = 0; i < w->watched->len && r->halt.reason == NULL;) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        const char *name = value_text(&w->watched->items[i], "name");

        if (check_group_is_usable(&w->of[i], r->arena, routine_read_group(r, name, &a)))
            i++;
        else
            routine_sleep(r, ROUTINE_POLL_MS);
    }
}

/* ---------------------------------------------------------- fence devices */

/* Get the first fence device of `level` that does not report "on"; NULL: all do. A device that
 * reports the running node as off controls another machine. */
static const struct value *find_failing_fence_device(const struct value *rows, uint64_t level)
{
    VALUE_EACH (row, rows)
        if (value_number(row, "level") == level && !field_equals(row, "result", "on"))
            return row;
    return NULL;
}

const char *drill_find_fencing_problem(struct routine *r, const char *node)
{
    struct arena *a = r->arena;
    struct call call;

    call_init(&call, "fence.test", false);
    call_str(&call, "name", node);
    const struct value *rows = r->program->call(r, &call, a);
    if (rows == NULL || rows->type != VALUE_ARRAY || rows->len == 0) {
        routine_print(r, "! the fence devices of %s could not be tested", node);
        return NULL;
    }
    VALUE_EACH (item, rows)
        if (find_failing_fence_device(rows, value_number(item, "level")) == NULL)
            return NULL;
    const struct value *row =
        find_failing_fence_device(rows, value_number(&rows->items[0], "level"));
    const char *device = text_field(a, row, "device");

    if (field_equals(row, "result", "off"))
        return arena_printf(a, "fence device %s reports that %s is off", device, node);
    return arena_printf(a, "fence device %s does not work: %s", device,
                        text_field_or(a, row, "text", text_field(a, row, "result")));
}

/* --------------------------------------------------------------- downtime */

struct value downtime_read_events(struct routine *r, uint64_t index)
{
    struct value events = TREE_ARRAY;
    struct arena *a = r->arena;

    /* Read backwards until an event is older than `index`, which proves that none is missing. */
    for (uint64_t before = 0;;) {
        struct setback refusal;
        struct call call;

        call_init(&call, "events.list", false);
        call_uint(&call, "limit", EVENTS_LIMIT_MAX);
        if (before != 0)
            call_uint(&call, "before", before);
        const struct value *page = routine_call(r, &call, a, &refusal);
        if (page == NULL || page->type != VALUE_ARRAY || page->len == 0)
            return TREE_NIL;
        for (uint32_t i = page->len; i-- > 0;) {
            const struct value *e = &page->items[i];
            uint64_t number = value_number(e, "number");

            if (number == 0 || (before != 0 && number != before - 1))
                return TREE_NIL;
            if (value_number(e, "index") < index)
                return events;
            if (field_equals(e, "object", "group") &&
                state_is_running(value_text(e, "from")) != state_is_running(value_text(e, "to")))
                tree_append(a, &events, *e);
            before = number;
        }
    }
}

struct value sum_downtime(const struct value *events, uint64_t id, uint64_t first, uint64_t end)
{
    uint64_t sum_ms = 0, stopped_ms = 0;

    for (uint32_t i = events->len; i-- > 0;) {
        const struct value *e = &events->items[i];

        if (value_number(e, "id") != id)
            continue;
        uint64_t index = value_number(e, "index"), stamp_ms = value_number(e, "stamp_ms");
        if (state_is_running(value_text(e, "to"))) {
            sum_ms += stopped_ms != 0 && stamp_ms > stopped_ms ? stamp_ms - stopped_ms : 0;
            stopped_ms = 0;
        } else if (index >= first && index < end) {
            stopped_ms = stamp_ms;
        }
    }
    return events->type == VALUE_NIL || stopped_ms != 0 ? TREE_NIL : tree_uint(sum_ms);
}
