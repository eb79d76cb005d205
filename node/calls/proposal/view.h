/* Writes a proposal as the answer to group.propose: the type Proposal of api/reference.txt. Pure.
 */
#ifndef HOLDFAST_NODE_CALLS_PROPOSAL_VIEW_H
#define HOLDFAST_NODE_CALLS_PROPOSAL_VIEW_H

#include "node/calls/proposal/proposal.h"

/* Write the pairs of the answer's map. */
void proposal_write(const struct group_proposal *p, struct sink *s);

#endif
