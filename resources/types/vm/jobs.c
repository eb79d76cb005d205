#include "resources/types/vm/jobs.h"

#include <poll.h>
#include <sys/eventfd.h>

#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "base/format/xml.h"
#include "base/memory.h"
#include "resources/driver/threads.h"
#include "resources/types/vm/file.h"

enum { POLL_MS = 100 };

struct job_kind {
    const char *name; /* The job's name in libvirt's status file. */
    const char *label;
    bool is_transfer; /* A save or migration, which Holdfast starts, too. */
    bool is_endless;  /* The job may last until somebody aborts it. */
};

/* libvirt runs at most one of these jobs per guest. An incoming migration does not count.
 * Holdfast's own start is over before this check; libvirt 9.0 runs a snapshot revert as a start. */
static const struct job_kind guest_jobs[] = {
    {"backup", "a backup", .is_endless = true},
    {"snapshot", "a snapshot", .is_endless = false},
    {"start", "a snapshot revert or a start", .is_endless = false},
    {"dump", "a dump", .is_endless = false},
    {"save", "a save", .is_transfer = true},
    {"migration out", "a migration", .is_transfer = true, .is_endless = true},
    {0},
};

static const struct job_kind disk_jobs[] = {
    {"copy", "a block copy", .is_endless = true},
    {"commit", "a block commit", .is_endless = true},
    {"active-commit", "an active block commit", .is_endless = true},
    {"pull", "a block pull", .is_endless = true},
    {"backup", "a backup", .is_endless = false}, /* Briefly outlasts the guest's backup job. */
    {0},
};

static int changed_fd = -1;

static const struct job_kind *find_job_kind(const struct job_kind *kinds, const char *name)
{
    while (kinds->name != NULL && strcmp(kinds->name, name) != 0)
        kinds++;
    return kinds->name != NULL ? kinds : NULL;
}

/* Returns NULL if the guest has stopped. libvirt replaces its status file atomically. */
static const struct xml *read_status_file(const char *file, struct arena *a)
{
    const char *text = file_read(file, a);

    return text != NULL ? xml_parse(text, a, NULL) : NULL;
}

static const struct job_kind *find_guest_job(const struct xml *status)
{
    return find_job_kind(guest_jobs, xml_get(xml_find(status, "job"), "async"));
}

/* Get `job` or the first of its later siblings that is of a known kind; NULL: none. */
static const struct xml *next_known_disk_job(const struct xml *job)
{
    while (job != NULL && find_job_kind(disk_jobs, xml_get(job, "type")) == NULL)
        job = xml_next(job);
    return job;
}

static const struct xml *first_disk_job(const struct xml *status)
{
    return next_known_disk_job(xml_find(status, "blockjobs/blockjob"));
}

static const char *disk_of_block_job(const struct xml *job)
{
    return xml_get(xml_find(job, "disk"), "dst");
}

const char *job_status_path(const struct guest *g)
{
    return qemu_runtime_file_path(g->uri, g->name, "xml", &g->driver->call);
}

static const struct xml *read_status_of_guest(const struct guest *g, struct arena *a)
{
    return read_status_file(qemu_runtime_file_path(g->uri, g->name, "xml", a), a);
}

enum start_phase jobs_read_start_phase(const struct guest *g)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct xml *status = read_status_of_guest(g, &a);
    const struct xml *job = xml_find(status, "job");
    enum start_phase phase = status != NULL ? START_IS_OVER : START_UNKNOWN;

    if (xml_is(job, "async", "start") || xml_is(job, "async", "migration in"))
        phase = START_UNDER_WAY;
    else if (xml_is(job, "async", "snapshot"))
        phase = START_POSSIBLE;
    return phase;
}

bool jobs_migration_is_confirmed(const struct guest *g)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct xml *job = xml_find(read_status_of_guest(g, &a), "job");
    return xml_is(job, "async", "migration out") && xml_is(job, "phase", "confirm3");
}

/* Poll: inotify is quicker, but a machine allows only 128 instances, and may have more guests. */
static void *poll_status_thread(void *file)
{
    for (uint64_t known = 0;; poll(NULL, 0, POLL_MS)) {
        uint64_t version = file_version(file);

        if (version != known)
            eventfd_write(changed_fd, 1);
        known = version;
    }
    return NULL;
}

void jobs_clear_wakeup(void)
{
    eventfd_t count;

    eventfd_read(changed_fd, &count);
}

static void watch_status_file(const struct guest *g)
{
    if (changed_fd < 0) {
        changed_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        driver_watch_fd(changed_fd);
        thread_start(poll_status_thread, xstrdup(job_status_path(g)));
    }
}

static const char *describe_locking_job(struct guest *g)
{
    struct arena *a = &g->driver->call;
    const struct xml *status = read_status_file(job_status_path(g), a),
                     *on_disk = first_disk_job(status);
    const struct job_kind *kind = find_guest_job(status);
    const char *name = g->qemu.name, *job, *command;

    g->may_transfer &= kind != NULL && kind->is_transfer;
    if (kind != NULL && !g->may_transfer) {
        job = arena_printf(a, "libvirt is running %s of the guest", kind->label);
        command = arena_printf(a, "`virsh domjobabort %s`", shell_operand(name).text);
    } else if (on_disk != NULL) {
        kind = find_job_kind(disk_jobs, xml_get(on_disk, "type"));
        job = arena_printf(a, "libvirt is running %s of the guest's disk %s", kind->label,
                           disk_of_block_job(on_disk));
        command = arena_printf(a, "`virsh blockjob --abort %s`",
                               shell_operands(name, disk_of_block_job(on_disk)).text);
    } else {
        return NULL;
    }
    return kind->is_endless ? arena_printf(a, "%s (%s ends it)", job, command) : job;
}

const char *jobs_lock_resource_if_busy(struct guest *g)
{
    const char *reason = NULL;

    if (!qemu_has_exited(&g->qemu, 0)) {
        watch_status_file(g);
        reason = describe_locking_job(g);
    }
    if (reason != NULL)
        g->job_seen_ms = clock_boot_ms();
    driver_report_locked(reason);
    return reason;
}

bool jobs_have_block_job(const char *file)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    return first_disk_job(read_status_file(file, &a)) != NULL;
}

/* A block copy or an active commit is not pivoted, so the guest keeps its present images. */
bool jobs_abort(virDomainPtr domain, const char *file)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct xml *status = read_status_file(file, &a), *job = first_disk_job(status);
    bool has_jobs = find_guest_job(status) != NULL || job != NULL;

    /* Aborting a backup aborts its block jobs. Those of a snapshot deletion cannot be aborted. */
    if (find_guest_job(status) != NULL)
        virDomainAbortJob(domain);
    else
        for (; job != NULL; job = next_known_disk_job(xml_next(job)))
            virDomainBlockJobAbort(domain, disk_of_block_job(job),
                                   VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC);
    return has_jobs;
}
