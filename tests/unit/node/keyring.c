/* Which keys a node believes, and what its directory keeps of them. The node is number 1. */
#include "node/host/identity/keyring.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "net/auth/voucher.h"
#include "net/msgpack.h"
#include "node/host/identity/key_list.h"
#include "tests/unit/node/ring.h"

TestSuite(keyring, .timeout = 60);

enum { NODES = 3 };

struct stage {
    struct ring rings[NODES + 1]; /* By id. */
    struct keyring **k;           /* The keyring of node 1. */
    struct cluster *state;
    struct arena arena;
};

static const struct key_id *key_of(const struct ring *r)
{
    return tls_key_id(keyring_get_own_key(r->k));
}

static uint32_t apply(struct stage *s, struct command cmd)
{
    struct reply reply;

    cluster_apply(s->state, 1000, &cmd, &reply);
    return reply.code;
}

static void come_up(struct stage *s, uint32_t id)
{
    char *name = arena_printf(&s->arena, "n%u", id);
    struct command up = {.kind = COMMAND_NODE_UP, .name = name};

    up.node_up.node = id;
    up.node_up.address = up.node_up.disk = name;
    up.node_up.levels = (struct level_range){LEVEL_MIN, LEVEL_MAX};
    cr_assert_eq(apply(s, up), 0);
    struct command keys = {.kind = COMMAND_NODE_KEYS,
                           .node_keys = {.node = id, .keys = {*key_of(&s->rings[id])}}};
    cr_assert_eq(apply(s, keys), 0);
}

/* A secured cluster of the nodes 1 and 2, which both know that. Node 3 has only a key. */
static void setup(struct stage *s)
{
    *s = (struct stage){.state = cluster_new(), .k = &s->rings[1].k};
    for (uint32_t id = 1; id <= NODES; id++)
        ring_setup(&s->rings[id], id);
    cr_assert_eq(apply(s, (struct command){.kind = COMMAND_CLUSTER_INIT,
                                           .name = "test",
                                           .cluster = {LEVEL_MAX, true}}),
                 0);
    come_up(s, 1);
    come_up(s, 2);
    keyring_update_from_state(s->rings[1].k, s->state);
    keyring_update_from_state(s->rings[2].k, s->state);
}

static void teardown(struct stage *s)
{
    for (uint32_t id = 1; id <= NODES; id++)
        ring_teardown(&s->rings[id]);
    cluster_free(s->state);
    arena_release(&s->arena);
}

/* Return whether node 1 takes the owner of `r` as node `id`, with that owner's vouchers. */
static bool takes(struct stage *s, const struct ring *r, uint32_t id)
{
    const struct bytes *chain = keyring_get_endorsements(r->k);
    struct value vouchers = {.type = VALUE_BIN, .len = (uint32_t)chain->len, .bin = chain->data};

    return keyring_check_peer(*s->k, id, &(struct tls_peer){.key = *key_of(r)}, &vouchers) == NULL;
}

/* Node 2 admits node 3. Node 1 does not hear of it. */
static void admit_third(struct stage *s)
{
    struct bytes welcome = BYTES_INIT;
    const struct value *v;
    struct msgpack_sink m;
    char *why = NULL;

    come_up(s, 3);
    keyring_update_from_state(s->rings[2].k, s->state);
    msgpack_sink_init(&m, &welcome);
    keyring_write_keys_for_new_node(s->rings[2].k, 3, key_of(&s->rings[3]), &m.sink);
    cr_assert_eq(msgpack_read(welcome.data, welcome.len, &s->arena, &v), 0);
    cr_assert_eq(keyring_store_keys_from_join(s->rings[3].k, v, &why), 0, "%s", why);
    bytes_release(&welcome);
}

static void evict(struct stage *s, const char *name)
{
    cr_assert_eq(apply(s, (struct command){.kind = COMMAND_NODE_EVICT, .name = name}), 0);
    keyring_update_from_state(*s->k, s->state);
}

static const char *path_of(struct stage *s, uint32_t id, const char *name)
{
    return arena_printf(&s->arena, "%s/%s", s->rings[id].dir, name);
}

static void on_rekeyed(uint32_t code, const char *why, void *data)
{
    (void)why;
    *(uint32_t *)data = code;
}

