/* The driver of "Generic Script": each call from the monitor process runs the user's script once.
 * Only the script can undo what it has done to the machine, so a cleanup record (HOLD_UNDO) exists
 * from before its first run until it reports that nothing is left. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sysexits.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "resources/driver/claim.h"
#include "resources/driver/driver.h"
#include "resources/driver/handler/service_variables.h"
#include "resources/driver/program.h"
#include "resources/driver/secrets.h"
#include "resources/driver/service_guard.h"
#include "resources/driver/standby_config_test.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/standby_service.h"
#include "resources/schema/quote.h"

static const char *const *script_environment(struct driver *d, const char *verb, uint32_t time_ms)
{
    bool stops = strcmp(verb, "offline") == 0;
    /* Pass the caller's instruction only to online and offline, not to later checks. */
    const struct value *instruction = stops || strcmp(verb, "online") == 0 ? d->instruction : NULL;
    const char **own = driver_list_property(d, "Environment"), **all;
    size_t count = 0;

    while (own[count] != NULL)
        count++;
    all = arena_alloc(&d->call, (count + 5) * sizeof *all);
    memcpy(all, own, count * sizeof *all);
    all[count++] = arena_printf(&d->call, "HOLDFAST_TIMEOUT_MS=%" PRIu32, time_ms);
    if (instruction != NULL && instruction->type == VALUE_UINT)
        all[count++] = arena_printf(&d->call, "HOLDFAST_INSTRUCTION=%" PRIu64, instruction->uint);
    else if (instruction != NULL)
        all[count++] = arena_printf(&d->call, "HOLDFAST_INSTRUCTION=%s", instruction->str);
    if (stops && driver_must_stop(d))
        all[count++] = "HOLDFAST_MUST_STOP=1";
    if (d->destination != NULL)
        all[count] = arena_printf(&d->call, "HOLDFAST_DESTINATION=%s", d->destination);
    return all;
}

/* Get the time that the script's action really has. After lease expiry the guardian process kills
 * offline at three quarters of the TerminateBudget, and terminate has the rest. */
static uint32_t effective_timeout_ms(const struct driver *d, const char *verb, uint32_t limit_ms)
{
    uint64_t now_ms = clock_boot_ms(), due_ms = driver_budget_deadline_ms(d), kill_ms;

    if (driver_stop_is_overdue(d) &&
        (strcmp(verb, "terminate") == 0 || strcmp(verb, "offline") == 0))
        return limit_ms < DRIVER_HURRY_MS ? limit_ms : DRIVER_HURRY_MS;
    if (strcmp(verb, "terminate") == 0)
        return driver_cap_stop_timeout_ms(d, limit_ms);
    if (strcmp(verb, "offline") != 0 || due_ms == 0)
        return limit_ms;
    kill_ms = due_ms - d->budget_ms / 4;
    if (kill_ms <= now_ms)
        return 1;
    return kill_ms - now_ms < limit_ms ? (uint32_t)(kill_ms - now_ms) : limit_ms;
}

static bool run_action_with_limit(struct driver *d, const char *verb, uint32_t limit_ms,
                                  struct program_result *ret)
{
    const char *user = driver_text(d, "User");
    const struct program script = {
        .argv = (const char *const[]){driver_text(d, "ScriptFilepath"), verb, NULL},
        .environment = script_environment(d, verb, effective_timeout_ms(d, verb, limit_ms)),
        .user = user[0] != '\0' ? user : NULL,
        .host_name = driver_text(d, "HostName"),
        .limit_ms = limit_ms,
        .progress = arena_printf(&d->call, "the script's %s", verb),
    };

    program_run(&script, ret);
    return ret->status == 0;
}

/* Run the script's action with the time limit from the property named `timeout`. */
static bool run_script_action(struct driver *d, const char *verb, const char *timeout,
                              struct program_result *ret)
{
    return run_action_with_limit(d, verb, type_get_dword(d->type, d->newest, timeout), ret);
}

static enum driver_outcome report_exit(struct driver *d, enum driver_outcome outcome,
                                       const char *verb, const struct program_result *r)
{
    const char *line = program_last_line(r, "", &d->call);

    return driver_set_answer(outcome,
                             r->timed_out ? ERROR_RESOURCE_CALL_TIMED_OUT : ERROR_RESOURCE_FAILED,
                             "the script's %s %s%s", verb, program_describe_result(r, &d->call),
                             quote_as_suffix(line, &d->call));
}

/* Return whether is-alive reports the service as stopped. The shell's own error statuses may only
 * mean that an edit broke the script. They count as stopped only if is-alive gave the same status
 * before the start: a script that never worked must not block its group's failover forever. */
