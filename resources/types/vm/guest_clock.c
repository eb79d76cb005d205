#include "resources/types/vm/guest_clock.h"

#include <poll.h>
#include <stdatomic.h>
#include <time.h>

#include "resources/driver/driver.h"
#include "resources/driver/threads.h"
#include "resources/types/vm/definition.h"

/* A lag below LAG_S is left to the guest's time service, which corrects it without a jump. */
enum { LAG_S = 2, ATTEMPTS = 20, AGAIN_MS = 3000 };

static atomic_uint requests; /* The thread runs while this is not 0. */

/* Return whether the definition gives the guest another time than the node's. */
static bool has_own_time(virDomainPtr domain)
{
    struct arena a = {0};
    const struct xml *clock = xml_find(definition_read_live(domain, &a), "clock");
    bool has = xml_is(clock, "offset", "absolute") ||
               (xml_is(clock, "offset", "variable") && !xml_is(clock, "adjustment", "0"));

    arena_release(&a);
    return has;
}

/* Set the guest's clock if it is behind. Returns false if that should be retried. */
static bool try_to_set_clock(virDomainPtr domain)
{
    time_t asked = time(NULL);
    unsigned nanoseconds;
    struct timespec now;
    long long seconds;

    if (virDomainGetTime(domain, &seconds, &nanoseconds, 0) == 0 && seconds > asked - LAG_S)
        return true;
    clock_gettime(CLOCK_REALTIME, &now);
    if (virDomainSetTime(domain, now.tv_sec, (unsigned)now.tv_nsec, 0) == 0)
        driver_log("set the guest's clock, which had stood still while the guest was not running");
    else if (virGetLastErrorCode() == VIR_ERR_ARGUMENT_UNSUPPORTED)
        driver_log("the guest's clock has stood still, and there is no guest agent to set it");
    else
        return false;
    return true;
}

static void set_clock_with_retries(virDomainPtr domain)
{
    if (has_own_time(domain))
        return;
    for (unsigned i = 0; i < ATTEMPTS; i++, poll(NULL, 0, AGAIN_MS))
        if (try_to_set_clock(domain))
            return;
    driver_log("cannot set the guest's clock: %s", virGetLastErrorMessage());
}

static void *clock_thread(void *domain)
{
    unsigned served;

    do {
        served = atomic_load(&requests);
        set_clock_with_retries(domain);
    } while (atomic_fetch_sub(&requests, served) != served);
    virDomainFree(domain);
    return NULL;
}

void guest_clock_correct(virDomainPtr domain)
{
    if (atomic_fetch_add(&requests, 1) != 0)
        return;
    virDomainRef(domain);
    thread_start(clock_thread, domain);
}
