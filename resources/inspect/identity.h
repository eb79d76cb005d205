/* The accounts of a service as this node's user database has them. Blocks while a directory server
 * does. For processes with one thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_IDENTITY_H
#define HOLDFAST_RESOURCES_INSPECT_IDENTITY_H

#include <sys/types.h>

#include "resources/inspect/description.h"
#include "resources/inspect/start_record.h"

struct identity {
    bool exists, is_privileged;
    uid_t uid;
    const gid_t *groups; /* The first is the primary group. */
    size_t group_count;
};

/* Describe an account of the record, on the owner. */
struct identity identity_describe(const struct record_account *recorded, struct arena *a,
                                  struct described_account *ret);
/* Describe what a standby has of the owner's account. */
struct identity identity_find(const struct described_account *owners, struct arena *a,
                              struct described_account *ret);
/* Change a copy of the owner's `o` into what this standby has of it. */
void identity_find_file_owner(struct described_owner *o);

/* Use the identity's rights for files until identity_leave(), if this process may. The user gains
 * no right to signal or trace the process. */
void identity_enter(const struct identity *who);
void identity_leave(const struct identity *who);

/* Get the name of a user or group, or else its number. The result stays valid. */
const char *identity_user_name(uid_t uid);
const char *identity_group_name(gid_t gid);
/* Likewise, but NULL for root, for a number without a name, and for one that systemd has lent. */
const char *identity_lasting_name(bool is_group, unsigned id);

#endif
