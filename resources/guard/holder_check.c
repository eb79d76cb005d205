#include "resources/guard/holder_check.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/disk/block.h"
#include "resources/disk/reservation.h"
#include "resources/guard/disk_claim.h"

enum { ANSWER_MS = 1000, TOPIC_FREE_DISK = DRIVER_TOPICS - 1 };

struct finding {
    char loss[DISK_ERROR_BYTES];       /* How a disk was lost, or "". */
    char free_disk[DRIVER_TEXT_BYTES]; /* A disk below the volume that nobody holds, or "". */
};

/* A process is the driver of one resource, so these are the state of the process. */
static pid_t child;
static int answer = -1; /* The child's output: its `found`. */
static struct finding found;

static enum disk_result check_disk(struct driver *d, const char *directory, bool thorough,
                                   bool below_volume, struct disk *disk)
{
    uint64_t key = disk_key(d->disk.key_tag, d->token);
    struct disk_holder holder;

    if (disk_open(disk, block_node(directory, &d->call)) != DISK_OK ||
        disk_read_holder(disk, &holder) != DISK_OK)
        return DISK_UNAVAILABLE;
    disk->node = d->node;
    /* A volume can grow to a new disk while it is in use. No other node starts it without taking
     * that disk, and each disk that was reserved has a "Physical Disk" that notices its loss. */
    if (below_volume && holder.type == 0) {
        snprintf(found.free_disk, sizeof found.free_disk, "%s", block_node(directory, &d->call));
        return DISK_OK;
    }
    /* The "Physical Disk" below may have an older key. Its claim lapses while its driver is being
     * replaced. */
    if (holder.key < key && disk_key_tag(holder.key) == d->disk.key_tag &&
        (disk_claim_has_key(directory, holder.key, &d->call) ||
         (poll(NULL, 0, DRIVER_PATIENCE_MS) == 0 &&
          disk_claim_has_key(directory, holder.key, &d->call))))
        key = holder.key;
    /* After a new login, the key may belong to the old session. On one SCSI path the proof is a
     * repeated RESERVE, which changes nothing, and which LIO and tgt answer from memory. */
    bool is_cheap = !disk->multipath && !disk->nvme;
    return thorough || is_cheap ? disk_verify(disk, key) : disk_check(disk, key);
}

static _Noreturn void ask(struct driver *d, dev_t device, bool thorough, int output)
{
    const char *top = block_directory(device, &d->call);
    bool is_volume = !block_is_partition(top, &d->call) && !block_fills_disk(top, &d->call);
    struct disk disk;

    found.free_disk[0] = '\0';
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(output, STDOUT_FILENO);
    closefrom(STDERR_FILENO + 1); /* If it hangs, it must not keep the driver's claims. */
    for (const char **one = block_disks(top, &d->call); *one != NULL; one++) {
        enum disk_result result = check_disk(d, *one, thorough, is_volume, &disk);

        disk_close(&disk);
        if (result == DISK_CONFLICT || result == DISK_SUPERSEDED || result == DISK_FOREIGN) {
            snprintf(found.loss, sizeof found.loss, "%s", disk.error);
            break;
        }
    }
    _exit(write(STDOUT_FILENO, &found, sizeof found) < 0);
}

static void begin(struct driver *d, dev_t device, bool thorough)
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0)
        return;
    child = fork();
    if (child == 0)
        ask(d, device, thorough, ends[1]);
    close(ends[1]);
    if (child > 0)
        answer = ends[0];
    else
        close(ends[0]);
}

static void collect(int wait_ms)
{
    if (answer < 0 || poll(&(struct pollfd){.fd = answer, .events = POLLIN}, 1, wait_ms) <= 0 ||
        read(answer, &found, sizeof found) < 0)
        return;
    close(answer);
    answer = -1;
    waitpid(child, NULL, 0);
}

enum driver_outcome holder_check(struct driver *d, dev_t device, bool thorough)
{
    collect(0);
    if (d->guard == DISK_GUARD_RESERVATION && answer < 0 && found.loss[0] == '\0') {
        begin(d, device, thorough);
        collect(ANSWER_MS);
    }
    if (found.free_disk[0] != '\0')
        driver_report_notice(
            TOPIC_FREE_DISK, NOTICE_WARNING,
            "its volume extends to a disk without a reservation, so its next start "
            "or failover fails unless it depends on a resource of type `disk` for %s",
            found.free_disk);
    else if (d->guard == DISK_GUARD_RESERVATION)
        driver_drop_notice(TOPIC_FREE_DISK);
    return found.loss[0] == '\0' ? DRIVER_DONE : driver_fail(ERROR_IO_DEVICE, "%s", found.loss);
}
