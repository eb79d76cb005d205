/* The driver of "IP Address". Three things keep the address from being on two machines:
 *
 * 1. The hold is taken before the address is added, so the guardian removes it when the lease ends.
 * 2. The kernel keeps the address only for its Lifetime, which this driver renews. So it also goes
 *    when all of Holdfast is killed or frozen, though later than the lease ends.
 * 3. The next node asks the network, and waits until no other machine answers for the address.
 *
 * Invariant: an address that is gone is neither renewed nor announced, because another node may
 * have it by now. A renewal would add it again, so each one follows a look at the interface. */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/driver/claim.h"
#include "resources/run/hold_address.h"
#include "resources/types/address/neighbours.h"
#include "resources/types/address/place.h"

enum { RENEWALS_PER_LIFETIME = 3, FIRST_PAUSE_MS = 250, CONFLICT_PAUSE_MS = 50 };

/* A process is the driver of one resource, so these are the state of the process. */
static struct hold hold;
static char address_text[INET6_ADDRSTRLEN], interface_name[IF_NAMESIZE];
static struct neighbours neighbours = {.fd = -1, .hold = &hold};
static int changes = -1; /* See interfaces_watch(). */
static unsigned announced;
static uint64_t renew_ms, announce_ms; /* When the next one is due. */

static enum driver_outcome cannot(const char *what, int error)
{
    return driver_fail(error_from_errno(error), "cannot %s %s on %s: %s%s", what, address_text,
                       interface_name, strerror(error),
                       error == EPERM ? "; holdfastd must run as root" : "");
}

/* ------------------------------------------------------------------- keeping */

/* Check that the interface works. If it does not, say so with `outcome`. */
static enum driver_outcome check_interface(enum driver_outcome outcome, struct interface *ret)
{
    int error = interface_get(hold.address.interface, ret);

    if (error != 0 && error != ENODEV)
        return cannot("look at", error);
    if (error == 0 && ret->up && ret->carrier)
        return DRIVER_DONE;
    return driver_say(outcome, ERROR_NETWORK_NOT_AVAILABLE, "interface %s %s", interface_name,
                      error != 0 ? "is gone"
                      : ret->up  ? "has no carrier: check its cable and its switch"
                                 : "is down: bring it up (ip link set)");
}

static void announce(struct driver *d)
{
    if (announced < driver_number(d, "Announcements")) {
        neighbours_announce(&neighbours);
        announce_ms = clock_boot_ms() + ((uint64_t)FIRST_PAUSE_MS << announced++);
    } else {
        close(neighbours.fd);
        neighbours.fd = -1;
    }
}

static int renew(struct driver *d, const struct assigned_list *list)
{
    uint32_t lifetime_s = driver_number(d, "Lifetime");

    renew_ms = clock_boot_ms() + lifetime_s * 1000 / RENEWALS_PER_LIFETIME;
    return interface_put_address(&hold, lifetime_s, !place_has_route(list, &hold));
}

/* Check interface and address, renew and announce if that is due, and plan the next time. */
static enum driver_outcome keep(struct driver *d)
{
    struct interface interface;
    struct assigned_list list;
    enum driver_outcome outcome;
    int error;

    interfaces_drain(changes);
    if ((outcome = check_interface(DRIVER_FAILED, &interface)) != DRIVER_DONE)
        return outcome;
    if ((error = interfaces_list_addresses(hold.address.family, &d->call, &list)) != 0)
        return cannot("look for", error);
    if (place_find(&list, &hold) == NULL)
        return driver_fail(ERROR_RESOURCE_FAILED, "%s is gone from %s: %s", address_text,
                           interface_name,
                           renew_ms != 0 && clock_boot_ms() < renew_ms + FIRST_PAUSE_MS
                               ? "another program has removed it"
                               : "it was removed, or Holdfast stood still for its Lifetime");
    if (clock_boot_ms() >= renew_ms && (error = renew(d, &list)) != 0)
        return cannot("renew", error);
    memcpy(neighbours.mac, interface.mac, ETH_ALEN);
    if (neighbours.fd >= 0 && clock_boot_ms() >= announce_ms)
        announce(d);
    uint64_t next_ms = neighbours.fd >= 0 && announce_ms < renew_ms ? announce_ms : renew_ms;
    uint64_t now_ms = clock_boot_ms();
    driver_wake_in(next_ms > now_ms ? (uint32_t)(next_ms - now_ms) : 0);
    return DRIVER_DONE;
}

/* Begin to keep the address. A renewal must wait neither for the processor nor for a disk, so take
 * real-time priority and lock the pages in use, as far as that is permitted. */
static enum driver_outcome begin_keeping(struct driver *d)
{
    sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
    mlockall(MCL_CURRENT | MCL_ONFAULT);
    return keep(d);
}

/* ------------------------------------------------------------------ starting */

/* Do what online() and find() both need, once `hold` is known. */
static enum driver_outcome prepare(enum driver_outcome if_unusable, struct arena *a)
{
    struct interface interface;
    enum driver_outcome outcome;

