/* The driver of "IP Address". Three things keep the address from being on two machines:
 *
 * 1. The address is recorded before it is added, so the guardian removes it at lease expiry.
 * 2. The kernel keeps the address only for its Lifetime, which this driver renews. So it also goes
 *    when all of Holdfast is killed or frozen, though later than the lease expires.
 * 3. The next node asks the network, and waits until no other machine answers for the address. No
 *    dependent starts before ProbeTime has passed in silence; but see add_address_when_unused().
 *
 * Invariant: an address that is gone is neither renewed nor announced, because another node may
 * have it by now. A renewal would add it again, so each one follows a check of the interface. Only
 * restore_address() adds it again, under the conditions of a start, and address_resume(), after the
 * lease has proved that no other node has taken over. */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/driver/claim.h"
#include "resources/driver/daemon_call.h"
#include "resources/driver/standby_question.h"
#include "resources/guardian/cleanup/address.h"
#include "resources/guardian/cleanup/route.h"
#include "resources/os/privileges.h"
#include "resources/types/address/neighbours.h"
#include "resources/types/address/outage.h"
#include "resources/types/address/place.h"
#include "resources/types/address/reset.h"
#include "resources/types/address/routes.h"
#include "resources/types/address/udp_replies.h"

enum { RENEWALS_PER_LIFETIME = 3, FIRST_PAUSE_MS = 250, CONFLICT_PAUSE_MS = 50 };
enum { RESTORE_PERIOD_MS = 60000, RESTORE_PROBE_MS_MAX = 1000 };
enum { PROBES_AFTER_CONFLICT = 3, SILENCE_MS = 2500, HANDOVER_PROBE_MS = 24 };
enum { ANSWER_MS = 500, ASK_AGAIN_MS = 1000 };
enum { TOPIC_CONFLICT, TOPIC_REMOVED, TOPIC_AMBIGUOUS, TOPIC_CARRIER };
/* A driver can show only four notices at a time, so two rare ones share a slot. */
enum { TOPIC_ROUTES = TOPIC_AMBIGUOUS };

/* Each driver process serves one resource, so static variables hold that resource's state. */
static struct hold hold;
static char address_text[INET6_ADDRSTRLEN], interface_name[IF_NAMESIZE];
static struct neighbours neighbours = {.fd = -1, .hold = &hold};
static int changes = -1; /* Socket that reports changes of network interfaces. */
static unsigned announced;
static uint64_t renew_ms, announce_ms; /* When the next renewal and announcement are due. */
static uint64_t expiry_ms;   /* The kernel keeps the address at least until then; 0: unknown. */
static unsigned probes_left; /* Unanswered probes still needed to clear a conflict. */
static struct outage outage;
static uint64_t link_due_ms; /* When the link outage fails the resource; UINT64_MAX: never. */

static enum driver_outcome fail_with_errno(const char *what, int error)
{
    return driver_fail(error_from_errno(error), "cannot %s %s on %s: %s%s", what, address_text,
                       interface_name, strerror(error),
                       error == EPERM ? "; holdfastd must run as root" : "");
}

/* --------------------------------------------------------------- maintaining */

static bool has_link(const struct interface *interface)
{
    return interface->up && interface->carrier;
}

static enum driver_outcome fail_interface_gone(enum driver_outcome outcome)
{
    return driver_set_answer(outcome, ERROR_NETWORK_NOT_AVAILABLE, "interface %s is gone",
                             interface_name);
}

/* If the interface no longer exists, fail with `outcome`. */
static enum driver_outcome read_interface(enum driver_outcome outcome, struct interface *ret)
{
    int error = interface_get(hold.address.interface, ret);

    if (error == ENODEV)
        return fail_interface_gone(outcome);
    return error == 0 ? DRIVER_DONE : fail_with_errno("check the link for", error);
}

static enum driver_outcome fail_link_down(enum driver_outcome outcome,
                                          const struct interface *interface)
{
    return driver_set_answer(outcome, ERROR_NETWORK_NOT_AVAILABLE, "interface %s %s",
                             interface_name,
                             interface->up ? "has no carrier: check its cable and its switch"
                                           : "is down: bring it up (ip link set)");
}

/* A start does not wait for the link to come up: another node may have a working one. */
static enum driver_outcome check_link_for_start(void)
{
    struct interface interface;
    enum driver_outcome outcome = read_interface(DRIVER_NOT_HERE, &interface);

