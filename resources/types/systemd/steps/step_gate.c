#include "resources/types/systemd/steps/step_gate.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/format/shell_quote.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/runtime_file.h"
#include "resources/types/systemd/unit_cgroup.h"

enum { LIST_BYTES_MAX = 1 << 16, DROP_IN_BYTES_MAX = 2048 };

#define STEP_INPUT "StandardInput=file:" PERMITS "/%n.step\n"

static const char *drop_in_path(struct driver *d, const char *unit)
{
    return arena_printf(&d->call, RUNTIME_UNITS "/%s.d/" STEP_DROP_IN, unit);
}

struct step *steps_list(struct driver *d, const char *job)
{
    char text[LIST_BYTES_MAX], *rest = text;
    struct step *first = NULL, **end = &first;

    if (file_read_prefix(permit_path(d, job, "steps"), text, sizeof text) <= 0)
        return NULL;
    for (const char *line; (line = strsep(&rest, "\n")) != NULL && strlen(line) > 2;) {
        *end = arena_alloc(&d->call, sizeof **end);
        (*end)->kind = (enum step_kind)line[0];
        (*end)->unit.id = arena_printf(&d->call, "%s", line + 2);
        end = &(*end)->next;
    }
    return first;
}

static bool write_list(struct driver *d, const char *job, const struct job_plan *plan)
{
    const char *text = "";

    for (const struct step *s = plan->steps; s != NULL; s = s->next)
        text = arena_printf(&d->call, "%s%c %s\n", text, (char)s->kind, s->unit.id);
    errno = E2BIG;
    return strlen(text) < LIST_BYTES_MAX &&
           runtime_file_write(permit_path(d, job, "steps"), text, &d->call);
}

bool steps_link(struct driver *d, const char *job, bool is_armed)
{
    bool ok = true;

    for (const struct step *s = steps_list(d, job); s != NULL; s = s->next)
        ok &= permit_link(d, permit_path(d, s->unit.id, "step"),
                          s->kind == STEP_PULLED ? permit_path(d, job, "exec")
                          : is_armed             ? permit_of_driver(d)
                                                 : "/dev/null");
    return ok;
}

/* ------------------------------------------------------------------ drop-ins */

static const char *job_slice(struct driver *d)
{
    return arena_printf(&d->call, JOB_SLICE_PREFIX "%" PRIu64 ".slice", d->id);
}

/* `before` is the drop-in's present text, which hides whether the unit has StandardInput=. */
static const char *format_drop_in(struct driver *d, const char *job, const struct step *s,
                                  const char *before)
{
    struct arena *a = &d->call;
    bool takes_input = s->kind != STEP_BACKGROUND && (strcmp(s->unit.standard_input, "null") == 0 ||
                                                      strstr(before, STEP_INPUT) != NULL);

    return arena_printf(
        a,
        "# This unit is a step of a job that Holdfast runs: see `holdfast resource list`.\n"
        "[Unit]\nConditionPathExists=" PERMITS "/%%n.step\n%s[Service]\n%s%s%s",
        s->kind != STEP_FOLLOWS ? arena_printf(a, "After=" ADMIT "%s\n", job) : "",
        s->kind != STEP_BACKGROUND ? "Environment=XDG_SESSION_CLASS=none\nRestart=no\n" : "",
        takes_input ? STEP_INPUT : "",
        s->joins_job_slice ? arena_printf(a, "Slice=%s\n", job_slice(d)) : "");
}

/* Get the path of the loaded drop-in. A file of the same name in /etc replaces ours. */
static const char *find_loaded_drop_in(const struct service *s)
{
    for (const char **path = s->drop_in_paths; *path != NULL; path++)
        if (strcmp(basename(*path), STEP_DROP_IN) == 0)
            return *path;
    return NULL;
}

/* Write the drop-in of a step, and set `must_reload` if systemd has yet to read it. */
static bool write_drop_in(struct driver *d, const char *job, const struct step *s,
                          bool *must_reload)
{
    const char *path = drop_in_path(d, s->unit.id);
    const char *dir = arena_printf(&d->call, RUNTIME_UNITS "/%s.d", s->unit.id);
    char before[DROP_IN_BYTES_MAX];

    (void)file_read_prefix(path, before, sizeof before);
    const char *text = format_drop_in(d, job, s, before);
    *must_reload |= strcmp(before, text) != 0 || find_loaded_drop_in(&s->unit) == NULL;
    return (mkdir(dir, 0755) == 0 || errno == EEXIST) && runtime_file_write(path, text, &d->call);
}

/* Returns whether a drop-in was removed. */
static bool release_former_steps(struct driver *d, const char *job, const struct job_plan *plan)
{
    bool has_removed = false;

    for (const struct step *former = steps_list(d, job); former != NULL; former = former->next) {
        const struct step *s = plan->steps;

        while (s != NULL && strcmp(s->unit.id, former->unit.id) != 0)
            s = s->next;
        has_removed |= s == NULL && unlink(drop_in_path(d, former->unit.id)) == 0;
    }
    return has_removed;
}

