#include "resources/os/reservations/reservation.h"

#include <inttypes.h>

#include "base/format/shell_quote.h"
#include "resources/os/reservations/transport.h"

/* Limit of attempts to reserve the disk. Only another node or a changing path causes a retry. */
enum { ROUNDS_MAX = 8 };

static bool is_foreign_key(uint64_t other, uint64_t key)
{
    return other == 0 || disk_key_tag(other) != disk_key_tag(key);
}

static const char *node_name(const struct disk *d)
{
    return d->node != NULL ? d->node : "NODE";
}

static enum disk_result refuse_foreign_key(struct disk *d, const char *verb, uint64_t other)
{
    if (disk_key_tag(other) == DISK_TAG_WITNESS)
        return disk_fail(d, DISK_FOREIGN,
                         "%s is the witness disk of a cluster. Use another disk, or run `holdfast "
                         "cluster witness --remove` in that cluster",
                         d->path);
    return disk_fail(d, DISK_FOREIGN,
                     "%s is %s by another group, cluster or program (key 0x%016" PRIx64
                     "). If nothing else uses the disk any more, run "
                     "`holdfast disk release %s --node %s --force`",
                     d->path, verb, other, shell_path(d->path).text, shell_word(node_name(d)).text);
}

/* Read the reservation holder; fail if it is a foreign key or a later owner than `key`. */
static enum disk_result read_preemptible_holder(struct disk *d, uint64_t key,
                                                struct disk_holder *holder)
{
    enum disk_result result = disk_read_reservation(d, holder);

    if (result != DISK_OK || holder->type == 0)
        return result;
    if (is_foreign_key(holder->key, key))
        return refuse_foreign_key(d, "reserved", holder->key);
    if (holder->key > key)
        return disk_fail(d, DISK_SUPERSEDED,
                         "%s is reserved by a later owner of the group (token %" PRIu64
                         "; this node has %" PRIu64
                         "). If the cluster was restored from a backup, run "
                         "`holdfast disk release %s --node %s`",
                         d->path, disk_key_fencing_token(holder->key), disk_key_fencing_token(key),
                         shell_path(d->path).text, shell_word(node_name(d)).text);
    return DISK_OK;
}

static enum disk_result check_may_reserve(struct disk *d, uint64_t key, struct disk_holder *holder)
{
    struct disk_keys keys;

    if (key == 0)
        return disk_fail(d, DISK_INVALID,
                         "the fencing token does not fit into a reservation key for %s. Set "
                         "DiskFencing=wait",
                         d->path);
    enum disk_result result = read_preemptible_holder(d, key, holder);
    if (result != DISK_OK || disk_type(d) != DISK_TYPE_REGISTRANTS)
        return result;
    /* Our reservation would let a foreign registered key write, and we must not remove it. */
    result = disk_read_keys(d, &keys);
    for (unsigned i = 0; result == DISK_OK && i < keys.count; i++) {
        if (is_foreign_key(keys.keys[i], key) && d->multipath)
            return refuse_foreign_key(d, "registered", keys.keys[i]);
        d->is_exclusive |= is_foreign_key(keys.keys[i], key);
    }
    return result;
}

enum disk_result disk_check_may_reserve(struct disk *d, uint64_t key)
{
    struct disk_holder holder;

    return check_may_reserve(d, key, &holder);
}

/* Preempting the holder is not enough: a path that was down when its node changed keys still has
 * the older key, and can write under "registrants only". Higher keys belong to a successor. */
static enum disk_result preempt_former_owner_keys(struct disk *d, uint64_t key, uint64_t spared)
{
    struct disk_keys keys;
    enum disk_result result = disk_read_keys(d, &keys);

    for (unsigned i = 0; result == DISK_OK && i < keys.count; i++)
        if (!is_foreign_key(keys.keys[i], key) && keys.keys[i] < key && keys.keys[i] != spared)
            result = disk_preempt(d, key, keys.keys[i]);
    return result;
}

/* Test that this node's current session is registered, without registering it. Reading our key as
 * the holder is no proof: that registration may belong to a session that is gone. */
static enum disk_result verify_session_is_registered(struct disk *d, struct disk_holder holder)
{
    return d->multipath ? disk_replace_key(d, holder.key, holder.key)
                        : disk_reserve_again(d, holder);
}

