#include "base/file.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[] = "/tmp/holdfast-file-XXXXXX", path[64], temporary[64], text[16];

static void setup(void)
{
    cr_assert_not_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/f", dir);
    snprintf(temporary, sizeof temporary, "%s/f.new", dir);
}

static void teardown(void)
{
    remove(path);
    rmdir(dir);
}

TestSuite(file, .init = setup, .fini = teardown);

static bool put(const char *contents, struct file_options options)
{
    return file_replace(path, contents, strlen(contents), options);
}

static void expect_file(const char *contents, mode_t mode)
{
    struct stat s;

    cr_expect_eq(file_read_prefix(path, text, sizeof text), (ssize_t)strlen(contents));
    cr_expect_str_eq(text, contents);
    cr_expect(lstat(path, &s) == 0 && s.st_mode == (S_IFREG | mode));
    cr_expect_neq(lstat(temporary, &s), 0);
}

Test(file, a_replaced_file_has_the_new_contents_and_mode)
{
    umask(027);
    cr_assert(put("one", (struct file_options){.durability = FILE_SYNC_DIRECTORY}));
    expect_file("one", 0600);
    cr_assert(put("2", (struct file_options){.mode = 0644}));
    expect_file("2", 0644);
    cr_assert(put("", (struct file_options){.suffix = ".new", .mode = 0644}));
    expect_file("", 0640);
}

Test(file, an_existing_file_can_be_kept)
{
    const struct file_options options = {.suffix = ".new", .keep_existing = true};

    cr_assert(put("first", options) && put("second", options));
    expect_file("first", 0600);
}

Test(file, a_short_write_leaves_the_old_file)
{
    struct rlimit before;

    cr_assert(put("old", (struct file_options){0}));
    getrlimit(RLIMIT_FSIZE, &before);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){2, before.rlim_max});
    int error = put("new", (struct file_options){.suffix = ".new"}) ? 0 : errno;
    setrlimit(RLIMIT_FSIZE, &before);
    cr_expect_eq(error, ENOSPC);
    expect_file("old", 0600);
}

Test(file, a_link_at_the_temporary_name_is_not_followed)
{
    cr_assert(put("old", (struct file_options){0}));
    cr_assert_eq(symlink(path, temporary), 0);
    cr_expect_not(put("new", (struct file_options){.suffix = ".new", .flags = O_NOFOLLOW}));
    expect_file("old", 0600);
    cr_assert_eq(symlink(path, temporary), 0);
    cr_expect(put("new", (struct file_options){.suffix = ".new", .flags = O_EXCL}));
    expect_file("new", 0600);
}

Test(file, lines_and_numbers_are_read)
{
    uint64_t number = 0;

    cr_expect(!file_read_line(path, text, sizeof text) && errno == ENOENT && text[0] == '\0');
    cr_assert(put("42 kB\nfifteen bytes: key no\nkey yes\n", (struct file_options){0}));
    cr_expect(file_read_line(path, text, sizeof text) && strcmp(text, "42 kB") == 0);
    cr_expect(file_read_number(path, &number) && number == 42);
    cr_expect(file_find_line(path, "key ", text, sizeof text) && strcmp(text, "yes") == 0);
    cr_expect(!file_find_line(path, "other", text, sizeof text) && errno == ENODATA);
    cr_assert(put("max\n", (struct file_options){0}));
    cr_expect(!file_read_number(path, &number) && errno == EINVAL);
}

Test(file, a_file_is_loaded_up_to_the_limit)
{
    static char large[100000];
    struct bytes all = BYTES_INIT;
    int fd = creat(path, 0600);

    large[sizeof large - 1] = 'z';
    cr_assert(file_write_all(fd, large, sizeof large));
    close(fd);
    cr_assert(file_load(path, 0, sizeof large, &all));
    cr_expect(all.len == sizeof large && memcmp(all.data, large, all.len) == 0);
    bytes_clear(&all);
    cr_expect(!file_load(path, 0, sizeof large - 1, &all) && errno == EFBIG);
    bytes_release(&all);
}

Test(file, links_and_shared_directories_are_not_private)
{
    cr_expect(file_is_private_directory(dir));
    cr_expect(symlink(dir, path) == 0 && !file_is_private_directory(path));
    cr_expect(chmod(dir, 0720) == 0 && !file_is_private_directory(dir));
}
