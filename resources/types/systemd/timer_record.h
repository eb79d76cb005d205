/* Keeps a job's run_record in the cluster's attribute last-run-ID, which is deleted with the
 * resource. Each write is conditional on the value that was last read, and is refused once the node
 * was declared down. So neither a stale read nor a late write can undo a newer record. Blocks. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_TIMER_RECORD_H
#define HOLDFAST_RESOURCES_SYSTEMD_TIMER_RECORD_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/timer_rules.h"

/* A timer's run record as stored in the cluster. Zero it before the first read. */
struct stored_record {
    struct run_record record;
    char name[32];
    char text[1025];  /* The attribute's value. */
    char writer[256]; /* The node that wrote the attribute. */
    char error[200];  /* Why the last call has failed. */
    uint64_t index;   /* The Raft log index of this process's last write. */
    uint64_t incarnation;
    bool is_requested; /* A caller waits for a run: `holdfast resource run`. */
};

/* Read the run record from this node's replica; zeroed if its attribute is missing or damaged. */
bool run_record_read(struct driver *d, struct stored_record *s);
/* Returns true once record `r` is committed and copied to `s`. After false it may still commit. */
bool run_record_write(struct driver *d, struct stored_record *s, const struct run_record *r);

#endif
