/* Which connections of a floating IP stay listed, and when they are tickled. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/services/resets/private.h"

enum { RUN = 7, SECOND_MS = 1000 };
enum link { HEARS, SILENT, ABSENT };

static struct resets resets;
static struct floating_ip *ip;
static uint64_t now_ms = SECOND_MS;
static uint32_t packets;

/* Each letter stands for a connection. */
static struct list *list_of(const char *letters)
{
    struct bytes items = BYTES_INIT;

    for (; *letters != '\0'; letters++)
        bytes_append(&items, &(struct listed){.port = (in_port_t)*letters}, sizeof(struct listed));
    return list_sort(&items);
}

static const char *letters_of(const struct list *l)
{
    static char letters[27];

    for (size_t i = 0; i < l->count; i++)
        letters[i] = (char)l->items[i].port;
    letters[l->count] = '\0';
    return letters;
}

/* Take a sample a second after the last. Returns whether a round of tickles was due. */
static bool sample(const char *open, const char *closing, enum link link)
{
    now_ms += SECOND_MS;
    floating_ip_begin_tcp_scan(ip, now_ms);
    bool is_round = ip->sample.to_tickle != NULL;
    ip->sample.open = list_of(open);
    ip->sample.closing = list_of(closing);
    ip->sample.interface = link != ABSENT;
    ip->sample.has_counter = true;
    ip->sample.packets = packets += link == HEARS;
    floating_ip_finish_tcp_scan(ip, now_ms);
    return is_round;
}

static unsigned rounds_in(unsigned seconds, const char *open, enum link link)
{
    unsigned rounds = 0;

    while (seconds-- > 0)
        rounds += sample(open, "", link);
    return rounds;
}

static void serve_a_and_b(void)
{
    ip = floating_ip_add(&resets, 1, &in6addr_loopback);
    floating_ip_set_location(ip, true, RUN);
    rounds_in(2, "ab", HEARS);
}

static void remove_all(void)
{
    while (resets.ips != NULL)
        floating_ip_remove(resets.ips);
}

TestSuite(resets, .init = serve_a_and_b, .fini = remove_all);

Test(resets, a_connection_that_ends_while_clients_are_heard_is_forgotten)
{
    cr_expect_eq(rounds_in(5, "bc", HEARS), 0);
    cr_expect_str_eq(letters_of(ip->list), "bc");
}

Test(resets, a_cut_off_owner_forgets_nothing)
{
    rounds_in(3, "ab", SILENT);
    rounds_in(100, "b", SILENT);
    rounds_in(100, "", ABSENT);
    cr_expect_str_eq(letters_of(ip->list), "ab");
}

Test(resets, a_connection_that_ends_just_before_the_end_of_a_silence_is_tickled)
{
    rounds_in(3, "ab", SILENT);
    cr_expect_eq(rounds_in(2, "b", HEARS), 1);
    cr_expect_str_eq(letters_of(ip->stale), "a");
}

Test(resets, a_stop_that_begins_during_a_sample_forgets_nothing)
{
    floating_ip_begin_tcp_scan(ip, now_ms);
    floating_ip_set_location(ip, true, 0);
    ip->sample.open = list_of("");
    ip->sample.closing = list_of("");
    ip->sample.interface = 1;
    floating_ip_finish_tcp_scan(ip, now_ms);
    cr_expect_str_eq(letters_of(ip->list), "ab");
    cr_expect(ip->owes_sample);
}

Test(resets, a_suspension_tickles_no_living_connection)
{
    cr_expect_eq(rounds_in(5, "ab", ABSENT) + rounds_in(5, "ab", HEARS), 0);
}

Test(resets, the_former_connections_stay_listed_for_a_second_failover_until_the_last_round)
{
    floating_ip_set_location(ip, true, RUN + 1);
    cr_expect(sample("c", "a", HEARS));
    unsigned rounds = 1 + rounds_in(10, "c", HEARS);
    cr_expect_str_eq(letters_of(ip->list), "abc");
    cr_expect_eq(rounds + rounds_in(100, "c", HEARS), 8);
    cr_expect_str_eq(letters_of(ip->list), "c");
}

Test(resets, the_rounds_outlast_a_dead_port)
{
    floating_ip_set_location(ip, true, RUN + 1);
    cr_expect_lt(rounds_in(800, "", SILENT), 110);
    cr_expect_eq(rounds_in(100, "", HEARS), 7);
    cr_expect_eq(ip->list->count, 0);
}

Test(resets, what_only_another_node_has_is_tickled_at_once)
{
    struct list *other = list_of("bx");

    cr_expect(floating_ip_merge_connections(ip, other));
    cr_expect_not(floating_ip_merge_connections(ip, other));
    cr_expect_str_eq(letters_of(ip->stale), "x");
    cr_expect_str_eq(letters_of(ip->list), "abx");
    cr_expect_leq(floating_ip_next_tickle_ms(ip), now_ms);
    list_replace(&other, NULL);
}

Test(resets, changes_turn_one_list_into_the_other)
{
    struct list *wanted = list_of("dbdc"), *l = list_combine(ip->list, LIST_CHANGES, wanted, 9);

    cr_expect_str_eq(letters_of(l), "acd");
    list_replace(&l, list_combine(ip->list, LIST_CHANGES, l, 9));
    cr_expect_eq(l->digest, wanted->digest);
    list_replace(&l, list_combine(ip->list, LIST_UNION, wanted, 3));
    cr_expect_str_eq(letters_of(l), "abc", "it is cut at the limit");
    list_replace(&l, NULL);
    list_replace(&wanted, NULL);
}

Test(resets, bytes_that_are_no_list_are_refused)
{
    const struct listed items[] = {{.port = 1}, {.port = 2}, {.port = 2}};
    struct list *l = list_read(items, 2 * sizeof *items, 2);

    cr_expect_not_null(l);
    cr_expect_null(list_read(items, 2 * sizeof *items, 1));
    cr_expect_null(list_read(items, 2 * sizeof *items - 1, 2));
    cr_expect_null(list_read(items, sizeof items, 3));
    list_replace(&l, NULL);
}

Test(resets, a_stored_list_returns_unless_it_is_torn)
{
    char dir[] = "/tmp/holdfast-resets-XXXXXX", path[64];
    uv_loop_t loop;

    cr_assert_not_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/connections", dir);
    uv_loop_init(&loop);
    resets.config = (struct resets_config){.loop = &loop, .data_dir = dir};
    resets.storing.data = &resets;
    floating_ip_set_connections(floating_ip_add(&resets, 2, &in6addr_any), list_of("xy"));
    store_write(&resets);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    remove_all();

    int fd = open(path, O_WRONLY | O_CLOEXEC);
    cr_expect_eq(pwrite(fd, "!", 1, lseek(fd, -1, SEEK_END)), 1);
    close(fd);
    store_read(&resets);
    unlink(path);
    rmdir(dir);
    cr_expect_null(floating_ip_find(&resets, 2));
    cr_assert_not_null(floating_ip_find(&resets, 1));
    cr_expect_str_eq(letters_of(floating_ip_find(&resets, 1)->list), "ab");
}
