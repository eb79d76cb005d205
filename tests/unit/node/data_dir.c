#include "node/host/data_dir.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"

static char base[32];
static char dir[64];

static void setup(void)
{
    snprintf(base, sizeof base, "/tmp/holdfast-data-dir-XXXXXX");
    cr_assert_not_null(mkdtemp(base));
    snprintf(dir, sizeof dir, "%s/data", base);
}

static int remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    (void)st;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static void teardown(void)
{
    nftw(base, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

TestSuite(data_dir, .init = setup, .fini = teardown);

static struct data_dir *open_good(void)
{
    struct data_dir *id = NULL;
    char *why = NULL;

    cr_assert_eq(data_dir_open(dir, &id, &why), 0, "%s", why != NULL ? why : "");
    return id;
}

static void expect_refused(uint32_t code, const char *words)
{
    struct data_dir *id = NULL;
    char *why = NULL;

    cr_assert_eq(data_dir_open(dir, &id, &why), code);
    cr_assert_not_null(why);
    cr_assert_not_null(strstr(why, words), "%s", why);
    cr_assert_not_null(strstr(why, dir), "%s", why);
    free(why);
}

static void put(const char *name, const char *text)
{
    char path[128];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    cr_assert_not_null(f);
    fputs(text, f);
    fclose(f);
}

static bool exists(const char *name)
{
    char path[128];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

Test(data_dir, is_made_once_and_kept)
{
    char disk[64], raft[128];
    struct data_dir *id = open_good();

    snprintf(disk, sizeof disk, "%s", data_dir_disk(id));
    cr_assert_eq(strlen(disk), 32);
    cr_assert_eq(strspn(disk, "0123456789abcdef"), 32);
    snprintf(raft, sizeof raft, "%s/raft", dir);
    cr_assert_str_eq(data_dir_raft_dir(id), raft);
    cr_assert(exists("raft") && exists("resources") && exists("pid"));
    data_dir_close(id);
    cr_assert_not(exists("pid"));

    id = open_good();
    cr_assert_str_eq(data_dir_disk(id), disk);
    data_dir_close(id);
    data_dir_close(NULL);
}

Test(data_dir, differs_from_folder_to_folder)
{
    char disk[64];
    struct data_dir *id = open_good();

    snprintf(disk, sizeof disk, "%s", data_dir_disk(id));
    data_dir_close(id);
    strcat(dir, "2");
    id = open_good();
    cr_assert_str_neq(data_dir_disk(id), disk);
    data_dir_close(id);
}

Test(data_dir, a_folder_in_use_is_refused)
{
    struct data_dir *id = open_good();

    expect_refused(ERROR_BUSY, "another holdfastd");
    cr_assert(exists("pid"), "that of the one that runs stays");
    data_dir_close(id);
    data_dir_close(open_good());
}

Test(data_dir, a_damaged_one_is_refused_and_not_made_anew)
{
    static const char *const texts[] = {
        "",
        "\n",
        "0123456789abcdef0123456789abcde\n",
        "0123456789abcdef0123456789abcdef0\n",
        "0123456789abcdef0123456789abcdeg\n",
        "\x01\x02",
    };

    data_dir_close(open_good());
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        put("identity", texts[i]);
        expect_refused(ERROR_FILE_CORRUPT, "identity is damaged");
    }
    put("identity", "0123456789abcdef0123456789abcdef\n");
    struct data_dir *id = open_good();
    cr_assert_str_eq(data_dir_disk(id), "0123456789abcdef0123456789abcdef");
    data_dir_close(id);
}

Test(data_dir, a_read_error_is_not_taken_for_damage)
{
    static const char *const names[] = {"diverged", "epoch", "identity"};
    char path[96];

    data_dir_close(open_good());
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, names[i]);
        unlink(path);
        cr_assert_eq(symlink(path, path), 0); /* Not even root can read a loop. */
        expect_refused(ERROR_IO_DEVICE, "cannot read");
        cr_assert_eq(unlink(path), 0);
    }
}

Test(data_dir, a_condemned_folder_is_not_used_again)
{
    struct data_dir *id = open_good();

    data_dir_condemn(id, "at position 7 it differs");
    data_dir_close(id);
    put("pid", "1\n"); /* As a daemon that was killed leaves it. */
    expect_refused(ERROR_FILE_CORRUPT, "at position 7 it differs");
    cr_assert_not(exists("pid"), "the number may be another program's by now");
    expect_refused(ERROR_FILE_CORRUPT, "must not be used any more");
    put("diverged", ""); /* As a full disk leaves it. */
    expect_refused(ERROR_FILE_CORRUPT, "must not be used any more");
}

Test(data_dir, the_epoch_is_the_first_until_another_is_set_and_then_lasts)
{
    struct data_dir *id = open_good();

    cr_assert_eq(data_dir_epoch(id), 1);
    cr_assert_eq(data_dir_set_epoch(id, 3), 0);
    cr_assert_eq(data_dir_epoch(id), 3);
    data_dir_close(id);
    id = open_good();
    cr_assert_eq(data_dir_epoch(id), 3);
    data_dir_close(id);
    put("epoch", "third\n");
    expect_refused(ERROR_FILE_CORRUPT, "epoch is damaged");
}

Test(data_dir, a_folder_that_cannot_be_made_is_an_error_with_its_name)
{
    strcpy(dir, "/proc/holdfast");
    expect_refused(error_from_errno(ENOENT), "cannot create directory");
}
