#include "consensus/transport/wire.h"

#include <criterion/criterion.h>
#include <string.h>

#include "consensus/consensus.h"
#include "consensus/storage/image.h"
#include "consensus/transport/snapshot_receive.h"
#include "net/msgpack.h"

static const struct wire_sender from = {.id = 7, .address = "seven:7400"};
static struct arena arena;

static void release_arena(void)
{
    arena_release(&arena);
}

TestSuite(wire, .fini = release_arena);

/* Decode `b`, and release it. Tests may spoil the result. */
static struct value *parsed(struct bytes *b)
{
    const struct value *v;

    cr_assert_eq(msgpack_read(b->data, b->len, &arena, &v), 0);
    bytes_release(b);
    return (struct value *)v;
}

static struct value *written(const struct raft_message *m)
{
    struct bytes b = BYTES_INIT;

    wire_encode_message(m, &b);
    return parsed(&b);
}

static struct value *member(struct value *map, const char *key)
{
    return (struct value *)value_get(map, key);
}

static bool is_read(const struct value *params)
{
    struct raft_message m;

    if (!wire_decode_message(params, &from, &m))
        return false;
    wire_release_message(&m);
    return true;
}

/* Static, so that the padding is zero, too. */
static const struct raft_message samples[] = {
    {.type = RAFT_APPEND_ENTRIES, .append_entries = {1, 2, UINT64_MAX, 4, 5, NULL, 0}},
    {.type = RAFT_APPEND_ENTRIES_RESULT, .append_entries_result = {2, 3, 4, 5, 6, 65535}},
    {.type = RAFT_REQUEST_VOTE, .request_vote = {2, 3, 7, 4, 5, true, false}},
    {.type = RAFT_REQUEST_VOTE, .request_vote = {2, 3, 7, 4, 5, false, true}},
    {.type = RAFT_REQUEST_VOTE_RESULT, .request_vote_result = {2, 3, true, false, 4, 5}},
    {.type = RAFT_REQUEST_VOTE_RESULT, .request_vote_result = {2, 3, false, true, 4, 5}},
    {.type = RAFT_TIMEOUT_NOW, .timeout_now = {255, 2, 3, 4}},
};

Test(wire, every_field_comes_back_and_the_version_too)
{
    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
        struct raft_message m;
        cr_assert(wire_decode_message(written(&samples[i]), &from, &m));
        cr_assert(m.type == samples[i].type && m.server_id == 7);
        cr_assert_arr_eq(&m.append_entries, &samples[i].append_entries, sizeof m.append_entries,
                         "sample %zu", i);
    }
}

Test(wire, fields_that_are_missing_or_do_not_fit_are_refused)
{
    static const struct {
        unsigned position;
        uint64_t number;
    } cases[] = {{0, 0}, {0, RAFT_INSTALL_SNAPSHOT}, {0, 7}, {1, 256}, {3, 2}, {6, 65536}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct value *params = written(&samples[4]);
        ((struct value *)member(params, "fields")->items)[cases[i].position].uint = cases[i].number;
        cr_assert_not(is_read(params), "case %zu", i);
    }
    struct value *params = written(&samples[4]);
    member(params, "fields")->len--;
    cr_assert_not(is_read(params));
}

static struct value *with_entries(struct raft_entry entry, unsigned count)
{
    struct raft_entry *entries = arena_alloc(&arena, count * sizeof *entries);
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .append_entries = {.entries = entries, .n_entries = count}};

    for (unsigned i = 0; i < count; i++) {
        entries[i] = entry;
        entries[i].term += i;
    }
    return written(&m);
}

static struct raft_entry entry_of(enum raft_entry_type type, const void *data, size_t len)
{
    return (struct raft_entry){.term = 1, .type = type, .buf = {(void *)data, len}};
}