    if (outcome != DRIVER_DONE || has_link(&interface))
        return outcome;
    return fail_link_down(DRIVER_NOT_HERE, &interface);
}

static bool has_announcements_left(const struct driver *d)
{
    return neighbours.fd >= 0 && outage.began_ms == 0 &&
           announced < driver_number(d, "Announcements");
}

static void restart_announcements(void)
{
    announced = 0;
    announce_ms = 0;
}

/* Return whether packets arrive again after a silence. A switch port that forwards nothing keeps
 * its link up, so this is the only sign that gratuitous ARPs were lost meanwhile. */
static bool traffic_has_resumed(const struct interface *interface)
{
    static uint64_t packets, received_ms, resumed_ms;
    static bool is_silent;
    uint64_t now_ms = clock_boot_ms();
    bool has_received = interface->packets > packets;

    if (has_received && is_silent)
        resumed_ms = now_ms;
    if (has_received || received_ms == 0)
        received_ms = now_ms;
    is_silent = now_ms - received_ms >= SILENCE_MS;
    packets = interface->packets;
    /* Report resumed traffic for a while: a stray packet may precede the port's recovery. */
    return has_received && resumed_ms != 0 && now_ms - resumed_ms < UINT64_C(2) * SILENCE_MS;
}

static void announce_address_if_due(const struct driver *d, const struct interface *interface)
{
    if (memcmp(neighbours.mac, interface->mac, ETH_ALEN) != 0)
        restart_announcements();
    memcpy(neighbours.mac, interface->mac, ETH_ALEN);
    /* When traffic resumes, send only one gratuitous ARP: on an idle network this is frequent. */
    if (traffic_has_resumed(interface) && neighbours.fd >= 0 && announced > 0)
        neighbours_announce(&neighbours);
    if (!has_announcements_left(d) || clock_boot_ms() < announce_ms)
        return;
    neighbours_announce(&neighbours);
    announce_ms = clock_boot_ms() + ((uint64_t)FIRST_PAUSE_MS << announced++);
}

/* Ask the daemon whether the cluster moves the group as soon as another node is better. A failure
 * would then only remove an address that will work again with its link. */
static bool cluster_watches_link(struct driver *d)
{
    return !type_has(d->type, d->properties, "LinkTimeout") &&
           value_is_true(daemon_query("resource.get", "name", d->resource, ANSWER_MS, &d->call),
                         "waits_for_link");
}

/* Take the result of interface_get(), and fail once the link has been down for LinkTimeout. The
 * monitor process logs notices; driver_log() could block on a disk until the address expires. */
static enum driver_outcome track_link_state(struct driver *d, int error, struct interface *found)
{
    uint64_t now_ms = clock_boot_ms(), began_ms = outage.began_ms;

    if (error == ENODEV) /* Treat a deleted interface as down: ifup may recreate it. */
        *found = (struct interface){0};
    else if (error != 0)
        return fail_with_errno("check the link for", error);
    uint64_t left_ms =
        outage_track_link_state(&outage, !has_link(found), now_ms, driver_number(d, "LinkTimeout"));
    /* In maintenance mode, do not fail the resource: its IP address would then expire. */
    link_due_ms = has_link(found) || driver_in_maintenance() ? UINT64_MAX : now_ms + left_ms;
    if (link_due_ms <= now_ms && error == 0 && cluster_watches_link(d))
        link_due_ms = now_ms + ASK_AGAIN_MS;
    if (link_due_ms <= now_ms)
        return error == ENODEV ? fail_interface_gone(DRIVER_FAILED)
                               : fail_link_down(DRIVER_FAILED, found);
    if (!has_link(found)) {
        driver_report_notice(TOPIC_CARRIER, NOTICE_WARNING, "interface %s %s", interface_name,
                             found->up ? "has no carrier" : "is down");
        return DRIVER_DONE;
    }
    if (began_ms != 0) /* The link is back, perhaps to a restarted or different switch. */
        restart_announcements();
    driver_drop_notice(TOPIC_CARRIER);
    return DRIVER_DONE;
}

/* ifdown deletes a VLAN, bond or bridge, and ifup recreates it under another index. Point the
 * cleanup record at the new interface, without adding the lost IP address again. hold.path keeps
 * the interface name for later driver processes. */
static enum driver_outcome follow_recreated_interface(const struct driver *d)
{
    const struct hold former = hold;
    struct interface interface;