/* Let the node change its key, and then restart it. */
static uint32_t rekey(struct ring *r)
{
    uint32_t code = ERROR_IO_PENDING;
    uv_loop_t loop;

    uv_loop_init(&loop);
    keyring_start(r->k, &loop);
    cr_assert(keyring_rekey(r->k, on_rekeyed, &code));
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    struct key_id shown = *key_of(r);
    cr_assert_eq(ring_restart(r), 0);
    cr_assert(key_id_equal(&shown, key_of(r)), "the key that was shown is durable");
    return code;
}

Test(keyring, after_a_restart_only_listed_keys_are_taken)
{
    struct stage s;

    setup(&s);
    cr_assert_eq(ring_restart(&s.rings[1]), 0);
    cr_assert(takes(&s, &s.rings[2], 2));
    cr_assert_not(takes(&s, &s.rings[2], 3), "a node is not another one");
    cr_assert_not(takes(&s, &s.rings[3], 3));
    cr_assert_not_null(keyring_check_peer(*s.k, 2, NULL, NULL));
    cr_assert_not_null(keyring_check_peer(*s.k, 2, &(struct tls_peer){0}, NULL));
    cr_assert_not_null(keyring_check_peer(
        *s.k, 2, &(struct tls_peer){.key = *key_of(&s.rings[2]), .distrust = "expired"}, NULL));
    teardown(&s);
}

Test(keyring, an_older_state_changes_nothing)
{
    struct cluster *empty = cluster_new();
    struct stage s;

    setup(&s);
    keyring_update_from_state(*s.k, empty);
    cr_assert(keyring_is_secured(*s.k) && keyring_is_newer_than_state(*s.k, empty));
    cr_assert_not(keyring_is_newer_than_state(*s.k, s.state));
    cluster_free(empty);
    teardown(&s);
}

Test(keyring, a_voucher_counts_until_its_signer_is_evicted)
{
    struct stage s;

    setup(&s);
    admit_third(&s);
    cr_assert_not(takes(&s, &s.rings[3], 4));
    cr_assert(takes(&s, &s.rings[3], 3));
    cr_assert_eq(keyring_find_node_by_key(*s.k, key_of(&s.rings[3])), 3);
    cr_assert_eq(rekey(&s.rings[2]), 0);
    cr_assert(takes(&s, &s.rings[2], 2));
    evict(&s, "n2");
    cr_assert_eq(keyring_find_node_by_key(*s.k, key_of(&s.rings[2])), 0);
    teardown(&s);
}

Test(keyring, a_departing_node_keeps_only_its_vote_under_a_new_key)
{
    struct stage s;

    setup(&s);
    evict(&s, "n2");
    cr_assert_eq(rekey(&s.rings[2]), 0);
    cr_assert(keyring_node_is_being_evicted(*s.k, 2) && takes(&s, &s.rings[2], 2));
    cr_assert_eq(keyring_find_node_by_key(*s.k, key_of(&s.rings[2])), 0);
    cr_assert_not(takes(&s, &s.rings[2], 3));
    cr_assert_eq(apply(&s, (struct command){.kind = COMMAND_NODE_REMOVED, .node_removed = {2}}), 0);
    come_up(&s, 3);
    keyring_update_from_state(*s.k, s.state);
    cr_assert_not(takes(&s, &s.rings[2], 2));
    teardown(&s);
}

Test(keyring, an_evicted_node_departs_and_cannot_come_back_as_a_founder)
{
    struct stage s;

    setup(&s);
    evict(&s, "n2");
    cr_assert_eq(ring_restart(&s.rings[1]), 0);
    cr_assert(keyring_node_is_being_evicted(*s.k, 2) && takes(&s, &s.rings[2], 2));
    cr_assert_eq(keyring_find_node_by_key(*s.k, key_of(&s.rings[2])), 0);
    cr_assert_eq(apply(&s, (struct command){.kind = COMMAND_NODE_REMOVED, .node_removed = {2}}), 0);
    come_up(&s, 3);
    keyring_update_from_state(*s.k, s.state);
    cr_assert_not(takes(&s, &s.rings[2], 2));
    cr_assert_not_null(keyring_add_initial_member(*s.k, 2, key_of(&s.rings[2])));
    teardown(&s);
}

