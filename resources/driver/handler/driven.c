#include "resources/driver/handler/driven.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "resources/driver/handler/driven_private.h"
#include "resources/driver/handler/driver_order.h"
#include "resources/driver/handler/driver_program.h"
#include "resources/driver/handler/service_variables.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/os/secret_files.h"

enum {
    /* Pause before a new guardian process retries the resource's clean-up; doubled each time. */
    RETRY_MS = 100,
    RETRY_MS_MAX = 10000,
    RETRY_MS_SHORT = 1000, /* Longest clean-up retry pause for a very short TerminateBudget. */
    SLOW_STOP_MS = 2000,   /* A stop that takes this long reports what it waits for. */
};

void driven_report_status(const struct handler *h, enum handler_status s, uint32_t code,
                          const char *text)
{
    h->context->events->status(s, code, text, h->context->data);
}

bool driven_is_failed_or_killing(const struct handler *h)
{
    return h->state == DRIVEN_FAILED || h->state == DRIVEN_KILLING;
}

void driven_start_timer(struct handler *h, uv_timer_cb due, uint64_t ms)
{
    resource_timer_stop(&h->silence);
    uv_timer_start(&h->timer, due, ms, 0);
}

void driven_stop_timers(struct handler *h)
{
    resource_timer_stop(&h->silence);
    uv_timer_stop(&h->timer);
}

void driven_fail(struct handler *h, enum handler_status how, uint32_t code, const char *text)
{
    if (driven_is_failed_or_killing(h))
        return;
    h->state = DRIVEN_FAILED;
    driven_stop_timers(h);
    driven_report_status(h, how, code, text);
}

static void on_failure_report_timer(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    driven_report_status(h, h->failure, h->code, h->text);
}

/* Like driven_fail(), but report from a timer, so that the calling code is not re-entered. */
static void defer_failure_report(struct handler *h, enum handler_status how, uint32_t code,
                                 const char *text)
{
    h->state = DRIVEN_FAILED;
    h->failure = how;
    h->code = code;
    snprintf(h->text, sizeof h->text, "%s", text);
    driven_start_timer(h, on_failure_report_timer, 0);
}

/* ------------------------------------------------------------------ stopping */

static const struct guardian_events driven_guardian_events;

static void report_slow_stop(uv_timer_t *timer)
{
    struct handler *h = timer->data;
    char held[256], text[400];

    describe_pending_cleanup(h->driver.holds_fd, held, sizeof held);
    snprintf(text, sizeof text, "waiting for %s",
             held[0] != '\0' ? held : "a process that hangs in the kernel");
    h->context->events->note(text, h->context->data);
}

static void on_cleanup_timer(uv_timer_t *timer)
{
    struct handler *h = timer->data;

    if (h->driver.holds_fd < 0 || holds_are_empty(h->driver.holds_fd)) {
        driven_report_status(h, HANDLER_OFFLINE, h->end_code,
                             h->text[0] != '\0' ? h->text : "offline");
        return;
    }
    h->plan.only_undo = true;
    h->guardian = guardian_start(h->context->guardians, &h->plan, &driven_guardian_events, h);
    driven_start_timer(h, report_slow_stop, h->retry_ms < SLOW_STOP_MS ? SLOW_STOP_MS : 0);
}

/* Get the longest pause between clean-up attempts. The lease may expire during a pause, which must
 * not use up the TerminateBudget. */
static uint32_t max_cleanup_retry_ms(const struct handler *h)
{
    uint32_t part_ms = h->plan.budget_ms / 4;

    if (h->plan.budget_ms == 0 || part_ms > RETRY_MS_MAX)
        return RETRY_MS_MAX;
    return part_ms > RETRY_MS_SHORT ? part_ms : RETRY_MS_SHORT;
}

static void schedule_cleanup_attempt(struct handler *h)
{
    bool held = h->driver.holds_fd >= 0 && !holds_are_empty(h->driver.holds_fd);

    driven_start_timer(h, on_cleanup_timer, held ? h->retry_ms : 0);
    h->retry_ms = h->retry_ms == 0 ? RETRY_MS : h->retry_ms * 2;
    if (h->retry_ms > max_cleanup_retry_ms(h))
        h->retry_ms = max_cleanup_retry_ms(h);
}

