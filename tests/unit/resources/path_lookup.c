/* Lookups through symbolic links that a service's user may have made. */
#include "resources/inspect/path_lookup.h"

#include <criterion/criterion.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

static long peak_kib(void)
{
    struct rusage usage;

    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_maxrss;
}

Test(path_lookup, a_link_that_grows_with_each_step_takes_no_memory)
{
    char dir[] = "/tmp/holdfast-lookup-XXXXXX", link[sizeof dir + 2], target[PATH_MAX] = "a/";

    cr_assert_not_null(mkdtemp(dir));
    snprintf(link, sizeof link, "%s/a", dir);
    memset(target + 2, 'x', 4000);
    cr_assert_eq(symlink(target, link), 0);
    struct path_lookup *l = path_lookup_new(dir);
    long before_kib = peak_kib();

    for (unsigned i = 0; i < 50; i++)
        path_lookup(l, link);
    cr_expect_lt(peak_kib() - before_kib, 32 << 10);
    path_lookup_free(l);
    unlink(link);
    rmdir(dir);
}
