#include "node/calls/validate/root_warning.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"
#include "node/calls/validate/inspection.h"
#include "node/calls/validate/probe.h"
#include "node/host/config/config.h"

enum { POLL_MS = 1, PATIENCE_MS = 1000, RISKS_SHOWN_MAX = 3, HANGING_MAX = 8 };

struct examination {
    uv_timer_t timer;
    struct api *api;
    struct probe *probe;
    uint64_t until_ms;
    root_inputs_examined done;
    void *data;
};

static void on_timer_closed(uv_handle_t *timer)
{
    free(timer->data);
}

static void poll_examination(uv_timer_t *timer)
{
    struct examination *e = timer->data;
    bool is_done = probe_is_done(e->probe);

    if (!is_done && !e->api->closing && clock_boot_ms() < e->until_ms)
        return;
    e->done(is_done ? e->probe->inputs : NULL, e->data);
    probe_abandon(e->probe);
    probes_free_finished(&e->api->validator->probes, false);
    uv_close((uv_handle_t *)timer, on_timer_closed);
}

bool root_warning_start(struct api *a, struct root_inputs *inputs, root_inputs_examined done,
                        void *data)
{
    /* Otherwise each step of a large `apply` would wait for the same hanging file system, and leave
     * a thread behind, until none was left for `cluster validate`. */
    if (probes_count_hanging(a->validator->probes) >= HANGING_MAX) {
        root_inputs_free(inputs);
        return false;
    }
    struct probe *probe = probe_root_inputs(&a->validator->probes, inputs);

    if (probe == NULL)
        return false;
    struct examination *e = xmalloc(sizeof *e);

    *e = (struct examination){.api = a,
                              .probe = probe,
                              .until_ms = clock_boot_ms() + PATIENCE_MS,
                              .done = done,
                              .data = data};
    uv_timer_init(a->config.loop, &e->timer);
    e->timer.data = e;
    uv_timer_start(&e->timer, poll_examination, POLL_MS, POLL_MS);
    return true;
}

void root_warning_append(const struct api *a, const struct root_inputs *examined, unsigned step,
                         char **warning)
{
    unsigned shown = 0;

    for (const struct root_input *in = examined != NULL ? examined->first : NULL;
         in != NULL && shown < RISKS_SHOWN_MAX; in = in->next) {
        if (in->step != step || in->risk == NULL)
            continue;
        char *earlier = *warning;

        *warning = xasprintf("%s%son %s, %s", earlier != NULL ? earlier : "",
                             earlier != NULL ? ". Also, " : "", a->config.file->node, in->risk);
        free(earlier);
        shown++;
    }
}