    if (interface_get(hold.address.interface, &interface) != ENODEV)
        return DRIVER_DONE;
    uint32_t index = if_nametoindex(hold.path);
    if (index == 0 || interface_get(index, &interface) != 0)
        return DRIVER_DONE;
    hold.address.interface = index;
    if (!holds_add(d->holds, &hold))
        return fail_with_errno("write the cleanup record for", errno);
    holds_drop_one_record(d->holds, &former);
    if (neighbours.fd < 0)
        return DRIVER_DONE;
    close(neighbours.fd);
    memcpy(neighbours.mac, interface.mac, ETH_ALEN);
    return neighbours_open(&neighbours) ? DRIVER_DONE : fail_with_errno("announce", errno);
}

static bool conflict_detection_is_on(const struct driver *d)
{
    return neighbours.fd >= 0 && driver_number(d, "ProbeTime") != 0;
}

/* A duplicate IP address does not fail the resource: no other node could start it either. */
static void report_duplicate_address(struct driver *d)
{
    uint8_t mac[ETH_ALEN];

    if (!conflict_detection_is_on(d) || !neighbours_receive_conflict(&neighbours, mac))
        return;
    probes_left = PROBES_AFTER_CONFLICT + 1;
    driver_report_notice(TOPIC_CONFLICT, NOTICE_WARNING,
                         "duplicate IP address: the host with MAC address %s also has %s, and "
                         "clients may reach it instead: remove the address there",
                         neighbours_format_mac(mac, &d->call), address_text);
}

static void schedule_renewal(const struct driver *d)
{
    uint32_t lifetime_ms = driver_number(d, "Lifetime") * 1000;

    renew_ms = clock_boot_ms() + lifetime_ms / RENEWALS_PER_LIFETIME;
    expiry_ms = clock_boot_ms() + lifetime_ms - FIRST_PAUSE_MS;
}

static int renew_address(struct driver *d, const struct assigned_list *list)
{
    static bool shares_route;
    uint32_t lifetime_s = driver_number(d, "Lifetime");
    bool with_route = address_needs_subnet_route(list, &hold);

    schedule_renewal(d);
    /* The IPv6 addresses of a subnet share one route, which gets the lifetime of each renewal.
     * Leave that route alone if the node's own address ever used it: that address may return. */
    shares_route |= hold.address.family == AF_INET6 && !with_route;
    int error = interface_add_or_renew_address(&hold, lifetime_s, with_route && !shares_route);
    return error == 0 && with_route && shares_route
               ? interface_add_or_renew_route(&hold, lifetime_s)
               : error;
}

/* Removing the first address of an IPv4 subnet must not take the others along. */
static int enable_promote_secondaries(void)
{
    return hold.address.family == AF_INET ? interface_promote_secondaries(hold.address.interface)
                                          : 0;
}

/* TCP connections survive the re-adding: the address is missing only between two system calls. */
static int readd_address(struct driver *d, const struct assigned_list *list)
{
    int error = enable_promote_secondaries();

    if (error != 0)
        return error;
    routes_on_address_added(false);
    return hold_address_remove(&hold) ? renew_address(d, list) : errno;
}

static enum driver_outcome fail_address_gone(const char *why)
{
    return driver_fail(ERROR_RESOURCE_FAILED, "%s is gone from %s: %s", address_text,
                       interface_name, why);
}

/* Returns how often the address has been removed in the current RESTORE_PERIOD_MS. */
static unsigned count_address_removal(void)
{
    static uint64_t period_end_ms;
    static unsigned count;

    if (clock_boot_ms() >= period_end_ms) {
        period_end_ms = clock_boot_ms() + RESTORE_PERIOD_MS;
        count = 0;
    }
    return ++count;
}

/* Add the address again after another program, such as a network manager, has removed it. An
 * interface that is set down loses its IPv6 addresses, too. */
static enum driver_outcome restore_address(struct driver *d)
{
    uint32_t probe_ms = MIN(driver_number(d, "ProbeTime"), RESTORE_PROBE_MS_MAX);
    struct interface interface;
    struct assigned_list list;
    uint8_t mac[ETH_ALEN];
    int error = 0;

