/* `holdfast cluster roll`: runs the operator's command for one drained node after the other.
 *
 *     choose -> drain -> command -> return -> resume -> choose ...
 *
 * Invariant: the command starts only for the node that the record names, and the record names the
 * next node only when the last one has rebooted and the cluster is healthy again.
 *
 * It holds because the record is one registry value, and each step is entered by a compare-and-set
 * of that value before it has any effect. Of two processes only one can enter a step; the other
 * stops. Every step can be repeated, so any process can continue from the record. A reboot is
 * proved by the kernel's boot id: the command may exit, and a package may restart the daemon, long
 * before the machine goes down.
 *
 * Only calls of release e6146c99 are used, since a roll is how that release is upgraded. */
#ifndef HOLDFAST_CLIENTS_CLI_ROLL_PRIVATE_H
#define HOLDFAST_CLIENTS_CLI_ROLL_PRIVATE_H

#include <signal.h>
#include <sys/types.h>

#include "base/os/reset_mark.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

/* Flags of node.pause and node.resume. */
enum { PAUSE_REMAIN = 1, PAUSE_AVOID = 2, PAUSE_RETRY = 4, PAUSE_WAIT_FOR_LOCKS = 0x10000 };
enum { RESUME_FAILBACK_NONE = 0, RESUME_FAILBACK_NOW = 1 };

enum roll_step { ROLL_CHOOSE, ROLL_DRAIN, ROLL_COMMAND, ROLL_RETURN, ROLL_RESUME };
enum roll_until { UNTIL_REBOOT, UNTIL_RESTART, UNTIL_EXIT };
/* The names of the values of enum roll_step and enum roll_until. Both lists end with NULL. */
extern const char *const roll_step_names[], *const roll_until_names[];

/* The stored progress of a rolling restart. Texts and trees are in cli->arena, and never NULL. */
struct roll_record {
    uint64_t begun_ms; /* When the rolling restart began, in ms since 1970. */
    /* A short checksum of the command. The command may contain a secret, and is not stored. */
    uint64_t checksum;
    enum roll_until until;
    unsigned failback;          /* The flags of node.resume. */
    struct value pending, done; /* Node names. The current node counts as pending. */
    bool takes_all;             /* Without --nodes, nodes that join later are restarted too. */
    struct value holder;        /* The process that runs the rolling restart; nil: none. */
    uint64_t index;             /* Events up to this log index have been searched for failures. */
    enum roll_step step;
    struct roll_node {
        const char *name; /* The node being restarted; "" while the next is chosen. */
        const char *boot; /* The node's boot id before the command; "" unless UNTIL_REBOOT. */
        /* The node's incarnation number before the user's command; 0: the command never ran. */
        uint64_t incarnation;
        bool was_paused;  /* The operator had paused the node. */
        bool was_avoided; /* The node had AvoidPlacement, which a resume clears. */
        bool is_local;    /* `cluster roll` runs on this node, and dies in its reboot. */
        bool is_cut;      /* The user's command was interrupted; its result is unknown. */
        bool stays_up;    /* The user's command reported that no reboot or restart follows. */
    } node;
};

/* Why a rolling restart cannot go on. The texts are valid until the next roll_read_cluster(). */
struct roll_blocker {
    enum { BLOCKER_TRANSIENT, BLOCKER_LASTING, BLOCKER_FATAL } severity;
    const char *reason, *subject, *text, *advice; /* `subject` and `advice` may be NULL. */
};

struct roll {
    struct cli *cli;
    uint64_t step_ms, settle_ms; /* --timeout and --settle. */
    char boot[BOOT_ID_BYTES];    /* Of this machine. */
    const char *own_node;        /* The local node's name, if it will be rebooted; or "". */
    sigset_t signals;            /* Blocked signals that stop the rolling restart. */
    int signal;                  /* The stop signal that has arrived, or 0. */
    uint64_t heartbeat_ms;       /* The time of the last heartbeat, by clock_boot_ms(). */
    pid_t child;                 /* The subreaper of the running command, or 0. */

    struct roll_record record;
    struct value stored; /* `record` as stored in the registry; nil: no rolling restart. */

    struct arena poll; /* Holds only one poll's answers, since a roll may take hours. */
    const struct value *status;
    struct value nodes, groups, attention, resources; /* The lists read by the last poll. */
    struct roll_blocker blocker;
};

