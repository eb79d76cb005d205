/* Keeps busy files and directories from causing write events, so that neither their writers nor the
 * reader of the events pay for each write.
 *
 * A mute is a mark in the kernel, which keeps no mount busy. It hides the writes of all processes,
 * so it is short at first, and grows only while its path stays busy. One thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_MUTES_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_MUTES_H

#include "resources/inspect/recorder/file_events.h"

/* A zeroed struct with the first two members is valid. */
struct mutes {
    const struct record_sources *sources;
    const struct mount_table *mounts;
    struct tally *tallies;
};

struct mute {
    const char *path;  /* Null: nothing was muted. Valid until mutes_expire(). */
    uint64_t until_ms; /* By clock_slewed_ms(). */
};

/* Count an event whose path has been found. Returns the mute that covers its file from now on. */
struct mute mutes_count(struct mutes *m, const struct file_event *e);
/* End the mutes that are due. Returns when to call it again; UINT64_MAX: nothing is muted. */
uint64_t mutes_expire(struct mutes *m);
/* End all mutes, and forget the counts. */
void mutes_clear(struct mutes *m);

#endif
