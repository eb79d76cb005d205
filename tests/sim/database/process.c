/* Runs the real driver of each node as a coroutine, and gives it the monitor's calls.
 *
 * A driver keeps its state in static variables. sim.mk collects them in one section, of which each
 * node has a copy. So a new driver knows nothing of the former one. */
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include <ucontext.h>

#include "base/error.h"
#include "base/memory.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/backups/backup.h"
#include "resources/types/postgresql/clients/status_port.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/takeover/rehearsal.h"
#include "resources/types/postgresql/upkeep.h"
#include "tests/sim/database/redirect.h"
#include "tests/sim/database/wal.h"

enum { STACK_BYTES = 256 << 10, LAG_RECORDS_MAX = 8 };

extern char __start_driver_state[], __stop_driver_state[];
#define STATE_BYTES ((size_t)(__stop_driver_state - __start_driver_state))

static struct process {
    bool runs, has_ended;
    uint64_t resume_ms, wake_ms;
    ucontext_t context;
    char *state;
    char stack[STACK_BYTES];
} processes[NODE_COUNT_MAX];

static ucontext_t scheduler;
static struct process *resident; /* Its state is in the section. */
static char *first_state;

/* ---------------------------------------------------------------- processes */

static void run_driver(void)
{
    simulated_main(0, NULL);
    processes[world.current->id].has_ended = true;
}

void process_start(struct node *n)
{
    struct process *p = &processes[n->id];

    if (first_state == NULL)
        first_state = memcpy(xmalloc(STATE_BYTES), __start_driver_state, STATE_BYTES);
    if (p->state == NULL)
        p->state = xmalloc(STATE_BYTES);
    if (resident == p)
        resident = NULL;
    memcpy(p->state, first_state, STATE_BYTES);
    memset(&n->driver, 0, sizeof n->driver);
    p->runs = true;
    p->has_ended = false;
    p->resume_ms = world.now_ms + delay_ms(50, 1000);
    getcontext(&p->context);
    p->context.uc_stack = (stack_t){.ss_sp = p->stack, .ss_size = sizeof p->stack};
    p->context.uc_link = &scheduler;
    makecontext(&p->context, run_driver, 0);
}

void process_kill_copy(struct node *n)
{
    processes[n->id].runs = false;
    if (n->promotion != PROMOTION_NONE)
        n->promotion = PROMOTION_OVER;
    n->is_stuck = lasts(n->server.disk_hangs_ms);
    if (n->is_stuck) {
        trace(n, "the server cannot be killed");
        return;
    }
    n->server = (struct server){0};
    n->is_online = n->must_stop = false;
    n->holds = 0;
    n->archive_warning[0] = '\0';
}

bool process_runs(const struct node *n)
{
    return processes[n->id].runs;
}

static void resume(struct node *n)
{
    struct process *p = &processes[n->id];

    if (resident != p) {
        if (resident != NULL)
            memcpy(resident->state, __start_driver_state, STATE_BYTES);
        memcpy(__start_driver_state, p->state, STATE_BYTES);
        resident = p;
    }
    world.current = n;
    swapcontext(&scheduler, &p->context);
    world.current = NULL;
    if (p->has_ended)
        process_kill_copy(n);
}

void processes_tick(void)
{
    EACH_NODE (n) {
        if (n->is_stuck && !lasts(n->server.disk_hangs_ms) && chance(20))
            process_kill_copy(n);
        if (process_runs(n) && !lasts(n->paused_ms) && !lasts(processes[n->id].resume_ms))
            resume(n);
    }
}

void process_sleep(uint64_t ms)
{
    struct process *p = &processes[world.current->id];

    p->resume_ms = world.now_ms + ms;
    swapcontext(&p->context, &scheduler);
}

void process_hesitate(void)
{
    if (chance(50))
        process_sleep(delay_ms(20, 1000));
}

/* -------------------------------------------------------------- the monitor */

static enum driver_outcome promote(struct node *n, const struct driver_ops *ops, struct driver *d)
{
    trace(n, "promote");
    n->holds |= 1U << HOLD_ROLE;
    enum driver_outcome outcome = ops->act(d, COPY_PROMOTE);

    if (outcome != DRIVER_DONE && outcome != DRIVER_FAILED)
        return outcome;
    n->promotion = outcome == DRIVER_DONE ? PROMOTION_ONLINE : PROMOTION_STOPPING;
    return DRIVER_DONE;
}

static enum driver_outcome demote(struct node *n, const struct driver_ops *ops, struct driver *d)
{
    trace(n, "demote");
    d->copy.instruction = chance(200) ? SHUTDOWN_IMMEDIATE : SHUTDOWN_FAST;
    enum driver_outcome outcome = ops->act(d, COPY_DEMOTE);

    n->promotion = PROMOTION_OVER;
    return outcome;
}

