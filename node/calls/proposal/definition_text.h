/* Writes a proposal as a definition file (docs/reference/definition-files.md) with comments. Pure.
 */
#ifndef HOLDFAST_NODE_CALLS_PROPOSAL_DEFINITION_TEXT_H
#define HOLDFAST_NODE_CALLS_PROPOSAL_DEFINITION_TEXT_H

#include "node/calls/proposal/steps.h"

/* Get the file of a proposal that has no open question, in its arena. */
const char *proposal_format_definition(const struct group_proposal *p, const struct steps *steps);

#endif
