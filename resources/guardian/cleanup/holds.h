/* A hold is a cleanup record. It names what a resource has besides its own processes, such as a
 * VM, an IP address or a mount. A driver (resources/driver/driver.h) makes these things. Its
 * guardian releases them, without the driver and without asking any daemon.
 *
 * Each run of a driven resource has a file, which monitor, guardian and driver all have open. The
 * file is in memory (/run), so it never waits for a disk, outlives all processes, and is gone after
 * a reboot, like the things that it names. It begins with the table of holds and two notes about
 * the stop. The monitor appends its requests for the driver.
 *
 * Invariant: a thing is in the table before it can do harm, and until it is gone. The driver takes
 * the hold first and makes the thing afterwards. The guardian reads the table once more after the
 * driver is dead. So the guardian misses nothing, whenever the driver was killed. If the guardian
 * is killed, the monitor starts another one; if both are killed, the next monitor does.
 *
 * A monitor may be older than the drivers and than its successor: kinds and members are only ever
 * added, at the end. A guardian leaves a kind that it does not know to the driver's clean-up. Any
 * process; no libuv. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_HOLDS_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_HOLDS_H

#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/value.h"
#include "resources/os/cgroup.h"

enum { HOLDS_MAX = 8, HOLD_PATH_BYTES = 960 };

/* The kinds of cleanup records, in the order in which they are undone. */
enum hold_kind : uint32_t {
    HOLD_NONE,
    HOLD_PERMIT,  /* A file that another daemon needs to start the service: it is removed. */
    HOLD_PROCESS, /* A process that another daemon has started: it is killed. */
    HOLD_CGROUP,  /* All processes in a cgroup (version 2) and below it: they are killed. */
    HOLD_ADDRESS, /* An address of an interface: it is removed. */
    HOLD_MOUNT,   /* A mounted file system: it is stopped and unmounted. */
    /* A change that only the driver can undo. The guardian runs the driver's clean_up(), again and
     * again, until clean_up() removes this record. */
    HOLD_UNDO,
    /* A clone instance's promoted role (resources/schema/copy.h). It comes with a HOLD_UNDO, and
     * only the driver can drop it. After lease expiry the guardian enforces `role.budget_ms`. */
    HOLD_ROLE,
    HOLD_KIND_COUNT
};

struct hold {
    enum hold_kind kind;
    union {
        struct {
            int32_t pid;
            uint64_t start_ticks; /* Distinguishes the process from a later one with the same id. */
        } process;
        struct {
            uint32_t interface; /* Interface index. */
            uint8_t family, prefix_len;
            uint8_t bytes[16];
        } address;
        struct {
            uint64_t device; /* The block device that is mounted; 0: none is. */
            uint32_t flags;  /* The HOLD_MOUNT_* flags of mount.h. */
            uint64_t disk_sequence;
        } mount;
        struct {
            uint32_t limit_ms; /* The longest time that one run of clean_up() may take. */
            uint32_t note;     /* For the driver's own use. */
            uint32_t stop_ms;  /* The extended stop timeout for clean_up(); 0: not extended. */
        } undo;
        struct {
            uint32_t note; /* For the driver's own use. */
        } cgroup;
        struct {
            uint32_t budget_ms;
            uint32_t is_granted; /* The cluster has ordered or allowed this promotion. */
        } role;
        struct {
            uint32_t forbids_suspension; /* The service might start although suspended. */
        } permit;
        uint8_t reserved[56];
    };
    char path[HOLD_PATH_BYTES]; /* File, cgroup or mount point; other kinds: driver-defined. */
};

/* Get the directory of the cleanup files, and create it if it is missing. The caller frees it. NULL
 * with errno if it cannot be created or belongs to another user. */
char *ensure_holds_directory(void);
/* Describe the errno of a failure to write there, with its remedy, in the arena. */
const char *holds_describe_directory_error(int error, struct arena *a);
/* Build the path of the cleanup file for resource `id` of the monitor process with directory `dir`.
 * The caller frees it; NULL with errno, as ensure_holds_directory(). */
char *holds_file_path(const char *dir, uint64_t id);
/* Create an empty file of cleanup records. Returns its descriptor, or -1 with errno. */
int holds_create_file(const char *path);
/* List the cleanup files that earlier monitor processes of `dir` have left in this boot, NULL after
 * the last. The caller frees each path and the list. */
char **holds_list_leftover_files(const char *dir);

/* Store a cleanup record, unless an equal one is there. Zero the struct before filling it in.
 * Returns false with errno if the table is full or cannot be written. */
