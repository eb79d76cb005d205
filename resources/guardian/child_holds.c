/* Undoes a driver's cleanup records (holds.h), after the guardian has killed its processes. */
#include <poll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "resources/guardian/child.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/guardian/cleanup/mount.h"

enum {
    CLEAN_UP_MS = 2000, /* Time limit of a driver's clean-up, unless a HOLD_UNDO sets one. */
    CLEAN_UP_POLL_MS = 50,
};

/* Undo the driver's cleanup records, however long that takes. No driver process may run. */
static void undo_all_cleanup_records(const struct child *w)
{
    int fd = w->plan->driver->holds_fd;
    struct hold mount;

    for (int wait_ms = 1; !holds_run_all_cleanups(fd, true);) {
        if (wait_ms >= KILL_ROUND_MS && holds_find(fd, HOLD_MOUNT, &mount))
            hold_mount_kill_users_and_unmount(&mount);
        poll(NULL, 0, wait_ms);
        wait_ms += wait_ms < KILL_ROUND_MS_MAX ? 1 + wait_ms / 4 : 0;
    }
}

/* Force-unmount the resource's file system if the driver's clean-up has used up its time after
 * lease expiry (TerminateBudget). The clean-up may be frozen, or hang on that file system. */
static void force_unmount_if_overdue(const struct child *w)
{
    int fd = w->plan->driver->holds_fd;
    uint64_t end_ms = holds_lease_expiry_ms(fd);

    if (end_ms != 0 && w->plan->budget_ms != 0 &&
        clock_boot_ms() >= end_ms + stop_share_of_budget_ms(w->plan->budget_ms) &&
        holds_find(fd, HOLD_MOUNT, NULL))
        holds_run_all_cleanups(fd, false);
}

/* Wait briefly for the driver's clean-up process. Returns false if `due_ms` has come. */
static bool wait_for_clean_up(uint64_t due_ms)
{
    uint64_t now_ms = clock_boot_ms();

    if (now_ms >= due_ms)
        return false;
    child_wait_for_sigchld((int)MIN(due_ms - now_ms, CLEAN_UP_POLL_MS));
    return true;
}

/* Run the driver's clean-up once, for `limit_ms` at most. Neither the monitor nor lease expiry cuts
 * it short: it only stops and removes things. The guardian reads no requests meanwhile, so it
 * checks the log rate and task count itself.
 *
 * There is one exception. Under a lease an agent may start a crashed primary, to demote it cleanly.
 * Such a clean-up is killed when the promotion's TerminateBudget is over, and run again. */
static void run_clean_up(struct child *w, uint32_t limit_ms)
{
    bool in_time = true;

    w->killing = false;
    w->undo_ms = clock_boot_ms() + limit_ms;
    child_record_lease_expiry(w);
    bool has_lease = holds_lease_expiry_ms(w->plan->driver->holds_fd) == 0;
    child_run_helper_command(w, GUARDIAN_STOP);
    while (in_time && !w->killing && child_reap(w) && !child_clean_up_is_over(w)) {
        in_time = wait_for_clean_up(has_lease ? child_promoted_kill_deadline(w) : UINT64_MAX);
        child_record_lease_expiry(w);
        force_unmount_if_overdue(w);
        child_check_log_rate(w);
        child_check_task_count(w);
    }
    child_kill_everything(w);
    undo_all_cleanup_records(w);
    if (!in_time)
        run_clean_up(w, limit_ms);
}

void child_clean_up_after_driver(struct child *w)
{
    const struct guardian_driver *driver = w->plan->driver;
    bool has_run = w->main_group != 0 || w->plan->only_undo;
    struct hold hold;

    undo_all_cleanup_records(w);
    if (holds_find(driver->holds_fd, HOLD_UNDO, &hold))
        run_clean_up(w, hold.undo.limit_ms != 0 ? hold.undo.limit_ms : CLEAN_UP_MS);
    else if ((has_run && !w->at_once) || !holds_are_empty(driver->holds_fd))
        run_clean_up(w, CLEAN_UP_MS);
    if (holds_are_empty(driver->holds_fd))
        unlink(driver->holds_file_path);
}