/* On failure, the functions below that take a non-const `r` store the reason in r->blocker. */

/* --------------------------------------------------------------- report.c */

/* Record in r->blocker why the rolling restart cannot go on, and return false. */
bool roll_set_blocker(struct roll *r, struct roll_blocker blocker);
/* Print a line of the rolling restart's progress. `blocker` may be NULL. */
void roll_print(struct roll *r, const char *event, const struct roll_blocker *blocker,
                const char *text);
/* Report r->blocker as the command's error. Returns `status`. */
int roll_report_error(struct roll *r, int status);

/* -------------------------------------------------------------- observe.c */

/* Call the API silently. Returns the answer (in r->poll), or NULL after setting r->blocker. */
const struct value *roll_call_api(struct roll *r, const char *method, bool changing,
                                  const struct value *params);
/* Free the previous poll's answers, and read the state of the cluster. */
bool roll_read_cluster(struct roll *r);
/* Get the boot id of a node's machine. If it is unknown, sets r->blocker and returns NULL. */
const char *roll_read_boot_id(struct roll *r, const char *node);
/* Get the node that is being restarted, from the last poll; or NULL. */
const struct value *roll_current_node(const struct roll *r);
bool roll_node_is_up(const struct value *node);

/* --------------------------------------------------------------- record.c */

/* Get the position of `name` in `names`, or -1. */
int roll_name_index(const char *const names[], const char *name);
/* Read the rolling restart's progress from the registry into r->stored and, if any, r->record. */
bool roll_load_record(struct roll *r);
/* Save `next` as the progress record (NULL: delete it), unless another process has changed it. */
bool roll_save_record(struct roll *r, const struct roll_record *next);
/* Check that no other process has changed the rolling restart's record in the registry. */
bool roll_record_is_ours(struct roll *r);
/* Write the rolling restart's heartbeat to the registry, if it is due. May change r->blocker. */
void roll_send_heartbeat(struct roll *r);
/* Describe this process (host, pid), to be recorded as the owner of the rolling restart. */
struct value roll_describe_this_process(struct roll *r);
/* Check that the rolling restart's previous process has exited. Call roll_read_cluster() first. */
bool roll_owner_process_is_gone(struct roll *r);

/* --------------------------------------------------------------- health.c */

/* Return whether `name` is in the comma-separated `list`, which may be NULL. */
bool comma_list_has(const char *list, const char *name);
/* Check that the nodes, groups and clone instances of the last poll are healthy. */
bool roll_check_cluster_health(struct roll *r);
bool roll_check_quorum(struct roll *r, const struct value *node);
/* Check by a dry run that a drain would leave nothing running on `node`, and stop no service. */
bool roll_can_drain(struct roll *r, const struct value *node);
/* With --wait-for-locks, check that no lock keeps a group on `node`, which is being drained. */
bool roll_check_no_lock_blocks_drain(struct roll *r, const struct value *node);
bool roll_check_node_is_drained(struct roll *r, const struct value *node);
/* Check that no resource has failed, since the last check, on a node that is already updated. */
bool no_resource_failed(struct roll *r);

/* ---------------------------------------------------------------- child.c */

/* Check that the user's command exists and names the node. Returns CLI_DONE or CLI_USAGE. */
int roll_check_command(struct cli *cli);
/* Expand the user's command for `node`, in r->poll. On failure sets r->blocker and returns NULL. */
char **expand_command(struct roll *r, const struct value *node);
bool roll_child_start(struct roll *r, const struct value *node);
/* Get the command's exit status, as a shell shows it; -1 while it runs. */
int roll_child_poll(struct roll *r);
void roll_child_stop(struct roll *r);

/* ---------------------------------------------------------------- steps.c */

/* Choose the node of `pending` to restart next; NULL if none of them is still in the cluster. */
const struct value *roll_next_node(const struct roll *r, const struct value *pending);
/* List the nodes still to restart, out of all nodes or out of `list` (--nodes). */
struct value roll_remaining_nodes(const struct roll *r, struct arena *a, const char *list);
struct value copy_names_except(struct arena *a, const struct value *names, const char *name);
/* Run the rolling restart, whose stored record this process has claimed. Returns a cli_exit. */
int roll_run(struct roll *r);

#endif