    if (clock_boot_ms() >= expiry_ms)
        return fail_address_gone(
            "the IP address was removed, or expired because Holdfast stalled for "
            "longer than its Lifetime");
    if (driver_in_maintenance() || driver_number(d, "RestoreLimit") == 0)
        return fail_address_gone("another program has removed the address");
    if (outage.began_ms != 0) { /* Without a link, no probe could detect a duplicate. */
        schedule_renewal(d);
        return DRIVER_DONE;
    }
    if (count_address_removal() > driver_number(d, "RestoreLimit"))
        return fail_address_gone(
            "another program keeps removing the address; check the network manager");
    poll(NULL, 0, CONFLICT_PAUSE_MS); /* Let a looping `ip address flush` finish first. */
    if (conflict_detection_is_on(d))
        error = neighbours_probe(&neighbours, probe_ms, mac);
    if (error == EADDRINUSE)
        return fail_address_gone(
            arena_printf(&d->call, "the host with MAC address %s now uses the IP address",
                         neighbours_format_mac(mac, &d->call)));
    int read_error = interface_get(hold.address.interface, &interface);
    if (track_link_state(d, read_error, &interface) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (!has_link(&interface) || error == ENETDOWN) /* Retry when the link comes back. */
        return DRIVER_DONE;
    if (holds_lease_expiry_ms(d->holds) != 0)
        return fail_address_gone("the lease has expired");
    if (error == 0)
        error = interfaces_list_addresses(hold.address.family, &d->call, &list);
    if (error != 0 || (error = enable_promote_secondaries()) != 0 ||
        (error = renew_address(d, &list)) != 0)
        return fail_with_errno("restore", error);
    routes_on_address_added(false);
    restart_announcements();
    driver_report_notice(TOPIC_REMOVED, NOTICE_INFO,
                         "another program removed %s from %s, and Holdfast put it back",
                         address_text, interface_name);
    return DRIVER_DONE;
}

static enum driver_outcome ensure_address_assigned(struct driver *d)
{
    struct assigned_list list;
    int error = interfaces_list_addresses(hold.address.family, &d->call, &list);

    if (error != 0)
        return fail_with_errno("look for", error);
    if (find_resource_ip(&list, &hold) == NULL)
        return restore_address(d);
    if (address_must_be_readded(&list, &hold))
        error = readd_address(d, &list);
    else if (clock_boot_ms() >= renew_ms)
        error = renew_address(d, &list);
    return error == 0 || error == ENODEV ? DRIVER_DONE : fail_with_errno("renew", error);
}

/* Check interface and address, renew and announce if due, and schedule the next wake-up. */
static enum driver_outcome maintain_address(struct driver *d)
{
    struct interface interface = {0};
    enum driver_outcome outcome;

    interfaces_discard_events(changes);
    int error = interface_get(hold.address.interface, &interface);
    if (error == ENODEV) {
        if ((outcome = follow_recreated_interface(d)) != DRIVER_DONE)
            return outcome;
        error = interface_get(hold.address.interface, &interface);
    }
    if ((outcome = track_link_state(d, error, &interface)) != DRIVER_DONE ||
        (outcome = ensure_address_assigned(d)) != DRIVER_DONE)
        return outcome;
    routes_maintain(d, has_link(&interface));
    report_duplicate_address(d);
    announce_address_if_due(d, &interface);
    uint64_t next_ms = MIN(has_announcements_left(d) ? announce_ms : link_due_ms, renew_ms);
    uint64_t now_ms = clock_boot_ms();
    driver_schedule_wakeup(next_ms > now_ms ? (uint32_t)(next_ms - now_ms) : 0);
    return DRIVER_DONE;
}

/* Begin to maintain the address. A renewal must not wait for a disk, so lock the pages in use, as
 * far as that is permitted. */
static enum driver_outcome begin_maintaining_address(struct driver *d)
{
    mlockall(MCL_CURRENT | MCL_ONFAULT);
    return maintain_address(d);
}

/* ------------------------------------------------------------------ starting */

/* Set up what online() and find() both need. `hold` must already name the IP address. */
static enum driver_outcome claim_and_watch_address(enum driver_outcome if_unusable, struct arena *a)
{
    struct interface interface;
    enum driver_outcome outcome;

