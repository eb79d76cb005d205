/* What the monitor and the driver know about a copy, that is, a clone instance. Pure.
 *
 * Invariant: a copy counts as promoted from before its promote action until a probe says otherwise
 * or its run is over, and its promotion does not stop before that (monitor/unit_promotion.c). If it
 * still counts as promoted `budget_ms` after lease expiry, its processes are killed, by the monitor
 * or by the guardian (guardian/child_lease.c). The other nodes wait for that long. The
 * exception is a copy whose type has `suspends_promoted`: it may be frozen instead, and it no
 * longer counts as promoted once it has been killed and does not exit. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_COPY_H
#define HOLDFAST_RESOURCES_SCHEMA_COPY_H

#include "base/value.h"

struct type;
extern const struct type promotion_type;

enum copy_action { COPY_IDLE, COPY_PROMOTE, COPY_DEMOTE, COPY_NOTIFY };

/* A line of `meta` that sets `recovers` in clone_parameters_read(). */
#define COPY_META_RECOVERS "last_primary=true\n"

/* A line of `meta` for a systemd unit that may also start at boot: see copy_may_start_at_boot(). */
#define COPY_META_STARTS_AT_BOOT "may_start_at_boot=true\n"

/* The clone settings in a request. `meta` and `lists` are lines of NAME=VALUE, each with a newline,
 * that an agent gets under OCF_RESKEY_CRM_meta_. Each text may be NULL. */
struct copy_terms {
    /* The first three members are fixed when the clone instance starts. */
    const char *instance; /* The resource's name in its group set; NULL: not a clone instance. */
    const char *meta;
    bool promotable;

    const char *lists;    /* The notify_... values for one action. */
    bool keeps_role;      /* For start or promote: accept an instance that is already promoted. */
    bool recovers;        /* For start: recover a crashed primary; no other was promoted since. */
    uint32_t budget_ms;   /* In a promote: the time allowed for demoting after lease expiry. */
    uint32_t instruction; /* In a demote: the API caller's stop instruction; 0: none. */
    bool heeds_locks;     /* In a demote: refuse it if the instance turns out to be locked. */
};

/* Write and read a request's clone settings; all 0 if missing. Strings borrow from `order`. */
void clone_parameters_write(const struct copy_terms *terms, struct sink *s);
struct copy_terms clone_parameters_read(const struct value *order);

#endif
