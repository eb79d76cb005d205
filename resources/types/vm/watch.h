/* Watches the running guest through libvirt: its events, its state, the heartbeat of its agent.
 * A thread asks libvirtd, and the functions here only read its results. So a libvirtd that hangs
 * holds up no check. Main thread only. */
#ifndef HOLDFAST_RESOURCES_VM_WATCH_H
#define HOLDFAST_RESOURCES_VM_WATCH_H

#include <stdint.h>

#include "resources/types/vm/observe/disk_errors.h"
#include "resources/types/vm/observe/host_use.h"

enum health {
    HEALTH_UNKNOWN,
    HEALTH_WELL,
    HEALTH_SILENT,  /* The guest agent has not answered for too long. */
    HEALTH_NO_DISK, /* qemu has paused the guest after an error of a disk. */
    /* qemu has paused the guest because a disk lacks space. This lasts until the guest has run for
     * some seconds, since each attempt to resume it lets it run for a moment. */
    HEALTH_NO_SPACE,
    HEALTH_PANICKED, /* The guest has halted in a panic; libvirt keeps it for debugging. */
};

/* Why a guest that has not failed is not executing. */
enum pause_state {
    PAUSE_UNKNOWN,
    PAUSE_NONE,
    PAUSE_MANUAL,
    PAUSE_ASLEEP,
    PAUSE_BY_LIBVIRT, /* libvirt has paused it for a job, or after an error of a disk. */
};

enum stop_reason {
    STOPPED_UNKNOWN,
    STOPPED_SHUT_DOWN, /* The guest has powered itself off. */
    STOPPED_SIGNALLED, /* qemu has obeyed a signal such as SIGTERM. */
    STOPPED_DESTROYED,
    STOPPED_PANICKED,
    STOPPED_DIED, /* qemu has exited without notifying libvirt. */
    STOPPED_SAVED,
    STOPPED_MIGRATED,
    STOPPED_REVERTED, /* libvirt has stopped it for a snapshot, or for a revert to one. */
    STOPPED_REBOOTED, /* libvirt reboots a TDX guest by replacing its qemu. */
    STOP_REASONS
};

/* Connect to the libvirtd at `uri`, which is borrowed forever. Returns a descriptor that is
 * readable when the health, the pause state or the host use has changed. Call it once per process.
 */
int watch_start(const char *uri);
/* Watch this guest from now on. `heartbeat_ms`: how long its agent may be silent; 0: forever. */
void watch_guest(const char *uuid, uint32_t heartbeat_ms);
/* Acknowledge a change of the health or the pause state, so that the descriptor is not readable. */
void watch_clear_wakeup(void);
/* `ret_error` gets the disk of HEALTH_NO_DISK or HEALTH_NO_SPACE. */
enum health watch_get_health(struct disk_error *ret_error);
struct host_use watch_get_host_use(void);
/* Allow or forbid resuming a guest with HEALTH_NO_SPACE every few seconds. Only that shows whether
 * there is space again, on any kind of storage. Allow it only while QEMU has its cleanup record. */
void watch_retry_full_disks(bool retries);
enum pause_state watch_get_pause_state(void);
/* Call when a start has resumed the guest. `has_stood_still`: its clock must be corrected. */
void watch_on_guest_resumed(bool has_stood_still);
/* Get why the guest's QEMU process has exited. Waits a moment for libvirt's event. */
enum stop_reason watch_await_stop_reason(void);
/* Request or cancel a resume of the guest once libvirtd answers. Needs QEMU's cleanup record. */
void watch_request_resume(bool should_resume);

#endif