    inet_ntop(hold.address.family, hold.address.bytes, address_text, sizeof address_text);
    if_indextoname(hold.address.interface, interface_name);
    if (!claim_take(arena_printf(a, "address %s", address_text)))
        return errno != EWOULDBLOCK
                   ? cannot("claim", errno)
                   : driver_fail(ERROR_CLUSTER_IPADDR_IN_USE,
                                 "another resource has %s on this node: give each its own Address",
                                 address_text);
    if ((changes = interfaces_watch(hold.address.family)) < 0)
        return cannot("watch", errno);
    driver_watch(changes);
    if ((outcome = check_interface(if_unusable, &interface)) != DRIVER_DONE)
        return outcome;
    memcpy(neighbours.mac, interface.mac, ETH_ALEN);
    if (interface.has_neighbours && !neighbours_open(&neighbours))
        return cannot("announce", errno);
    return DRIVER_DONE;
}

static enum driver_outcome wait_until_free(struct driver *d)
{
    uint32_t probe_ms = driver_number(d, "ProbeTime");
    uint32_t timeout_ms = driver_number(d, "ConflictTimeout");
    uint64_t end_ms = clock_boot_ms() + timeout_ms;
    const char *other = NULL;
    uint8_t mac[ETH_ALEN];
    int error;

    if (neighbours.fd < 0 || probe_ms == 0)
        return DRIVER_DONE;
    driver_progress(probe_ms, "answers for %s", address_text);
    while ((error = neighbours_probe(&neighbours, probe_ms, mac)) == EADDRINUSE) {
        bool is_first = other == NULL;

        other = arena_printf(&d->call, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2],
                             mac[3], mac[4], mac[5]);
        if (clock_boot_ms() >= end_ms)
            return driver_fail(ERROR_CLUSTER_IPADDR_IN_USE,
                               "the machine with the hardware address %s has %s: choose another "
                               "address, or remove it there if that machine does not need it",
                               other, address_text);
        if (is_first) {
            driver_progress(timeout_ms + probe_ms, "%s to give %s up", other, address_text);
            driver_log("%s has %s: waiting for it to give the address up", other, address_text);
        }
        poll(NULL, 0, CONFLICT_PAUSE_MS);
    }
    return error == 0 ? DRIVER_DONE : cannot("ask for", error);
}

/* Take the hold, and add the address or take it over. */
static enum driver_outcome add(struct driver *d, bool *ret_found)
{
    struct assigned_list list;
    int error = interfaces_list_addresses(hold.address.family, &d->call, &list);

    if (error != 0)
        return cannot("look for", error);
    /* Removing the first address of an IPv4 subnet would take the others along. */
    if (hold.address.family == AF_INET && !place_has_primary(&list, &hold) &&
        (error = interface_promote_secondaries(hold.address.interface)) != 0)
        return cannot("set promote_secondaries for", error);
    if (!holds_take(d->holds, &hold))
        return cannot("note the hold on", errno);
    const struct assigned *found = place_find(&list, &hold);
    if (found != NULL && found->tentative) /* A renewal would not make it usable. */
        hold_address_end(&hold);
    if ((error = renew(d, &list)) != 0) {
        if (error == EPERM) /* The guardian would try for ever to remove the address. */
            holds_drop(d->holds, HOLD_ADDRESS);
        return cannot("add", error);
    }
    *ret_found = found != NULL;
    return DRIVER_DONE;
}

static enum driver_outcome address_online(struct driver *d)
{
    enum driver_outcome outcome = DRIVER_DONE;
    bool found = false;

    if (!holds_find(d->holds, HOLD_ADDRESS, &hold))
        outcome = place_choose(d, &hold);
    if (outcome == DRIVER_DONE)
        outcome = prepare(DRIVER_NOT_HERE, &d->call);
    if (outcome == DRIVER_DONE)
        outcome = wait_until_free(d);
    if (outcome == DRIVER_DONE)
        outcome = add(d, &found);
    if (outcome == DRIVER_DONE)
        outcome = begin_keeping(d);
    if (outcome != DRIVER_DONE)
        return outcome;
    return driver_say(DRIVER_DONE, 0, "%s%s/%u on %s", found ? "taken over: " : "", address_text,
                      hold.address.prefix_len, interface_name);
}

/* The announcements begin anew: the former driver may not have sent them all. */
static enum driver_outcome address_find(struct driver *d)
{
    if (!holds_find(d->holds, HOLD_ADDRESS, &hold))
        return driver_fail(ERROR_RESOURCE_FAILED, "the hold on its address is gone");
    enum driver_outcome outcome = prepare(DRIVER_FAILED, &d->call);
    return outcome == DRIVER_DONE ? begin_keeping(d) : outcome;
}

static enum driver_outcome address_check(struct driver *d, bool thorough)
{
    (void)thorough;
    return keep(d);
}

static enum driver_outcome address_offline(struct driver *d)
{
    if (holds_find(d->holds, HOLD_ADDRESS, &hold) && !hold_address_end(&hold))
        return cannot("remove", errno);
    holds_drop(d->holds, HOLD_ADDRESS);
    return DRIVER_DONE;
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = address_online,
        .find = address_find,
        .offline = address_offline,
        .check = address_check,
        .wake = keep,
    };

    return driver_main(argc, argv, &ops);
}
