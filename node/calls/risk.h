/* Serves cluster.risk: keeps a forecast for each node (forecast.h), and recomputes all of them (a
 * "round") when a caller finds that the state has changed.
 *
 *   call -> barrier -> pause -> fork -> another thread: one node, the next, ... -> answers
 *
 * There is one round at a time, for all callers. It takes one thread of the pool, and gives it back
 * after each node. A pause after each round limits the rounds to a tenth of one CPU. A caller
 * that would wait long gets the last forecasts, marked as not current. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_RISK_H
#define HOLDFAST_NODE_CALLS_RISK_H

struct api;
struct risk;

struct risk *risk_open(struct api *a);
/* Refuse the waiting cluster.risk calls, and abort the running forecast computation. */
void risk_close(struct risk *r);
/* Free `r`, after the loop has exited. */
void risk_free(struct risk *r);

#endif
