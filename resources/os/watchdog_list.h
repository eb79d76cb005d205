/* Lists the watchdogs that a node's configuration allows as disk protection. Opens none of them,
 * since that would start the countdown. Reads /sys below `root`, which is "" outside of tests. */
#ifndef HOLDFAST_RESOURCES_OS_WATCHDOG_LIST_H
#define HOLDFAST_RESOURCES_OS_WATCHDOG_LIST_H

/* The values of [fencing] self. SELF_FENCE_AUTO uses a watchdog only for disks. */
enum self_fence { SELF_FENCE_NONE, SELF_FENCE_WATCHDOG, SELF_FENCE_REBOOT, SELF_FENCE_AUTO };
/* Parse "none", "watchdog", "reboot" or "auto"; false if `name` is none of them. */
bool self_fence_parse(const char *name, enum self_fence *ret);

enum { WATCHDOGS_MAX = 8, WATCHDOG_PATH_BYTES = 256 };

struct watchdog_list {
    struct watchdog_entry {
        char path[WATCHDOG_PATH_BYTES];
        bool is_softdog;
    } entries[WATCHDOGS_MAX]; /* Hardware watchdogs come before softdog. */
    unsigned count;
    bool has_hardware;  /* The machine has a hardware watchdog, usable or not. */
    bool softdog_helps; /* The module softdog is not loaded, and would add an entry. */
    char why[WATCHDOG_PATH_BYTES + 128]; /* If there is no entry: a clause that says why. */
};

/* List the usable watchdogs. `device` is [fencing] watchdog, or NULL. With `is_held` the monitor
 * process has a watchdog open, so one that is in use is listed, too. */
void watchdog_list(const char *root, enum self_fence how, const char *device, bool is_held,
                   struct watchdog_list *ret);
/* Get why a watchdog with these WDIOF_* options cannot protect a disk; NULL if it can, or if they
 * are 0, which means unknown. */
const char *why_watchdog_options_unfit(unsigned long options);

/* Record in the data directory `dir` whether the watchdog has passed its test, and look that up. A
 * pass counts until the hardware watchdogs change. Both block. Recording fails with errno. */
bool watchdog_record_test(const char *root, const char *dir, bool passed);
bool watchdog_is_tested(const char *root, const char *dir);
/* Return whether systemd may put this physical machine to sleep, which stops its watchdog. */
bool machine_may_sleep(const char *root);

#endif
