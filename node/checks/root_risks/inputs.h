/* The programs and files that root would use for resources, groups and fence devices. Another user
 * who can change one of them can become root on the node.
 *
 * A list is made from the cluster state without I/O (inputs.c), and then borrows nothing. So
 * another thread can examine the files (examine.c), whose storage may hang. */
#ifndef HOLDFAST_NODE_CHECKS_ROOT_RISKS_INPUTS_H
#define HOLDFAST_NODE_CHECKS_ROOT_RISKS_INPUTS_H

#include "groupmgr/groupmgr.h"
#include "node/checks/root_risks/paths.h"

enum root_input_kind {
    INPUT_PATH,
    INPUT_ENVIRONMENT_FILE,
    INPUT_DEVICE,
    INPUT_COMMAND,
    INPUT_UNIT,
    INPUT_GUEST,
};

struct root_input {
    enum root_input_kind kind;
    enum path_demand demand; /* For a path or an environment file. */
    const char *property, *text;
    const char *directory;     /* Where a command begins; NULL: in /. */
    const char *user_property; /* The property that lets another user run it; NULL: none. */
    bool is_secret;            /* No message may quote `text`. */
    const char *object, *name; /* "resource", "group" or "device", and its name. */
    unsigned step;
    const char *risk; /* After the examination: the risk and its remedy, or NULL. */
    struct root_input *next, *prev;
};

struct root_inputs {
    struct root_input *first;
    unsigned step; /* The caller's number for the inputs that are added next. */
    struct arena arena;
};

struct root_inputs *root_inputs_new(void);
void root_inputs_free(struct root_inputs *l);

/* These functions add nothing unless this process runs as root. */

/* Add the inputs of the groups and resources that may run on `n`, and of all fence devices. */
void root_inputs_add_node(struct root_inputs *l, const struct cluster *c, const struct node *n);
/* Add the inputs that the object of `cmd` will have, if `cmd` sets a property that bears on them.
 * `c` is the state before `cmd`. */
void root_inputs_add_command(struct root_inputs *l, const struct cluster *c,
                             const struct command *cmd);

/* Set `risk` of each input. May block. Any thread. */
void root_inputs_examine(struct root_inputs *l);

#endif
