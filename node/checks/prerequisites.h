/* Two rows of the table of checks that ask a resource's driver whether it could start here
 * (standby_check.h). CHECK_PREREQUISITES is quick. CHECK_CONFIGURATION repeats it, and also runs
 * the dynamic loader and the service's own tests. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_PREREQUISITES_H
#define HOLDFAST_NODE_CHECKS_PREREQUISITES_H

#include "node/checks/queue.h"
#include "node/checks/standby_check.h"
#include "resources/schema/disk_order.h"

struct prerequisites_state {
    uint64_t settings;      /* The group's `changed_index` at the last visit. */
    uint64_t failure;       /* The `operation` of the last failure or refused start seen. */
    uint64_t proved_ms;     /* When a check of the present settings last answered; 0: never. */
    bool is_needed;         /* false: the check only predicts the protection of a disk. */
    bool is_standby;        /* The resource did not run here at the last visit. */
    bool has_blocked_start; /* A check has run that blocks manual starts of the systemd unit. */
    unsigned silent_checks;
    unsigned early_retries; /* For verdict_report.c; reset when the resource is Online. */
    struct disk_order disk; /* The disk fencing settings at the last check. */
};

bool prerequisites_cover(const struct node *self, const struct resource *r);
enum check_need prerequisites_need(struct check_job *job, const struct resource *r);
void prerequisites_run(struct check_job *job, const struct resource *r);

struct configuration_state {
    /* The test fails on the owner, too, in the run that came Online at `excused_run_ms`. */
    uint64_t excused_run_ms, excused_until_ms;
    char failure[100]; /* The failure that awaits the owner's test. */
};

bool configuration_covers(const struct node *self, const struct resource *r);
enum check_need configuration_need(struct check_job *job, const struct resource *r);
void configuration_run(struct check_job *job, const struct resource *r);
/* A check must not go on when its resource starts here: an agent expects one action at a time. */
bool configuration_is_obsolete(struct check_job *job);

#endif
