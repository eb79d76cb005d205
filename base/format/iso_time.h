/* Reads times such as 2026-01-31T15:04:05.123+01:00 as milliseconds since 1970. A space may stand
 * for the T, and the seconds may be left out. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_ISO_TIME_H
#define HOLDFAST_BASE_FORMAT_ISO_TIME_H

#include <stdbool.h>
#include <stdint.h>

/* Without a date, the day is that of `now_ms`. Without Z or an offset, the time is local. */
bool iso_time_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms);
/* Date and zone are required: for a server, which does not know the zone of its caller. */
bool iso_time_parse_full(const char *text, uint64_t *ret_ms);

#endif
