#include "resources/types/vm/held/handover.h"

#include <poll.h>

#include "base/clock.h"
#include "base/error.h"

enum {
    FIRST_PAUSE_MS = 5,
    PAUSE_MS_MAX = 200,
    /* A former owner that is up needs a fraction of a second, unless its libvirtd hangs. */
    FORMER_OWNER_MS = 15000,
    LIMIT_MS = 90000,
    MIGRATED_LIMIT_MS = FORMER_OWNER_MS + 2000,
};

/* Returns whether the start can go on. A definition that libvirt rejects fails only a boot. */
static bool try_to_fetch(struct guest *g, struct sync *s, enum held_claim how)
{
    if (!sync_open(s) || s->held.version == 0)
        return s->code == 0;
    if (how == HELD_FORCE_CLAIM && s->held.defined_on[0] != '\0' &&
        strcmp(s->held.defined_on, s->node) != 0)
        driver_log("starting without the edits that libvirt on %s may have: it does not answer",
                   s->held.defined_on);
    if (!sync_hand_in(s, true) || !sync_claim(s, how))
        return false;
    if (!sync_define(s))
        driver_log("%s", s->problem);
    guest_set_held(g, s->held.version, sync_definition(s));
    g->files = s->held.files;
    return true;
}

/* Returns the last attempt, which is closed. Its `code` is 0 after a success. */
static struct sync fetch(struct guest *g, uint32_t limit_ms)
{
    uint64_t began_ms = clock_boot_ms();

    driver_progress(limit_ms + CONNECTION_CALL_MS, "the guest's definition");
    for (int pause_ms = FIRST_PAUSE_MS;; pause_ms += pause_ms < PAUSE_MS_MAX ? FIRST_PAUSE_MS : 0) {
        uint64_t waited_ms = clock_boot_ms() - began_ms;
        struct sync s = guest_prepare_sync(g);
        bool is_done =
            try_to_fetch(g, &s, waited_ms < FORMER_OWNER_MS ? HELD_CLAIM : HELD_FORCE_CLAIM);

        sync_close(&s);
        if (is_done)
            s.code = 0;
        if (is_done || waited_ms >= limit_ms || (s.code != ERROR_BUSY && !s.awaits_cluster))
            return s;
        poll(NULL, 0, pause_ms);
    }
}

enum driver_outcome handover_fetch_definition(struct guest *g)
{
    char error[CONNECTION_ERROR_BYTES];

    if (g->is_from_file)
        return DRIVER_DONE;
    const struct sync s = fetch(g, LIMIT_MS);

    if (s.code != 0)
        return driver_fail(s.code, "%s", s.problem);
    if (g->held_version == 0)
        return g->domain != NULL ? DRIVER_DONE : guest_fail_undefined(g);
    if (!guest_look_up(g, error))
        return driver_fail(ERROR_SERVICE_NOT_ACTIVE, "%s; start or restart libvirtd", error);
    return DRIVER_DONE;
}

void handover_define_migrated_guest(struct guest *g)
{
    if (g->held_version == 0)
        return;
    const struct sync s = fetch(g, MIGRATED_LIMIT_MS);

    if (s.code != 0)
        driver_log("%s", s.problem);
}