static bool script_says_stopped(const struct driver *d, const struct program_result *r)
{
    enum { SYNTAX_ERROR = 2, NOT_EXECUTABLE = 126, NOT_FOUND = 127 };
    struct hold undo = {0};

    if (r->status != SYNTAX_ERROR && r->status != NOT_EXECUTABLE && r->status != NOT_FOUND)
        return r->status > 0;
    return holds_find(d->holds, HOLD_UNDO, &undo) && undo.undo.note == (uint32_t)r->status;
}

static enum driver_outcome script_online(struct driver *d)
{
    struct hold undo = {.kind = HOLD_UNDO};
    const char *user = driver_text(d, "User");
    const struct credentials_reader reader = {.user = user[0] != '\0' ? user : NULL};
    struct program_result r;
    bool runs;

    /* Refuse a script stored on a File System resource, which lease expiry unmounts first. The
     * script's terminate could then never run, and the group would wait forever. */
    if (file_is_on_claimed_mount(driver_text(d, "ScriptFilepath"), &d->call))
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "%s is on a File System resource, which may be unmounted before the "
            "script has stopped its service: put the script on each node's own disk",
            driver_text(d, "ScriptFilepath"));
    if (driver_write_credential_files(d, d->type, &reader) != DRIVER_DONE)
        return DRIVER_FAILED;
    runs = run_script_action(d, "is-alive", "CheckTimeout", &r);
    if (d->only_if_running && r.error == ENOENT)
        return driver_found_nothing();
    if (r.error != 0)
        return driver_set_answer(
            DRIVER_NOT_HERE, error_from_errno(r.error), "%s %s%s", driver_text(d, "ScriptFilepath"),
            program_describe_result(&r, &d->call),
            reader.user != NULL ? "; or the resource's User does not exist on this node" : "");
    if (r.status < 0 &&
        !d->only_if_running) /* The service may run, and must not be started twice. */
        return report_exit(d, DRIVER_FAILED, "is-alive", &r);
    /* The cleanup may have to run both terminate and is-alive. */
    uint64_t limit_ms =
        (uint64_t)driver_number(d, "StopTimeout") + driver_number(d, "CheckTimeout");
    undo.undo.limit_ms = limit_ms < UINT32_MAX ? (uint32_t)limit_ms : UINT32_MAX;
    undo.undo.note = (uint32_t)r.status;
    if (!holds_find(d->holds, HOLD_UNDO, NULL) && !holds_add(d->holds, &undo))
        return driver_fail_to_hold(errno);
    if (runs)
        return driver_set_answer(
            DRIVER_DONE, 0, "taken over: the script's is-alive found the service already running");
    /* is-alive also fails for a service that is only unhealthy, so the cleanup runs terminate. */
    if (d->only_if_running)
        return driver_found_nothing();
    return run_script_action(d, "online", "StartTimeout", &r)
               ? DRIVER_DONE
               : report_exit(d, DRIVER_FAILED, "online", &r);
}

static enum driver_outcome script_check(struct driver *d, bool thorough)
{
    const char *verb = thorough ? "is-alive" : "looks-alive";
    struct program_result r;

    return run_script_action(d, verb, "CheckTimeout", &r) ? DRIVER_DONE
                                                          : report_exit(d, DRIVER_FAILED, verb, &r);
}

static enum driver_outcome script_resume_managing(struct driver *d)
{
    (void)d; /* Nothing to look up: the next health check asks the script. */
    return DRIVER_DONE;
}

static enum driver_outcome script_offline(struct driver *d)
{
    struct program_result r;

    if (!holds_find(d->holds, HOLD_UNDO, NULL))
        return DRIVER_DONE; /* No start was attempted. */
    if (!run_script_action(d, "offline", "StopTimeout", &r))
        return report_exit(d, r.status == EX_TEMPFAIL ? DRIVER_STAYS_ONLINE : DRIVER_FAILED,
                           "offline", &r);
    if (run_script_action(d, "is-alive", "CheckTimeout", &r))
        return driver_fail(
            ERROR_RESOURCE_FAILED,
            "the script's offline succeeded, but is-alive still reports the service as running");
    if (r.status > 0)
        holds_drop(d->holds, HOLD_UNDO);
    return DRIVER_DONE;
}

/* Trust the script's successful terminate unless is-alive contradicts it. A failed terminate may
 * just have found nothing to stop, but then is-alive has to confirm that. */
