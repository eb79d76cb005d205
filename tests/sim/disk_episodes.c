/* The feature `disks`: group dN has the disk dN.d and the service dN.s. In each episode its owner
 * stands still for longer than a lease, and the operator does something meanwhile. The group `nfs`
 * runs on the same nodes, and writes to a file server. */
#include "tests/sim/schedule.h"
#include "tests/sim/shared_disk.h"

#define CALL(format, ...) schedule_add(to, at_ms, "call c%u " format, 1 + d, __VA_ARGS__)

static void create_group(struct schedule *to, uint64_t at_ms, unsigned d)
{
    CALL("group-create name=d%u owners=n1,n2 FailoverThreshold:100 ResiliencyPeriod:0", d);
    CALL("resource-create name=d%u.d other=d%u type=Physical_Disk Device:/dev/d%u "
         "PendingTimeout:2000 TerminateBudget:250",
         d, d, d);
    CALL("resource-create name=d%u.s other=d%u type=Dummy PendingTimeout:2000", d, d);
    CALL("resource-depend name=d%u.s other=d%u.d", d, d);
    CALL("group-online name=d%u flags=1", d);
}

static void call_for_service(struct schedule *to, uint64_t at_ms, const char *call)
{
    schedule_add(to, at_ms, "call c%u %s", 1 + SHARED_DISKS, call);
}

static void meddle(struct schedule *to, struct rng *r, uint64_t at_ms, unsigned d)
{
    switch (rng_below(r, 6)) {
    case 0:
    case 1:
        CALL("group-offline name=d%u flags=1", d);
        break;
    case 2:
        CALL("resource-set name=d%u.d DiskFencing:wait", d);
        CALL("group-move name=d%u flags=1", d);
        at_ms += 2000;
        CALL("resource-set name=d%u.d DiskFencing:auto", d);
        break;
    case 3:
        CALL("group-online name=d%u other=n%u flags=1", d,
             1 + (unsigned)rng_below(r, to->profile.machines));
        break;
    default:
        break;
    }
}

/* Returns the time of the episode's end. The groups often share their owner. */
static uint64_t episode(struct schedule *to, struct rng *r, uint64_t at_ms, unsigned d)
{
    unsigned step = (unsigned)rng_range(r, 1, d == DISK_PLAIN || rng_chance(r, 600) ? 3 : 10);

    if (rng_chance(r, 650)) {
        schedule_add(to, at_ms, "pause-start %u %u", d, step);
        CALL("group-move name=d%u flags=1", d);
        call_for_service(to, at_ms, "group-move name=nfs flags=1");
        at_ms += to->profile.slow_ms_max / 2;
    } else {
        schedule_add(to, at_ms, "%s owner:d%u", to->profile.watchdog_s > 0 ? "freeze" : "pause", d);
        if (rng_chance(r, 500))
            schedule_add(to, at_ms, "thaw-start %u %u", d, step + 1);
    }
    at_ms += to->profile.lease_ms + rng_range(r, 1000, 2500);
    for (d = 0; d < SHARED_DISKS; d++)
        meddle(to, r, at_ms, d);
    call_for_service(to, at_ms,
                     rng_chance(r, 500) ? "group-offline name=nfs flags=1"
                                        : "group-move name=nfs flags=1");
    at_ms += rng_range(r, 500, 3000);
    /* The successor has stopped the disk, and has not restarted it yet. */
    for (d = 0; step == 1 && d < SHARED_DISKS; d++)
        schedule_add(to, at_ms - 100, "fail d%u.d", d);
    schedule_add(to, at_ms, "thaw all");
    at_ms += 500;
    for (d = 0; d < SHARED_DISKS; d++) {
        CALL("node-resume name=n%u", 1 + d); /* Ends its quarantine. */
        CALL("group-online name=d%u flags=1", d);
    }
    call_for_service(to, at_ms, "group-online name=nfs flags=1");
    call_for_service(to, at_ms, "group-create name=local FailoverThreshold:100 ResiliencyPeriod:0");
    call_for_service(to, at_ms,
                     "resource-create name=local.s other=local type=Generic_Application "
                     "CommandLine:/local/serve PendingTimeout:2000");
    call_for_service(to, at_ms, "group-online name=local flags=1");
    return at_ms;
}

void disk_episodes_plan(struct schedule *to, uint64_t at_ms)
{
    struct rng r;

    rng_seed(&r, to->seed, 181);
    for (unsigned d = 0; d < SHARED_DISKS; d++)
        create_group(to, at_ms, d);
    call_for_service(to, at_ms,
                     "group-create name=nfs owners=n1,n2 FailoverThreshold:100 ResiliencyPeriod:0");
    call_for_service(to, at_ms,
                     "resource-create name=nfs.s other=nfs type=Generic_Application "
                     "CommandLine:/nfs/serve PendingTimeout:2000");
    call_for_service(to, at_ms, "group-online name=nfs flags=1");
    while ((at_ms += rng_range(&r, 1000, 2500)) < DURATION_MS)
        at_ms = episode(to, &r, at_ms, (unsigned)rng_below(&r, SHARED_DISKS));
}
