/* The calls of libvirt that take long. Each runs in a thread, while the
 * main thread reports progress to the monitor. Main thread only. */
#ifndef HOLDFAST_RESOURCES_VM_TRANSFER_H
#define HOLDFAST_RESOURCES_VM_TRANSFER_H

#include "resources/driver/driver.h"
#include "resources/types/vm/connection.h"

/* A guest that any of these makes, here or on another node, is paused. */
enum transfer_kind {
    TRANSFER_CREATE,    /* `connection`; `xml`. A definition of the guest stays as it is. */
    TRANSFER_RESTORE,   /* `connection`; `text` is the path of the state; `xml` may be NULL. */
    TRANSFER_SAVE,      /* `domain`; `text` is the path of the state. */
    TRANSFER_MIGRATE,   /* `domain`; `text` is the other libvirtd's URI; `data_uri` */
    TRANSFER_AWAIT,     /* `domain`: wait for the end of a transfer that a former driver began. */
    TRANSFER_CLEAR,     /* `domain`: abort the jobs of jobs.h, and wait; `text` is jobs_file(). */
    TRANSFER_SHUT_DOWN, /* `domain`: ask it. With a guest agent, libvirt waits up to a minute. */
};

/* All members are borrowed during transfer_run(). */
struct transfer {
    enum transfer_kind kind;
    virConnectPtr connection;
    virDomainPtr domain;
    const char *text, *data_uri, *xml;
    uint32_t limit_ms; /* Then a save or migration is aborted, and any other transfer given up. */
    /* Called ten times a second. Returns NULL, or why the save or migration that runs or is awaited
     * must be aborted now. May be NULL. */
    const char *(*interruption)(const void *data);
    const void *data;
    /* For TRANSFER_AWAIT: it does not wait for somebody else's job if this stop ignores locks. */
    const struct driver *driver;
};

enum transfer_result {
    TRANSFER_DONE,
    TRANSFER_FAILED,  /* libvirtd has answered with an error, or has confirmed an abort. */
    TRANSFER_LOCKED,  /* A guest was not created or restored because one of its files is locked. */
    TRANSFER_UNKNOWN, /* libvirtd has not answered, and may still carry the transfer out. */
};

/* Unless the transfer is done, `error` says why. */
enum transfer_result transfer_run(const struct transfer *t, char error[CONNECTION_ERROR_BYTES]);

#endif
