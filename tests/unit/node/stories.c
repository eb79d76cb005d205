/* The words of stories, for what an operator lives through. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/error.h"
#include "node/replica/history/text.h"
#include "tests/unit/node/tale.h"

enum { LEASE_MS = 1500 };

static void apply(struct tale *t, uint64_t after_ms, const struct command *cmd)
{
    t->care.facts.now_ms += after_ms;
    care_apply(&t->care, cmd);
    story_log_on_command(t->story_log, t->care.cluster, cmd);
}

static void wait_ms(struct tale *t, uint64_t ms)
{
    apply(t, ms, &(struct command){.kind = COMMAND_TICK});
}

static void report(struct tale *t, const char *name, struct report r)
{
    const struct resource *resource = cluster_resource_by_name(t->care.cluster, name);
    const struct node *owner = care_node(&t->care, resource->group->owner);

    r.resource = resource->id;
    r.operation = resource->operation;
    apply(
        t, 0,
        &(struct command){
            .kind = COMMAND_REPORT,
            .report = {.node = owner->id, .incarnation = owner->incarnation, .reports = {&r, 1}}});
}

static void come_online(struct tale *t, const char *name)
{
    wait_ms(t, 500);
    report(t, name, (struct report){.event = REPORT_ONLINE});
}

static void crash(struct tale *t, const char *name, const char *text)
{
    report(t, name, (struct report){.event = REPORT_FAILED, .code = 1067, .text = text});
}

/* The stamps say `after_ms`; the node's own clock says `own_ms` since its last renewal. */
static void renew_by_clocks(struct tale *t, uint64_t after_ms, uint64_t own_ms, uint32_t id)
{
    const struct node *n = care_node(&t->care, id);
    const struct renewal renewal = {id, n->incarnation, n->renewed_seq + own_ms, 0};

    apply(t, after_ms, &(struct command){.kind = COMMAND_PULSE, .pulse.renewals = {&renewal, 1}});
}

static void renew(struct tale *t, uint64_t after_ms, uint32_t id)
{
    renew_by_clocks(t, after_ms, after_ms + 1, id);
}

static void start_node(struct tale *t, uint64_t after_ms, uint32_t id)
{
    apply(t, after_ms,
          &(struct command){.kind = COMMAND_NODE_UP,
                            .name = arena_printf(&t->arena, "%s", care_node(&t->care, id)->name),
                            .node_up = {.disk = "folder",
                                        .node = id,
                                        .levels.max = LEVEL_MAX,
                                        .life.lease_ms = LEASE_MS}});
}

static void setup_with_leases(struct tale *t)
{
    tale_setup(t, 1);
    for (uint32_t id = A; id <= C; id++) {
        care_node(&t->care, id)->life.lease_ms = LEASE_MS;
        renew(t, 0, id);
    }
}

/* Expect the story at `place` of the list as "title. text | group effect | group effect". */
static const struct story *expect_told(struct tale *t, unsigned place, const char *expected)
{
    const struct story *stories[STORIES_MAX];

    cr_assert_gt(story_log_list(t->story_log, UINT64_MAX, stories), place);
    const struct story *s = stories[place];
    const struct story_text telling = describe_event_summary(s, &t->arena);
    const char *told = arena_printf(&t->arena, "%s. %s", telling.title, telling.text);

    for (unsigned i = 0; i < s->effect_count && i < 2; i++)
        told = arena_printf(&t->arena, "%s | %s %s", told, s->effects[i]->name,
                            describe_affected_group(s->effects[i], "open", &t->arena));
    cr_expect_str_eq(told, expected, "told: %s", told);
    return s;
}

/* ---------------------------------------------------------------- outages */

Test(stories, a_time_without_a_majority_takes_in_all_that_it_caused)
{
    struct tale t;

    setup_with_leases(&t);
    tale_lose(&t, B);
    renew(&t, 87000, A);
    start_node(&t, 0, B);
    report(&t, "g0", (struct report){.event = REPORT_FAILED, .code = ERROR_CLUSTER_NODE_DOWN});
    come_online(&t, "g0");
    tale_lose(&t, C);
    expect_told(&t, 0,
                "No quorum for 87 s: all services stopped. From 22:13:20 to 22:14:47 UTC the "
                "cluster could commit nothing: too few nodes ran or reached each other, or they "
                "stalled. b came back. c stayed silent, and could be declared lost only "
                "after the outage. | g0 on a, away for 87 s");
    expect_told(&t, 1, "b was lost. It was unreachable for 2.0 s.");
    start_node(&t, 1000, C);
    expect_told(&t, 0, "c came back. It was away for 88 s.");
    tale_lose(&t, A);
    expect_told(&t, 0, "a was lost. It was unreachable for 2.0 s. | g0 a → b, open");
    tale_teardown(&t);
}

