/* A call about one guest, which is served in several steps. Each step ends by starting the next, or
 * by answering the call, which frees it. The state may change between steps, so a call keeps only
 * the id of its resource.
 *
 * A client may repeat a change through any node. Once the first try has been applied, the checks of
 * a repetition would fail. So whichever step would refuse such a call gets the first reply from the
 * cluster instead. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_GUESTS_CALL_H
#define HOLDFAST_NODE_CALLS_GUESTS_CALL_H

#include "groupmgr/state/resources/held_guest.h"
#include "node/calls/guests/ask_nodes.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/server.h"

struct guest_call;
/* `r` is the call's resource. It is NULL only after guest_call_submit(). */
typedef void guest_step(struct guest_call *call, const struct resource *r);

struct guest_call {
    struct api *api;
    const struct value *params;
    struct arena *arena;         /* Lives as long as the call. */
    struct command cmd;          /* Kind, author, client and resource are filled in. */
    struct reply reply;          /* The accepting reply to `cmd`. */
    struct node_answers answers; /* To the last question. */
    const char *warnings[2 * NODES_MAX + 4];
    unsigned warning_count;
    bool is_running; /* A node has found the guest running. */
    unsigned tries;

    /* Private. */
    struct deferred *deferred;
    guest_step *next, *after_reply;
    struct lent_client lent;
};

/* Begin to serve `r`, whose parameter `name` or `resource` is a virtual machine. `first` runs once
 * the replica is current, or at once if `may_be_stale`. A change has a `kind`, and `after_reply`
 * answers it once its command has been accepted and applied here. */
struct guest_call_plan {
    guest_step *first;
    bool may_be_stale;
    enum command_kind kind;
    guest_step *after_reply;
};
void guest_call_begin(const struct request *r, const struct guest_call_plan *plan);

/* Ask the nodes of `call->answers`. `next` runs once the replica has what they have changed. */
void guest_call_ask(struct guest_call *call, const struct guest_question *question,
                    unsigned limit_ms, guest_step *next);
/* Like guest_call_ask(), for a task on one node. */
void guest_call_run_task(struct guest_call *call, uint32_t node, const char *task,
                         unsigned limit_ms, guest_step *next);
/* Get what went wrong with a task that prints nothing if it succeeds; NULL: nothing. */
const char *guest_call_task_fault(struct guest_call *call);
/* Get the first line of what a driver has printed, made safe to show. */
const char *guest_call_line(struct guest_call *call, const char *output);
/* Have `call->cmd` applied. */
void guest_call_submit(struct guest_call *call);
/* Get the version that `call->reply` names. */
uint64_t guest_call_new_version(const struct guest_call *call);

void guest_call_warn(struct guest_call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void guest_call_write_warnings(const struct guest_call *call, struct sink *s);

/* Each of these ends the call. */
void guest_call_answer(struct guest_call *call, struct message *result);
void guest_call_refuse(struct guest_call *call, uint32_t code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Refuse the call if the state would refuse `call->cmd`, and return whether it has. */
bool guest_call_refuse_if_invalid(struct guest_call *call);
/* Refuse the call unless the cluster holds `r`, and return whether it has. */
bool guest_call_refuse_unless_held(struct guest_call *call, const struct resource *r);

#endif
