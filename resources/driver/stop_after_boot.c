#include "resources/driver/stop_after_boot.h"

#include <stdio.h>
#include <string.h>

#include "resources/driver/confinement.h"

enum { WHY_BYTES = 200 };

static start_note_stop stop_of_type; /* Each process serves one note. */

static void call_stop(void *result, void *data)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *why = stop_of_type(data, &a);

    snprintf(result, WHY_BYTES, "%s", why != NULL ? why : "");
}

static const char *stop_in_confinement(const struct stale_note *stale, struct arena *a)
{
    char why[WHY_BYTES] = "";
    struct stale_note copy = *stale;
    struct guarded_calls calls = {0};
    const struct confinement c = {.flags = CONFINE_TO_HOST | CONFINE_HIDE_CLUSTER,
                                  .dir = stale->dir,
                                  .own_mount = "",
                                  .work = call_stop,
                                  .data = &copy,
                                  .result = why,
                                  .result_bytes = sizeof why};
    int error = confinement_run(&c, &calls);

    if (error != 0)
        return arena_printf(a, "this node cannot isolate its stop command: %s", strerror(error));
    if (why[0] == '\0')
        return NULL;
    return calls.has_refused_host
               ? arena_printf(a, "%s, and needs another host, which it may not reach", why)
               : arena_strdup(a, why);
}

int stop_after_boot_main(const char *stale_path, start_note_stop stop)
{
    stop_of_type = stop;
    return start_note_stop_main(stale_path, stop_in_confinement);
}