/* Begin a rest, and get the pulse that tells that it lasted for ten minutes. */
static struct command rest(struct tale *t)
{
    apply(t, 0, &(struct command){.kind = COMMAND_PULSE, .pulse.rests = true});
    return (struct command){
        .kind = COMMAND_PULSE,
        .pulse = {.rest_from_ms = cluster_now_ms(t->care.cluster), .rest_ms = 600000}};
}

Test(stories, a_rest_of_the_log_is_no_outage)
{
    struct tale t;

    setup_with_leases(&t);
    const struct command waking = rest(&t);
    apply(&t, 600300, &waking);
    start_node(&t, 0, C);
    cr_expect_eq(story_log_newest(t.story_log)->kind, STORY_DEPARTURE);
    cr_expect_eq(story_log_newest(t.story_log)->silence.ms, 300);
    tale_teardown(&t);
}

Test(stories, an_outage_during_a_rest_is_vague_until_a_survivor_tells)
{
    struct tale t;

    setup_with_leases(&t);
    const struct command telling = rest(&t);
    start_node(&t, 620000, B);
    const struct story *s = story_log_newest(t.story_log);
    cr_expect_not_null(
        strstr(describe_event_summary(s, &t.arena).title, "No quorum for at most 10 m"));
    apply(&t, 100, &telling);
    cr_expect_str_eq(describe_event_summary(s, &t.arena).title, "No quorum for 20 s");
    tale_teardown(&t);
}

Test(stories, a_power_cut_is_one_story)
{
    struct tale t;

    setup_with_leases(&t);
    start_node(&t, 71000, B);
    start_node(&t, 0, A);
    start_node(&t, 500, C);
    come_online(&t, "g0");
    expect_told(&t, 0,
                "The whole cluster was down for 71 s. From 22:13:20 to 22:14:31 UTC the cluster "
                "could commit nothing. b, a and c restarted. | g0 on a, away for 72 s");
    cr_expect_eq(story_log_newest(t.story_log)->older->kind, STORY_START);
    tale_teardown(&t);
}

/* Nodes whose directories are on other machines now wait for the end of their former leases. */
Test(stories, a_power_cut_after_which_all_nodes_are_lost_first_is_one_story)
{
    struct tale t;

    setup_with_leases(&t);
    wait_ms(&t, 85000);
    for (uint32_t id = A; id <= C; id++)
        tale_lose(&t, id);
    for (uint32_t id = A; id <= C; id++)
        start_node(&t, 0, id);
    come_online(&t, "g0");
    expect_told(&t, 0, "c came back. It was away for 85 s.");
    expect_told(&t, 3,
                "The whole cluster was down for 85 s. From 22:13:20 to 22:14:45 UTC the cluster "
                "could commit nothing. a, b and c stayed silent, and could be declared lost only "
                "after the outage. | g0 a → b → c, away for 85 s");
    tale_teardown(&t);
}

Test(stories, a_leader_whose_clock_is_ahead_makes_no_outage)
{
    struct tale t;

    setup_with_leases(&t);
    renew(&t, 60000, A);
    tale_lose(&t, C);
    expect_told(&t, 0, "c was lost. It was unreachable for 2.0 s.");
    expect_told(&t, 1, "g0 was started.  | g0 on a");
    tale_teardown(&t);
}

Test(stories, a_node_that_comes_back_after_a_jump_of_the_clock_makes_no_outage)
{
    struct tale t;

    setup_with_leases(&t);
    tale_lose(&t, B);
    renew_by_clocks(&t, 60000, 250, A);
    renew(&t, 250, A);
    start_node(&t, 1000, B);
    cr_expect_eq(story_log_newest(t.story_log)->kind, STORY_ARRIVAL);
    tale_teardown(&t);
}

Test(stories, a_leader_that_restarts_under_a_successor_whose_clock_is_ahead_makes_no_outage)
{
    struct tale t;

    setup_with_leases(&t);
    renew_by_clocks(&t, 60000, 700, A);
    renew(&t, 250, A);
    start_node(&t, 0, C);
    cr_expect_eq(story_log_newest(t.story_log)->kind, STORY_DEPARTURE);
    tale_teardown(&t);
}