Test(wire, entries_come_in_one_block_up_to_the_limit)
{
    struct raft_entry entry = entry_of(RAFT_COMMAND, "1234567", 8);
    struct raft_message m;

    cr_assert(wire_decode_message(with_entries(entry, WIRE_ENTRIES_MAX), &from, &m));
    cr_assert_eq(m.append_entries.n_entries, WIRE_ENTRIES_MAX);
    for (unsigned i = 0; i < WIRE_ENTRIES_MAX; i++) {
        const struct raft_entry *e = &m.append_entries.entries[i];
        cr_assert(e->term == i + 1 && e->type == RAFT_COMMAND && e->buf.len == 8);
        cr_assert_eq(e->batch, m.append_entries.entries[0].buf.base);
        cr_assert_str_eq(e->buf.base, "1234567");
    }
    wire_release_message(&m);
    cr_assert_not(is_read(with_entries(entry, WIRE_ENTRIES_MAX + 1)));
}

Test(wire, an_entry_that_would_spoil_the_log_is_refused)
{
    cr_assert_not(is_read(with_entries(entry_of(RAFT_COMMAND, "123456", 7), 1)));
    cr_assert_not(is_read(with_entries(entry_of(RAFT_COMMAND, "", 0), 1)));
    cr_assert_not(is_read(with_entries(entry_of(RAFT_CHANGE + 1, "1234567", 8), 1)));
}

Test(wire, a_configuration_that_is_cut_short_is_refused)
{
    struct raft_configuration conf;
    struct raft_buffer b;

    raft_configuration_init(&conf);
    cr_assert_eq(raft_configuration_add(&conf, 1, "one.example:7400", RAFT_VOTER), 0);
    cr_assert_eq(raft_configuration_add(&conf, 2, "two.example:7400", RAFT_SPARE), 0);
    cr_assert_eq(raft_configuration_encode(&conf, &b), 0);
    for (size_t len = 8; len <= b.len; len += 8)
        cr_assert_eq(is_read(with_entries(entry_of(RAFT_CHANGE, b.base, len), 1)), len == b.len);
    raft_free(b.base);
    raft_configuration_close(&conf);
}

static struct value *first_piece(size_t total, size_t len)
{
    struct raft_message m = {
        .type = RAFT_INSTALL_SNAPSHOT,
        .install_snapshot = {
            .term = 3, .last_index = 9, .last_term = 2, .conf_index = 5, .data = {"12345678", 8}}};
    struct bytes b = BYTES_INIT;

    cr_assert_eq(raft_configuration_add(&m.install_snapshot.conf, 4, "four:1", RAFT_VOTER), 0);
    wire_write_chunk(&m, 0, len, &b);
    raft_configuration_close(&m.install_snapshot.conf);
    struct value *params = parsed(&b);
    member(params, "total")->uint = total;
    return params;
}

Test(wire, a_snapshot_may_be_as_large_as_a_state)
{
    struct raft_message m;
    const struct raft_install_snapshot *s = &m.install_snapshot;

    cr_assert_not(wire_read_snapshot_header(first_piece(0, 8), &from, &m));
    cr_assert_not(
        wire_read_snapshot_header(first_piece(CONSENSUS_STATE_BYTES_MAX + 1, 8), &from, &m));
    cr_assert(wire_read_snapshot_header(first_piece(CONSENSUS_STATE_BYTES_MAX, 8), &from, &m));
    cr_assert(s->term == 3 && s->last_index == 9 && s->last_term == 2 && s->conf_index == 5);
    cr_assert(s->conf.n == 1 && s->conf.servers[0].id == 4);
    cr_assert(s->data.len == CONSENSUS_STATE_BYTES_MAX && s->data.base == NULL);
    wire_release_message(&m);
}

static bool wants_all(const struct raft_install_snapshot *head, void *data)
{
    (void)head;
    (void)data;
    return true;
}

Test(wire, a_piece_beyond_the_end_is_refused)
{
    struct snapshot_receive a = {.wants = wants_all};
    struct raft_message m;

    cr_assert_eq(snapshot_receive_chunk(&a, &from, first_piece(7, 8), &m),
                 SNAPSHOT_RECEIVE_MALFORMED);
    cr_assert_null(a.from);
}
