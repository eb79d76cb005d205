/* Tracks, in the monitor process, whether this node mounts storage that other nodes may write. */
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "resources/guardian/cleanup/mount_table.h"
#include "resources/guardian/private.h"

/* Rate limit: where containers come and go, the mount table is long and changes all the time. */
enum { POLL_MS = 1000 };

static bool mounts_have_changed(struct guardians_watch *w)
{
    if (w->mounts >= 0)
        return poll(&(struct pollfd){.fd = w->mounts, .events = POLLPRI}, 1, 0) != 0;
    w->mounts = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    return true;
}

void guardians_poll_mounts(struct guardians *gs, bool now)
{
    struct guardians_watch *w = &gs->watch;
    bool before = w->shares_storage;
    struct arena a = {0};

    if (!now && uv_now(gs->loop) < w->mounts_ms + POLL_MS)
        return;
    w->mounts_ms = uv_now(gs->loop);
    if (!mounts_have_changed(w))
        return;
    w->shares_storage = mount_table_find_shared_storage(getpid(), &a) != NULL;
    arena_release(&a);
    for (struct guardian *g = gs->first; g != NULL && w->shares_storage != before; g = g->next)
        if (!g->ended && g->events->suspension != NULL)
            g->events->suspension(SUSPENSION_RATED, "", g->data);
}

bool guardians_see_shared_storage(const struct guardians *gs)
{
    return gs->watch.shares_storage;
}
