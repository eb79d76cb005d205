/* One node's step in `holdfast disk test` or `disk release`. The daemon runs `drivers/disk step`,
 * which reads one MessagePack map and prints one.
 *
 * The order:
 *   action      enum disk_step_action
 *   device      a Device; after an inspection, the `path` that it found
 *   limit_ms    the process exits after this time
 *   others      for an inspection: the Devices to compare with the disk
 *   id, holder  otherwise: the WWID and the holder's key (0: none) that the disk must still have
 *   key         for DISK_STEP_TAKE
 *
 * The answer:
 *   result, error  enum disk_step_result, and its explanation
 *   path, id, holder, keys, persists, cannot_abort  as in resources/os/reservations/
 *   use         how this node uses the disk, or nil
 *   places      an enum disk_place for each of `others`
 *
 * Nodes of different versions exchange these numbers. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_DISK_STEP_H
#define HOLDFAST_RESOURCES_SCHEMA_DISK_STEP_H

enum disk_step_action {
    DISK_STEP_INSPECT,          /* Read the state of the one disk below the device. */
    DISK_STEP_INSPECT_FOR_TAKE, /* Also check that this node could reserve the device. */
    DISK_STEP_TAKE,             /* Reserve the disk, and prove that this node can write. */
    DISK_STEP_LOCKED_OUT,       /* Prove that this node cannot write. */
    DISK_STEP_RELEASE,
};

enum disk_step_result {
    DISK_STEP_UNANSWERED, /* The step may still be running. */
    DISK_STEP_DONE,
    DISK_STEP_FAILED,
    DISK_STEP_UNSUPPORTED,
    DISK_STEP_UNSAFE, /* Reservations do not protect this disk. */
};

enum disk_place { DISK_PLACE_UNKNOWN, DISK_PLACE_HERE, DISK_PLACE_ELSEWHERE };

#endif
