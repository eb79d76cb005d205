/* What node a hears on real interfaces, in a network namespace of its own. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include "node/network/neighbour_probe.h"
#include "node/network/neighbour_watch.h"
#include "node/replica/replica.h"
#include "tests/lib/draft_network.h"
#include "tests/unit/node/attention_stage.h"

static struct care t;
static uv_loop_t loop;
static struct replica *replica;
static struct adapters *adapters;
static struct neighbour_watch *watch;
static unsigned rounds;

TestSuite(neighbours, .timeout = 60);

static void sh(const char *script)
{
    cr_assert_eq(system(script), 0, "%s", script);
}

static void enter_namespace(void)
{
    if (unshare(CLONE_NEWNET) != 0)
        cr_skip_test("a network namespace needs root");
}

static void ignore(void *data)
{
    (void)data;
}

static void count_round(void *data)
{
    (void)data;
    rounds++;
}

static void report(uint32_t node, const struct interface_facts *facts, unsigned count)
{
    care_apply(
        &t, &(struct command){.kind = COMMAND_NODE_INTERFACES,
                              .node_interfaces = {.node = node,
                                                  .incarnation = care_node(&t, node)->incarnation,
                                                  .list = {facts, count}}});
}

/* Watch eth0 and eth1, which have links on which nothing is sent. */
static void start_watch(void)
{
    static const struct reach_findings findings;
    const struct interface_facts facts[] = {draft_interface("eth0=10.0.0.1/24,cluster"),
                                            draft_interface("eth1=10.1.0.1/24")};

    enter_namespace();
    sh("set -e; for n in 0 1; do ip link add eth$n type veth peer name port$n;"
       "for end in eth$n port$n; do ip link set $end addrgenmode none; ip link set $end up; done;"
       "ip address add 10.$n.0.1/24 dev eth$n; done");
    care_setup(&t);
    report(A, facts, 2);
    replica = replica_new("a", A, &(struct replica_listener){.restored = ignore});
    cluster_free(replica_replace(replica, t.cluster));
    uv_loop_init(&loop);
    adapters = adapters_open(&loop, "10.0.0.1:7400", ignore, NULL);
    watch = neighbour_watch_open(&(struct neighbour_watch_config){&loop, replica, adapters,
                                                                  &findings, A, count_round, NULL});
}

static void stop_watch(void)
{
    neighbour_watch_close(watch);
    adapters_close(adapters);
    uv_run(&loop, UV_RUN_DEFAULT);
    neighbour_watch_free(watch);
    adapters_free(adapters);
    cr_assert_eq(uv_loop_close(&loop), 0);
    replica_free(replica);
}

static void add_floating_ip(const char *group, const char *text)
{
    char name[] = "Address";
    const struct property address = {.name = name,
                                     .type = PROPERTY_SZ,
                                     .text = (char *)(uintptr_t)text,
                                     .text_len = strlen(text)};

    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = group});
    care_apply(
        &t, &(struct command){
                .kind = COMMAND_RESOURCE_CREATE,
                .name = group,
                .settings = {.group = group, .type = ADDRESS_TYPE, .properties = {&address, 1}}});
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = group});
}

/* Get the rank from a round that begins after this call. */
static unsigned next_rank(void)
{
    for (rounds = 0; rounds < 2; uv_run(&loop, UV_RUN_ONCE))
        (void)neighbour_watch_rate_reachability(watch);
    return neighbour_watch_rate_reachability(watch);
}

Test(neighbours, a_pulled_cable_counts_although_the_network_manager_removes_the_address)
{
    start_watch();
    add_floating_ip("web", "10.0.0.80");
    cr_assert_gt(next_rank(), 0);
    sh("ip address flush dev eth0 && ip link set port0 down");
    while (neighbour_watch_rate_reachability(watch) != 0)
        uv_run(&loop, UV_RUN_ONCE);
    /* A second interface without a floating IP must not stand in for the first. */
    cr_assert_eq(adapters_last_scan(adapters)->choice.count, 1);
    stop_watch();
}

Test(neighbours, a_node_that_knows_of_more_floating_ips_is_no_better)
{
    start_watch();
    add_floating_ip("web", "10.0.0.80");
    unsigned with_one = next_rank();
    add_floating_ip("mail", "10.1.0.80");
    cr_assert_eq(next_rank(), with_one);
    stop_watch();
}

static void lose_interface(const char *script)
{
    const struct interface_facts left = draft_interface("eth1=10.1.0.1/24"),
                                 of_b = draft_interface("eth0=10.0.0.2/24,cluster");

    start_watch();
    report(B, &of_b, 1);
    add_floating_ip("web", "10.0.0.80");
    cr_assert_gt(next_rank(), 0);
    sh(script);
    while (adapters_last_scan(adapters)->choice.count != 1)
        uv_run(&loop, UV_RUN_ONCE);
    cr_assert_eq(next_rank(), 0, "without quorum, the state still has the interface");
    report(A, &left, 1);
    cr_assert_eq(next_rank(), 0, "the witness's host has reported the loss");
    stop_watch();
}

