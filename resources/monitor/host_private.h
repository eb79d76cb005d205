/* Private to host.c (the table, orders, reports, the loop), host_control.c and lease_expiry.c
 * (decides what may run, and stops it). */
#ifndef HOLDFAST_RESOURCES_HOST_PRIVATE_H
#define HOLDFAST_RESOURCES_HOST_PRIVATE_H

#include <uthash.h>

#include "net/rpc/rpc.h"
#include "resources/driver/handler/resource_clock.h"
#include "resources/monitor/check_timer.h"
#include "resources/monitor/host.h"
#include "resources/monitor/lease.h"
#include "resources/monitor/self_fencing.h"
#include "resources/monitor/suspension.h"
#include "resources/monitor/unit.h"

struct entry {
    uint64_t id;
    struct unit *unit;
    bool guarded; /* Self-fencing knows of this resource. */
    /* For suspension.c, while the resource is live. */
    struct live_group *group;
    struct entry *prev, *next;
    uint64_t incarnation; /* In which the run began. */
    UT_hash_handle hh;
};

struct host {
    uv_loop_t *loop;
    char *dir, *node, *cgroup_prefix;
    struct unit_env env;
    struct check_timers check_timers;
    struct guardians *guardians;
    struct sampling_turns sampling_turns;
    char exposed[400]; /* Why services may outlive Holdfast, and the remedy; "" if they cannot. */
    struct lease *lease;
    struct rpc_server *server;
    struct rpc_conn *daemon; /* The connection that this monitor obeys; NULL: none. */
    uv_signal_t terminate;
    struct mark_writer *marks; /* NULL: this monitor holds no watchdog. */
    struct self_fencing fencing;
    struct suspension suspension;
    char refusal[256]; /* Text of the last refusal of self-fencing. */
    struct entry *entries;
    bool after_crash; /* As in host_config, until the first lease. */
    bool shutting_down;
    bool finished;
};

/* Callback may_start() of struct unit_env. */
bool host_may_start(const struct life *life, struct unit_refusal *ret, void *data);
/* Callback hold_watchdog() of struct unit_env. */
[[nodiscard]] uint32_t host_hold_watchdog(uint32_t budget_ms, uint32_t *ret_flags, char *message,
                                          size_t size, void *data);
/* Try the watchdog, on the daemon's order. Answers `r`. */
void host_try_watchdog(struct host *h, struct rpc_request *r);
/* Pass the daemon's control on to its resource. Answers `r`, now or later. */
void host_control(struct host *h, struct rpc_request *r, const struct value *params);
/* Callbacks of the lease. */
void host_on_lease_expired(void *data);
void host_on_late(void *data);
/* Plan host_on_late(), and update self-fencing, after resources were killed for the lease. */
void host_follow_deadlines(struct host *h);
/* Callback of self-fencing. */
void host_on_fencing_broken(const char *text, void *data);
/* Update which resources need self-fencing. Call this after one has started or stopped. */
void host_update_fencing(struct host *h);
/* Like host_update_fencing(), after a change of one resource. Does nothing if self-fencing does not
 * concern that resource. This saves time when thousands of resources change at once. */
void host_update_fencing_for(struct host *h, uint64_t id);

#endif
