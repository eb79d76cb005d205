/* The last known addresses of names. Each test has a process, and so a cache, of its own. */
#include "net/name_cache.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "net/resolve.h"
#include "tests/unit/net/name_server.h"

static void recall(void)
{
    static const char text[] = "127.0.0.2 a.test\n::1 a.test\nnonsense b.test\n";
    char dir[] = "/tmp/holdfast-names-XXXXXX", path[64];

    cr_assert_not_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/names", dir);
    cr_assert(file_replace(path, text, strlen(text), (struct file_options){0}));
    name_cache_load(dir, false);
    unlink(path);
    rmdir(dir);
}

TestSuite(name_cache, .init = recall);

static void await_first(const char *host, const char *expected)
{
    char first[64] = "?";

    for (int i = 0; i < 30000 && strcmp(first, expected) != 0; i++) {
        usleep(1000);
        name_cache_get_first_address(host, first, sizeof first);
    }
    cr_assert_str_eq(first, expected);
}

Test(name_cache, known_addresses_serve_until_the_name_server_answers)
{
    struct addrinfo *list;

    cr_assert_null(resolve("a.test", 7400, 60000, &list));
    cr_assert(list->ai_family == AF_INET && list->ai_next->ai_family == AF_INET6);
    freeaddrinfo(list);
    name_server_answer("127.0.0.3");
    await_first("a.test", "127.0.0.3");
}

Test(name_cache, a_deleted_name_loses_an_address_that_another_has_got)
{
    await_first("b.test", "");
    name_server_answer("127.0.0.2");
    name_cache_refresh("b.test");
    await_first("b.test", "127.0.0.2");
    name_server_answer(NULL);
    name_cache_refresh("a.test");
    await_first("a.test", "");
}