    /* Use real-time priority if permitted: neither the renewal of the address's lifetime nor the
     * ARP probes of a start, during which no client is served, may wait for the CPU. */
    sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
    inet_ntop(hold.address.family, hold.address.bytes, address_text, sizeof address_text);
    if_indextoname(hold.address.interface, interface_name);
    const char *zone =
        address_is_link_local(&hold) ? arena_printf(a, "%%%u", hold.address.interface) : "";
    if (!claim_try_lock(arena_printf(a, "address %s%s", address_text, zone)))
        return errno != EWOULDBLOCK
                   ? fail_with_errno("claim", errno)
                   : driver_fail(ERROR_CLUSTER_IPADDR_IN_USE,
                                 "another resource has %s on this node: give each its own Address",
                                 address_text);
    if ((changes = interfaces_watch(hold.address.family)) < 0)
        return fail_with_errno("watch", errno);
    driver_watch_fd(changes);
    if ((outcome = read_interface(if_unusable, &interface)) != DRIVER_DONE)
        return outcome;
    memcpy(neighbours.mac, interface.mac, ETH_ALEN);
    if (interface.has_neighbours && !neighbours_open(&neighbours))
        return fail_with_errno("announce", errno);
    return DRIVER_DONE;
}

static enum driver_outcome wait_until_address_unused(struct driver *d)
{
    uint32_t probe_ms = driver_number(d, "ProbeTime");
    uint32_t timeout_ms = driver_number(d, "ConflictTimeout");
    uint64_t end_ms = clock_boot_ms() + timeout_ms;
    const char *other = NULL;
    uint8_t mac[ETH_ALEN];
    int error;

    if (!conflict_detection_is_on(d))
        return DRIVER_DONE;
    driver_progress(probe_ms, "the duplicate address check of %s", address_text);
    while ((error = neighbours_probe(&neighbours, probe_ms, mac)) == EADDRINUSE) {
        bool is_first = other == NULL;

        other = neighbours_format_mac(mac, &d->call);
        if (clock_boot_ms() >= end_ms)
            return driver_fail(ERROR_CLUSTER_IPADDR_IN_USE,
                               "the host with MAC address %s already has %s: choose another "
                               "address, or remove it from that host if it is not needed there",
                               other, address_text);
        if (is_first) {
            driver_progress(timeout_ms + probe_ms, "%s to release %s", other, address_text);
            driver_log("MAC address %s has %s: waiting for that host to release the address", other,
                       address_text);
        }
        poll(NULL, 0, CONFLICT_PAUSE_MS);
    }
    return error == 0 ? DRIVER_DONE : fail_with_errno("check for duplicates of", error);
}

static enum driver_outcome record_and_add_address(struct driver *d, bool *ret_found)
{
    struct assigned_list list;
    int error = interfaces_list_addresses(hold.address.family, &d->call, &list);

    if (error != 0)
        return fail_with_errno("look for", error);
    if ((error = enable_promote_secondaries()) != 0)
        return fail_with_errno("set promote_secondaries for", error);
    if (!holds_add(d->holds, &hold))
        return fail_with_errno("write the cleanup record for", errno);
    const struct assigned *found = find_resource_ip(&list, &hold);
    if (found != NULL && found->tentative) /* Re-add a tentative IP: renewing won't fix it. */
        hold_address_remove(&hold);
    if ((error = renew_address(d, &list)) != 0) {
        if (error == EPERM) /* Drop the record, or the guardian would retry the removal forever. */
            holds_drop(d->holds, HOLD_ADDRESS);
        return fail_with_errno("add", error);
    }
    if (driver_text(d, "Interface")[0] == '\0' && link_local_interface_is_ambiguous(&list, &hold))
        driver_report_notice(TOPIC_AMBIGUOUS, NOTICE_WARNING,
                             "the link-local address %s matches several interfaces, and was put on "
                             "%s: set Interface",
                             address_text, interface_name);
    routes_on_address_added(found != NULL);
    *ret_found = found != NULL;
    return DRIVER_DONE;
}

/* In a move or failover, clients wait during the duplicate check, and the cluster had the address
 * until just now. So add the address after a first, short series of probes, which a former owner's
 * kernel answers in time on any LAN. The start still lasts all of ProbeTime, and a slower answer
 * removes the address again. Any other start must not announce a slow host's address. */
static enum driver_outcome add_address_when_unused(struct driver *d, bool *ret_found)
{
    enum driver_outcome outcome;
    uint8_t mac[ETH_ALEN];

