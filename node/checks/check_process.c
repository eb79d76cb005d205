#include "node/checks/check_process.h"

#include <stdlib.h>
#include <utlist.h>

#include "base/memory.h"
#include "node/checks/standby_state.h"
#include "node/host/config/config.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/os/subprocess.h"

struct check_process {
    struct standby *standby;
    struct check_program program;
    struct subprocess *child;
    struct bytes input, output;
    void *data;
    struct check_process *prev, *next;
};

static void on_child_exit(int end, void *data)
{
    struct check_process *p = data;

    DL_DELETE(p->standby->processes, p);
    bytes_append(&p->output, "", 1);
    p->program.done(end == 0, (char *)p->output.data, p->output.len - 1, p->data);
    bytes_release(&p->input);
    bytes_release(&p->output);
    free(p);
}

struct check_process *check_process_start(struct standby *s, struct check_program program,
                                          struct message *input, void *data)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const char *driver = program.driver != nullptr ? driver_program(program.driver, &a) : nullptr;
    char *args[] = {arena_strdup(&a, driver != nullptr ? driver : s->config.file->monitor),
                    arena_strdup(&a, program.verb), nullptr};
    struct check_process *p = xmalloc(sizeof *p);
    const struct subprocess_plan plan = {.args = args,
                                         .input = &p->input,
                                         .timeout_ms = program.limit_ms,
                                         .output = &p->output,
                                         .output_bytes_max = program.output_bytes_max,
                                         .done = on_child_exit,
                                         .data = p};

    *p = (struct check_process){s, program, .input = message_take_bytes(input), .data = data};
    DL_APPEND(s->processes, p);
    subprocess_start(s->config.loop, &plan, &p->child);
    return p;
}

void check_process_kill(struct check_process *p)
{
    subprocess_kill(p->child);
}

void check_process_kill_all(struct standby *s)
{
    for (struct check_process *p = s->processes; p != nullptr; p = p->next)
        check_process_kill(p);
}
