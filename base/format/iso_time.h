/* Reads times such as 2026-01-31T15:04:05.123+01:00 as milliseconds since 1970. A space may stand
 * for the T, and the seconds may be left out. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_ISO_TIME_H
#define HOLDFAST_BASE_FORMAT_ISO_TIME_H

#include <stdint.h>

/* Parse a time. The date defaults to that of `now_ms`, and the zone to the local one. */
bool iso_time_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms);
/* Parse a time that must have a date and a zone: a server does not know its client's zone. */
bool iso_time_parse_full(const char *text, uint64_t *ret_ms);

#endif
