#include "resources/types/systemd/refusal.h"

#include <limits.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/os/host_name.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/handover.h"
#include "resources/types/systemd/steps/steps.h"

enum driver_outcome check_systemd_is_usable(void)
{
    if (sd_booted() > 0 && geteuid() == 0)
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_NOT_SUPPORTED,
        "systemd resources need a machine that runs systemd, and holdfastd must run as root");
}

static const char *find_unsupported_unit_setting(struct driver *d, const struct service *s)
{
    for (const struct service_command *c = s->start_list; c != nullptr; c = c->next)
        if (c->is_privileged && driver_text(d, "HostName")[0] != '\0')
            return "has + or ! before its ExecStart, which HostName cannot reach: remove the "
                   "prefix";
    if (s->pam_name[0] != '\0' && !text_starts_with(s->pam_name, PAM_NAME_PREFIX))
        return "has PAMName=, which moves its processes out of its cgroup: remove that setting";
    if (strcmp(s->standard_input, "null") != 0 && !unit_drop_in_is_loaded(s, &d->call) &&
        !unit_has_drop_in_of_alias(s, &d->call))
        return "has StandardInput=, which Holdfast needs for itself: redirect it in ExecStart";
    return NULL;
}

/* Get why no node can run the unit as a resource; NULL if there is no such reason. */
static const char *why_unit_is_unmanageable(struct driver *d, const struct service *s)
{
    const char *kind = strrchr(s->id, '.');
    bool oneshot = strcmp(s->type, "oneshot") == 0;

    if (kind == NULL || strcmp(kind, ".service") != 0)
        return "is not a service, so it cannot be killed without systemd: name the service behind "
               "it, or use the type File System for a mount";
    if (strcmp(s->id, get_holdfast_service_name(&d->call)) == 0)
        return "is Holdfast itself";
    if (oneshot && !service_has_stop_command(s) && s->consists_of[0] != NULL)
        return arena_printf(&d->call, "only groups other units: name one of those, such as %s",
                            s->consists_of[0]);
    if (oneshot && !service_needs_exec_stop(s))
        return "has Type=oneshot, so it needs RemainAfterExit=yes and an ExecStop that undoes it; "
               "if it is a scheduled job, name its timer";
    if (service_needs_exec_stop(s) && d->budget_ms == 0)
        return "has RemainAfterExit=yes, so only its ExecStop stops it: set the resource's "
               "TerminateBudget to the time that ExecStop needs";
    return find_unsupported_unit_setting(d, s);
}

struct starter {
    const char *unit; /* NULL: nothing starts the service at boot. */
    bool is_enabled;  /* `unit` is enabled; otherwise it is the default boot target. */
};

static void add_units_that_start_service(struct bytes *names, const struct service *s)
{
    const char **const lists[] = {s->triggered_by, s->wanted_by, s->required_by, s->bound_by,
                                  s->upheld_by};

    for (size_t i = 0; i < COUNT(lists); i++) {
        for (const char **name = lists[i]; *name != NULL; name++) {
            const char **known = (void *)names->data;
            size_t at = 0, count = names->len / sizeof *known;

            while (at < count && strcmp(known[at], *name) != 0)
                at++;
            if (at == count)
                bytes_append(names, name, sizeof *name);
        }
    }
}

/* Find the nearest unit that starts `s` at boot, or by socket, timer or path, also through others.
 * Being disabled proves nothing: packages and generators link units into targets, too. Returns 0 or
 * -errno. */
static int find_autostart(struct driver *d, struct manager *m, const struct service *s,
                          struct starter *ret)
{
    [[gnu::cleanup(bytes_release)]] struct bytes names = BYTES_INIT;
    struct service boot, unit = *s;
    int rc = service_read(m, "default.target", &d->call, &boot);

    *ret = (struct starter){0};
    for (size_t at = 0; rc >= 0; at++) {
        ret->is_enabled = strcmp(unit.unit_file_state, "enabled") == 0;
        if (ret->is_enabled || strcmp(unit.id, boot.id) == 0) {
            ret->unit = unit.id;
            break;
        }
        add_units_that_start_service(&names, &unit);
        if (at == names.len / sizeof(const char *))
            break;
        rc = service_read(m, ((const char **)(void *)names.data)[at], &d->call, &unit);
    }
    return rc;
}

static const uint32_t code = ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;

static enum driver_outcome refuse_unloaded_unit(const struct service *s, enum driver_outcome here)
{
    if (strcmp(s->load_state, "not-found") == 0)
        return driver_set_answer(here, ERROR_FILE_NOT_FOUND,
                                 "this node has no unit %s: install it, or correct ServiceName",
                                 s->id);
    if (strcmp(s->load_state, "masked") == 0)
        return driver_set_answer(here, code, "%s is masked: run `systemctl unmask %s`", s->id,
                                 shell_word(s->id).text);
    return driver_set_answer(here, code, "systemd cannot load %s (%s): see `systemctl status %s`",
                             s->id, s->load_state, shell_word(s->id).text);
}

bool unit_may_start_at_boot(const struct driver *d)
{
    return value_is_true(d->question, "may_start_at_boot") ||
           (d->copy.meta != NULL && strstr(d->copy.meta, COPY_META_STARTS_AT_BOOT) != NULL);
}