/* Returns when the copy has stopped or failed. */
int driver_main(int argc, char **argv, const struct driver_ops *ops)
{
    struct node *n = world.current;
    struct driver d = {.node = n->name, .resource = "db", .copy.instance = "db"};
    enum driver_outcome outcome = n->is_online ? ops->find(&d) : ops->online(&d);

    (void)argc;
    (void)argv;
    while (outcome == DRIVER_DONE) {
        uint64_t wake_ms = processes[n->id].wake_ms;

        n->is_online = true;
        n->has_hung = false;
        process_sleep(wake_ms - MIN(wake_ms, world.now_ms));
        if (n->promotion == PROMOTION_STARTING && n->applied >= n->promotion_index)
            outcome = promote(n, ops, &d);
        else if (n->promotion == PROMOTION_STOPPING ||
                 (n->promotion == PROMOTION_ONLINE && n->must_stop))
            outcome = demote(n, ops, &d);
        else if (n->must_stop)
            return ops->offline(&d) != DRIVER_DONE;
        else
            outcome = ops->wake(&d);
    }
    return 1;
}

/* The machine is slow, which also makes a history cheaper. */
void driver_schedule_wakeup(uint32_t ms)
{
    processes[world.current->id].wake_ms = world.now_ms + ms + between(0, 150);
}

bool holds_add(int fd, const struct hold *hold)
{
    (void)fd;
    world.current->holds |= 1U << hold->kind;
    return true;
}

void holds_drop(int fd, enum hold_kind kind)
{
    (void)fd;
    world.current->holds &= ~(1U << kind);
}

bool holds_find(int fd, enum hold_kind kind, struct hold *ret)
{
    (void)fd;
    (void)ret;
    return (world.current->holds & 1U << kind) != 0;
}

uint64_t simulated_clock_ms(void)
{
    return world.now_ms;
}

uint64_t elapsed_ms(uint64_t since_ms)
{
    return world.now_ms - since_ms;
}

int simulated_poll(const void *fds, int count, int ms)
{
    (void)fds;
    (void)count;
    process_sleep((uint64_t)ms + between(0, 100));
    return 0;
}

uint32_t instance_get_numeric_property(const struct instance *in, const char *name)
{
    (void)in;
    if (strcmp(name, "Replication") == 0)
        return world.current->driver.mode;
    if (strcmp(name, "MaxLag") == 0)
        return (uint32_t)(LAG_RECORDS_MAX * world.record_bytes);
    if (strcmp(name, "HangTimeout") != 0)
        fail("the simulation lacks the property %s", name);
    return 20000;
}

static void trace_text(const char *format, va_list args) __attribute__((format(printf, 1, 0)));
static void trace_text(const char *format, va_list args)
{
    char text[512];

    if (!world.traces)
        return;
    vsnprintf(text, sizeof text, format, args);
    trace(world.current, "driver: %s", text);
}

enum driver_outcome driver_set_answer(enum driver_outcome outcome, uint32_t code,
                                      const char *format, ...)
{
    va_list args;

    if (outcome == DRIVER_BROKEN)
        world.current->has_hung = code == ERROR_RESOURCE_CALL_TIMED_OUT;
    va_start(args, format);
    trace_text(format, args);
    va_end(args);
    return outcome;
}

void driver_log(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    trace_text(format, args);
    va_end(args);
}

void notice_warn(enum topic topic, const char *text)
{
    struct node *n = world.current;

    text = text != NULL ? text : "";
    if (topic != TOPIC_ARCHIVE)
        return;
    if (strcmp(n->archive_warning, text) != 0)
        trace(n, "warning: %s", text);
    snprintf(n->archive_warning, sizeof n->archive_warning, "%s", text);
    if (strstr(text, "decide") != NULL)
        oracle_on_question();
}

void upkeep_clear_notices(struct instance *in)
{
    archive_pause(in);
}

/* ------------------------------------------- what has no effect on the data */

#pragma GCC diagnostic ignored "-Wunused-parameter"

/* No driver is told that its lease has expired: safety must not depend on that. */
uint64_t holds_lease_expiry_ms(int fd)
{
    return 0;
}

void holds_record_program(int fd, pid_t group) {}

bool account_switch_to_user(struct instance *in)
{
    return true;
}

void account_become_root(bool is_raised) {}

const char *driver_text(struct driver *d, const char *name)
{
    return "";
}

const char **driver_list_property(struct driver *d, const char *name)
{
    static const char *none[] = {NULL};

    return none;
}

const char **instance_get_list_property(struct instance *in, const char *name)
{
    return driver_list_property(in->d, name);
}

bool driver_in_maintenance(void)
{
    return false;
}

bool driver_stop_obeys_locks(const struct driver *d)
{
    return false;
}

void driver_progress(uint32_t wait_ms, const char *format, ...) {}

uint64_t driver_clock_ms(void)
{
    return simulated_clock_ms();
}

void driver_keep_clock_sampling(uint32_t ms) {}

void driver_promise_round(uint32_t ms) {}

void notice_inform(enum topic topic, const char *text) {}

void driver_report_suspendable(enum suspend_rating rating, const char *why) {}

void driver_report_readiness_unknown(void) {}

void upkeep_sync_configuration(struct instance *in, bool is_urgent) {}

const char *backup_update_lock(struct instance *in, bool is_stopping)
{
    return NULL;
}

void capture_wait_for_standbys(struct instance *in, uint64_t standbys) {}

const char *capture_stream_slot(struct instance *in)
{
    return NULL;
}

const char *capture_check_target(struct instance *in)
{
    return NULL;
}

void status_port_update(struct instance *in, struct served_status status) {}

void status_port_withdraw(void) {}

void status_port_resume(void) {}

void status_port_close(void) {}

void rehearsal_run(struct instance *in, const char *fault) {}
