/* The types that are installed on a machine (node/services/installed_types.h). The type Dummy
 * comes and goes. Without the feature `typed`, nodes say nothing of their types. */
#include "node/services/installed_types.h"

#include <stdlib.h>

#include "base/memory.h"
#include "tests/sim/redirect.h"
#include "tests/sim/runs.h"
#include "tests/sim/shared_disk.h"

enum { LOOK_EVERY_MS = 3000 };

struct installed {
    uv_timer_t timer;
    struct type_set set;
    void (*looked)(void *data);
    void *data;
};

static void on_look(uv_timer_t *timer)
{
    static const char *const plain[] = {"Dummy", "Other"};
    static const char *const with_guests[] = {"Dummy", SERVICE_TYPE, GUEST_TYPE};
    static const char *const with_disks[] = {"Dummy", SERVICE_TYPE, DISK_TYPE, GUEST_TYPE};
    const char *const *names = sim.profile.guests != 0 ? with_guests : plain;
    struct installed *i = timer->data;
    unsigned first = sim.current->machine->lacks_type ? 1 : 0;
    unsigned count = (sim.profile.guests != 0 ? 3 : 2) - first;

    if (sim.profile.disks != 0) {
        names = with_disks;
        count = 4 - first;
    }
    i->set =
        (struct type_set){.digest = type_names_digest(&(struct name_list){names + first, count}),
                          .names = names + first,
                          .count = count};
    i->looked(i->data);
}

struct installed *installed_types_open(uv_loop_t *loop, void (*looked)(void *data), void *data)
{
    struct installed *i = xcalloc(1, sizeof *i);

    i->looked = looked;
    i->data = data;
    if (sim.profile.typed == 0)
        return i;
    uv_timer_init(loop, &i->timer);
    i->timer.data = i;
    uv_timer_start(&i->timer, on_look, 0, LOOK_EVERY_MS);
    return i;
}

void installed_types_close(struct installed *i)
{
    if (sim.profile.typed != 0)
        uv_close((uv_handle_t *)&i->timer, NULL);
}

void installed_types_free(struct installed *i)
{
    free(i);
}

const struct type_set *installed_types(const struct installed *i)
{
    return i->set.count > 0 ? &i->set : NULL;
}

/* Clients of the simulation do not go through the API, which alone asks for the following. */

uint64_t installed_types_request_scan(struct installed *i)
{
    (void)i;
    return 0;
}

uint64_t installed_types_scan_count(const struct installed *i)
{
    (void)i;
    return 0;
}

void installed_types_fetch_metadata(struct installed *i, const char *name, driver_answer done,
                                    void *data)
{
    (void)i;
    (void)name;
    done(NULL, "there are no families here", data);
}