void driven_kill_all(struct handler *h, bool tidy, const char *text)
{
    h->state = DRIVEN_KILLING;
    snprintf(h->text, sizeof h->text, "%s", text);
    if (h->guardian == NULL) {
        schedule_cleanup_attempt(h);
        return;
    }
    driven_start_timer(h, report_slow_stop, SLOW_STOP_MS);
    if (tidy)
        guardian_kill(h->guardian);
    else
        guardian_kill_at_once(h->guardian);
}

/* -------------------------------------------------------- from the guardian */

static void on_not_started(uint32_t code, const char *text, void *data)
{
    driven_fail(data, HANDLER_FAILED, code, text);
}

static void on_limit_exceeded(const char *text, void *data)
{
    driven_fail(data, HANDLER_FAILED, ERROR_RESOURCE_FAILED, text);
}

static void on_lease_expired(void *data)
{
    struct handler *h = data;

    if (h->state != DRIVEN_STOPPING) {
        driven_fail(h, HANDLER_FAILED, ERROR_CLUSTER_NODE_DOWN, "lease expired");
        return;
    }
    h->end_code = ERROR_CLUSTER_NODE_DOWN;
    driven_kill_all(h, true, "killed: still running when the lease and TerminateBudget expired");
}

static void on_guardian_killed(void *data)
{
    struct handler *h = data;

    /* Run non-blocking cleanups now: the lease may expire before a new guardian starts. */
    holds_run_nonblocking_cleanups(h->driver.holds_fd);
    driven_fail(h, HANDLER_FAILED, ERROR_RESOURCE_FAILED,
                "the resource's guardian process was killed");
}

static void on_guardian_gone(void *data)
{
    struct handler *h = data;

    guardian_free(h->guardian);
    h->guardian = NULL;
    if (h->state == DRIVEN_KILLING)
        schedule_cleanup_attempt(h);
    else
        driven_fail(h, HANDLER_FAILED, ERROR_RESOURCE_FAILED,
                    "the resource was killed by its guardian process");
}

/* Handles control requests (ClusterResourceControl) for a resource that has a driver. The running
 * driver never gets one, since it could not begin a stop until the request had finished. Instead
 * the guardian runs a second instance of the driver's program, as its command CONTROL. */

/* Return whether the resource has the property that enables control requests. */
static bool driven_supports_controls(const struct handler_context *c)
{
    const char *name = c->type->control_property;

    if (name == NULL || !type_has(c->type, c->properties, name))
        return false;
    return type_find_property(c->type, name)->kind != TYPE_DWORD ||
           type_get_dword(c->type, c->properties, name) != 0;
}

/* Store the option for the next stop in the monitor process, where it survives a driver restart. */
static struct control_answer preset_stop_instruction(struct handler *h,
                                                     const struct control *control)
{
    uint32_t instruction;

    if (!control_read_dword(control, &instruction) ||
        instruction > h->context->type->next_instruction_max)
        return (struct control_answer){
            .code = ERROR_INVALID_PARAMETER,
            .text =
                "the data must be one DWORD that selects one of the resource's offline actions"};
    h->next_instruction = (struct value){.type = VALUE_UINT, .uint = instruction};
    return (struct control_answer){0};
}

static bool driven_start_control(struct handler *h, const struct control *control,
                                 struct control_answer *ret)
{
    const struct type *type = h->context->type;

    if (type->next_instruction_code != 0 && control->code == type->next_instruction_code)
        *ret = preset_stop_instruction(h, control);
    else if (h->plan.commands[GUARDIAN_CONTROL] != NULL)
        return control_command_start(&h->control, h->context, h->guardian, control, ret);
    else if (type->control_property != NULL)
        *ret = control_refusal(
            ERROR_INVALID_FUNCTION,
            "the resource came online without the property that enables control codes");
    else
        *ret = control_refusal(ERROR_INVALID_FUNCTION,
                               "the resource type does not support this control code");
    return true;
}

static void driven_cancel_control(struct handler *h)
{
    control_command_cancel(&h->control, h->guardian);
}

static void driven_on_control_done(int wait_status, void *data)
{
    struct handler *h = data;

    control_command_on_exit(&h->control, wait_status);
}

static const struct guardian_events driven_guardian_events = {
    .started = driven_on_started,
    .not_started = on_not_started,
    .exited = driven_on_exited,
    .controlled = driven_on_control_done,
    .exceeded = on_limit_exceeded,
    .expired = on_lease_expired,
    .suspension = driven_on_suspension_event,
    .lost = on_guardian_killed,
    .gone = on_guardian_gone,
};