Test(stories, an_outage_is_taken_back_when_the_renewals_show_a_jump_of_the_clock)
{
    struct tale t;

    setup_with_leases(&t);
    renew_by_clocks(&t, 60250, 250, B);
    start_node(&t, 0, A);
    report(&t, "g0", (struct report){.event = REPORT_ONLINE});
    for (unsigned i = 0; i < 2; i++)
        renew_by_clocks(&t, 1000, 1000, B);
    const struct story *s = expect_told(
        &t, 0,
        "a restarted. Just before, the cluster's clock had jumped ahead by 60 s. | g0 on a, "
        "away for 0.2 s");
    cr_expect_str_eq(describe_event_summary(s, &t.arena).kind, "node-restarted");
    tale_lose(&t, C);
    expect_told(&t, 0, "c was lost. It was unreachable for 2.0 s.");
    tale_teardown(&t);
}

Test(stories, a_lease_that_runs_out_after_a_jump_of_the_clock_makes_no_outage)
{
    struct tale t;

    setup_with_leases(&t);
    renew_by_clocks(&t, 60000, 250, B);
    renew(&t, 250, B);
    for (unsigned i = 0; i < 2; i++)
        renew(&t, 700, B);
    report(&t, "g0", (struct report){.event = REPORT_FAILED, .code = ERROR_CLUSTER_NODE_DOWN});
    cr_expect_eq(story_log_newest(t.story_log)->kind, STORY_LEASE_EXPIRY);
    come_online(&t, "g0");
    cr_expect_lt(story_log_newest(t.story_log)->effects[0]->away_ms, 3000u);
    tale_teardown(&t);
}

Test(stories, a_renewal_that_has_waited_through_an_outage_does_not_hide_it)
{
    for (unsigned fresh_ones = 0; fresh_ones < 2; fresh_ones++) {
        struct tale t;

        setup_with_leases(&t);
        tale_lose(&t, B);
        renew_by_clocks(&t, 60000, 250, A);
        if (fresh_ones > 0)
            renew_by_clocks(&t, 250, 60000, A);
        start_node(&t, 0, B);
        renew_by_clocks(&t, 1000, fresh_ones > 0 ? 1000 : 61000, A);
        renew_by_clocks(&t, 1000, 1000, A);
        cr_expect_str_eq(describe_event_summary(story_log_newest(t.story_log), &t.arena).kind,
                         "outage");
        tale_teardown(&t);
    }
}

/* --------------------------------------------------------------- failures */

Test(stories, a_crash_loop_rises_and_tells_its_last_failure_with_all_hops)
{
    const struct story *rest[STORIES_MAX];
    struct tale t;

    tale_setup(&t, 1);
    for (unsigned i = 1; i <= 4; i++) {
        apply(&t, 10000, &(struct command){.kind = COMMAND_CLUSTER_SET});
        crash(&t, "g0", arena_printf(&t.arena, "crash %u", i));
        come_online(&t, "g0");
    }
    const struct story *loop =
        expect_told(&t, 0,
                    "g0 failed. g0 failed 4 times in 31 s. The last failure was of g0 on b: crash "
                    "4 (error 1067). No restarts were left, so its group was failed over. | "
                    "g0 a → b → c, away for 2.0 s");
    cr_expect_eq(loop->position_ms, t.care.facts.now_ms - 500);
    cr_expect_neq(story_log_newest(t.story_log), loop);
    story_log_list(t.story_log, loop->position, rest);
    cr_expect_eq(rest[0], story_log_newest(t.story_log), "the next page goes on below it");
    tale_teardown(&t);
}

Test(stories, a_failover_that_does_not_last_is_no_success)
{
    struct tale t;

    tale_setup(&t, 1);
    tale_lose(&t, A);
    come_online(&t, "g0");
    crash(&t, "g0", NULL);
    const struct story *s =
        expect_told(&t, 1, "a was lost. It was unreachable for 2.0 s. | g0 a → b, then failed");
    cr_expect_eq(get_affected_group_severity(s->effects[0]), SIGN_WARNING);
    tale_teardown(&t);
}

Test(stories, a_group_that_never_ran_on_its_new_owner_has_not_arrived)
{
    struct tale t;

    tale_setup(&t, 1);
    tale_lose(&t, A);
    tale_lose(&t, B);
    come_online(&t, "g0");
    wait_ms(&t, 61000);
    crash(&t, "g0", NULL);
    expect_told(&t, 1, "b was lost. It was unreachable for 2.0 s. | g0 b → c, away for 2.5 s");
    expect_told(&t, 2,
                "a was lost. It was unreachable for 2.0 s. | g0 a → b, did not come up there, "
                "away for 2.5 s");
    tale_teardown(&t);
}

