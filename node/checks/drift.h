/* Compares the wall clocks and the releases of two nodes.
 *
 *   peer.clock  {} -> {wall_ms} */
#ifndef HOLDFAST_NODE_CHECKS_DRIFT_H
#define HOLDFAST_NODE_CHECKS_DRIFT_H

#include "base/value.h"

/* Another node's clock is ahead of this node's by `ahead_ms`, give or take `error_ms`. */
struct clock_offset {
    int64_t ahead_ms, error_ms;
};

/* Parse a reply to peer.clock that has just arrived. `asked_ms`: clock_boot_ms() at the call. */
struct clock_offset clock_offset_read(const struct value *answer, uint64_t asked_ms);
/* Return whether two clocks are certainly more than a second apart. */
bool clock_offsets_differ(struct clock_offset a, struct clock_offset b);

/* Return whether one program_version() is older than another, ignoring build ids. */
bool version_is_older(const char *version, const char *than);

#endif