/* -------------------------------------------------------- from the monitor */

static struct handler *driven_open(const struct handler_context *context)
{
    struct handler *h = xcalloc(1, sizeof *h);

    h->context = context;
    h->link = h->driver.link_fd = h->driver.holds_fd = -1;
    h->driver.promotable = context->copy.promotable;
    uv_timer_init(context->loop, &h->timer);
    uv_timer_init(context->loop, &h->round);
    h->timer.data = h->round.data = h;
    h->open_handles = 2;
    return h;
}

static void driven_publish_clock(struct handler *h)
{
    if (h->clock != 0)
        holds_write_clock(h->driver.holds_fd, h->clock, &h->context->clock->time.offset);
}

/* Create the driver's socket, and its cleanup file with the start request. False with errno. */
static bool create_cleanup_file_and_socket(struct handler *h, const uint8_t *instructions,
                                           size_t len)
{
    char *path = holds_file_path(h->context->dir, h->context->id);
    int link[2];

    if (path == NULL)
        return false;
    h->driver.holds_file_path = arena_strdup(&h->arena, path);
    free(path);
    h->driver.holds_fd = holds_create_file(h->driver.holds_file_path);
    if (h->driver.holds_fd < 0)
        return false;
    h->order = HOLDS_FIRST_ORDER;
    h->stop_order =
        driver_write_start_request(h->driver.holds_fd, h->context, instructions, len, &h->clock);
    driven_publish_clock(h);
    if (h->stop_order == 0 || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, link) != 0)
        return false;
    h->link = link[0];
    h->driver.link_fd = link[1];
    uv_poll_init(h->context->loop, &h->poll, h->link);
    h->poll.data = h;
    h->open_handles++;
    uv_poll_start(&h->poll, UV_READABLE, driven_on_readable);
    return true;
}

static void driven_online(struct handler *h, const uint8_t *instructions, size_t len)
{
    const struct handler_context *c = h->context;
    const char *program = driver_program(c->type->driver, &h->arena);

    if (program == NULL) {
        defer_failure_report(h, HANDLER_CANNOT_ONLINE_HERE, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
                             arena_printf(&h->arena,
                                          "this node lacks the program lib/holdfast/drivers/%s",
                                          c->type->driver));
        return;
    }
    if (!create_cleanup_file_and_socket(h, instructions, len)) {
        int error = errno;

        defer_failure_report(h, HANDLER_CANNOT_ONLINE_HERE, error_from_errno(error),
                             holds_describe_directory_error(error, &h->arena));
        return;
    }
    h->plan = (struct guardian_plan){
        .name = c->resource,
        .commands = {[GUARDIAN_MAIN] = program,
                     [GUARDIAN_STOP] = program,
                     [GUARDIAN_CONTROL] = driven_supports_controls(c) ? program : NULL},
        .directory = "/",
        .environment = build_service_environment(c, (const char *const[]){NULL}, &h->arena),
        .id = c->id,
        .identity = c->identity,
        .log_dir = arena_printf(&h->arena, "%s/resources", c->dir),
        .cgroup = c->cgroup,
        .host_processes = true,
        .budget_ms = c->type->ends_at_once ? 0 : c->budget_ms,
        .driver = &h->driver,
        .secrets_dir = secret_files_dir(c->dir, c->id, &h->arena),
        .output_mib_s = GUARDIAN_OUTPUT_MIB_S,
        .host_name = configured_host_name(c->type, c->properties, &h->arena),
        .check_user = configured_service_user(c, &h->arena),
        .check_environment = build_command_environment(c, &h->arena),
    };
    h->guardian = guardian_start(c->guardians, &h->plan, &driven_guardian_events, h);
}

static void driven_offline(struct handler *h, const uint8_t *instructions, size_t len)
{
    if (driven_is_failed_or_killing(h)) { /* The failure has not been reported yet. */
        driven_kill_all(h, true, "");
        return;
    }
    if (h->state == DRIVEN_STARTING && h->call.number == 0) { /* The driver has got no call yet. */
        driven_kill_all(h, false, "");
        return;
    }
    if (!h->context->releases && type_is_told_to_kill(h->context->type, instructions, len)) {
        driven_kill_all(h, true, "killed, as instructed");
        return;
    }
    if (h->call.verb == DRIVER_PROMOTE) { /* An interrupted promote could take effect later. */
        h->end_code = ERROR_PROCESS_ABORTED;
        driven_kill_all(h, true, "killed during its promote action");
        return;
    }
    h->order_code = driver_write_stop_request(
        h->driver.holds_fd, h->stop_order, h->context, instructions, len,
        h->next_instruction.type == VALUE_UINT ? &h->next_instruction : NULL, &h->order_lack);
    h->order = h->stop_order;
    h->state = DRIVEN_STOPPING;
    h->check = h->action = 0;
    h->tries = h->checkpoint = 0;
    guardian_stop(h->guardian, false);
    if (h->call.verb != 0 || (h->maintenance_failure != NULL && h->ready))
        driven_replace_driver(h);
    driven_send_next_call(h);
}

