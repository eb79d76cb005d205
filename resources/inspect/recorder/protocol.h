/* The protocol between the daemon and the recorder process, `holdfast-monitor record DIR`.
 *
 * The daemon writes to a socket, which is SUBPROCESS_PASSED_FD. The queues of sources.h come first,
 * and then MessagePack maps:
 *
 *     {mounts, skipped}   The mount points through which handles are resolved, and the cluster's.
 *     {id}                The resource no longer runs.
 *     {id, start, run, kind, serial, guardian, online_ms, started_ms, gap, is_watched,
 *      defines: [PATH], places: [PATH], accepted: [PATH]}
 *
 * The last form is the whole state of a resource, and is repeated when that changes. `start` is the
 * operation with which the daemon first saw this instance; `run` is the present one, which is
 * higher after a refused stop. `online_ms` is by clock_slewed_ms(), and 0 before Online.
 * `is_watched` says that the queues were on from before the start. If not, the stored record of the
 * run is continued, or else one is made from /proc, with `gap`. `places` are the data places of
 * earlier runs, and `accepted` the paths of MayDiffer and MayBeMissing.
 *
 * The recorder prints lines:
 *
 *     alive           Once a second while the queues are on.
 *     busy            A reload may follow, so turn the queues on.
 *     idle SERIAL     No window is open, after the message with that serial.
 *     wrote ID START  The record is stored.
 *     lost ID START   The record cannot be stored.
 *     data ID PATH    The resource has data there (written_data.h).
 *     gone ID PATH    It has none there any more.
 *     ended ID        Answers {id}, after the last `data` of that run.
 *     mounts          The node's mounts have changed.
 *
 * The queues of writes are always on, and the rest of this text is about the queues of opens.
 *
 * Invariant: the queues are on during each start. Only the daemon turns them on and off. It raises
 * the serial with each start, and obeys `idle` only if that has the present serial. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_PROTOCOL_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_PROTOCOL_H

#define RECORDER_VERB "record"

enum service_kind {
    SERVICE_UNOBSERVED,
    SERVICE_PROCESS, /* The guardian's child is the service. */
    SERVICE_SCRIPT,  /* The driver runs a script or an agent, which starts the service. */
    SERVICE_UNIT,    /* The driver has systemd start the service. */
    /* The starts of these are not recorded, only their writes. */
    SERVICE_CONTAINER,
    SERVICE_GUEST,
    SERVICE_TIMER,
};

static inline bool service_kind_has_record(enum service_kind kind)
{
    return kind == SERVICE_PROCESS || kind == SERVICE_SCRIPT || kind == SERVICE_UNIT;
}

/* Run the recorder process. `dir` is the data directory. Returns an exit status. */
int recorder_main(const char *dir);

#endif
