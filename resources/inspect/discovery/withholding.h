/* Keeps a container's passwords out of a proposal, which is printed, and which every user of the
 * cluster can read later. Any text may be a password. So a value is shown only if its form says
 * that it is none: a small number, a switch, an address or a path. Pure. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_WITHHOLDING_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_WITHHOLDING_H

#include "base/value.h"

/* Get NAME=VALUE as it is, or with DISCOVERY_WITHHELD for its value. */
const char *withhold_in_setting(const char *setting, struct arena *a);
/* Copy an array of a command's words, with DISCOVERY_WITHHELD for each value that may be secret.
 * The program is named by the word at `program_index`, or by none if that is out of range. */
const struct value *withhold_in_command(const struct value *words, uint32_t program_index,
                                        struct arena *a);

#endif