/* Allow a stop extra time only if StopTimeout is set, as for a plain process resource. */
static uint64_t driven_stop_timeout_ms(const struct handler *h)
{
    const struct handler_context *c = h->context;

    if (type_find_property(c->type, "StopTimeout") == NULL ||
        !type_has(c->type, c->newest, "StopTimeout"))
        return 0;
    return type_get_dword(c->type, c->newest, "StopTimeout");
}

static const char *driven_describe_current_wait(const struct handler *h, struct arena *a)
{
    return h->text[0] != '\0' ? arena_printf(a, "waiting for %s", h->text) : NULL;
}

static void driven_terminate(struct handler *h)
{
    if (h->state != DRIVEN_KILLING)
        driven_kill_all(h, true, "");
}

static void driven_kill_at_once(struct handler *h)
{
    if (h->guardian != NULL)
        guardian_kill_at_once(h->guardian);
}

static void driven_looks_alive(struct handler *h)
{
    h->check = DRIVER_LOOKS_ALIVE;
    driven_send_next_call(h);
}

static void driven_is_alive(struct handler *h)
{
    h->check = DRIVER_IS_ALIVE;
    driven_send_next_call(h);
}

static void on_closed(uv_handle_t *handle)
{
    struct handler *h = handle->data;

    if (--h->open_handles > 0)
        return;
    if (h->link >= 0) {
        close(h->link);
        close(h->driver.link_fd);
    }
    arena_release(&h->arena);
    free(h->maintenance_failure);
    free(h->rating_why);
    free(h);
}

static void driven_close(struct handler *h)
{
    assert(h->guardian == NULL);
    driven_stop_timers(h);
    resource_timer_stop(&h->timing);
    credentials_remove(h->plan.secrets_dir);
    if (h->driver.holds_fd >= 0) {
        unlink(h->driver.holds_file_path);
        close(h->driver.holds_fd);
    }
    if (h->link >= 0)
        uv_close((uv_handle_t *)&h->poll, on_closed);
    uv_close((uv_handle_t *)&h->timer, on_closed);
    uv_close((uv_handle_t *)&h->round, on_closed);
}

static bool driven_readiness_is_unknown(const struct handler *h)
{
    return h->unproved == h->call.number;
}

static struct guardian *driven_guardian(const struct handler *h)
{
    return h->guardian;
}

static size_t driven_list_processes(const struct handler *h, pid_t *ret)
{
    _Static_assert(1 + DRIVER_HELPERS <= HANDLER_PROCESSES_MAX, "the driver and its helpers fit");
    ret[0] = h->driver_pid;
    memcpy(ret + 1, h->helpers, sizeof h->helpers);
    return 1 + DRIVER_HELPERS;
}

const struct handler_ops driven_handler = {
    .takes_over = true,
    .open = driven_open,
    .online = driven_online,
    .watch_changed = driven_on_maintenance_changed,
    .offline = driven_offline,
    .withdraw = driven_cancel_stop,
    .stop_ms = driven_stop_timeout_ms,
    .waits_for = driven_describe_current_wait,
    .guardian = driven_guardian,
    .processes = driven_list_processes,
    .clock_changed = driven_publish_clock,
    .terminate = driven_terminate,
    .hurry = driven_kill_at_once,
    .looks_alive = driven_looks_alive,
    .is_alive = driven_is_alive,
    .is_unproved = driven_readiness_is_unknown,
    .control = driven_start_control,
    .cancel_control = driven_cancel_control,
    .act = driven_run_copy_action,
    .is_promoted = driven_is_promoted,
    .listens = driven_takes_notifications,
    .suspendability = driven_suspendability,
    .allow_suspension = driven_allow_suspension,
    .suspend = driven_suspend,
    .resume = driven_resume,
    .close = driven_close,
};
