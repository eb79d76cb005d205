/* The guest of a "Virtual Machine" resource: the state that the driver's calls share.
 *
 * Invariant: a guest executes only while its process has a cleanup record (holds.h), so the
 * guardian can stop it without libvirtd. The driver has libvirt start, restore and migrate guests
 * paused, writes the record, and only then resumes the guest. A paused guest without a record does
 * no harm. It is resumed only with a matching migration id (state.h), and destroyed otherwise. For
 * a process that another program starts while the resource is online, see absence.h. */
#ifndef HOLDFAST_RESOURCES_VM_GUEST_H
#define HOLDFAST_RESOURCES_VM_GUEST_H

#include "resources/driver/driver.h"
#include "resources/driver/qemu.h"
#include "resources/types/vm/connection.h"
#include "resources/types/vm/held/sync.h"
#include "resources/types/vm/state.h"

struct guest {
    struct driver *driver;
    const char *uri;   /* The libvirt URI; NULL if it is not local, which forbids all actions. */
    const char *name;  /* The guest's name in libvirt; NULL: not known yet. */
    bool is_from_file; /* Domain names an XML file. */
    struct qemu qemu;  /* The QEMU process; open only if it has a cleanup record. */
    /* The name of the guest's directory in StatePath; NULL: the run began below level 8. */
    const char *directory;
    enum guest_files files; /* As the cluster has last said. */
    /* The cluster's definition when it was last read, and its version; 0: it held none. Owned. */
    char *held_xml;
    uint64_t held_version;
    /* This process has finished an earlier driver call, so this call is no retry after a crash. */
    bool has_answered;
    bool is_claimed;
    bool may_transfer;    /* A running libvirt save or migration may have been begun by Holdfast. */
    uint64_t job_seen_ms; /* When a job of another program last locked the guest; 0: never. */
    /* libvirt handles; owned, and released at the end of each driver call. May be NULL. */
    virConnectPtr connection;
    virDomainPtr domain;
};

/* Initialize `g`, and begin to connect to libvirtd. Opens the QEMU process that a former driver has
 * recorded, if it still runs. Call it once per process. */
void guest_init(struct guest *g, struct driver *d);
void guest_release_handles(struct guest *g);
/* Claim the guest against other resources of this node. Needs its name. Returns as
 * claim_try_lock(). */
bool guest_lock_name(struct guest *g);

/* Ask the daemon for the cluster's definition; without an answer, the last one stays. A guest can
 * be handed over while it runs, so guest_is_held() asks, too. */
void guest_read_held(struct guest *g);
bool guest_is_held(struct guest *g);
void guest_set_held(struct guest *g, uint64_t version, const char *xml);
/* Get the argument for sync_open(). It borrows `connection`, and lasts for the driver call. */
struct sync guest_prepare_sync(const struct guest *g);

/* Get the guest's name from the property Domain. Asks libvirtd only if Domain is a UUID. */
enum driver_outcome guest_resolve_name(struct guest *g);
/* Set `connection`, and `domain` if libvirt knows the guest. Returns false, with the cause in
 * `error`, if libvirtd does not answer. */
bool guest_look_up(struct guest *g, char error[CONNECTION_ERROR_BYTES]);
/* Get the guest's state as virDomainGetState() has it: VIR_DOMAIN_SHUTOFF if libvirt does not know
 * the guest, VIR_DOMAIN_NOSTATE if the state is unknown. `ret_reason` may be NULL. */
int guest_state(const struct guest *g, int *ret_reason);
enum driver_outcome guest_fail_undefined(const struct guest *g);
/* Wake the guest if it has suspended itself to memory. libvirt can neither save, migrate nor shut
 * down a guest that sleeps. */
void guest_wake_from_sleep(const struct guest *g);
/* Get the prefix for the paths of libvirtd's own files: "", unless it has its own mounts, as in a
 * container. Any thread. */
const char *guest_libvirt_root(const char *uri, struct arena *a);
/* Record QEMU process `q` for cleanup, taking ownership of `q`, and watch the guest. */
enum driver_outcome guest_record_process(struct guest *g, struct qemu *q);
/* Kill the guest's process, recorded or not. Returns whether it has none any more. */
bool guest_kill_process(const struct guest *g);

/* The start that a HOLD_UNDO has clean_up() undo; stored in the record's note. */
enum undo_kind {
    UNDO_OWN_START,
    UNDO_FOREIGN_START, /* Another program may start the guest: absence.h. */
    UNDO_OWN_RESTORE,
};
enum { UNDO_LIMIT_MS = 60000 };
/* Add a HOLD_UNDO for the guest, whose name must be known. Returns as holds_add(). */
bool guest_add_undo_record(const struct guest *g, enum undo_kind kind);

/* Get a handle for the guest's files in `state_path`; `dir` is "" if that is "". */
struct state guest_state_in(const struct guest *g, const char *state_path);
/* Get a handle for the guest's files in the StatePath of `properties`. */
struct state guest_state_dir(const struct guest *g, const struct value *properties);
/* Create the guest's directory in the StatePath of `properties`, but never StatePath itself.
 * Returns false, with errno, if the guest needs that directory and it is still missing. */
bool guest_create_directory(const struct guest *g, const struct value *properties);

/* A ticket is a number that identifies one live migration. It travels in the guest's XML. */
#define TICKET_NAMESPACE "urn:holdfast:migration"
bool guest_set_migration_id(const struct guest *g, uint64_t ticket);
bool guest_has_migration_id(const struct guest *g, uint64_t ticket);
/* Make QEMU take over the disks of a guest that is paused since its migration, to allow a save. */
void guest_activate_disks(const struct guest *g);

/* start.c: online() and clean_up() of resources/driver/driver.h. */
enum driver_outcome guest_start(struct guest *g);
void guest_undo_start(struct guest *g);
/* Complete a start that a stop has interrupted, if the guest's memory exists only in the paused
 * QEMU process. Returns whether the guest runs. */
bool guest_finish_interrupted_start(struct guest *g);
/* Record the process that another program has started for the online guest, in place of the one
 * that has exited. Returns whether there is one. */
bool guest_adopt_new_process(struct guest *g);
/* standby.c: could_start() and probe(). */
enum driver_outcome guest_could_start(struct guest *g);
enum driver_outcome guest_probe(struct guest *g, enum presence *ret);
/* stop.c: offline(). */
enum driver_outcome guest_stop(struct guest *g);

/* The topics under which the VM driver reports notices; see driver_report_notice(). */
enum topic {
    TOPIC_STALLED, /* Why the guest, its start or its stop is stalled. */
    TOPIC_RISK,    /* State that a failover or the next boot would lose. */
    TOPIC_PENDING, /* The definition has an edit that the guest lacks. */
    TOPIC_CHANGES, /* The guest has changes that the definition lacks. */
};

#endif
