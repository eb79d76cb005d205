#include "node/quorum/membership/follower_progress.h"

void follower_progress_record(struct follower_progress *f, uint32_t id, uint64_t index,
                              uint64_t committed, uint64_t now_ms)
{
    struct follower *place = &f->all[0];

    for (unsigned i = 0; i < SERVERS_MAX && place->id != id; i++)
        if (f->all[i].id == id || f->all[i].heard_ms < place->heard_ms)
            place = &f->all[i];
    bool writes = place->id != id || index > place->index || index >= committed;
    *place = (struct follower){id, now_ms, writes ? now_ms : place->wrote_ms, index};
}

struct follower follower_progress_get(const struct follower_progress *f, uint32_t id)
{
    for (unsigned i = 0; i < SERVERS_MAX; i++)
        if (f->all[i].id == id)
            return f->all[i];
    return (struct follower){0};
}
