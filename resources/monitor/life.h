/* An online order, copied and checked: everything that a handler needs for one run of a resource,
 * from this order until none of its processes is left. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_LIFE_H
#define HOLDFAST_RESOURCES_LIFE_H

#include "base/bytes.h"
#include "resources/driver/handler/handler.h"
#include "resources/monitor/link/monitor.h"
#include "resources/monitor/unit.h"

struct life {
    uint64_t operation;
    uint64_t promotes; /* As in struct monitor_order. */
    uint64_t digest;   /* Of the newest properties. */
    uint32_t pending_timeout_ms;
    uint32_t looks_alive_ms; /* The type's interval, if the order left it to the type. */
    uint32_t is_alive_ms;
    struct guardian_check ready, health; /* In force, like the intervals and these three: */
    uint32_t ready_ms, recheck_ms, check_failures;
    uint32_t failed_checks;      /* Consecutive ones, up to now. */
    uint64_t spared_until_ms;    /* No health check fails the resource before this loop time. */
    bool self_fencing;           /* SelfFencing is set, or `guards_disk`: see self_fencing.h. */
    bool guards_disk;            /* The watchdog is held for the resource's disk. */
    uint32_t watchdog_budget_ms; /* The budget from then on. */
    uint32_t watchdog_flags;     /* DISK_FLAG_* bits of that watchdog. */
    const uint8_t *instructions; /* Instructions of the online order; NULL: none. */
    size_t instructions_len;
    struct bytes stop_instructions; /* Of the stop that is under way, or of the next one. */
    bool is_instructed;             /* The daemon has sent instructions in advance. */
    uint64_t instructed_index;      /* The cluster state of the last order `instruct`; 0: none. */
    struct monitor_suspension suspension;
    const char *unsuspendable; /* Why the type rules that out for this run; NULL: it does not. */
    struct handler_context context; /* unit.c fills in `events` and `data`. */
    const struct handler_ops *ops;
    /* Why the run cannot begin: unknown type, bad or missing properties. 0: it can. */
    uint32_t code;
    const char *text;
    struct arena arena; /* Holds everything above but `stop_instructions`. */
};

extern const struct handler_ops promotion_handler;

/* Get the time from lease expiry until the resource is killed, if it does not stop within
 * its budget. With SelfFencing this is SELF_FENCING_MARGIN_MS before the node is reset, so that the
 * resource can stop first. */
uint64_t life_hard_ms(const struct life *l);
struct life *life_new(const struct unit_env *env, const struct monitor_order *order);
/* Return whether `l` would run the same service as `other`, in the same way. */
bool life_is_like(const struct life *l, const struct life *other);
/* Replace the context's `newest` properties by `encoded`, unless these are not valid. */
void life_renew(struct life *l, const uint8_t *encoded, size_t len);
/* Put the checks of the `newest` properties in force, with these intervals, given as in an order.
 */
void life_take_checks(struct life *l, uint32_t looks_alive_ms, uint32_t is_alive_ms);
/* Set the context's destination to copies of these texts, which may be NULL. */
void life_set_destination(struct life *l, const char *node, const char *host);
/* Replace the `lists` of the context's copy terms; NULL: none. */
void life_set_lists(struct life *l, const char *lists);
/* Replace `stop_instructions` by a copy of these. */
void life_instruct(struct life *l, const uint8_t *instructions, size_t len);
void life_set_suspension(struct life *l, const struct monitor_suspension *terms);
void life_free(struct life *l); /* NULL is fine. */

#endif
