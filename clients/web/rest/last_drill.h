/* The report of the drill that this server runs, or ran last, for the requests that follow or
 * cancel it. One drill runs at a time. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_LAST_DRILL_H
#define HOLDFAST_CLIENTS_WEB_REST_LAST_DRILL_H

#include "base/bytes.h"
#include "base/value.h"

struct last_drill;

struct last_drill *last_drill_new(void);
void last_drill_free(struct last_drill *l);

/* Return whether the last drill was begun by the request `id`. The id 0 matches none. */
bool last_drill_is_of_request(struct last_drill *l, uint64_t id);
/* Make the drill of `about`, such as "node n1", the last one. Copies `report`. False if one runs.
 */
bool last_drill_begin(struct last_drill *l, const char *about, uint64_t id,
                      const struct value *report);
/* Replace the report. Only for the thread that has begun the drill, until it passes `has_ended`. */
void last_drill_update(struct last_drill *l, const struct value *report, bool has_ended);
bool last_drill_is_cancelled(struct last_drill *l);

/* Append the report as JSON to `out`, and with `cancels` ask the drill to stop if it runs. Returns
 * false, and does neither, if the last drill was not of `about`. */
bool last_drill_read(struct last_drill *l, const char *about, bool cancels, struct bytes *out);

#endif
