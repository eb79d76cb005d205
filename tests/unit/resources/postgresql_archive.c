/* The ledger of PostgreSQL's WAL archive. */
#include <criterion/criterion.h>

#include "resources/types/postgresql/backups/archive_ledger.h"

static struct arena arena;

static void tear_down(void)
{
    arena_release(&arena);
}

TestSuite(postgresql_archive, .fini = tear_down);

#define SIZE " segment_bytes=16777216 system=7"
/* Timeline 1 was left in segment 9, and timeline 2 at the very end of segment 15. */
#define HISTORY "1\t0/9000158\tno recovery target specified\n\n2\t0/10000000\tagain\n"

static const char *after_promotion(const char *text, uint64_t timeline, const char *history)
{
    struct ledger l = ledger_parse(text);

    ledger_begin_timeline(&l, timeline, history);
    l.ancestor_count = 0;
    return ledger_format(&l, &arena);
}

Test(postgresql_archive, a_new_primary_owes_what_its_predecessor_has_not_archived)
{
    cr_expect_str_eq(after_promotion("timeline=2 next=12 history=1" SIZE, 3, HISTORY),
                     "owed=2:12-16 timeline=3 next=16" SIZE);
    cr_expect_str_eq(after_promotion("timeline=2 next=17 history=1" SIZE, 3, HISTORY),
                     "owed= timeline=3 next=16" SIZE);
}

Test(postgresql_archive, a_primary_that_has_noted_nothing_leaves_its_history_file_and_all_segments)
{
    cr_expect_str_eq(after_promotion("owed=1:2-4 timeline=1 next=7" SIZE, 3, HISTORY),
                     "owed=1:2-4,1:7-9,2:0-1,2:9-16 timeline=3 next=16" SIZE);
}

Test(postgresql_archive, a_restore_forgets_the_abandoned_history)
{
    cr_expect_str_eq(
        after_promotion("owed=1:2-8,2:9-16 timeline=3 next=20" SIZE, 4, "1\t0/5000000\tbefore\n"),
        "owed=1:2-5 timeline=4 next=5" SIZE);
}

Test(postgresql_archive, a_forced_copy_that_has_run_past_an_earlier_fork_owes_those_segments)
{
    struct ledger l = ledger_parse("timeline=1 next=9" SIZE);

    ledger_begin_timeline(&l, 3, HISTORY);
    ledger_settle(&l, (struct wal_range){2, HISTORY_SEGMENT, 16});
    cr_expect_str_eq(after_promotion(ledger_format(&l, &arena), 4, "1\t0/B000028\tforced\n"),
                     "owed=1:9-11 timeline=4 next=11" SIZE);
}

Test(postgresql_archive, a_refused_file_stays_owed_when_later_ones_are_archived)
{
    struct ledger l = ledger_parse("owed=1:5-9,2:5-9 timeline=3" SIZE);

    ledger_settle(&l, (struct wal_range){1, 6, 7});
    cr_expect_str_eq(ledger_format(&l, &arena), "owed=1:5-6,1:7-9,2:5-9 timeline=3" SIZE);
    cr_expect(ledger_owes(&l, 1, 5) && !ledger_owes(&l, 1, 6) && !ledger_owes(&l, 1, 9));
    cr_expect_eq(ledger_count_owed(&l), 7);
}

Test(postgresql_archive, a_file_stays_owed_if_its_range_has_no_room_to_split)
{
    struct ledger l = ledger_parse("owed=1:1-100 timeline=2" SIZE);

    for (uint64_t segment = 2; l.count < OWED_MAX; segment += 2)
        cr_assert(ledger_settle(&l, (struct wal_range){1, segment, segment + 1}));
    cr_assert_not(ledger_settle(&l, (struct wal_range){1, 90, 91}));
    cr_assert(l.has_gap == 0 && ledger_owes(&l, 1, 90) && ledger_owes(&l, 1, 99));
}