static int fail_for_errno(struct manager *m, const char *unit)
{
    snprintf(m->error, sizeof m->error, "cannot take control of %.150s: %s", unit, strerror(errno));
    return -EIO;
}

static int verify_and_record_cgroup(struct driver *d, struct manager *m, const struct step *s)
{
    struct service unit;
    int rc = service_read(m, s->unit.id, &d->call, &unit);
    const char *loaded = find_loaded_drop_in(&unit);

    if (rc < 0)
        return rc;
    if (loaded == NULL || strcmp(loaded, drop_in_path(d, unit.id)) != 0) {
        snprintf(m->error, sizeof m->error,
                 "another file overrides " STEP_DROP_IN ": see `systemctl cat %.150s`",
                 shell_word(unit.id).text);
        return -EIO;
    }
    if (s->kind == STEP_BACKGROUND)
        return 0;
    /* A step that began before its drop-in was loaded is still in its former slice. */
    if (strcmp(unit.slice, job_slice(d)) == 0 &&
        (unit.control_group[0] == '\0' || strstr(unit.control_group, job_slice(d)) != NULL))
        unit = (struct service){.id = job_slice(d), .slice = "system.slice", .control_group = ""};
    return unit_cgroup_record(d, &unit, CGROUP_OF_UNIT) ? 0 : fail_for_errno(m, s->unit.id);
}

int steps_confine(struct driver *d, struct manager *m, const char *job, const struct job_plan *plan)
{
    bool must_reload = release_former_steps(d, job, plan);
    int rc = 0;

    if (!write_list(d, job, plan) || !steps_link(d, job, true))
        return fail_for_errno(m, job);
    for (const struct step *s = plan->steps; s != NULL; s = s->next)
        if (!write_drop_in(d, job, s, &must_reload))
            return fail_for_errno(m, s->unit.id);
    if (must_reload)
        rc = manager_invoke(m, "Reload", "");
    for (const struct step *s = plan->steps; rc >= 0 && s != NULL; s = s->next)
        rc = verify_and_record_cgroup(d, m, s);
    return rc;
}

void steps_block_on_standby(struct driver *d, struct manager *m, const char *job,
                            const struct job_plan *plan)
{
    bool is_stale = false, is_new = false;
    struct service unit;

    /* systemd rereads the files of a stopped, unreferenced unit without a daemon-reload. */
    for (const struct step *s = plan->steps; s != NULL; s = s->next)
        if (s->kind == STEP_PULLED && service_is_down(&s->unit) &&
            find_loaded_drop_in(&s->unit) == NULL && write_drop_in(d, job, s, &is_new) &&
            service_read(m, s->unit.id, &d->call, &unit) == 0)
            is_stale |= find_loaded_drop_in(&unit) == NULL;
    if (is_stale)
        manager_invoke(m, "Reload", "");
}

/* ------------------------------------------------------------------ runs */

bool steps_are_busy(struct driver *d, struct manager *m, const char *job)
{
    const struct step *steps = steps_list(d, job);
    struct service admit, unit;
    bool is_queued = false;

    /* Read all twice: a step that was read as idle may be started by one that is read later. */
    for (unsigned pass = 0; pass < 2; pass++) {
        for (const struct step *s = steps; s != NULL; s = s->next) {
            if (service_read(m, s->unit.id, &d->call, &unit) < 0 ||
                (s->kind != STEP_BACKGROUND && !service_is_down(&unit)))
                return true;
            is_queued |= unit.job != 0 && (s->kind != STEP_BACKGROUND || service_is_down(&unit));
        }
    }
    /* A queued start may wait for the admission of the next run, which waits for this run's end. */
    return is_queued &&
           (service_read(m, arena_printf(&d->call, ADMIT "%s", job), &d->call, &admit) < 0 ||
            admit.job == 0);
}

const char *steps_describe_failure(struct driver *d, struct manager *m, const char *job)
{
    struct service unit;

    for (const struct step *s = steps_list(d, job); s != NULL; s = s->next)
        if (s->kind != STEP_BACKGROUND && service_read(m, s->unit.id, &d->call, &unit) == 0 &&
            strcmp(unit.active_state, "failed") == 0)
            return arena_printf(&d->call, "has failed in its step %s: %s", unit.id,
                                service_describe_result(&unit, &d->call));
    return NULL;
}

void steps_reset_failures(struct driver *d, struct manager *m, const char *job)
{
    for (const struct step *s = steps_list(d, job); s != NULL; s = s->next)
        if (s->kind != STEP_BACKGROUND)
            manager_invoke(m, "ResetFailedUnit", "s", s->unit.id);
}

void steps_cancel_queued_starts(struct driver *d, struct manager *m, const char *job)
{
    struct service unit;

    for (const struct step *s = steps_list(d, job); s != NULL; s = s->next)
        if (s->kind == STEP_BACKGROUND && service_read(m, s->unit.id, &d->call, &unit) == 0 &&
            unit.job != 0 && service_is_down(&unit))
            manager_invoke(m, "CancelJob", "u", unit.job);
}
