/* Events on the virtual clock: what is called when, and in which simulated process. */
#ifndef HOLDFAST_SIM_EVENT_H
#define HOLDFAST_SIM_EVENT_H

#include <stdint.h>

struct process;
struct event;

/* Call fire(arg) at `at_ns`, inside `p` (NULL: outside of any). If `p` has ended
 * by then nothing is called. `arg_free` frees arg after it fired or was dropped. */
struct event *event_at(uint64_t at_ns, struct process *p, void (*fire)(void *arg), void *arg,
                       void (*arg_free)(void *arg));
/* One that is firing may have begun: see event_is_canceled(). */
void event_cancel(struct event *e);
/* The event that brought us into this process was canceled meanwhile. */
bool event_is_canceled(void);
/* From inside fire(): the argument is somebody else's now. */
void event_keep_arg(void);
void events_run(uint64_t until_ns);
/* Deliver now what came while `p` was frozen, or forget it. */
void events_deferred(struct process *p, bool deliver);
void events_drop(void);

#endif
