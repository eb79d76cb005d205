#include "clients/cli/routines/downtime.h"

struct value downtime_read_events(struct routine *r, uint64_t index)
{
    struct value events = TREE_ARRAY;
    struct arena *a = r->arena;

    /* Only an event from before `index` proves that none is missing. */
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

struct value downtime_of(const struct value *events, uint64_t id, uint64_t first, uint64_t end)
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
