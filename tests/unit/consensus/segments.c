/* The end of the log, read off the names of the segments. */
#include "consensus/storage/segments.h"

#include <criterion/criterion.h>
#include <dirent.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"
#include "consensus/storage/kept_files.h"
#include "consensus/storage/raft_files.h"
#include "tests/unit/consensus/world.h"

static char dir[32];

static void setup(void)
{
    strcpy(dir, "/tmp/holdfast-segments-XXXXXX");
    cr_assert_not_null(mkdtemp(dir));
}

static void teardown(void)
{
    char path[300];
    DIR *d = opendir(dir);
    const struct dirent *entry;

    while ((entry = readdir(d)) != NULL) {
        snprintf(path, sizeof path, "%s/%s", dir, entry->d_name);
        unlink(path);
    }
    closedir(d);
    cr_assert_eq(rmdir(dir), 0);
}

TestSuite(segments, .init = setup, .fini = teardown);

static char *path_of(const char *name)
{
    static char path[100];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

static const char *closed(unsigned first, unsigned last)
{
    static char name[64];

    snprintf(name, sizeof name, "%016u-%016u", first, last);
    return name;
}

static void put(const char *name, const char *text, size_t len)
{
    file_write(path_of(name), text, len);
}

static void put_closed(unsigned first, unsigned last)
{
    put(closed(first, last), "x", 1);
}

static bool is_there(unsigned first, unsigned last)
{
    return access(path_of(closed(first, last)), F_OK) == 0;
}

Test(segments, the_log_ends_where_the_last_segment_does)
{
    cr_assert(segments_end_before(dir, 1), "there is none");
    put_closed(1, 4);
    put_closed(5, 9);
    put("metadata1", "x", 1);
    put("snapshot-1-50-7", "x", 1);
    put("open-3", "\0\0\0\0\0\0\0\0\0\0\0\0", 12);
    cr_assert(segments_end_before(dir, 10));
    cr_assert_not(segments_end_before(dir, 9));
    cr_assert_not(segments_end_before(dir, 7));
    cr_assert_not(segments_end_before(dir, 3));
    put("open-2", "\1\0\0\0\0\0\0\0\0", 9);
    cr_assert_not(segments_end_before(dir, 10), "what is written in an open one may be anything");
    cr_assert_not(segments_end_before("/nowhere", 10));
}

static void put_written(const char *name)
{
    put(name, "\1\0\0\0\0\0\0\0", 8);
}

Test(segments, one_open_segment_may_be_in_use)
{
    cr_assert(segments_are_closed(dir));
    put_closed(1, 4);
    put_written("open-7");
    put("open-8", "\0\0\0\0\0\0\0\0", 8);
    put("open-9", "", 0);
    cr_assert(segments_are_closed(dir), "7 is being written, 8 and 9 are prepared");
    put_written("open-8");
    cr_assert_not(segments_are_closed(dir), "7 should be closed");
    cr_assert_not(segments_are_closed("/nowhere"));
}

static void put_snapshot(unsigned index)
{
    char name[64];

    snprintf(name, sizeof name, "snapshot-3-%u-1234", index);
    put(name, "x", 1);
    snprintf(name, sizeof name, "snapshot-3-%u-1234.meta", index);
    put(name, "x", 1);
}

static bool has(const char *name)
{
    return access(path_of(name), F_OK) == 0;
}

static void repair(uint64_t cut)
{
    char *why = NULL;

    cr_assert_eq(segments_repair(dir, cut, &why), 0, "%s", why);
}

Test(segments, a_cut_that_has_not_begun_changes_nothing)
{
    put_closed(1, 4);
    put_written("open-2"); /* 5 to 9, say. */
    put("open-3", "\0\0\0\0\0\0\0\0", 8);
    repair(7);
    cr_assert(is_there(1, 4) && has("open-2") && has("open-3"));
}

Test(segments, what_was_written_anew_goes_while_the_old_one_is_there)
{
    put_closed(1, 4);
    put_closed(5, 6); /* Perhaps not to its end. */
    put_closed(5, 9);
    repair(7);
    cr_assert(is_there(1, 4) && is_there(5, 9));
    cr_assert_not(is_there(5, 6));
}

Test(segments, what_lies_behind_the_cut_goes)
{
    put_closed(1, 4);
    put_closed(5, 6);
    put_closed(10, 12);
    put_closed(13, 13);
    repair(7);
    cr_assert(is_there(1, 4) && is_there(5, 6));
    cr_assert_not(is_there(10, 12));
    cr_assert_not(is_there(13, 13));
}

/* Closing it has failed, and the cut has not: its entries would begin at the cut. */
Test(segments, an_open_one_goes_that_begins_behind_the_cut)
{
    put_closed(1, 39);
    put_written("open-2"); /* 51 to 80. */
    repair(40);
    cr_assert(is_there(1, 39));
    cr_assert_not(has("open-2"));

    put_closed(40, 50); /* And with a part of those that were to go. */
    put_written("open-2");
    repair(40);
    cr_assert_not(is_there(40, 50) || has("open-2"));
}

/* Closing one has failed, and closing the next has not. */
Test(segments, an_open_one_stays_that_may_begin_before_the_cut)
{
    put_closed(1, 50);
    put_written("open-1"); /* 51 to 80. */
    put_closed(81, 120);
    repair(60);
    cr_assert(is_there(1, 50) && has("open-1"));
    cr_assert_not(is_there(81, 120));
}

Test(segments, a_folder_that_cannot_be_read_is_not_taken_for_a_good_one)
{
    char *why = NULL;

    cr_assert_neq(segments_repair("/nowhere", 5, &why), 0);
    cr_assert_not_null(strstr(why, "/nowhere"), "%s", why);
    free(why);
}

Test(segments, behind_a_snapshot_that_goes_up_to_the_cut_nothing_is_left)
{
    put_closed(1, 50);
    put_closed(51, 150);
    put_written("open-7");
    put_snapshot(40);
    put("snapshot-4-100-1", "x", 1); /* Its other half was not written. */
    repair(101);
    cr_assert(is_there(1, 50) && is_there(51, 150), "of the old log, as a whole");
    put_snapshot(100);
    repair(101);
    cr_assert_not(is_there(1, 50) || is_there(51, 150) || has("open-7"));
    cr_assert(has("snapshot-3-100-1234"));
}

/* ------------------------------------------------------- segments left open */

/* An open segment with `count` empty entries, and room for more. */
static void put_open(const char *name, uint8_t count)
{
    enum { FORMAT = 8, SUMS = 8, COUNT = 8, ENTRY = 16 };
    uint8_t text[4096] = {RAFT_FILE_FORMAT};
    uint8_t *headers = text + FORMAT + SUMS;

    headers[0] = count;
    uint32_t sum = raft_file_crc(headers, COUNT + (size_t)ENTRY * count);
    for (unsigned i = 0; i < 4; i++)
        text[FORMAT + i] = (uint8_t)(sum >> 8 * i);
    file_write(path_of(name), text, sizeof text);
}

static void close_left(uint64_t snapshot, uint64_t first)
{
    char *why;

    cr_assert_eq(segments_close_left(dir, (struct acked_open){snapshot, first}, &why), 0);
}

Test(segments, one_that_was_left_open_is_closed_where_it_was_written)
{
    put_snapshot(9);
    put_open("open-2", 5);
    put_open("open-10", 3);
    close_left(9, 6);
    cr_assert(is_there(6, 10));
    cr_assert_eq(access(path_of("open-10"), F_OK), 0, "it follows the closed one");
    cr_assert_eq(segments_open_first(dir), 11);
    close_left(9, 6);
    cr_assert_eq(access(path_of("open-10"), F_OK), 0);
}

Test(segments, one_that_was_left_open_is_closed_between_others)
{
    put_closed(1, 4);
    put_closed(8, 9);
    put_open("open-2", 3);
    close_left(0, 0);
    cr_assert(is_there(5, 7));
    unlink(path_of(closed(1, 4)));
    put_open("open-2", 4);
    close_left(0, 0);
    cr_assert(is_there(1, 4), "before all others");
}

Test(segments, an_open_one_that_belongs_nowhere_else_stays_open)
{
    put_open("open-2", 3);
    close_left(0, 0);
    put_snapshot(9);
    close_left(5, 3); /* Noted before that snapshot was installed. */
    close_left(9, 0);
    put_closed(1, 4);
    put_closed(9, 9);
    close_left(9, 8);
    cr_assert_eq(access(path_of("open-2"), F_OK), 0, "four entries are missing");
}

/* Delete open-1, which has five entries. No check sees open-2, and open-3 has `count` entries. */
static struct kept_result restore_across_a_gap(uint8_t count, uint64_t last)
{
    struct kept_files *k = kept_files_new(dir, RAFT_WORD);

    put_open("open-1", 5);
    kept_files_check(k, (struct kept_log){0});
    unlink(path_of("open-1"));
    if (count > 0)
        put_open("open-3", count);
    else
        put("open-3", "\0\0\0\0\0\0\0\0", RAFT_WORD);
    struct kept_result result =
        kept_files_check(k, (struct kept_log){.is_idle = true, .last = last});
    kept_files_free(k);
    return result;
}

Test(segments, a_deleted_one_is_restored_while_raft_removes_the_unused_ones)
{
    cr_assert(restore_across_a_gap(0, 5).restored);
    cr_assert(is_there(1, 5));
}

Test(segments, a_deleted_one_is_not_restored_if_an_unseen_one_may_have_had_entries)
{
    struct kept_result result = restore_across_a_gap(2, 10);

    cr_assert(result.needs_snapshot && !result.restored);
}
