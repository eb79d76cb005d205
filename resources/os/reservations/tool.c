#include "resources/os/reservations/tool.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/spawn.h"

enum { OUTPUT_BYTES_MAX = 4 << 20, LINE_BYTES = 200 };

/* A daemon's PATH may lack /usr/sbin and /sbin. */
static const char *extend_path(void *arena)
{
    const char *path = getenv("PATH");

    setenv("PATH", arena_printf(arena, "%s:/usr/sbin:/sbin", path != NULL ? path : "/usr/bin:/bin"),
           1);
    return NULL;
}

struct tool_output tool_capture(const char *const *argv, unsigned limit_ms, struct arena *a)
{
    const struct spawn_plan plan = {
        .argv = argv,
        .prepare = extend_path,
        .data = a,
        .output = SPAWN_PIPE,
        .errors = SPAWN_TO_OUTPUT,
        .closes_others = true,
        .output_bytes_max = OUTPUT_BYTES_MAX,
        /* Or the tool could register an old disk key after the next start. */
        .parent_death_signal = SIGKILL,
        .limit_ms = limit_ms,
        .excuses_cpu_wait = true,
        .give_up_ms = SPAWN_DYING_MS};
    struct tool_output r = {TOOL_NO_ANSWER, "timed out"};
    struct spawn s;

    if (spawn_start(&s, &plan) != 0)
        return (struct tool_output){TOOL_NO_ANSWER, strerror(s.error)};
    spawn_wait(&s, SPAWN_FOREVER);
    if (!s.timed_out)
        r = (struct tool_output){s.status, arena_strdup(a, spawn_output(&s))};
    spawn_release(&s);
    return r;
}

const char *tool_output_line(struct tool_output r, struct arena *a)
{
    char *line = arena_alloc(a, strlen(r.output) + 1);
    size_t len = 0;

    for (const char *at = r.output; *at != '\0'; at++) {
        if (*at > ' ' && *at <= '~')
            line[len++] = *at;
        else if (len > 0 && line[len - 1] != ' ')
            line[len++] = ' ';
    }
    if (len > 0 && line[len - 1] == ' ')
        line[--len] = '\0';
    return len == 0 ? "no output" : line + (len > LINE_BYTES ? len - LINE_BYTES : 0);
}
