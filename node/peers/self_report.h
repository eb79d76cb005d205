/* Each node's report about itself, shown to operators. A node reports four things. First, whether
 * its services would run on if all its Holdfast processes were killed at once
 * (resources/guardian/pid_namespace.h). Second, whether its monitor is older than its daemon,
 * because an upgrade replaced only the daemon. Third, what keeps it from coming up or from working.
 * Fourth, which nodes it cannot reach (`misses`): they are up, but it has had no connection to them
 * for their lease and ten seconds. No decision depends on the reports, so they are not part of the
 * state.
 *
 *   peer.exposed  {incarnation, text, old_monitor,   notification to each other node;
 *                  trouble, misses: [name]}          "" in `text`: services do not run on,
 *                                                    "" in `trouble`: there is none
 *   peer.trouble  {text}                             why a daemon that exits does so
 *
 * A node that has nothing to say sends nothing. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_SELF_REPORT_H
#define HOLDFAST_NODE_PEERS_SELF_REPORT_H

#include <stdint.h>
#include <uv.h>

#include "groupmgr/groupmgr.h"

struct self_report;
struct peers;
struct replica;
struct value;

enum { SELF_REPORT_TEXT_BYTES_MAX = 400 }; /* Other nodes ignore a longer text. */

/* Start exchanging status reports with the other nodes. All arguments are borrowed. */
struct self_report *self_report_open(uv_loop_t *loop, struct replica *replica, struct peers *peers,
                                     uint32_t self);
/* Set the monitor process's warning that services would keep running if all Holdfast processes were
 * killed, with its cause and fix; NULL: they would not. */
void self_report_set_monitor_warning(struct self_report *e, const char *text, bool old_monitor);
/* Kinds of problems that keep this node from working, or soon will. Each is set as a text with its
 * fix, or cleared with NULL. Only the first kind that is set is sent to the other nodes. */
enum trouble_kind {
    TROUBLE_DISK,
    TROUBLE_MONITOR,
    TROUBLE_ENDING,
    TROUBLE_MEMBERSHIP,
    TROUBLE_WITNESS,
    TROUBLE_KINDS
};
void self_report_set_problem(struct self_report *e, enum trouble_kind kind, const char *text);
/* Send this node's report to node `id` again, because there is a new connection to it. That node
 * may have restarted and lost it. */
void self_report_on_connected(struct self_report *e, uint32_t id);
/* Node `id` has sent peer.exposed. */
void self_report_on_peer_report(struct self_report *e, uint32_t id, const struct value *params);
void self_report_on_exit_reason(struct self_report *e, uint32_t id, const char *text);
/* Forget why the former daemon of node `id` exited, because a new one has connected. */
void clear_node_exit_reason(struct self_report *e, uint32_t id);
/* Clear the problem and the unreachable peers that node `id` has reported, because it has
 * reconnected. The node reports them again if they still apply. */
void clear_problems_reported_by_node(struct self_report *e, uint32_t id);
/* Get the warnings that node `n` has reported about itself since it last came up; NULL or false:
 * none. The texts are borrowed until the next loop iteration. */
const char *get_node_orphan_service_warning(const struct self_report *e, const struct node *n);
bool node_runs_outdated_monitor_process(const struct self_report *e, const struct node *n);
const char *get_node_reported_problem(const struct self_report *e, const struct node *n);
bool node_reports_peer_unreachable(const struct self_report *e, const struct node *n,
                                   const struct node *other);
void self_report_close(struct self_report *e);
void self_report_free(struct self_report *e); /* Call after the event loop has exited. */

#endif