bool holds_add(int fd, const struct hold *hold);
/* Record that the clone instance may be promoted; atomically replaces an earlier HOLD_ROLE. */
bool holds_record_promoted_role(int fd, uint32_t budget_ms, bool is_granted);
/* Remove all cleanup records of a kind, because the objects that they name are gone. */
void holds_drop(int fd, enum hold_kind kind);
void holds_drop_one_record(int fd, const struct hold *hold);
/* Get the first cleanup record of a kind; false if there is none. `ret` may be NULL. */
bool holds_find(int fd, enum hold_kind kind, struct hold *ret);
/* Iterate over the cleanup records of a kind, from *cursor = 0. Dropping meanwhile is safe. */
bool holds_next(int fd, enum hold_kind kind, unsigned *cursor, struct hold *ret);
bool holds_are_empty(int fd);

/* Try once to undo each cleanup record that needs no driver (the kinds before HOLD_UNDO). Returns
 * whether all their objects are gone. `drop` also removes the finished records, and is allowed only
 * when no driver runs. Only an unmount can block. */
bool holds_run_all_cleanups(int fd, bool drop);
/* Try once to undo those cleanup records whose cleanup cannot block. Removes no record. */
void holds_run_nonblocking_cleanups(int fd);
/* Freeze the recorded cgroups, which must contain all recorded processes, and remove the recorded
 * IP addresses. Keeps all records. Never blocks: repeat while it returns FREEZE_PENDING. */
enum freeze_result freeze_cgroups_and_remove_ips(int fd);
/* Remove the recorded IPs, and signal the recorded processes. Unlike freezing, never waits. */
void holds_signal_and_remove_ips(int fd, int signal_number);
/* Keep systemd from thawing the frozen cgroups; false if that fails. */
bool prevent_thaw_of_cgroups(int fd);
/* Thaw the resource's cgroups; false if that fails. Its driver re-adds the IP addresses. */
bool thaw_recorded_cgroups(int fd);
/* Describe the first object that awaits clean-up, such as "process 4711"; "" if there is none. */
void describe_pending_cleanup(int fd, char *text, size_t size);

/* Record the process group of the program that the driver waits for; 0: none. If the driver exits
 * meanwhile, its guardian calls holds_kill_program(), which kills that group. So the next driver
 * never runs alongside processes of an interrupted start or stop. */
void holds_record_program(int fd, pid_t group);
void holds_kill_program(int fd);

/* Record when the lease expired, by clock_boot_ms(): the TerminateBudget counts from then. The
 * first time stays, even if the node gets a new lease. Monitor and guardian processes write it. */
void holds_record_lease_expiry(int fd, uint64_t at_ms);
uint64_t holds_lease_expiry_ms(int fd); /* 0: the lease has not expired. */
/* Record whether the driver is running a stop whose timeout fits into the TerminateBudget. The
 * guardian process then lets the stop use the whole budget before it kills the resource. */
void holds_set_stop_within_budget(int fd, bool runs);
bool holds_stop_is_within_budget(int fd);
/* Get the part of the TerminateBudget that a stop may use if a clean-up (HOLD_UNDO) must follow. */
static inline uint32_t stop_share_of_budget_ms(uint32_t budget_ms)
{
    return budget_ms - budget_ms / 4;
}

/* Keep the offset of the resource's clock (base/os/limit_clock.h) at `position`, which the monitor
 * has got from holds_reserve_request_space(). Reading gives zeros if that fails. */
struct limit_clock_offset;
void holds_write_clock(int fd, uint64_t position, const struct limit_clock_offset *offset);
void holds_read_clock(int fd, uint64_t position, struct limit_clock_offset *ret);

/* Append a driver request to the cleanup file. Returns its offset, or 0 with errno. */
enum { HOLDS_FIRST_ORDER = HOLDS_MAX * sizeof(struct hold) + 2 * sizeof(uint64_t) };
uint64_t holds_append_request(int fd, const struct bytes *order);
/* Allocate space for a request of `len` bytes at the end, so that holds_write_request() succeeds
 * there when the file system is full. Returns its offset, or 0 with errno. */
uint64_t holds_reserve_request_space(int fd, size_t len);
/* Write a driver request over the last one, or into the reserved space. False with errno. */
bool holds_write_request(int fd, uint64_t offset, const struct bytes *order);
/* Append the driver request at `offset` of the cleanup file to `ret`; false if there is none. */
bool holds_read_request(int fd, uint64_t offset, struct bytes *ret);

#endif