    if (d->last_run != 0 && conflict_detection_is_on(d) &&
        !type_has(d->type, d->properties, "ProbeTime") &&
        neighbours_probe(&neighbours, HANDOVER_PROBE_MS, mac) == 0) {
        if ((outcome = record_and_add_address(d, ret_found)) != DRIVER_DONE ||
            (outcome = maintain_address(d)) != DRIVER_DONE)
            return outcome;
        if (neighbours_probe(&neighbours, driver_number(d, "ProbeTime") - HANDOVER_PROBE_MS, mac) ==
            0)
            return DRIVER_DONE;
        if (!hold_address_remove(&hold))
            return fail_with_errno("remove", errno);
        restart_announcements();
    }
    outcome = wait_until_address_unused(d);
    return outcome == DRIVER_DONE ? record_and_add_address(d, ret_found) : outcome;
}

static enum driver_outcome check_may_add_addresses(struct driver *d)
{
    return driver_refuse_unprivileged(
        privileges_describe_missing(CAP_NET_ADMIN, "add an IP address", &d->call));
}

static enum driver_outcome check_may_announce(struct driver *d)
{
    struct interface interface;

    if (interface_get(hold.address.interface, &interface) != 0 || !interface.has_neighbours)
        return DRIVER_DONE;
    return driver_refuse_unprivileged(
        privileges_describe_missing(CAP_NET_RAW, "announce an IP address", &d->call));
}

static enum driver_outcome address_online(struct driver *d)
{
    enum driver_outcome outcome = DRIVER_DONE;
    bool found = false;

    if (!holds_find(d->holds, HOLD_ADDRESS, &hold)) {
        outcome = choose_interface_for_address(d, &hold);
        if (!address_is_link_local(&hold)) /* A link-local IP is tied to the interface id. */
            if_indextoname(hold.address.interface, hold.path);
    }
    if (outcome == DRIVER_DONE)
        outcome = check_may_add_addresses(d);
    if (outcome == DRIVER_DONE)
        outcome = check_may_announce(d);
    if (outcome == DRIVER_DONE)
        outcome = claim_and_watch_address(DRIVER_NOT_HERE, &d->call);
    if (outcome == DRIVER_DONE)
        outcome = check_link_for_start();
    if (outcome == DRIVER_DONE)
        outcome = routes_check_gateways(d, &hold);
    if (outcome == DRIVER_DONE && !routes_start_watching(d, &hold, TOPIC_ROUTES))
        outcome = fail_with_errno("watch the routes of", errno);
    if (outcome == DRIVER_DONE)
        outcome = add_address_when_unused(d, &found);
    if (outcome == DRIVER_DONE)
        outcome = begin_maintaining_address(d);
    if (outcome != DRIVER_DONE)
        return outcome;
    driver_report_suspendable(SUSPEND_BY_DEFAULT, NULL);
    return driver_set_answer(DRIVER_DONE, 0, "%s%s/%u on %s", found ? "taken over: " : "",
                             address_text, hold.address.prefix_len, interface_name);
}

/* Take over from a former driver process, which may not have sent all gratuitous ARPs. */
static enum driver_outcome adopt_existing_address(struct driver *d, bool was_suspended)
{
    bool found;

    if (!holds_find(d->holds, HOLD_ADDRESS, &hold))
        return driver_fail(ERROR_RESOURCE_FAILED,
                           "the cleanup record of the IP address is missing");
    probes_left = PROBES_AFTER_CONFLICT; /* Clear any old duplicate-IP warning by probing. */
    memcpy(interface_name, hold.path, sizeof interface_name - 1);
    enum driver_outcome outcome = follow_recreated_interface(d);
    if (outcome == DRIVER_DONE)
        outcome = claim_and_watch_address(DRIVER_FAILED, &d->call);
    if (outcome == DRIVER_DONE && !routes_start_watching(d, &hold, TOPIC_ROUTES))
        outcome = fail_with_errno("watch the routes of", errno);
    if (outcome == DRIVER_DONE && was_suspended)
        outcome = record_and_add_address(d, &found);
    return outcome == DRIVER_DONE ? begin_maintaining_address(d) : outcome;
}

static enum driver_outcome address_find(struct driver *d)
{
    return adopt_existing_address(d, false);
}

static enum driver_outcome address_resume(struct driver *d)
{
    return adopt_existing_address(d, true);
}

static enum driver_outcome address_check(struct driver *d, bool thorough)
{
    routes_refresh_peers(d, thorough);
    enum driver_outcome outcome = maintain_address(d);