Test(keyring, a_founder_stays_until_the_state_has_it_and_keeps_its_first_key)
{
    struct stage s;

    setup(&s);
    cr_assert_null(keyring_add_initial_member(*s.k, 3, key_of(&s.rings[3])));
    cr_assert_not_null(keyring_add_initial_member(*s.k, 3, &(struct key_id){{7}}));
    evict(&s, "n2");
    cr_assert_eq(ring_restart(&s.rings[1]), 0);
    cr_assert(takes(&s, &s.rings[3], 3));
    teardown(&s);
}

Test(keyring, a_list_is_taken_only_from_a_node)
{
    struct value list = {.type = VALUE_STR, .str = "version 1 99\nsecured no\nretired 0\n"};
    struct stage s;

    setup(&s);
    list.len = (uint32_t)strlen(list.str);
    keyring_adopt_list(*s.k, NULL, &list);
    keyring_adopt_list(*s.k, &(struct tls_peer){.key = *key_of(&s.rings[3])}, &list);
    cr_assert(keyring_is_secured(*s.k));
    list.str = "version 2 99\nsecured no\nretired 0\n";
    keyring_adopt_list(*s.k, &(struct tls_peer){.key = *key_of(&s.rings[2])}, &list);
    cr_assert(keyring_is_secured(*s.k), "a recovery opens no cluster");
    list.str = "version 1 99\nsecured no\nretired 0\n";
    keyring_adopt_list(*s.k, &(struct tls_peer){.key = *key_of(&s.rings[2])}, &list);
    cr_assert_eq(ring_restart(&s.rings[1]), 0);
    cr_assert_not(keyring_is_secured(*s.k));
    teardown(&s);
}

Test(keyring, a_late_command_brings_no_old_key_back)
{
    struct command first = {.kind = COMMAND_NODE_KEYS,
                            .node_keys = {.node = 2, .keys = {{{1}}}, .only_if = true}};
    struct command second = {.kind = COMMAND_NODE_KEYS, .node_keys = {2, {{{2}}}, true, {{{1}}}}};
    struct stage s;

    setup(&s);
    first.node_keys.were[0] = *key_of(&s.rings[2]);
    cr_assert_eq(apply(&s, first), 0);
    cr_assert_eq(apply(&s, second), 0);
    cr_assert_eq(apply(&s, first), ERROR_INVALID_STATE);
    teardown(&s);
}

Test(keyring, lost_or_damaged_files_never_open_a_secured_node)
{
    static const char *const files[] = {"keys/list", "keys/key.pem", "keys/cert.pem", "keys"};
    struct stage s;

    setup(&s);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        cr_assert_eq(rename(path_of(&s, 1, files[i]), path_of(&s, 1, "aside")), 0);
        cr_assert_eq(ring_restart(&s.rings[1]), ERROR_FILE_CORRUPT, "%s", files[i]);
        cr_assert_eq(rename(path_of(&s, 1, "aside"), path_of(&s, 1, files[i])), 0);
        cr_assert_eq(ring_restart(&s.rings[1]), 0);
    }
    cr_assert_eq(truncate(path_of(&s, 1, "keys/list"), 200), 0);
    cr_assert_eq(ring_restart(&s.rings[1]), ERROR_FILE_CORRUPT);
    cr_assert_eq(unlink(path_of(&s, 3, "keys/key.pem")), 0);
    cr_assert_eq(ring_restart(&s.rings[3]), 0, "an open node makes a new key");
    teardown(&s);
}

