/* A target with SCSI persistent reservations. */
#include "tests/sim/shared_disk.h"

#include <inttypes.h>
#include <string.h>

enum { PATHS = 2, SESSIONS = (MACHINES_MAX + 1) * PATHS };

static struct target {
    uint64_t keys[SESSIONS];
    unsigned type, holder; /* The holder is a session. */
    uint64_t writes;
    struct disk_user last; /* Of the last write. */
} targets[SHARED_DISKS];

void shared_disks_init(void)
{
    memset(targets, 0, sizeof targets);
}

static enum disk_result preempt(struct target *t, unsigned session, const struct disk_command *c)
{
    bool found = false;

    if (t->type != 0 && t->keys[t->holder] == c->other) {
        t->holder = session;
        t->type = c->type;
    }
    for (unsigned i = 0; i < SESSIONS; i++) {
        found |= t->keys[i] == c->other;
        if (t->keys[i] == c->other && i != session)
            t->keys[i] = 0;
    }
    return found ? DISK_OK : DISK_CONFLICT;
}

/* The commands that name the session's own key. */
static enum disk_result change(struct target *t, unsigned session, const struct disk_command *c)
{
    if (t->keys[session] != c->key)
        return DISK_CONFLICT;
    switch (c->action) {
    case DISK_REPLACE_KEY:
        t->keys[session] = c->other;
        break;
    case DISK_CLEAR:
        memset(t->keys, 0, sizeof t->keys);
        break;
    case DISK_RESERVE:
        if (t->type != 0 && (t->holder != session || t->type != c->type))
            return DISK_CONFLICT;
        t->type = c->type;
        t->holder = session;
        break;
    default:
        return preempt(t, session, c);
    }
    if (t->keys[t->holder] == 0)
        t->type = 0;
    return DISK_OK;
}

enum disk_result shared_disk_send(const struct disk_user *u, unsigned path,
                                  const struct disk_command *command)
{
    struct target *t = &targets[u->disk];
    unsigned first = u->machine->id * PATHS;

    switch (command->action) {
    case DISK_READ_HOLDER:
        *command->holder = (struct disk_holder){t->type, t->type != 0 ? t->keys[t->holder] : 0};
        return DISK_OK;
    case DISK_READ_KEYS:
        for (unsigned i = 0; i < SESSIONS; i++)
            if (t->keys[i] != 0)
                disk_keys_add(command->keys, t->keys[i]);
        return DISK_OK;
    case DISK_REGISTER:
        t->keys[first] = t->keys[first + (u->disk == DISK_TWO_PATHS)] = command->other;
        return DISK_OK;
    default:
        return change(t, first + path, command);
    }
}

void shared_disk_read(struct disk_user *u)
{
    u->cached = targets[u->disk].writes;
}

bool shared_disk_write(struct disk_user *u)
{
    struct target *t = &targets[u->disk];
    unsigned session = u->machine->id * PATHS;

    if (t->type == DISK_TYPE_EXCLUSIVE ? t->holder != session
                                       : t->type != 0 && t->keys[session] == 0) {
        trace(1, "disk d%u refuses a write of %s", u->disk, u->machine->name);
        return false;
    }
    if (u->cached != t->writes)
        fail("disk d%u is damaged: %s writes from a cache that lacks %" PRIu64 " writes of %s",
             u->disk, u->machine->name, t->writes - u->cached, t->last.machine->name);
    else if (u->token < t->last.token)
        fail("disk d%u is damaged: %s writes after its successor %s", u->disk, u->machine->name,
             t->last.machine->name);
    u->cached = ++t->writes;
    t->last = *u;
    return true;
}