Test(neighbours, a_vanished_adapter_counts_like_a_pulled_cable)
{
    lose_interface("ip link delete eth0");
}

Test(neighbours, an_expired_address_counts_like_a_pulled_cable)
{
    lose_interface("ip address flush dev eth0");
}

Test(neighbours, an_address_outside_all_networks_costs_no_rank)
{
    start_watch();
    add_floating_ip("web", "10.0.0.80");
    unsigned before = next_rank();
    add_floating_ip("routed", "192.0.2.80");
    cr_assert_eq(next_rank(), before);
    stop_watch();
}

/* Get the next rank, while a machine answers on the first `count` of eth1 and eth0. */
static unsigned rank_with_answers(unsigned count)
{
    sh("ip neighbour replace 10.1.0.9 dev eth1 lladdr 02:00:00:00:00:09 nud reachable");
    if (count > 1)
        sh("ip neighbour replace 10.0.0.9 dev eth0 lladdr 02:00:00:00:00:09 nud reachable");
    return next_rank();
}

Test(neighbours, an_answer_does_not_count_for_as_long_as_the_probes_fail)
{
    struct rlimit files;

    start_watch();
    add_floating_ip("web", "10.1.0.80");
    unsigned silent = next_rank();
    while (rank_with_answers(1) == silent) {
    }
    cr_assert_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    cr_assert_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, files.rlim_max}), 0);
    unsigned failing = next_rank();
    cr_assert_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
    cr_assert_eq(failing, silent);
    stop_watch();
}

Test(neighbours, a_daemon_without_the_state_is_rated_by_its_worst_interface)
{
    start_watch();
    cr_assert_not(replica_is_live(replica));
    unsigned silent = next_rank();
    cr_assert_gt(silent, 0);
    cr_assert_eq(rank_with_answers(1), silent);
    while (rank_with_answers(2) == silent) {
    }
    sh("ip address flush dev eth0 && ip link set port0 down");
    report(A, NULL, 0);
    while (adapters_last_scan(adapters)->choice.count != 1)
        uv_run(&loop, UV_RUN_ONCE);
    (void)next_rank();
    cr_assert_eq(rank_with_answers(1), silent, "the cluster address has gone with the cable");
    stop_watch();
}

static void wait_for_gateway(const char *interface)
{
    for (;; uv_sleep(20)) {
        struct neighbour_probe p = {.own = draft_interface(interface), .outside_ms = 4000};

        neighbour_probe_run(&p);
        cr_assert_not(p.has_failed);
        if (p.heard == HEARING_GATEWAY)
            return;
    }
}

Test(neighbours, the_gateway_is_that_of_the_default_route)
{
    char script[100];

    enter_namespace();
    int own = open("/proc/thread-self/ns/net", O_RDONLY); /* `ip` inherits it. */
    enter_namespace();
    int router = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC); /* Keeps it alive. */
    snprintf(script, sizeof script,
             "ip link add port0 up type veth peer name eth0 netns /proc/self/fd/%d", own);
    sh(script);
    sh("ip address add 10.0.0.254/24 dev port0 && ip address add fe80::99/64 dev port0 nodad");
    cr_assert_eq(setns(own, CLONE_NEWNET), 0);
    sh("set -e; ip link set eth0 up; ip address add 10.0.0.1/24 dev eth0;"
       "ip address add fd00::1/64 dev eth0 nodad; ip address add fe80::1/64 dev eth0 nodad;"
       "ip route add default via 10.0.0.254; ip route add 10.7.0.0/24 via 10.0.0.77 table 100;"
       "ip route add default via fe80::99 dev eth0; ip route add fd77::/64 via fd00::77");
    wait_for_gateway("eth0=10.0.0.1/24");
    wait_for_gateway("eth0=fd00::1/64");
    close(router);
    close(own);
}

Test(neighbours, a_node_behind_a_tunnel_is_not_taken_for_silent)
{
    struct neighbour_probe p = {.own = draft_interface("tun0=10.2.0.1/24"),
                                .members = {draft_interface("tun0=10.2.0.2/24")},
                                .member_count = 1,
                                .peer_count = 1};

    enter_namespace();
    if (access("/dev/net/tun", W_OK) != 0)
        cr_skip_test("this machine has no tunnels");
    sh("ip tuntap add tun0 mode tun && ip link set tun0 up && ip address add 10.2.0.1/24 dev tun0");
    neighbour_probe_run(&p);
    cr_assert(p.peer_answers[0]);
}