static enum driver_outcome check_autostart(const struct driver *d, const struct service *s,
                                           struct starter starter, enum driver_outcome here)
{
    /* Omit --now from the advice if it would stop all copies, or a service that is to be adopted.
     */
    bool keeps_running = d->copy.instance != NULL || value_is_true(d->question, "is_copy") ||
                         (value_is_true(d->question, "probe") && starter.unit != NULL &&
                          strcmp(starter.unit, s->id) == 0);

    if (unit_may_start_at_boot(d))
        return DRIVER_DONE;
    if (starter.unit != NULL && starter.is_enabled)
        return driver_set_answer(
            here, code,
            "%s would also start at boot, outside the cluster's control, because %s "
            "is enabled: run `systemctl disable %s%s` on every node",
            s->id, starter.unit, keeps_running ? "" : "--now ", shell_word(starter.unit).text);
    if (starter.unit != NULL)
        return driver_set_answer(
            here, code,
            "%s would also start at boot, outside the cluster's control, because %s "
            "pulls it in: see `systemctl list-dependencies --reverse --all %s`, and "
            "remove that link on every node",
            s->id, starter.unit, shell_word(s->id).text);
    return DRIVER_DONE;
}

enum driver_outcome check_unit_is_manageable(struct driver *d, struct manager *m,
                                             const struct service *s)
{
    /* Forbid a failover if a refused unit runs here: Holdfast will not stop it. */
    enum driver_outcome here = service_is_down(s) ? DRIVER_NOT_HERE : DRIVER_NOWHERE;
    struct starter starter;

    if (strcmp(s->load_state, "loaded") != 0)
        return refuse_unloaded_unit(s, here);
    const char *fault = why_unit_is_unmanageable(d, s);
    if (fault != NULL)
        return driver_set_answer(DRIVER_NOWHERE, code, "%s %s", s->id, fault);
    if (find_autostart(d, m, s, &starter) < 0)
        return driver_fail(ERROR_SERVICE_REQUEST_TIMEOUT, "cannot check what else starts %s: %s",
                           s->id, m->error);
    return check_autostart(d, s, starter, here);
}

/* Return whether the unit's file is a link into storage that the resource's group mounts. */
static bool is_on_group_storage(struct driver *d, const char *unit)
{
    char target[PATH_MAX] = "";
    const char *link = arena_printf(&d->call, "/etc/systemd/system/%s", unit);

    return readlink(link, target, sizeof target - 1) > 0 && driver_provider_may_create(d, target);
}

enum driver_outcome check_unit_manageable_on_standby(struct driver *d, struct manager *m,
                                                     const struct service *s)
{
    struct starter starter;

    if (strcmp(s->load_state, "not-found") == 0 && is_on_group_storage(d, s->id))
        return DRIVER_DONE;
    if (strcmp(s->load_state, "loaded") != 0)
        return refuse_unloaded_unit(s, DRIVER_NOT_HERE);
    const char *fault = why_unit_is_unmanageable(d, s);
    if (fault != NULL)
        return driver_set_answer(DRIVER_NOT_HERE, code, "%s %s", s->id, fault);
    if (find_autostart(d, m, s, &starter) < 0)
        return DRIVER_DONE;
    return check_autostart(d, s, starter, DRIVER_NOT_HERE);
}

enum driver_outcome check_timer_is_manageable(struct driver *d, struct manager *m,
                                              const struct service *timer, const struct service *s)
{
    enum driver_outcome here = service_is_down(s) ? DRIVER_NOT_HERE : DRIVER_NOWHERE;
    const char *fault = find_unsupported_unit_setting(d, s);
    struct starter starter;
    struct job_plan plan;

    if (d->question != NULL && strcmp(s->load_state, "not-found") == 0 &&
        is_on_group_storage(d, s->id))
        return DRIVER_DONE;
    if (strcmp(timer->load_state, "loaded") != 0)
        return refuse_unloaded_unit(timer, DRIVER_NOT_HERE);
    if (strcmp(s->load_state, "not-found") == 0)
        return driver_set_answer(
            here, ERROR_FILE_NOT_FOUND,
            "%s triggers %s, which this node lacks: install that service, or name "
            "another one with Unit= in the timer",
            timer->id, s->id);
    if (strcmp(s->load_state, "loaded") != 0)
        return refuse_unloaded_unit(s, here);
    if (!service_has_suffix(s->id, ".service"))
        fault = "is not a service, so it cannot be killed without systemd: name one with Unit=";
    else if (s->remain_after_exit)
        fault = "has RemainAfterExit=yes, so its first run would never end: remove that setting";
    if (fault != NULL)
        return driver_set_answer(DRIVER_NOWHERE, code, "%s triggers %s, which %s", timer->id, s->id,
                                 fault);
    if (job_plan_make(d, m, timer, s, &plan) < 0 ||
        job_plan_check_unloaded_units(d, m, s, &plan) < 0)
        return driver_fail(ERROR_SERVICE_REQUEST_TIMEOUT, "cannot check what %s starts: %s",
                           timer->id, m->error);
    if (plan.fault != NULL)
        return driver_set_answer(DRIVER_NOWHERE, code, "%s", plan.fault);
    if (find_autostart(d, m, timer, &starter) < 0 ||
        (starter.unit == NULL && find_autostart(d, m, s, &starter) < 0))
        return driver_fail(ERROR_SERVICE_REQUEST_TIMEOUT, "cannot check what else starts %s: %s",
                           s->id, m->error);
    return check_autostart(d, s, starter, here);
}
