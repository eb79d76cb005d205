/* Logins against played nodes, each a server in a thread. */
#include "net/client/login.h"

#include <criterion/criterion.h>
#include <ftw.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "net/auth/voucher.h"
#include "net/client/login_file.h"
#include "net/msgpack.h"
#include "net/rpc/rpc.h"

enum { NODES = 4, PATIENCE_MS = 20000, WRITERS = 8 };

struct node {
    pthread_t thread;
    uv_loop_t loop;
    uv_async_t stop;
    struct rpc_server *server;
    struct address address;
    struct tls_key *key;
    struct bytes vouchers;
    const struct value *_Atomic answer; /* To identity.get. */
    atomic_uint asked;
};

static struct node nodes[NODES], *const n1 = nodes, *const n2 = nodes + 1, *const n3 = nodes + 2;
static struct node *const plain = nodes + 3; /* Speaks no TLS. */
static struct tls_key *alice, *bob;
static struct arena arena;
static char home[] = "/tmp/holdfast-login-XXXXXX";

static void on_request(struct rpc_conn *c, struct rpc_request *r, const char *method,
                       const struct value *params, void *data)
{
    struct node *n = data;
    struct bytes b = BYTES_INIT;
    struct msgpack_sink m;

    (void)c, (void)params;
    n->asked += strcmp(method, "identity.get") == 0;
    msgpack_sink_init(&m, &b);
    if (n->answer != NULL)
        sink_value(&m.sink, n->answer);
    rpc_reply(r, n->answer != NULL ? &b : NULL);
    bytes_release(&b);
}

static void on_stop(uv_async_t *stop)
{
    rpc_server_close(((struct node *)stop->data)->server);
    uv_close((uv_handle_t *)stop, NULL);
}

static void *serve(void *data)
{
    uv_run(&((struct node *)data)->loop, UV_RUN_DEFAULT);
    return NULL;
}