static void order(struct tale *t, enum command_kind kind, const char *name)
{
    apply(t, 0, &(struct command){.kind = kind, .name = name});
}

/* Let g0 fail and hang in its restart, and terminate it after 150 s. */
static void give_up_a_restart(struct tale *t)
{
    wait_ms(t, 61000);
    crash(t, "g0", "crash");
    wait_ms(t, 1000);
    wait_ms(t, 149000);
    apply(t, 0,
          &(struct command){.kind = COMMAND_RESOURCE_OFFLINE,
                            .name = "g0",
                            .operate.flags = RESOURCE_OFFLINE_FORCE_WITH_TERMINATION});
    report(t, "g0", (struct report){.event = REPORT_OFFLINE});
}

Test(stories, a_group_that_runs_only_in_part_is_not_told_as_back)
{
    struct tale t;

    tale_setup(&t, 1);
    apply(&t, 0,
          &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                            .name = "address",
                            .settings = {.group = "g0", .type = "Dummy"}});
    order(&t, COMMAND_RESOURCE_ONLINE, "address");
    come_online(&t, "address");
    give_up_a_restart(&t);
    const struct story *s =
        expect_told(&t, 1,
                    "g0 failed. On a: crash (error 1067). It was to be restarted in place. | g0 on "
                    "a, away for 2 min, then only partly online");
    cr_expect_eq(get_affected_group_severity(s->effects[0]), SIGN_WARNING);
    order(&t, COMMAND_GROUP_MOVE, "g0");
    report(&t, "address", (struct report){.event = REPORT_OFFLINE});
    come_online(&t, "address");
    s = expect_told(&t, 0, "g0 was moved.  | g0 a → b, away for 0.5 s, then only partly online");
    cr_expect_eq(get_affected_group_severity(s->effects[0]), SIGN_OK,
                 "it has lost nothing by the move");
    tale_teardown(&t);
}

Test(stories, a_group_that_is_stopped_while_it_is_away_is_not_told_as_back)
{
    struct tale t;

    tale_setup(&t, 1);
    give_up_a_restart(&t);
    const struct story *s =
        expect_told(&t, 1,
                    "g0 failed. On a: crash (error 1067). It was to be restarted in place. | g0 on "
                    "a, away for 2 min, then Offline");
    cr_expect_eq(get_affected_group_severity(s->effects[0]), SIGN_WARNING);
    tale_teardown(&t);
}

/* ------------------------------------------------------------------- sets */

/* Take the set "web" offline, and let its copy on a stop. Returns the number of stories before. */
static unsigned stop_first_copy(struct tale *t)
{
    const struct story *stories[STORIES_MAX];

    tale_setup(t, 0);
    care_set(&t->care, "web");
    story_log_on_snapshot(t->story_log, t->care.cluster);
    unsigned count = story_log_list(t->story_log, UINT64_MAX, stories);
    apply(t, 60000, &(struct command){.kind = COMMAND_GROUP_OFFLINE, .name = "web"});
    report(t, "web-r@a", (struct report){.event = REPORT_OFFLINE});
    return count;
}

static void expect_one_closed_story(struct tale *t, unsigned before, const char *title)
{
    const struct story *stories[STORIES_MAX];

    cr_assert_eq(story_log_list(t->story_log, UINT64_MAX, stories), before + 1);
    cr_expect_str_eq(describe_event_summary(stories[0], &t->arena).title, title, "%s",
                     describe_event_summary(stories[0], &t->arena).title);
    for (unsigned i = 0; i < stories[0]->effect_count; i++)
        cr_expect_not(stories[0]->effects[i]->open);
    tale_teardown(t);
}

Test(stories, the_offline_of_a_set_is_one_story_of_its_members)
{
    struct tale t;
    unsigned before = stop_first_copy(&t);

    report(&t, "web-r@b", (struct report){.event = REPORT_OFFLINE});
    report(&t, "web-r@c", (struct report){.event = REPORT_OFFLINE});
    expect_one_closed_story(&t, before, "3 groups were taken offline");
}

Test(stories, a_refused_offline_of_a_set_includes_the_restarts)
{
    struct tale t;
    unsigned before = stop_first_copy(&t);

    report(&t, "web-r@b", (struct report){.event = REPORT_STAYS_ONLINE, .code = ERROR_DISK_FULL});
    report(&t, "web-r@c", (struct report){.event = REPORT_OFFLINE});
    come_online(&t, "web-r@a");
    come_online(&t, "web-r@c");
    expect_one_closed_story(&t, before, "3 groups could not be taken offline");
}

