/* The answers of a PostgreSQL copy to the HTTP checks of load balancers. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/array.h"
#include "resources/types/postgresql/clients/status_answers.h"

static struct arena arena;

static void tear_down(void)
{
    arena_release(&arena);
}

TestSuite(postgresql_status, .fini = tear_down);

static const struct served_status copies[] = {
    {.role = SERVES_AS_PRIMARY},
    {.role = SERVES_AS_STANDBY,
     .is_synchronous = true,
     .is_required = true,
     .streams = true,
     .lag_bytes = 1024,
     .lag_bytes_max = 1 << 20},
    {.role = SERVES_AS_STANDBY, .lag_bytes = 32 << 20},
    {.role = SERVES_NOTHING},
};

static long code_of(const char *line, struct served_status status)
{
    return strtol(status_answer(line, status, &arena) + strlen("HTTP/1.0 "), NULL, 10);
}

Test(postgresql_status, each_path_passes_for_its_copies)
{
    static const struct {
        const char *line;
        long codes[COUNT(copies)];
    } samples[] = {
        {"OPTIONS / HTTP/1.0\r\n", {200, 503, 503, 503}},
        {"GET /primary HTTP/1.1\r\nHost: db\r\n", {200, 503, 503, 503}},
        {"HEAD /master HTTP/1.0", {200, 503, 503, 503}},
        {"GET /replica/ HTTP/1.0", {503, 200, 200, 503}},
        {"GET /replica?lag=1024 HTTP/1.0", {503, 200, 503, 503}},
        {"GET /replica?lag=1023 HTTP/1.0", {503, 503, 503, 503}},
        {"GET /replica?a=b&lag=32MB HTTP/1.0", {503, 200, 200, 503}},
        {"GET /replica?lag=31.5%20MB HTTP/1.0", {503, 200, 503, 503}},
        {"GET /replica?lag=99999999999TB HTTP/1.0", {503, 200, 200, 503}},
        {"GET /read-only?lag=1kB HTTP/1.0", {200, 200, 503, 503}},
        {"GET /replica?replication_state=streaming HTTP/1.0", {503, 200, 503, 503}},
        {"GET /read-only?tag_site=east HTTP/1.0", {503, 503, 503, 503}},
        {"GET /read-only?tag_site= HTTP/1.0", {200, 200, 200, 503}},
        {"GET /primary?tag_site=east&lag=some HTTP/1.0", {200, 503, 503, 503}},
        {"GET /health?tag_site=east HTTP/1.0", {503, 503, 503, 503}},
        {"GET /health?lag=1&replication_state=streaming HTTP/1.0", {200, 200, 200, 503}},
        {"GET /liveness?lag=1&tag_site=east HTTP/1.0", {200, 200, 200, 200}},
        {"GET /readiness?tag_site=east HTTP/1.0", {200, 200, 503, 503}},
        {"GET /replica?lag=1GB&lag=1 HTTP/1.0", {503, 200, 200, 503}},
        {"GET /replica?lag=1+%6bB&replication_state= HTTP/1.0", {503, 200, 503, 503}},
        {"GET /replicas HTTP/1.0", {503, 200, 200, 503}},
        {"GET /healthz HTTP/1.0", {200, 200, 200, 503}},
        {"GET /standby-leader HTTP/1.0", {503, 503, 503, 503}},
        {"GET /read-only-sync HTTP/1.0", {200, 200, 503, 503}},
        {"GET /read-only-async HTTP/1.0", {503, 503, 503, 503}},
        {"GET /readiness HTTP/1.0", {200, 200, 503, 503}},
        {"GET /sync HTTP/1.0", {503, 200, 503, 503}},
        {"GET /async HTTP/1.0", {503, 503, 200, 503}},
        {"GET /health HTTP/1.0", {200, 200, 200, 503}},
        {"GET /liveness HTTP/1.0", {200, 200, 200, 200}},
    };

    for (size_t i = 0; i < COUNT(samples); i++)
        for (size_t k = 0; k < COUNT(copies); k++)
            cr_expect_eq(code_of(samples[i].line, copies[k]), samples[i].codes[k], "%s, copy %zu",
                         samples[i].line, k);
}

Test(postgresql_status, a_standby_that_the_quorum_can_spare_is_asynchronous_too)
{
    struct served_status spare = copies[1];

    spare.is_required = false;
    cr_expect_eq(code_of("GET /async HTTP/1.0", spare), 200);
    cr_expect_eq(code_of("GET /sync HTTP/1.0", spare), 200);
    cr_expect_eq(code_of("GET /quorum HTTP/1.0", spare), 200);
}

Test(postgresql_status, readiness_limits_the_lag_of_the_replay_or_of_the_stream)
{
    const struct served_status slow = {.role = SERVES_AS_STANDBY,
                                       .streams = true,
                                       .replayed = 1000,
                                       .position = 1900,
                                       .lag_bytes = 1000,
                                       .lag_bytes_max = 100};

    cr_expect_eq(code_of("GET /readiness HTTP/1.0", slow), 503);
    cr_expect_eq(code_of("GET /readiness?lag=1000 HTTP/1.0", slow), 200);
    cr_expect_eq(code_of("GET /readiness?mode=write HTTP/1.0", slow), 200);
    cr_expect_eq(code_of("GET /readiness?mode=write&lag=99 HTTP/1.0", slow), 503);
    cr_expect_eq(code_of("GET /replica?mode=write&lag=100 HTTP/1.0", slow), 503);
}

Test(postgresql_status, a_mistyped_check_never_passes)
{
    static const char *const lines[] = {"",
                                        "GET",
                                        "GET  HTTP/1.0",
                                        "GET /primry HTTP/1.0",
                                        "POST /switchover HTTP/1.0",
                                        "GET /replica?lag=1XB HTTP/1.0",
                                        "GET /replica?lag= HTTP/1.0",
                                        "\x16\x03\x01"};

    for (size_t i = 0; i < COUNT(lines); i++)
        for (size_t k = 0; k < COUNT(copies); k++)
            cr_expect_geq(code_of(lines[i], copies[k]), 400, "%s", lines[i]);
}

Test(postgresql_status, only_get_has_a_body)
{
    cr_expect_not_null(
        strstr(status_answer("GET / HTTP/1.0", copies[0], &arena), "\"role\": \"primary\""));
    cr_expect_null(strchr(status_answer("HEAD / HTTP/1.0", copies[0], &arena), '{'));
}
