#include "node/replica/history/stories.h"

#include <criterion/criterion.h>

#include "node/replica/history/text.h"
#include "tests/unit/node/tale.h"

static const struct story *expect_title(struct tale *t, const struct story *s, const char *title)
{
    cr_assert_not_null(s);
    cr_expect_str_eq(describe_event_summary(s, &t->arena).title, title);
    return s;
}

Test(stories_log, building_a_cluster_takes_two_stories)
{
    struct tale t;

    tale_setup(&t, 20);
    const struct story *s =
        expect_title(&t, story_log_newest(t.story_log), "20 groups were started");
    expect_title(&t, s->older, "20 groups and 20 resources were created");
    tale_teardown(&t);
}

Test(stories_log, a_group_is_away_from_the_last_sign_of_life_until_it_runs)
{
    struct tale t;

    tale_setup(&t, 1);
    tale_lose(&t, A);
    const struct story *s = expect_title(&t, story_log_newest(t.story_log), "a was lost");
    cr_expect(s->effects[0]->open);
    t.care.facts.now_ms += 600;
    care_report(&t.care, "g0", REPORT_ONLINE, NULL);
    tale_see(&t);
    cr_expect_str_eq(describe_affected_group(s->effects[0], NULL, &t.arena),
                     "a → b, away for 2.6 s");
    tale_teardown(&t);
}

Test(stories_log, a_gap_is_told_and_cuts_open_stories_short)
{
    struct tale t;

    tale_setup(&t, 1);
    tale_lose(&t, A);
    const struct story *lost = story_log_newest(t.story_log);
    for (unsigned i = 0; i <= EVENTS_MAX; i++)
        care_apply(&t.care, &(struct command){.kind = COMMAND_CLUSTER_SET});
    story_log_on_snapshot(t.story_log, t.care.cluster);
    cr_expect(lost->incomplete && lost->effects[0]->unknown && !lost->effects[0]->open);
    cr_expect_eq(lost->newer->kind, STORY_GAP);
    cr_expect_eq(lost->newer->count, 1u);
    cr_expect_null(archive_get_event(story_log_archive(t.story_log), lost->id));
    tale_teardown(&t);
}

Test(stories_log, old_stories_and_events_go_even_while_their_groups_are_away)
{
    struct tale t;
    unsigned count = 0;

    tale_setup(&t, 1);
    tale_lose(&t, A);
    for (unsigned i = 0; i < ARCHIVE_EVENTS_MAX; i++) {
        care_apply(&t.care,
                   &(struct command){.kind = i % 2 ? COMMAND_NODE_RESUME : COMMAND_NODE_PAUSE,
                                     .name = "c"});
        tale_see(&t);
    }
    care_report(&t.care, "g0", REPORT_ONLINE, NULL);
    tale_see(&t);
    for (const struct story *s = story_log_newest(t.story_log); s != NULL; s = s->older)
        count++;
    cr_expect_eq(count, STORIES_MAX);
    cr_expect_leq(story_log_bytes(t.story_log), STORIES_BYTES_MAX);
    const struct archive *archive = story_log_archive(t.story_log);
    uint64_t total = cluster_event_total(t.care.cluster);
    cr_expect_null(archive_get_event(archive, total - ARCHIVE_EVENTS_MAX));
    cr_expect_str_eq(
        archive_get_event(archive, total - ARCHIVE_EVENTS_MAX + ARCHIVE_BLOCK_EVENTS)->name, "c");
    cr_expect_str_eq(archive_get_event(archive, total)->name, "g0");
    tale_teardown(&t);
}
