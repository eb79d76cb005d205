/* Runs slow libvirt calls ("transfers"), such as save and migrate, each in a thread, while the main
 * thread reports progress to the monitor process. Main thread only. */
#ifndef HOLDFAST_RESOURCES_VM_TRANSFER_H
#define HOLDFAST_RESOURCES_VM_TRANSFER_H

#include "resources/driver/driver.h"
#include "resources/types/vm/connection.h"

/* The slow libvirt calls, with the members of struct transfer they use. Guests start paused. */
enum transfer_kind {
    TRANSFER_CREATE,  /* Boot `xml` on `connection`, without changing the guest's definition. */
    TRANSFER_RESTORE, /* Restore the state file `text` on `connection`; `xml` may be NULL. */
    TRANSFER_SAVE,    /* Save `domain` to the state file `text`. */
    TRANSFER_MIGRATE, /* Migrate `domain` to the libvirtd at the URI `text`, through `data_uri`. */
    TRANSFER_AWAIT,   /* Wait for a transfer of `domain` that a former driver began. */
    TRANSFER_CLEAR, /* Abort the libvirt jobs of `domain`, and wait; `text` is job_status_path(). */
    TRANSFER_SHUT_DOWN, /* Shut `domain` down. With a guest agent, libvirt waits up to a minute. */
};

/* All members are borrowed during transfer_run(). */
struct transfer {
    enum transfer_kind kind;
    virConnectPtr connection;
    virDomainPtr domain;
    const char *text;
    const char *xml;      /* For a migration: the guest on the target; NULL: as it is here. */
    const char *data_uri; /* NULL: the memory travels in libvirtd's own connection. */
    uint32_t limit_ms;    /* Timeout: a save or migration is aborted, any other call abandoned. */
    /* Optional callback, called ten times a second. Returns NULL, or why the running or awaited
     * save or migration must be aborted now. */
    const char *(*interruption)(const void *data);
    /* Optional callback, called very often. Returns whether the transfer has succeeded, although
     * libvirt's call has not returned yet. */
    bool (*has_succeeded)(const void *data);
    void (*on_progress)(const void *data); /* Optional callback, called once a second. */
    const void *data;
    /* TRANSFER_AWAIT skips another program's job if this driver's stop ignores locks. */
    const struct driver *driver;
    /* Optional callback for a migration or the wait for one, called a few times a second in a
     * thread of its own. */
    void (*steer)(virDomainPtr domain);
};

enum transfer_result {
    TRANSFER_DONE,
    TRANSFER_FAILED,  /* libvirtd has answered with an error, or has confirmed an abort. */
    TRANSFER_LOCKED,  /* A guest was not created or restored because one of its files is locked. */
    TRANSFER_UNSAFE,  /* libvirt refuses to migrate a guest whose disks it takes for unshared. */
    TRANSFER_NO_FILE, /* A migration has failed because the file that the error names is missing. */
    TRANSFER_REFUSED, /* libvirt cannot migrate the guest as it is, as with a host device. */
    TRANSFER_UNKNOWN, /* libvirtd has not answered, and may still carry the transfer out. */
};

/* Run the libvirt call and wait for it. Unless the result is TRANSFER_DONE, `error` says why. */
enum transfer_result transfer_run(const struct transfer *t, char error[CONNECTION_ERROR_BYTES]);

#endif
