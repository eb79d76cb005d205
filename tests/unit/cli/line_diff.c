#include "clients/common/line_diff.h"

#include <criterion/criterion.h>

#include "base/array.h"
#include "base/bytes.h"

/* The expected hunks are those of GNU diff -u. */
Test(line_diff, writes_the_hunks_of_a_unified_diff)
{
    static const struct {
        const char *from, *to, *hunks;
    } cases[] = {
        {"", "", ""},
        {"a\nb", "a\nb", ""},
        {"", "a\n", "@@ -0,0 +1 @@\n+a\n"},
        {"a\nb\n", "", "@@ -1,2 +0,0 @@\n-a\n-b\n"},
        {"a\nb", "a\nb\n", "@@ -1,2 +1,2 @@\n a\n-b\n\\ No newline at end of file\n+b\n"},
        {"a\nb\nc\nd\n", "b\nx\nd\ne\n", "@@ -1,4 +1,4 @@\n-a\n b\n-c\n+x\n d\n+e\n"},
        {"1\n2\n3\n4\na\n5\n6\n7\n8\n", "1\n2\n3\n4\n5\n6\n7\n8\n",
         "@@ -2,7 +2,6 @@\n 2\n 3\n 4\n-a\n 5\n 6\n 7\n"},
        {"a\n1\n2\n3\n4\n5\n6\nb\n", "1\n2\n3\n4\n5\n6\n",
         "@@ -1,8 +1,6 @@\n-a\n 1\n 2\n 3\n 4\n 5\n 6\n-b\n"},
        {"a\n1\n2\n3\n4\n5\n6\n7\nb\n", "1\n2\n3\n4\n5\n6\n7\n",
         "@@ -1,4 +1,3 @@\n-a\n 1\n 2\n 3\n@@ -6,4 +5,3 @@\n 5\n 6\n 7\n-b\n"},
    };
    struct arena a = {0};

    for (size_t i = 0; i < COUNT(cases); i++)
        cr_expect_str_eq(line_diff(&a, cases[i].from, cases[i].to), cases[i].hunks);
    arena_release(&a);
}

static const char *number_lines(struct arena *a, const char *edge, unsigned count)
{
    struct bytes text = BYTES_INIT;

    for (unsigned i = 0; i < count; i++)
        bytes_printf(&text, "%u\n", i);
    const char *all = arena_printf(a, "%s\n%.*s%s\n", edge, (int)text.len, text.data, edge);

    bytes_release(&text);
    return all;
}

Test(line_diff, replaces_the_whole_changed_part_beyond_its_limit)
{
    struct arena a = {0};
    const char *within = line_diff(&a, number_lines(&a, "a", 2045), number_lines(&a, "b", 2045));
    const char *beyond = line_diff(&a, number_lines(&a, "a", 2046), number_lines(&a, "b", 2046));

    cr_expect(strstr(within, "@@ -1,4 +1,4 @@\n-a\n+b\n 0\n") == within);
    cr_expect(strstr(beyond, "@@ -1,2048 +1,2048 @@\n-a\n-0\n") == beyond);
    arena_release(&a);
}