    if (outcome != DRIVER_DONE || !conflict_detection_is_on(d))
        return outcome;
    if (probes_left > 0 && --probes_left == 0) {
        driver_drop_notice(TOPIC_CONFLICT);
        restart_announcements(); /* Neighbours may have cached the other machine's MAC. */
        driver_schedule_wakeup(0);
    }
    if (thorough || probes_left > 0)
        neighbours_send_probe(&neighbours);
    return DRIVER_DONE;
}

static enum driver_outcome address_could_start(struct driver *d)
{
    enum driver_outcome outcome = check_may_add_addresses(d);

    if (outcome != DRIVER_DONE || driver_provider_may_create(d, NULL))
        return outcome;
    if ((outcome = choose_interface_for_address(d, &hold)) != DRIVER_DONE)
        return outcome;
    if_indextoname(hold.address.interface, interface_name);
    outcome = check_link_for_start();
    if (outcome == DRIVER_DONE)
        outcome = check_may_announce(d);
    return outcome == DRIVER_DONE ? routes_check_gateways(d, &hold) : outcome;
}

/* Only an operator's check looks at Unbound, which may not be meant to serve this address. */
static enum driver_outcome check_start_and_udp_replies(struct driver *d)
{
    enum driver_outcome outcome = address_could_start(d);

    if (outcome != DRIVER_DONE || !start_check_is_thorough(d->question) ||
        value_is_true(d->question, "periodic") || hold.kind != HOLD_ADDRESS ||
        !unbound_replies_from_node_address(hold.address.family, &d->call))
        return outcome;
    return driver_fail(ERROR_INVALID_STATE,
                       STANDBY_CAVEAT "Unbound listens on all addresses, so it would answer UDP "
                                      "queries to %s from the node's own address, and clients "
                                      "would drop the replies: set `interface-automatic: yes`",
                       driver_text(d, "Address"));
}

static enum driver_outcome address_offline(struct driver *d)
{
    if (holds_find(d->holds, HOLD_ADDRESS, &hold))
        reset_connections(d, &hold);
    if (holds_find(d->holds, HOLD_ADDRESS, &hold) && !hold_address_remove(&hold))
        return fail_with_errno("remove", errno);
    if (holds_find(d->holds, HOLD_ADDRESS, NULL))
        hold_routes_remove_file(&hold);
    holds_drop(d->holds, HOLD_ADDRESS);
    return DRIVER_DONE;
}

static enum driver_outcome address_probe(struct driver *d, enum presence *ret)
{
    enum driver_outcome outcome = choose_interface_for_address(d, &hold);
    struct assigned_list list;
    int error = interfaces_list_addresses(hold.address.family, &d->call, &list);

    if (error != 0)
        return fail_with_errno("look for", error);
    *ret = address_is_on_any_interface(&list, &hold) ? PRESENCE_RUNNING : PRESENCE_STOPPED;
    if (*ret == PRESENCE_STOPPED && value_is_true(d->question, "released"))
        address_write_released_marker(d, &hold); /* Another cluster manager may move the IP here. */
    return outcome == DRIVER_DONE ? address_could_start(d) : outcome;
}

/* choose_interface_for_address() refuses the machine's own address. */
static enum driver_outcome remove_unmanaged_address(struct driver *d)
{
    if (choose_interface_for_address(d, &hold) != DRIVER_DONE)
        return DRIVER_STAYS_ONLINE;
    if (!hold_address_remove(&hold))
        return fail_with_errno("remove", errno);
    return driver_set_answer(DRIVER_DONE, 0, "%s", "");
}

static enum driver_outcome make_ip_and_route_permanent(struct driver *d)
{
    struct assigned_list list;

    if (!holds_find(d->holds, HOLD_ADDRESS, &hold))
        return DRIVER_DONE;
    int error = interfaces_list_addresses(hold.address.family, &d->call, &list);
    if (error == 0)
        error = address_write_released_marker(d, &hold);
    if (error == 0 && find_resource_ip(&list, &hold) != NULL)
        error = interface_add_or_renew_address(&hold, UINT32_MAX,
                                               address_needs_subnet_route(&list, &hold));
    return error == 0 ? DRIVER_DONE
                      : driver_fail(error_from_errno(error), "cannot make %s permanent: %s",
                                    driver_text(d, "Address"), strerror(error));
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = address_online,
        .find = address_find,
        .resume = address_resume,
        .offline = address_offline,
        .check = address_check,
        .wake = maintain_address,
        .could_start = check_start_and_udp_replies,
        .probe = address_probe,
        .stop_unmanaged = remove_unmanaged_address,
        .release = make_ip_and_route_permanent,
    };

    return driver_main(argc, argv, &ops);
}