/* Verify a new reservation, and remove older keys. DISK_CONFLICT: the disk is not held yet. */
static enum disk_result confirm_reservation(struct disk *d, uint64_t key, struct disk_holder holder)
{
    /* A target may ignore a change of reservation type. "Write exclusive" works on one path. */
    bool is_safe =
        holder.type == disk_type(d) || (holder.type == DISK_TYPE_EXCLUSIVE && !d->multipath);

    if (holder.key != key || !is_safe)
        return DISK_CONFLICT;
    enum disk_result result = verify_session_is_registered(d, holder);
    return result == DISK_OK ? preempt_former_owner_keys(d, key, 0) : result;
}

/* Register `key`, and try once to get the reservation. `holder` is read again at the end. */
static enum disk_result register_and_acquire(struct disk *d, uint64_t key,
                                             struct disk_holder *holder)
{
    enum disk_result result = disk_register(d, key);

    if (result == DISK_OK)
        result = read_preemptible_holder(d, key, holder);
    /* Remove old keys before the change to "registrants only", which would let them write. */
    if (result == DISK_OK && holder->type == DISK_TYPE_EXCLUSIVE && disk_type(d) != holder->type)
        result = preempt_former_owner_keys(d, key, holder->key);
    if (result != DISK_OK)
        return result;
    /* Preempting our own key would remove the registrations of our other paths. */
    if (holder->key == key && d->multipath && holder->type == DISK_TYPE_REGISTRANTS)
        return DISK_OK;
    result = holder->type == 0 || holder->key == key ? disk_reserve(d, key) : DISK_CONFLICT;
    if (result == DISK_CONFLICT && holder->type != 0)
        result =
            holder->key == key ? disk_preempt_own_key(d, key) : disk_preempt(d, key, holder->key);
    return result == DISK_OK || result == DISK_CONFLICT ? read_preemptible_holder(d, key, holder)
                                                        : result;
}

/* A key that is registered twice shows that a hypervisor has several paths to the disk. */
static bool has_several_paths(struct disk *d)
{
    struct disk_keys keys;

    return d->multipath || disk_read_keys(d, &keys) != DISK_OK || keys.has_repeats;
}

/* LIO has one flag "registered" for each initiator name. Removing the key of an old session clears
 * it, so that a path is registered and yet cannot write. Only a new registration sets the flag. */
static enum disk_result reregister_lio_paths(struct disk *d, uint64_t key,
                                             struct disk_holder *holder)
{
    if (holder->type != DISK_TYPE_REGISTRANTS || !disk_is_lio_target(d) || !has_several_paths(d))
        return DISK_OK;
    enum disk_result result = disk_preempt_own_key(d, key);
    if (result == DISK_OK)
        result = read_preemptible_holder(d, key, holder);
    return result == DISK_OK ? confirm_reservation(d, key, *holder) : result;
}

/* Unregister this node's key, preserving `d->error`. Call only if another key holds the disk. */
static void withdraw_registration(const struct disk *d, uint64_t key)
{
    struct disk copy = *d;

    disk_unregister(&copy, key);
}

enum disk_result disk_take(struct disk *d, uint64_t key, uint64_t *ret_former)
{
    struct disk_holder holder = {0};
    enum disk_result result = check_may_reserve(d, key, &holder);
    uint64_t former = holder.key;

    if (result != DISK_OK)
        return result;
    result = holder.type == disk_type(d) ? confirm_reservation(d, key, holder) : DISK_CONFLICT;
    for (unsigned round = 0; result == DISK_CONFLICT && round < ROUNDS_MAX; round++) {
        /* If a later owner of the group has caused the conflict, do not register again. */
        result = holder.key == key ? read_preemptible_holder(d, key, &holder) : DISK_OK;
        if (result == DISK_OK)
            result = register_and_acquire(d, key, &holder);
        if (result == DISK_OK)
            result = confirm_reservation(d, key, holder);
        if (result == DISK_OK)
            result = reregister_lio_paths(d, key, &holder);
    }
    if (result == DISK_SUPERSEDED || result == DISK_FOREIGN)
        withdraw_registration(d, key);
    if (result == DISK_CONFLICT)
        return disk_fail(
            d, result,
            "%s did not keep this node's reservation in %d attempts. Check that no other "
            "program reserves the disk, and that each node has its own initiator name",
            d->path, ROUNDS_MAX);
    if (result == DISK_OK && ret_former != NULL)
        *ret_former = former;
    return result;
}

