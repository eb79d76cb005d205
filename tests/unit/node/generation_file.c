/* DATA/marks: what is kept, through restarts, damage and copies. */
#include "node/quorum/membership/generation_file.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"

enum { SELF = 900 };

struct folder {
    char dir[32];
    char file[48];
    struct generation_store *store;
};

static void reopen(struct folder *f)
{
    char *why = NULL;

    generation_store_close(f->store);
    cr_assert_eq(generation_store_open(f->dir, SELF, &f->store, &why), 0, "%s", why);
}

static void setup(struct folder *f)
{
    *f = (struct folder){.dir = "/tmp/hf-marks-XXXXXX"};
    cr_assert_not_null(mkdtemp(f->dir));
    snprintf(f->file, sizeof f->file, "%s/marks", f->dir);
    reopen(f);
}

static void teardown(struct folder *f)
{
    generation_store_close(f->store);
    unlink(f->file);
    rmdir(f->dir);
}

static void put(struct folder *f, uint32_t id, uint64_t count)
{
    generation_store_put(f->store, id, 7, &(struct generation){count, 1000 + count});
}

static uint64_t count_of(const struct folder *f, uint32_t id)
{
    struct generation_record r;

    return generation_store_get(f->store, id, &r) ? r.generation.count : 0;
}

Test(generation_file, marks_and_reach_are_there_after_a_restart)
{
    struct generation_record r;
    struct folder f;

    setup(&f);
    cr_assert_not(generation_store_get(f.store, 3, &r));
    /* Of nobody that is known. */
    generation_store_set_position(f.store, 3, &(struct log_position){2, 10});
    put(&f, 3, 5);
    generation_store_set_position(f.store, 3, &(struct log_position){2, 40});
    generation_store_set_position(f.store, 3, &(struct log_position){2, 30});
    cr_assert_eq(generation_store_sync(f.store), 0);
    reopen(&f);
    cr_assert(generation_store_get(f.store, 3, &r));
    cr_assert(r.disk == 7 && r.generation.count == 5 && r.generation.token == 1005);
    cr_assert(r.position.term == 2 && r.position.index == 40);
    /* A new leader took some back. */
    generation_store_set_position(f.store, 3, &(struct log_position){3, 35});
    put(&f, 3, 6);
    reopen(&f);
    cr_assert(generation_store_get(f.store, 3, &r));
    cr_assert(r.generation.count == 6 && r.position.term == 3 && r.position.index == 35);
    teardown(&f);
}

/* Change the byte at `at` while nobody has the file open. */
static void flip(struct folder *f, off_t at)
{
    uint8_t byte;

    generation_store_close(f->store);
    f->store = NULL;
    int fd = open(f->file, O_RDWR);
    cr_assert_eq(pread(fd, &byte, 1, at), 1);
    byte ^= 0x10;
    cr_assert_eq(pwrite(fd, &byte, 1, at), 1);
    close(fd);
    reopen(f);
}

/* Each byte of the newer slot in turn, as after a power cut in the middle of writing it. */
Test(generation_file, a_mark_that_was_half_written_leaves_the_one_before)
{
    enum { RECORD = 128, SLOT = 40, FIRST = 8 };
    struct folder f;

    setup(&f);
    put(&f, 3, 5);
    put(&f, 3, 6); /* Into the second slot. */
    for (int i = 0; i < SLOT; i++) {
        flip(&f, RECORD + FIRST + SLOT + i);
        cr_assert_eq(count_of(&f, 3), 5, "byte %d", i);
        flip(&f, RECORD + FIRST + SLOT + i);
        cr_assert_eq(count_of(&f, 3), 6);
    }
    teardown(&f);
}

Test(generation_file, who_was_changed_longest_ago_gives_way)
{
    struct folder f;

    setup(&f);
    for (uint32_t id = 1; id <= GENERATION_RECORDS_MAX; id++)
        put(&f, id, 1);
    put(&f, 1, 2);
    put(&f, GENERATION_RECORDS_MAX + 1, 1);
    cr_assert_eq(count_of(&f, 1), 2);
    cr_assert_eq(count_of(&f, 2), 0);
    cr_assert_eq(count_of(&f, 3), 1);
    cr_assert_eq(count_of(&f, GENERATION_RECORDS_MAX + 1), 1);
    teardown(&f);
}

