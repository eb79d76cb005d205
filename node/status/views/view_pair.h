/* Shows a pair's tiebreaker in the API's answers. Needs no quorum. Loop thread. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_VIEW_PAIR_H
#define HOLDFAST_NODE_STATUS_VIEWS_VIEW_PAIR_H

#include "node/status/views/pair.h"
#include "node/status/views/views.h"

/* Get what this node knows now, valid for this turn of the loop. The result is zeroed if the
 * cluster has no tiebreaker, or if the view shows another time. */
struct pair view_get_pair(const struct view *v);
/* Write the field `tiebreaker`. */
void view_tiebreaker(const struct view *v, struct sink *s);

#endif