static enum disk_result check_holder(struct disk *d, uint64_t key, struct disk_holder *holder)
{
    enum disk_result result = read_preemptible_holder(d, key, holder);

    if (result != DISK_OK)
        return result;
    if (holder->type == 0 || holder->key != key)
        return disk_fail(d, DISK_CONFLICT,
                         "%s has lost this node's reservation: the target has restarted, or the "
                         "reservation was cleared. The next start takes the disk again",
                         d->path);
    if (holder->type != DISK_TYPE_REGISTRANTS)
        return DISK_OK;
    /* Ignore a conflict here: a former owner may have just unregistered its own key. */
    result = preempt_former_owner_keys(d, key, 0);
    return result == DISK_CONFLICT ? DISK_OK : result;
}

enum disk_result disk_check_reservation(struct disk *d, uint64_t key)
{
    struct disk_holder holder;

    return check_holder(d, key, &holder);
}

/* Test whether this node may write although RESERVE was refused: a hypervisor may have sent RESERVE
 * over a registered path other than the holder's. The Linux target (LIO) accepts the test write
 * from any initiator, so there a key must also be registered on several paths. */
static bool may_write_by_other_path(struct disk *d, struct disk_holder holder)
{
    return !d->multipath && holder.type == DISK_TYPE_REGISTRANTS &&
           (!disk_is_lio_target(d) || has_several_paths(d)) && disk_probe_write(d, true) == DISK_OK;
}

enum disk_result disk_verify_registration(struct disk *d, uint64_t key)
{
    struct disk_holder holder;
    enum disk_result result = check_holder(d, key, &holder);

    if (result != DISK_OK)
        return result;
    result = verify_session_is_registered(d, holder);
    if (result != DISK_CONFLICT)
        return result;
    if (may_write_by_other_path(d, holder))
        return DISK_OK;
    return disk_fail(
        d, result,
        "%s no longer accepts this node's reservation%s, as after a reconnect to a target "
        "that forgets sessions. The next start takes the disk again",
        d->path, d->multipath ? " on every path" : "");
}

static enum disk_result check_holder_unchanged(struct disk *d, uint64_t expected,
                                               struct disk_holder *holder)
{
    enum disk_result result = disk_read_reservation(d, holder);

    return result == DISK_OK && holder->key != expected ? DISK_CONFLICT : result;
}

/* Clear all keys. Reserve a free disk first, so that no node can take it without removing `key`. */
static enum disk_result reserve_and_clear_keys(struct disk *d, uint64_t key,
                                               struct disk_holder holder)
{
    enum disk_result result = holder.type == 0 ? disk_reserve(d, key) : DISK_OK;

    return result == DISK_OK ? disk_clear_all_keys(d, key) : result;
}

/* CLEAR needs a registration, so register the holder's key, or else the lowest key. A node that
 * takes the disk removes that key, so a delayed CLEAR cannot remove the new owner's reservation. */
static enum disk_result clear_reservation(struct disk *d, struct disk_holder holder,
                                          const struct disk_keys *keys)
{
    uint64_t borrowed = holder.key != 0 ? holder.key : disk_key(disk_key_tag(keys->keys[0]), 1);
    enum disk_result result = disk_replace_key(d, 0, borrowed);
    bool had_key = result == DISK_CONFLICT;

    if (result == DISK_OK || had_key)
        result = check_holder_unchanged(d, holder.key, &holder);
    if (result == DISK_OK) {
        result = reserve_and_clear_keys(d, borrowed, holder);
        for (unsigned i = 0; had_key && result == DISK_CONFLICT && i < keys->count; i++)
            result = reserve_and_clear_keys(d, keys->keys[i], holder);
    }
    if (result == DISK_CONFLICT && !had_key)
        withdraw_registration(d, borrowed);
    return result;
}

enum disk_result disk_release(struct disk *d, uint64_t holder)
{
    struct disk_holder found;
    struct disk_keys keys;
    enum disk_result result = disk_read_keys(d, &keys);

    if (result != DISK_OK || keys.count == 0)
        return result;
    result = check_holder_unchanged(d, holder, &found);
    if (result == DISK_OK)
        result = clear_reservation(d, found, &keys);
    if (result != DISK_CONFLICT)
        return result;
    return disk_fail(d, result,
                     "%s was not released, because a node has reserved it meanwhile. Find out what "
                     "uses the disk",
                     d->path);
}
