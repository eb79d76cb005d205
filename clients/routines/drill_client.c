#include "clients/routines/drill_client.h"

#include "base/clock.h"
#include "base/error.h"

/* A port may stay closed while its service loads. Nothing else takes that long. */
constexpr unsigned OPENING_MS = 60000;
constexpr unsigned VISIT_PAUSE_MS = 500;

void drill_client_fail(struct drill_client *c, const char *reason, const char *text)
{
    if (c->fault.reason == nullptr)
        c->fault = (struct setback){reason, text, ERROR_RESOURCE_FAILED};
}

/* Returns NULL if the group cannot be visited. Only a node of the previous release is excused. */
static const struct value *visit_group(struct drill_client *c, struct routine *r)
{
    uint64_t end_ms = clock_boot_ms() + ROUTINE_PATIENCE_MS;
    struct call call;

    do {
        call_init(&call, "group.visit", false);
        call_str(&call, "name", c->group);
        const struct value *visit = r->program->call(r, &call, r->arena);

        if (visit != nullptr || call.outcome.code == ERROR_GROUP_NOT_FOUND)
            return visit;
        if (call.outcome.code == ERROR_INVALID_FUNCTION) {
            routine_print(r,
                          "! the ports and data of %s are not tested: a node has an older version",
                          c->group);
            return nullptr;
        }
    } while (call.outcome.code != ERROR_ACCESS_DENIED && clock_boot_ms() < end_ms &&
             routine_sleep(r, ROUTINE_POLL_MS));
    drill_client_fail(
        c, "not-tested",
        arena_printf(r->arena, "its ports and data could not be tested: %s", call.outcome.message));
    return nullptr;
}

/* --------------------------------------------------------------------- ports */

static const struct value *find_port(const struct value *visit, const struct value *like)
{
    const struct value ports = tree_array_at(visit, "ports");

    return tree_find_named(&ports, value_text(like, "name"));
}

static bool is_open(const struct value *port)
{
    return field_equals(port, "state", "open");
}

static unsigned count_open_ports(const struct value *visit)
{
    unsigned count = 0;

    VALUE_EACH (port, value_get(visit, "ports"))
        count += is_open(port);
    return count;
}

struct value drill_client_ports(const struct drill_client *c, struct arena *a, bool are_tested)
{
    struct value names = TREE_ARRAY;

    VALUE_EACH (port, value_get(c->visits[DRILL_BEFORE], "ports"))
        if (is_open(port) == are_tested)
            tree_append(a, &names, tree_find(port, "name"));
    return names;
}

/* Get how long the ports that have answered before, and do not in `now`, may take to do so. */
static unsigned get_patience_for_ports_ms(const struct value *before, const struct value *now)
{
    bool has_as_many = count_open_ports(now) >= count_open_ports(before);
    unsigned patience_ms = 0;

    VALUE_EACH (was, value_get(before, "ports")) {
        const struct value *port = find_port(now, was);

        if (!is_open(was) || is_open(port) || (port == nullptr && has_as_many))
            continue;
        if (port != nullptr && !field_equals(port, "state", "closed"))
            return ROUTINE_PATIENCE_MS;
        patience_ms = OPENING_MS;
    }
    return patience_ms;
}

static const char *guess_cause(struct arena *a, const struct value *port)
{
    if (field_equals(port, "state", "filtered"))
        return "a firewall probably blocks it";
    if (field_equals(port, "state", "unreachable"))
        return "the address cannot be reached";
    return value_text(port, "bound")[0] != '\0'
               ? arena_printf(a, "the service listens only on %s, or a firewall rejects the port",
                              value_text(port, "bound"))
               : "the service does not listen on it";
}

/* Return whether the port `was`, which the service does not offer in `now`, may have been chosen
 * for one run. `other` is the visit after the other move, or NULL. */
static bool may_be_random(const struct drill_client *c, const struct value *was,
                          const struct value *now, const struct value *other)
{
    return find_port(other, was) == nullptr &&
           (value_is_true(was, "ephemeral") ||
            count_open_ports(now) >= count_open_ports(c->visits[DRILL_BEFORE]));
}

static void judge_ports(struct drill_client *c, struct arena *a, const struct value *now,
                        const struct value *other)
{
    VALUE_EACH (was, now != nullptr ? value_get(c->visits[DRILL_BEFORE], "ports") : nullptr) {
        const struct value *port = find_port(now, was);

        if (is_open(was) && !is_open(port) &&
            (port != nullptr || !may_be_random(c, was, now, other)))
            drill_client_fail(c, "port-lost",
                              arena_printf(a, "on %s, TCP port %s did not answer %s: %s",
                                           value_text(now, "owner"), value_text(was, "name"),
                                           value_text(now, "client"), guess_cause(a, port)));
    }
}

