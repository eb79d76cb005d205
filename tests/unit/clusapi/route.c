/* Which address a client tries next. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "base/bytes.h"
#include "clients/clusapi/route.h"
#include "net/msgpack.h"

/* Nodes of the cluster `name` say that they are at the addresses `told`, each behind that for
 * clients, NULL: none. */
static bool learn(struct route *r, const char *where, const char *name, const char *const told[4])
{
    struct bytes b = BYTES_INIT;
    struct arena a = {0};
    struct address address;
    struct msgpack_sink m;
    const struct value *status;

    msgpack_sink_init(&m, &b);
    sink_map(&m.sink, 2);
    sink_kv_str(&m.sink, "name", name);
    sink_kv_array(&m.sink, "nodes", 2);
    for (size_t i = 0; i < 2; i++) {
        sink_map(&m.sink, 2);
        sink_kv_str(&m.sink, "client_address", told[2 * i]);
        sink_kv_str(&m.sink, "address", told[2 * i + 1]);
    }
    cr_assert_eq(msgpack_read(b.data, b.len, &a, &status), 0);
    cr_assert_eq(address_parse(where, 1, &address), 0);
    bool ours = route_learn(r, &address, status);
    arena_release(&a);
    bytes_release(&b);
    return ours;
}

/* At `c:1` and `d:1`, names that may mean nothing here. */
static bool learn_at(struct route *r, const char *where, const char *name)
{
    return learn(r, where, name, (const char *const[]){NULL, "c:1", NULL, "d:1"});
}

static void expect_next(struct route *r, struct address *at, const char *expected,
                        bool expected_wrapped)
{
    bool wrapped;
    char from[300], to[300];

    address_format(at, from, sizeof from);
    route_next(r, at, &wrapped);
    cr_expect_str_eq(address_format(at, to, sizeof to), expected, "after %s: %s", from, to);
    cr_expect_eq(wrapped, expected_wrapped, "after %s", from);
}

static struct route *given(const char *text, struct address *first)
{
    struct address_list list;

    cr_assert_eq(address_list_parse(text, 1, &list), 0);
    *first = list.items[0];
    return route_new(&list);
}

Test(route, those_given_come_before_those_learned_and_each_once)
{
    struct address at;
    struct route *r = given("a,b", &at);

    cr_assert(learn_at(r, "a", "ours"));
    expect_next(r, &at, "b:1", false);
    expect_next(r, &at, "c:1", false);
    expect_next(r, &at, "d:1", false);
    expect_next(r, &at, "a:1", true);
    route_free(r);
}

Test(route, one_that_has_answered_comes_before_names_that_mean_nothing)
{
    struct address at;
    struct route *r = given("a,b", &at);

    cr_assert(learn_at(r, "a", "ours"));
    cr_assert(learn_at(r, "b", "ours"));
    cr_assert_eq(address_parse("b:1", 0, &at), 0);
    expect_next(r, &at, "a:1", false);
    expect_next(r, &at, "c:1", false);
    cr_assert(learn_at(r, "b", "ours")); /* It is back. */
    expect_next(r, &at, "b:1", false);
    cr_assert_not(learn_at(r, "a", "another"));
    route_free(r);
}

static const char *const both[] = {"out1:1", "in1:1", "out2:1", "in2:1"};

Test(route, from_outside_addresses_for_clients_come_first)
{
    struct address at;
    struct route *r = given("out1", &at);

    cr_assert(learn(r, "out1", "ours", both));
    expect_next(r, &at, "out2:1", false);
    expect_next(r, &at, "in2:1", false);
    expect_next(r, &at, "in1:1", false);
    expect_next(r, &at, "out1:1", true);
    route_free(r);
}

Test(route, among_nodes_their_own_addresses_come_first)
{
    static const char *const places[] = {"in1", "unix:/run/api.sock"};

    for (unsigned i = 0; i < 2; i++) {
        struct address at;
        struct route *r = given(places[i], &at);

        cr_assert(learn(r, places[i], "ours", both));
        if (i == 1)
            expect_next(r, &at, "in1:1", false);
        expect_next(r, &at, "in2:1", false);
        expect_next(r, &at, "out1:1", false);
        route_free(r);
    }
}