static void script_clean_up(struct driver *d)
{
    uint32_t limit_ms = driver_cleanup_stop_ms(d, driver_number(d, "StopTimeout"));
    struct program_result r;
    bool terminated;

    if (!holds_find(d->holds, HOLD_UNDO, NULL))
        return;
    terminated = run_action_with_limit(d, "terminate", limit_ms, &r);
    if (r.timed_out)
        driver_extend_cleanup_timeout(d, limit_ms);
    if (!terminated)
        driver_log("the script's terminate %s", program_describe_result(&r, &d->call));
    if (run_script_action(d, "is-alive", "CheckTimeout", &r))
        driver_log(
            "the script's is-alive still succeeds after terminate: the service is still running");
    else if (terminated || script_says_stopped(d, &r))
        holds_drop(d->holds, HOLD_UNDO);
}

static int run_control_action(struct driver *d, uint32_t function, uint32_t time_ms)
{
    const char *user = driver_text(d, "User");
    const char *number = arena_printf(&d->call, "%" PRIu32, function);

    return program_exec(&(struct program){
        .argv = (const char *const[]){driver_text(d, "ScriptFilepath"), "control", number, NULL},
        .environment = script_environment(d, "control", time_ms),
        .user = user[0] != '\0' ? user : NULL,
        .host_name = driver_text(d, "HostName"),
    });
}

static const char *test_configuration(struct driver *d, const struct standby_service *service)
{
    enum { SCRIPT_BYTES_MAX = 64 << 10 };
    [[gnu::cleanup(bytes_release)]] struct bytes script = BYTES_INIT;
    const char *text = "";

    if (file_load(driver_text(d, "ScriptFilepath"), O_NONBLOCK, SCRIPT_BYTES_MAX, &script) &&
        script.len > 0)
        text = arena_strndup(&d->call, (const char *)script.data, script.len);
    return standby_test_configuration(&(struct config_test){.service = service, .shell_text = text},
                                      &d->call);
}

static enum driver_outcome script_could_start(struct driver *d)
{
    const struct standby_service service = {.question = d->question,
                                            .user = driver_text(d, "User"),
                                            .environment = driver_list_property(d, "Environment")};
    const char *lack = standby_check_account(driver_text(d, "User"), "", &d->call);

    if (lack == NULL)
        lack = standby_check_program(d->question, driver_text(d, "ScriptFilepath"), &d->call);
    if (lack == NULL)
        lack = standby_check_exec_permission(d->question, driver_text(d, "ScriptFilepath"),
                                             driver_text(d, "User"), "", &d->call);
    if (lack == NULL)
        lack = standby_check_libraries(&service, driver_text(d, "ScriptFilepath"), &d->call);
    if (lack == NULL)
        lack = test_configuration(d, &service);
    return lack == NULL ? DRIVER_DONE
                        : driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND, "%s", lack);
}

static enum driver_outcome script_probe(struct driver *d, enum presence *ret)
{
    struct program_result r;

    enter_isolated_service_environment(d);
    if (run_script_action(d, "is-alive", "CheckTimeout", &r)) {
        *ret = PRESENCE_RUNNING;
        return DRIVER_DONE;
    }
    /* The confinement of the probe may have caused these two failures. */
    if (driver_seeks_unmanaged(d) && strstr(r.tail, strerror(EROFS)) != NULL)
        return driver_fail(ERROR_ACCESS_DENIED, "the script's is-alive needs to write a file");
    if (driver_seeks_unmanaged(d) && r.error == ENOENT)
        return driver_fail(ERROR_FILE_NOT_FOUND, "the script is missing, or on shared storage");
    *ret = r.error == ENOENT || script_says_stopped(d, &r) ? PRESENCE_STOPPED : PRESENCE_UNKNOWN;
    return report_exit(d, DRIVER_FAILED, "is-alive", &r);
}

static enum driver_outcome script_stop_unmanaged(struct driver *d)
{
    struct program_result r;

    enter_isolated_service_environment(d);
    return run_script_action(d, "offline", "StopTimeout", &r)
               ? DRIVER_DONE
               : report_exit(d, DRIVER_FAILED, "offline", &r);
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = script_online,
        .find = script_resume_managing,
        .offline = script_offline,
        .check = script_check,
        .survey = service_survey_actions,
        .clean_up = script_clean_up,
        .control = run_control_action,
        .could_start = script_could_start,
        .probe = script_probe,
        .stop_unmanaged = script_stop_unmanaged,
        .runs_foreign_code = true,
        .online_probes = true,
        .release = driver_release_noop,
    };

    return driver_main(argc, argv, &ops);
}