Test(stories, a_cancelled_offline_of_a_set_includes_the_restarts)
{
    struct tale t;
    unsigned before = stop_first_copy(&t);

    apply(&t, 0, &(struct command){.kind = COMMAND_GROUP_CANCEL, .name = "web"});
    come_online(&t, "web-r@a");
    report(&t, "web-r@b", (struct report){.event = REPORT_OFFLINE});
    report(&t, "web-r@c", (struct report){.event = REPORT_OFFLINE});
    come_online(&t, "web-r@b");
    come_online(&t, "web-r@c");
    expect_one_closed_story(&t, before, "3 groups were not taken offline");
}

/* ----------------------------------------------------------------- drains */

static void drain_a(struct tale *t)
{
    apply(t, 0, &(struct command){.kind = COMMAND_NODE_PAUSE, .name = "a", .pause.drain = true});
}

Test(stories, a_drain_names_what_stayed_and_a_stop_that_was_overdue)
{
    struct tale t;

    tale_setup(&t, 2);
    for (const char *const *node = (const char *[]){"b", "c", NULL}; *node != NULL; node++)
        apply(&t, 0,
              &(struct command){.kind = COMMAND_RESOURCE_REMOVE_OWNER,
                                .name = "g1",
                                .possible_owner.node = *node});
    drain_a(&t);
    wait_ms(&t, 40000);
    report(&t, "g0",
           (struct report){.event = REPORT_OFFLINE,
                           .text = "did not stop in StopTimeout (40000 ms): killed"});
    come_online(&t, "g0");
    const struct story *s =
        expect_told(&t, 0,
                    "a could not be drained. g1 stayed there. | g0 a → b, the stop of g0 timed "
                    "out, away for 40 s | g1 on a, stayed: no other node can take it");
    for (unsigned i = 0; i < s->effect_count; i++)
        cr_expect_eq(get_affected_group_severity(s->effects[i]), SIGN_WARNING);
    tale_teardown(&t);
}

Test(stories, a_drain_of_thousands_of_events_stays_whole)
{
    enum { GROUPS = 400 };
    struct tale t;

    tale_setup(&t, GROUPS);
    drain_a(&t);
    const struct story *s = story_log_newest(t.story_log);
    for (unsigned i = 0; i < GROUPS; i++) {
        report(&t, s->effects[i]->name, (struct report){.event = REPORT_OFFLINE});
        report(&t, s->effects[i]->name, (struct report){.event = REPORT_ONLINE});
    }
    cr_expect_gt(cluster_event_total(t.care.cluster) - s->id, 2048u);
    cr_expect_eq(expect_told(&t, 0, "a was drained.  | g0 a → b | g1 a → c"), s);
    cr_expect_eq(s->effect_count, GROUPS);
    tale_teardown(&t);
}

/* --------------------------------------------------------- settings, access */

Test(stories, access_has_stories_of_its_own_and_settings_are_named)
{
    const struct property set = {.name = "RestartDelay", .type = PROPERTY_DWORD, .dword = 7};
    struct tale t;

    tale_setup(&t, 1);
    apply(&t, 600000,
          &(struct command){
              .kind = COMMAND_RESOURCE_SET, .name = "g0", .settings.properties = {&set, 1}});
    apply(&t, 0,
          &(struct command){.kind = COMMAND_INVITATION_CREATE,
                            .name = "ops",
                            .invite = {.id.bytes = {1}, .role = INVITE_ADMINISTRATOR}});
    expect_told(&t, 0, "ops was invited with full access. The invitation is valid for 3 h.");
    apply(&t, 0,
          &(struct command){.kind = COMMAND_ACCESS_SET,
                            .name = "token:ro",
                            .access = {ACCESS_CREATE_TOKEN, ACCESS_READ, .digest.bytes = {1}}});
    expect_told(&t, 0, "The token ro was created, and may read. ");
    apply(&t, 0, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "cache"});
    expect_told(&t, 0, "cache was created. Changed: RestartDelay of g0.");
    tale_teardown(&t);
}

Test(stories, settings_do_not_rise_above_a_start_and_a_rename_has_both_names)
{
    struct tale t;

    tale_setup(&t, 1);
    apply(&t, 600000, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "db"});
    apply(&t, 0,
          &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                            .name = "pg",
                            .settings = {.group = "db", .type = "Dummy"}});
    apply(&t, 0, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "db"});
    apply(&t, 50000, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "shop"});
    apply(&t, 9000,
          &(struct command){
              .kind = COMMAND_GROUP_RENAME, .name = "shop", .rename.new_name = "store"});
    expect_told(&t, 0, "shop was created. Changed: the name of shop to store.");
    tale_teardown(&t);
}
