/* The steps by which an administrator hands a service over to a proposed group. Pure.
 *
 * The steps stay in the file, and may be pasted all at once, again, or months later. So no command
 * deletes anything, and each that writes to the storage first checks that it still may. */
#ifndef HOLDFAST_NODE_CALLS_PROPOSAL_STEPS_H
#define HOLDFAST_NODE_CALLS_PROPOSAL_STEPS_H

#include "node/calls/proposal/proposal.h"

enum { STEPS_MAX = 12, STEP_COMMANDS_MAX = 2 * DISCOVERY_DIRECTORIES_MAX + 12 };

enum step_place { STEP_HERE, STEP_ON_OTHERS, STEP_ON_ALL };

struct step {
    const char *phase; /* "prepare", "apply" or "check". */
    enum step_place place;
    const char *text; /* Sentences, which begin by saying where. */
    /* Lines for a shell. A line that ends in && is continued by the next one. */
    const char *commands[STEP_COMMANDS_MAX];
    unsigned command_count;
};

struct steps {
    struct step items[STEPS_MAX];
    unsigned count;
};

/* Get the steps of a proposal that has no open question, in its arena. */
const struct steps *proposal_list_steps(const struct group_proposal *p);

#endif