Test(postgresql_archive, any_number_of_promotions_leaves_each_file_lacking_until_it_is_archived)
{
    enum { LAST = 40, SEGMENTS = 3 };
    struct ledger l = ledger_parse("timeline=1 next=1" SIZE);
    const char *history = "";
    uint64_t archived = 0;

    for (unsigned timeline = 2; timeline <= LAST; timeline++) {
        history = arena_printf(&arena, "%s%u\t0/%X000028\tmove\n", history, timeline - 1,
                               (timeline - 1) * SEGMENTS + 1);
        ledger_follow_history(&l, timeline, history);
    }
    for (uint64_t segment = 1; segment <= (uint64_t)(LAST - 1) * SEGMENTS; segment++)
        cr_assert(ledger_lacks(&l, (struct wal_range){(segment + 2) / SEGMENTS, segment, 0}));
    while (l.count > 0) {
        archived += l.owed[0].end - l.owed[0].first;
        ledger_settle(&l, l.owed[0]);
        if (l.timeline < LAST)
            ledger_follow_history(&l, LAST, history);
    }
    cr_expect(l.has_gap == 0 && l.timeline == LAST);
    cr_expect_eq(archived, (LAST - 1) * SEGMENTS + LAST - 2); /* With the history files. */
}

Test(postgresql_archive, an_earlier_lineage_shares_only_the_timelines_before_it_was_left)
{
    struct ledger l = ledger_parse("timeline=5" SIZE);

    ledger_begin_lineage(&l, 11, (struct shared_history){0, 4});
    ledger_begin_lineage(&l, 22, (struct shared_history){11, 2});
    l = ledger_parse(ledger_format(&l, &arena));
    cr_expect(ledger_shares(&l, 22, 9) && ledger_shares(&l, 11, 2) && ledger_shares(&l, 0, 2));
    cr_expect_not(ledger_shares(&l, 11, 3) || ledger_shares(&l, 0, 3) || ledger_shares(&l, 33, 2));
}

Test(postgresql_archive, a_forced_copy_of_an_earlier_lineage_brings_its_own_timelines_back)
{
    struct ledger l = ledger_parse("owed=1:3-5,2:5-7 timeline=3 next=9 lineage=11 shared=0:1 "
                                   "ancestors=1:1-5,2:5-7" SIZE);

    ledger_begin_lineage(&l, 22, (struct shared_history){0, 3});
    cr_expect(ledger_shares(&l, 0, 3) && !ledger_shares(&l, 11, 2));
    cr_expect(ledger_owes(&l, 1, 4) && !ledger_lacks(&l, (struct wal_range){1, 2, 3}));
    cr_expect(ledger_lacks(&l, (struct wal_range){3, 8, 9}));
}

Test(postgresql_archive, a_damaged_text_is_no_ledger)
{
    cr_expect_eq(ledger_parse("").system, 0);
    cr_expect_eq(ledger_parse("owed=1:2-3 system=7").system, 0);
    cr_expect_eq(ledger_parse("owed=1:,2,3:4-" SIZE).count, 0);
}

Test(postgresql_archive, file_names_follow_the_size_of_a_segment)
{
    const struct ledger l = ledger_parse("segment_bytes=67108864 system=7");
    struct wal_range file;

    cr_expect_str_eq(wal_file_name(&l, 10, 65, &arena), "0000000A0000000100000001");
    cr_expect_str_eq(wal_file_name(&l, 10, HISTORY_SEGMENT, &arena), "0000000A.history");
    cr_assert(wal_file_parse(&l, "0000000A0000000100000001.ready", ".ready", &file));
    cr_expect(file.timeline == 10 && file.first == 65);
    cr_assert(wal_file_parse(&l, "0000000A.history", "", &file));
    cr_expect_eq(file.first, HISTORY_SEGMENT);
    cr_expect_not(wal_file_parse(&l, "0000000A0000000100000001.partial.ready", ".ready", &file));
    cr_expect_not(wal_file_parse(&l, "0000000A0000000100000001.00000028.backup", "", &file));
}
