#include "node/host/aio_limit.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void put(const char *name, const char *text)
{
    FILE *f = fopen(name, "w");

    cr_assert_not_null(f);
    fputs(text, f);
    fclose(f);
}

Test(aio_limit, warns_while_nearly_all_requests_are_taken)
{
    char dir[] = "/tmp/holdfast-aio-XXXXXX";
    struct aio_limit r = {0};

    cr_assert_not_null(mkdtemp(dir));
    cr_assert_eq(chdir(dir), 0);
    aio_limit_check(&r, dir);
    cr_expect_null(aio_limit_get_warning(&r), "a system without such files");
    put("aio-max-nr", "65536\n");
    put("aio-nr", "50000\n");
    aio_limit_check(&r, dir);
    cr_expect_null(aio_limit_get_warning(&r));
    put("aio-nr", "60000\n");
    aio_limit_check(&r, dir);
    cr_assert_not_null(aio_limit_get_warning(&r));
    cr_expect_not_null(strstr(aio_limit_get_warning(&r), "use 60000 of the 65536"));
    put("aio-nr", "4\n");
    aio_limit_check(&r, dir);
    cr_expect_null(aio_limit_get_warning(&r));
    unlink("aio-nr");
    unlink("aio-max-nr");
    cr_expect_eq(rmdir(dir), 0);
}