/* Each node that joins has another id, and this one may run for as long as it likes. */
Test(generation_file, this_node_and_those_that_are_heard_of_stay)
{
    struct folder f;

    setup(&f);
    put(&f, SELF, 4);
    put(&f, 1, 1);
    for (uint32_t id = 2; id <= 3 * GENERATION_RECORDS_MAX; id++) {
        put(&f, id, 1);
        generation_store_set_position(f.store, 1, &(struct log_position){1, 1});
    }
    reopen(&f);
    cr_expect_eq(count_of(&f, SELF), 4);
    cr_expect_eq(count_of(&f, 1), 1);
    cr_expect_eq(count_of(&f, 2), 0);
    teardown(&f);
}

/* A backup of a directory, one more start of it, and the backup put back by `command`. */
static void check_restored(const char *command)
{
    char line[400];
    struct folder f;

    setup(&f);
    put(&f, 3, 5);
    reopen(&f);
    cr_assert_not(generation_file_was_copied(f.store));
    generation_store_close(f.store);
    f.store = NULL;
    snprintf(line, sizeof line, "cp -a %s %s.backup", f.dir, f.dir);
    cr_assert_eq(system(line), 0);
    reopen(&f);
    put(&f, 3, 6);
    generation_store_close(f.store);
    f.store = NULL;
    snprintf(line, sizeof line, "to=%s; from=$to.backup; %s", f.dir, command);
    cr_assert_eq(system(line), 0, "%s", line);
    reopen(&f);
    cr_expect_eq(count_of(&f, 3), 5);
    cr_expect(generation_file_was_copied(f.store), "%s", command);
    put(&f, 3, 7);
    reopen(&f); /* Until it is settled. */
    cr_expect(generation_file_was_copied(f.store), "%s", command);
    generation_store_clear_copied_flag(f.store);
    reopen(&f);
    cr_expect_not(generation_file_was_copied(f.store), "%s", command);
    snprintf(line, sizeof line, "rm -r %s.backup", f.dir);
    cr_assert_eq(system(line), 0);
    teardown(&f);
}

Test(generation_file, a_restored_file_shows_it_until_it_is_settled)
{
    check_restored("rm $to/marks && cp -a $from/marks $to");
    check_restored("cp $from/marks $to");
    check_restored("cp -a $from/. $to"); /* Over the files that are there. */
    check_restored("tar -C $from -c . | tar -C $to -x");
    check_restored("tar -C $from -c . | tar -C $to -x --overwrite");
    check_restored("dd if=$from/marks of=$to/marks conv=notrunc status=none"); /* rsync --inplace */
}

Test(generation_file, a_crash_makes_no_copy)
{
    struct folder f;

    setup(&f);
    for (unsigned i = 1; i <= 20; i++) {
        char line[200];

        put(&f, 3, i);
        cr_assert_eq(generation_store_sync(f.store), 0);
        /* As after a crash while the file was being recreated. */
        snprintf(line, sizeof line, "cp %s %s.new", f.file, f.file);
        cr_assert_eq(system(line), 0);
        reopen(&f);
        cr_assert_not(generation_file_was_copied(f.store));
        cr_assert_eq(count_of(&f, 3), i);
    }
    put(&f, 3, 30);
    cr_assert_eq(generation_store_sync(f.store), 0);
    teardown(&f);
}

Test(generation_file, a_file_that_is_none_of_ours_is_left_alone)
{
    struct generation_store *store = NULL;
    char *why = NULL;
    struct folder f;

    setup(&f);
    generation_store_close(f.store);
    f.store = NULL;
    cr_assert_eq(truncate(f.file, 100), 0);
    cr_assert_eq(generation_store_open(f.dir, SELF, &store, &why), ERROR_FILE_CORRUPT);
    cr_assert_not_null(strstr(why, f.file));
    free(why);
    teardown(&f);
}
