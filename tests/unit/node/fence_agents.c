/* What a node makes of its fence agents' metadata, with programs that print such. */
#include "node/quorum/fencing/agents.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"

struct site {
    uv_loop_t loop;
    char dir[64], program[96];
    struct fence_agents *agents;
    unsigned checked;
    uint32_t code;
    char why[300];
};

static void site_setup(struct site *s, const char *metadata)
{
    FILE *f;

    *s = (struct site){.dir = "/tmp/holdfast-agents-XXXXXX"};
    signal(SIGPIPE, SIG_IGN);
    cr_assert_not_null(mkdtemp(s->dir));
    snprintf(s->program, sizeof s->program, "%s/fence_x", s->dir);
    f = fopen(s->program, "w");
    cr_assert_not_null(f);
    /* Longer than what is kept of other answers. */
    fprintf(f,
            "#!/bin/sh\ngrep -qx action=metadata || exit 1\necho noise >&2\n"
            "head -c 60000 /dev/zero | tr '\\0' ' '\necho '%s'\n",
            metadata);
    fclose(f);
    cr_assert_eq(chmod(s->program, 0700), 0);
    cr_assert_eq(uv_loop_init(&s->loop), 0);
    s->agents = fence_agents_open(&s->loop);
}

static void site_teardown(struct site *s)
{
    fence_agents_close(s->agents);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    fence_agents_free(s->agents);
    cr_assert_eq(uv_loop_close(&s->loop), 0);
    unlink(s->program);
    cr_assert_eq(rmdir(s->dir), 0);
}

static void on_checked(uint32_t code, const char *why, void *data)
{
    struct site *s = data;

    s->checked++;
    s->code = code;
    snprintf(s->why, sizeof s->why, "%s", why != NULL ? why : "");
}

static uint32_t check(struct site *s, const char *agent)
{
    unsigned before = s->checked;

    fence_agents_check(s->agents, agent, on_checked, s);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    cr_assert_eq(s->checked, before + 1);
    return s->code;
}

Test(fence_agents, a_call_has_the_time_that_the_agent_says_unless_the_device_does)
{
    struct fence_value values[] = {{(char[]){"agent"}, NULL},
                                   {(char[]){"fencetimeout"}, (char[]){"1500"}}};
    struct fence_device d = {.name = (char[]){"d"}, .values = values, .value_count = 1};
    struct site s;

    site_setup(&s, "<parameter name=\"power_timeout\"><content default=\"60\"/></parameter>");
    values[0].value = s.program;
    cr_assert_eq(fence_agents_get_timeout_ms(s.agents, &d, "off", NULL, 0), 0, "it is being asked");
    uv_run(&s.loop, UV_RUN_DEFAULT);
    cr_assert_eq(fence_agents_get_timeout_ms(s.agents, &d, "off", NULL, 0), 65000);
    d.value_count = 2;
    cr_assert_eq(fence_agents_get_timeout_ms(s.agents, &d, "off", NULL, 0), 1500);
    site_teardown(&s);
}

Test(fence_agents, those_that_cannot_be_used_are_told_with_the_reason)
{
    struct site s;

    site_setup(&s, "<action name=\"on\" on_target=\"1\" automatic=\"1\"/>");
    cr_assert_eq(check(&s, "/nonexistent/fence_x"), ERROR_FILE_NOT_FOUND);
    cr_assert_eq(check(&s, s.program), ERROR_NOT_SUPPORTED);
    cr_assert_not_null(strstr(s.why, s.program), "%s", s.why);
    cr_assert_not_null(strstr(s.why, "on the node that is fenced"), "%s", s.why);
    site_teardown(&s);

    site_setup(&s, "no metadata");
    cr_assert_eq(check(&s, s.program), 0);
    site_teardown(&s);
}

Test(fence_agents, a_check_that_is_under_way_ends_with_the_daemon)
{
    struct site s;

    site_setup(&s, "");
    fence_agents_check(s.agents, s.program, on_checked, &s);
    fence_agents_close(s.agents);
    cr_assert_eq(s.checked, 1);
    cr_assert_eq(s.code, ERROR_CLUSTER_NODE_SHUTTING_DOWN);
    site_teardown(&s);
}
