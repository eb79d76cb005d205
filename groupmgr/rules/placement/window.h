/* The hours in which groups may go back to a preferred node. Pure computation. */
#ifndef HOLDFAST_GROUPMGR_WINDOW_H
#define HOLDFAST_GROUPMGR_WINDOW_H

#include <stdint.h>

/* Get how many milliseconds after `now_ms` (UTC) the window opens; 0: it is open now. The window
 * begins with hour `start` and ends before hour `end`, in local time, which is `utc_offset_min`
 * minutes ahead of UTC (less than a day). If `start` > `end`, the window spans midnight. If they
 * are equal, or one of them is 0xFFFFFFFF (not set), the window is always open. */
uint64_t window_wait_ms(uint32_t start, uint32_t end, int32_t utc_offset_min, uint64_t now_ms);

#endif