static void setup(void)
{
    static const struct rpc_handlers handlers = {.request = on_request};

    cr_assert_not_null(mkdtemp(home));
    setenv("HOLDFAST_LOGINS", home, 1);
    cr_assert(tls_key_make("alice", "c", &alice) == 0 && tls_key_make("bob", "c", &bob) == 0);
    for (struct node *n = nodes; n < nodes + NODES; n++) {
        n->address = (struct address){.host = "127.0.0.1"};
        uv_loop_init(&n->loop);
        uv_async_init(&n->loop, &n->stop, on_stop);
        n->stop.data = n;
        cr_assert_eq(tls_key_make("node", "c", &n->key), 0);
        cr_assert_eq(
            rpc_server_open(&n->loop, &n->address, 0, NULL, &handlers, NULL, n, &n->server), 0);
        n->address.port = rpc_server_port(n->server);
        if (n != plain)
            rpc_server_set_key(n->server, n->key);
        pthread_create(&n->thread, NULL, serve, n);
    }
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

static void teardown(void)
{
    for (struct node *n = nodes; n < nodes + NODES; n++) {
        uv_async_send(&n->stop);
        pthread_join(n->thread, NULL);
        uv_loop_close(&n->loop);
        tls_key_unref(n->key);
        bytes_release(&n->vouchers);
    }
    tls_key_unref(alice);
    tls_key_unref(bob);
    arena_release(&arena);
    nftw(home, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

TestSuite(login, .init = setup, .fini = teardown);

static const char *where(const struct node *n)
{
    return arena_printf(&arena, "127.0.0.1:%u", n->address.port);
}

static const char *invited = "ops"; /* The user that lists() tells of. */

/* Let `n` say that, as of `index`, its cluster has the nodes `first` and (or NULL) `second`. */
static void lists(struct node *n, const char *cluster, uint64_t index, const struct node *first,
                  const struct node *second)
{
    const struct node *members[] = {first, second};
    struct bytes b = BYTES_INIT;
    const struct value *answer;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &b);
    sink_map(&m.sink, 5);
    sink_kv_map(&m.sink, "you", 1);
    sink_kv_str(&m.sink, "name", invited);
    sink_kv_str(&m.sink, "cluster", cluster);
    sink_kv_bin(&m.sink, "vouchers", n->vouchers.data, n->vouchers.len);
    sink_kv_uint(&m.sink, "index", index);
    sink_kv_array(&m.sink, "nodes", second != NULL ? 2 : 1);
    for (unsigned i = 0; i < 2 && members[i] != NULL; i++) {
        sink_map(&m.sink, 2);
        sink_kv_str(&m.sink, "address", where(members[i]));
        sink_kv_array(&m.sink, "keys", 1);
        sink_str(&m.sink, key_id_text(tls_key_id(members[i]->key)).text);
    }
    cr_assert_eq(msgpack_read(b.data, b.len, &arena, &answer), 0);
    n->answer = answer;
    bytes_release(&b);
}

static void admit(struct node *n, const struct node *by, uint64_t index)
{
    struct voucher v = {.key = *tls_key_id(n->key), .node = 9, .index = index};

    cr_assert_eq(key_endorsement_append(&n->vouchers, &v, by->key), 0);
}

/* Returns the name of the login's directory. */
static const char *log_in(const struct tls_key *user, const struct node *at)
{
    char *text = NULL;
    const char *name;

    cr_assert_eq(login_save(NULL, user, &at->address, tls_key_id(at->key), at->answer, &text), 0,
                 "%s", text);
    name = arena_printf(&arena, "%s", text + strlen(home) + 1);
    free(text);
    return name;
}

static struct login *login_of(const char *name)
{
    return login_read(&arena, arena_printf(&arena, "%s/%s", home, name));
}

static void make_old(const char *name)
{
    cr_assert_eq(utimensat(AT_FDCWD, arena_printf(&arena, "%s/%s/nodes", home, name),
                           (struct timespec[]){{.tv_sec = 1}, {.tv_sec = 1}}, 0),
                 0);
}

/* Returns "alice", "bob", "plain", or why there is no connection. */
static const char *call_with(struct login_choice *choice, const struct node *n)
{
    struct client *c = NULL;
    const char *said = "plain";
    char *why = NULL;

    if (login_connect_to_address(choice, &n->address, PATIENCE_MS, &c, &why) != 0)
        said = arena_printf(&arena, "%s", why);
    else if (client_get_tls_peer(c) != NULL)
        said = key_id_equal(&client_get_tls_peer(c)->own, tls_key_id(alice)) ? "alice" : "bob";
    client_close(c);
    free(why);
    return said;
}

static const char *call(const struct node *n)
{
    return call_with(&(struct login_choice){""}, n);
}

Test(login, the_key_of_the_node_chooses_among_clusters_of_one_name)
{
    lists(n1, "local", 5, n1, NULL);
    lists(n2, "local", 5, n2, n3);
    cr_expect_str_eq(log_in(alice, n1), "local");
    cr_expect_str_eq(log_in(bob, n2), "local-2");
    cr_expect_str_eq(call(n1), "alice");
    cr_expect_str_eq(call(n2), "bob");
    strcpy(n3->address.host, "localhost"); /* A name that no login knows. */
    cr_expect_str_eq(call(n3), "bob");
    cr_expect(login_has_value(login_of("local-2"), LOGIN_REACHED,
                              arena_printf(&arena, "localhost:%u", n3->address.port)));
}

Test(login, a_new_login_to_the_same_cluster_replaces_the_old)
{
    lists(n1, "../c", 5, n1, NULL);
    cr_expect_str_eq(log_in(alice, n1), "_._c");
    cr_expect_str_eq(log_in(bob, n1), "_._c");
    cr_expect_str_eq(call(n1), "bob");
}

Test(login, a_cluster_that_lists_the_key_of_another_replaces_no_login)
{
    lists(n1, "prod", 5, n1, NULL);
    lists(n2, "prod", 5, n2, n1);
    cr_expect_str_eq(log_in(alice, n1), "prod");
    cr_expect_str_eq(log_in(bob, n2), "prod-2");
}

Test(login, a_cluster_with_the_same_key_at_other_addresses_replaces_no_login)
{
    tls_key_unref(n2->key);
    n2->key = tls_key_ref(n1->key);
    lists(n1, "prod", 5, n1, NULL);
    lists(n2, "prod", 5, n2, NULL);
    cr_expect_str_eq(log_in(alice, n1), "prod");
    cr_expect_str_eq(log_in(bob, n2), "prod-2");
}

Test(login, another_user_of_the_same_cluster_replaces_no_login)
{
    lists(n1, "prod", 5, n1, NULL);
    cr_expect_str_eq(log_in(alice, n1), "prod");
    invited = "guest";
    lists(n1, "prod", 6, n1, NULL);
    cr_expect_str_eq(log_in(bob, n1), "prod-2");
}

Test(login, a_node_that_joined_later_replaces_the_login_by_its_voucher)
{
    lists(n1, "prod", 5, n1, NULL);
    cr_expect_str_eq(log_in(alice, n1), "prod");
    admit(n2, n1, 6);
    lists(n2, "prod", 7, n1, n2);
    cr_expect_str_eq(log_in(bob, n2), "prod");
}

Test(login, unknown_addresses_are_called_plain_until_a_login_is_chosen)
{
    struct login_choice choice = {""};

    cr_expect_str_eq(call(n1), "plain");
    lists(n1, "c", 5, n1, NULL);
    log_in(alice, n1);
    cr_expect_str_eq(call(n2), "plain");
    cr_expect_str_eq(call(plain), "plain");
    cr_expect_str_eq(call_with(&choice, n1), "alice");
    cr_expect(strstr(call_with(&choice, n2), "does not trust"));
    cr_expect(strstr(call_with(&choice, plain), "does not speak TLS"));
}

Test(login, a_known_address_is_never_called_plain)
{
    lists(n1, "c", 5, n1, plain);
    log_in(alice, n1);
    cr_expect(strstr(call(plain), "does not speak TLS"));
    lists(n2, "c", 99, n2, NULL);
    login_update(login_of("c"), where(n2), NULL);
    cr_expect(strstr(call(n2), "does not trust"));
    cr_expect_eq(login_of("c")->index, 5, "a stranger's list is not taken");
}

Test(login, a_later_node_is_taken_by_its_voucher_and_an_evicted_one_is_not)
{
    lists(n1, "c", 5, n1, NULL);
    log_in(alice, n1);
    admit(n2, n1, 6);
    lists(n2, "c", 6, n1, n2);
    cr_expect_str_eq(call(n2), "alice");
    cr_expect(login_has_key(login_of("c"), tls_key_id(n2->key)));

    lists(n1, "c", 7, n1, NULL);
    make_old("c");
    cr_expect_str_eq(call(n1), "alice");
    cr_expect(strstr(call(n2), "does not trust"));
}

Test(login, a_node_without_voucher_is_taken_on_the_word_of_a_known_one)
{
    lists(n1, "c", 5, n1, NULL);
    log_in(alice, n1);
    login_update(login_of("c"), where(n2), NULL);
    lists(n1, "c", 6, n1, n2);
    cr_expect_str_eq(call(n2), "alice");
}

Test(login, the_list_is_asked_for_only_when_it_is_old_and_never_goes_back)
{
    lists(n1, "c", 5, n1, n2);
    log_in(alice, n1);
    cr_expect_str_eq(call(n1), "alice");
    cr_expect_eq(n1->asked, 0);
    lists(n1, "c", 4, n1, NULL);
    make_old("c");
    call(n1);
    call(n1);
    cr_expect_eq(n1->asked, 1);
    cr_expect(login_has_key(login_of("c"), tls_key_id(n2->key)));
}

Test(login, a_folder_that_cannot_be_written_serves_all_the_same)
{
    const char *folder = arena_printf(&arena, "%s/c", home);
    bool is_root = getuid() == 0;

    lists(n1, "c", 5, n1, NULL);
    log_in(alice, n1);
    admit(n2, n1, 6);
    lists(n2, "c", 6, n1, n2);
    cr_assert(chmod(home, 0755) == 0 && chmod(folder, 0555) == 0 &&
              chmod(login_get_key_paths(login_of("c")).key, 0644) == 0);
    cr_assert(!is_root || setresuid(65534, 65534, 0) == 0);
    const char *said = call(n2);
    cr_assert((!is_root || setresuid(0, 0, 0) == 0) && chmod(folder, 0700) == 0);
    cr_expect_str_eq(said, "alice");
    cr_expect_eq(login_of("c")->index, 5);
}

static void *note_addresses(void *data)
{
    struct arena a = {0};
    const struct login *l = login_read(&a, arena_printf(&a, "%s/c", home));

    for (unsigned i = 1; i <= 4; i++)
        login_update(l, arena_printf(&a, "w%u:%u", *(unsigned *)data, i), NULL);
    arena_release(&a);
    return NULL;
}

Test(login, writers_at_once_lose_no_address)
{
    pthread_t threads[WRITERS];
    unsigned numbers[WRITERS];

    lists(n1, "c", 5, n1, NULL);
    log_in(alice, n1);
    for (unsigned i = 0; i < WRITERS; i++) {
        numbers[i] = i;
        pthread_create(&threads[i], NULL, note_addresses, &numbers[i]);
    }
    for (unsigned i = 0; i < WRITERS; i++)
        pthread_join(threads[i], NULL);
    cr_expect_eq(login_of("c")->facts[LOGIN_REACHED].count, 1 + 4 * WRITERS);
}

Test(login, the_only_login_needs_no_name)
{
    struct login_choice choice;
    struct address_list list;
    char *none = NULL, *several = NULL;

    cr_expect_eq(login_choose(NULL, &choice, &list, &none), ERROR_FILE_NOT_FOUND);
    lists(n2, "one", 5, n1, n2);
    log_in(alice, n2);
    cr_assert_eq(login_choose(NULL, &choice, &list, NULL), 0);
    cr_expect(list.count == 2 && list.items[0].port == n2->address.port);
    lists(n3, "two", 5, n3, NULL);
    log_in(bob, n3);
    cr_assert_eq(login_choose(NULL, &choice, &list, &several), ERROR_INVALID_PARAMETER);
    cr_expect(strstr(several, "(one, two)"), "%s", several);
    cr_assert_eq(login_choose(login_parse_name("login:two"), &choice, &list, NULL), 0);
    cr_expect_str_eq(call_with(&choice, n3), "bob");
    cr_expect_null(login_parse_name("login:7400"));
    free(none);
    free(several);
}

Test(login, a_login_that_may_not_be_read_is_named)
{
    struct login_choice choice;
    struct address_list list;
    char *why = NULL;
    bool is_root = geteuid() == 0;

    lists(n1, "one", 5, n1, NULL);
    const char *folder = arena_printf(&arena, "%s/%s", home, log_in(alice, n1));
    cr_assert(chmod(home, 0755) == 0 && chmod(folder, 0) == 0);
    cr_assert(!is_root || setresuid(65534, 65534, 0) == 0);
    uint32_t code = login_choose(NULL, &choice, &list, &why);
    cr_assert((!is_root || setresuid(0, 0, 0) == 0) && chmod(folder, 0700) == 0);
    cr_expect(code == ERROR_ACCESS_DENIED && strstr(why, folder), "%s", why);
    free(why);
}