/* ---------------------------------------------------------------------- data */

/* Get a directory in which the service holds files both in `before` and in `now`; or NULL. */
static const char *find_common_directory(const struct value *before, const struct value *now)
{
    VALUE_EACH (directory, value_get(before, "held"))
        if (directory->type == VALUE_STR && value_has_str(value_get(now, "held"), directory->str))
            return directory->str;
    return nullptr;
}

static void judge_named_paths(struct drill_client *c, struct arena *a, const struct value *now)
{
    const struct value former = tree_array_at(c->visits[DRILL_BEFORE], "named");

    VALUE_EACH (used, value_get(now, "named")) {
        const struct value *twin = tree_find_named(&former, value_text(used, "name"));

        if (twin != nullptr && !field_equals(twin, "path", value_text(used, "path")))
            drill_client_fail(
                c, "data-unused",
                arena_printf(
                    a,
                    "on %s, the service used %s instead of its data in %s. Set HostName=%s "
                    "on its resource, so that it has the same name on all nodes",
                    value_text(now, "owner"), value_text(used, "path"), value_text(twin, "path"),
                    value_text(c->visits[DRILL_BEFORE], "owner")));
    }
}

static void check_no_data_stays_behind(struct drill_client *c, struct routine *r)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct value *resources = value_get(routine_read_group(r, c->group, &a), "resources");

    VALUE_EACH (item, value_get(routine_read(r, "cluster.attention", nullptr, &a), "items"))
        VALUE_EACH (resource, field_equals(item, "kind", "data-stays-behind") ? resources : nullptr)
            if (value_has_str(value_get(item, "names"), value_text(resource, "name")))
                drill_client_fail(c, "data-stays-behind",
                                  arena_strdup(r->arena, value_text(item, "text")));
}

/* Return whether the data that the first run has held is still to be looked for. */
static bool misses_data(const struct drill_client *c)
{
    return tree_array_at(c->visits[DRILL_BEFORE], "held").len > 0 &&
           c->visits[DRILL_AWAY] != nullptr && !c->has_used_data;
}

/* Note the data that `now` shows in use. After the move back, the visit before it must show the
 * same, because a single one may have met a file that is open only during a request. */
static void note_data(struct drill_client *c, struct arena *a, enum drill_stage stage,
                      const struct value *now)
{
    const struct value *before = c->visits[DRILL_BEFORE];
    const char *directory = find_common_directory(before, now);

    if (stage == DRILL_AWAY) {
        c->has_used_data |= directory != nullptr;
        judge_named_paths(c, a, now);
    } else if (misses_data(c) && directory != nullptr &&
               find_common_directory(before, c->visits[DRILL_BACK]) != nullptr) {
        drill_client_fail(c, "data-unused",
                          arena_printf(a, "on %s, the service did not use its data in %s",
                                       value_text(c->visits[DRILL_AWAY], "owner"), directory));
    }
}

/* -------------------------------------------------------------------- visits */

static void visit_after_move(struct drill_client *c, struct routine *r, enum drill_stage stage,
                             uint64_t since_ms)
{
    const struct value *before = c->visits[DRILL_BEFORE];
    uint64_t data_end_ms = clock_boot_ms() + ROUTINE_PATIENCE_MS;

    for (const struct value *now; (now = visit_group(c, r)) != nullptr;) {
        note_data(c, r->arena, stage, now);
        c->visits[stage] = now;
        bool waits = clock_boot_ms() < since_ms + get_patience_for_ports_ms(before, now) ||
                     (misses_data(c) && clock_boot_ms() < data_end_ms);

        if (!waits || c->fault.reason != nullptr || !routine_sleep(r, VISIT_PAUSE_MS))
            break;
    }
    judge_ports(c, r->arena, c->visits[DRILL_AWAY], c->visits[DRILL_BACK]);
    judge_ports(c, r->arena, c->visits[DRILL_BACK], c->visits[DRILL_AWAY]);
}

void drill_client_visit(struct drill_client *c, struct routine *r, enum drill_stage stage,
                        uint64_t since_ms)
{
    if (stage == DRILL_BEFORE)
        c->visits[stage] = visit_group(c, r);
    else if (c->visits[DRILL_BEFORE] != nullptr && c->fault.reason == nullptr)
        visit_after_move(c, r, stage, since_ms);
    check_no_data_stays_behind(c, r);
}