/* A directory in the place of a temporary file makes the write of that file fail. */
Test(keyring, a_change_of_key_that_breaks_off_leaves_a_key_that_is_taken)
{
    struct stage s;

    setup(&s);
    struct key_id old = *key_of(&s.rings[2]);
    cr_assert_eq(mkdir(path_of(&s, 2, "keys/list.new"), 0700), 0);
    cr_assert_neq(rekey(&s.rings[2]), 0);
    cr_assert(key_id_equal(&old, key_of(&s.rings[2])));
    cr_assert_eq(rmdir(path_of(&s, 2, "keys/list.new")), 0);

    cr_assert_eq(unlink(path_of(&s, 2, "keys/key.pem")), 0);
    cr_assert_eq(mkdir(path_of(&s, 2, "keys/key.pem"), 0700), 0);
    cr_assert_eq(rekey(&s.rings[2]), 0, "the list names it, and next-key.pem has it");
    cr_assert_not(key_id_equal(&old, key_of(&s.rings[2])));
    cr_assert(takes(&s, &s.rings[2], 2));
    cr_assert_eq(rekey(&s.rings[2]), ERROR_BUSY, "the state does not list that key yet");
    struct command keys = {.kind = COMMAND_NODE_KEYS,
                           .node_keys = {.node = 2, .keys = {*key_of(&s.rings[2])}}};
    cr_assert_eq(apply(&s, keys), 0);
    keyring_update_from_state(s.rings[2].k, s.state);
    cr_assert_neq(rekey(&s.rings[2]), 0, "next-key.pem is the only copy, and is not overwritten");
    teardown(&s);
}

Test(keyring, a_node_that_cannot_write_its_list_restarts_secured)
{
    struct command secure = {.kind = COMMAND_CLUSTER_SECURE, .by.kind = AUTHOR_ROOT};
    struct stage s;

    setup(&s);
    cr_assert_eq(apply(&s, secure), 0);
    keyring_update_from_state(*s.k, s.state);
    cr_assert_not(keyring_is_secured(*s.k));
    cr_assert_eq(mkdir(path_of(&s, 1, "keys/list.new"), 0700), 0);
    secure.secure.on = 1;
    cr_assert_eq(apply(&s, secure), 0);
    keyring_update_from_state(*s.k, s.state);
    cr_assert_eq(ring_restart(&s.rings[1]), 0);
    cr_assert(keyring_is_secured(*s.k) && takes(&s, &s.rings[2], 2));
    teardown(&s);
}

Test(keyring, texts_that_are_no_list_are_refused)
{
    static const char *const texts[] = {"",
                                        "version 1 1\nsecured perhaps\nretired 0\n",
                                        "version 1 1\nsecured no\nretired 0",
                                        "version-1 7\nsecured no\nretired 0\n",
                                        "version 1 -7\nsecured no\nretired 0\n",
                                        "version 1 1\nsecured no\nretired 0\nmember 1 sha256:1\n"};
    static struct key_list list;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        cr_assert_not(key_list_read(texts[i], &list), "%s", texts[i]);
}

Test(keyring, a_list_with_the_largest_numbers_is_read_back)
{
    static struct key_list list = {.version = {UINT32_MAX, UINT64_MAX}, .retired = UINT64_MAX};
    static struct key_list again;
    struct bytes text = BYTES_INIT;

    key_list_write(&list, &text);
    bytes_append(&text, "", 1);
    cr_assert(key_list_read((const char *)text.data, &again));
    cr_assert(again.version.epoch == UINT32_MAX && again.version.index == UINT64_MAX);
    cr_assert_eq(again.retired, UINT64_MAX);
    bytes_release(&text);
}

/* A company's certificate may stay when its node is replaced, and the node gets a new id. */
Test(keyring, a_voucher_moves_a_key_to_the_id_of_a_replaced_node)
{
    struct bytes chain = BYTES_INIT;
    struct stage s;

    setup(&s);
    come_up(&s, 3);
    keyring_update_from_state(*s.k, s.state);
    struct tls_peer peer = {.key = *key_of(&s.rings[3])};
    struct voucher v = {
        .key = peer.key, .node = 4, .index = cluster_access_list_version(s.state) + 1};
    cr_assert_eq(key_endorsement_append(&chain, &v, keyring_get_own_key(s.rings[2].k)), 0);
    struct value vouchers = {.type = VALUE_BIN, .len = (uint32_t)chain.len, .bin = chain.data};
    cr_assert_not_null(keyring_check_peer(*s.k, 4, &peer, NULL));
    cr_assert_null(keyring_check_peer(*s.k, 4, &peer, &vouchers));
    cr_assert_null(keyring_check_peer(*s.k, 4, &peer, NULL), "a connection is judged again");
    cr_assert_not_null(keyring_check_peer(*s.k, 5, &peer, &vouchers));
    bytes_release(&chain);
    teardown(&s);
}
