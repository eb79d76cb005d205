/* The daemon's side of process.h. */
#include <stdlib.h>

#include "base/memory.h"
#include "node/calls/tunnel/process.h"
#include "resources/os/subprocess.h"

struct starting {
    struct bytes order;
    char output[2 * TUNNEL_ERROR_BYTES];
    size_t output_len;
    tunnel_opened done;
    void *data;
};

static void on_tunnel_output(bool, const char *text, size_t len, void *data)
{
    struct starting *s = data;

    for (size_t i = 0; i < len && s->output_len < sizeof s->output - 1; i++)
        s->output[s->output_len++] = (char)(text[i] >= ' ' && text[i] < 0x7f ? text[i] : '?');
}

static void on_tunnel_started(int end, void *data)
{
    struct starting *s = data;
    const char *failure = s->output_len > 0 ? s->output : "the tunnel's process has failed";

    s->done(end == 0 ? NULL : failure, s->data);
    explicit_bzero(s->order.data, s->order.len);
    bytes_release(&s->order);
    free(s);
}

void tunnel_process_start(uv_loop_t *loop, const struct tunnel_order *order, int fd,
                          tunnel_opened done, void *data)
{
    struct starting *s = xcalloc(1, sizeof *s);
    const struct subprocess_plan plan = {.args =
                                             (char *[]){"/proc/self/exe", "--" TUNNEL_OPTION, NULL},
                                         .input = &s->order,
                                         .passed_fd = fd,
                                         .timeout_ms = 3 * TUNNEL_OPEN_MS,
                                         .printed = on_tunnel_output,
                                         .done = on_tunnel_started,
                                         .data = s};
    struct subprocess *process;

    s->done = done;
    s->data = data;
    bytes_append(&s->order, order, sizeof *order);
    (void)subprocess_start(loop, &plan, &process); /* on_tunnel_started() reports a failure. */
}
