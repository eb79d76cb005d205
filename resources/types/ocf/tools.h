/* Substitutes for the tools of Pacemaker that agents call, such as crm_attribute. They are links to
 * the driver itself, in a directory that agents get as HA_SBIN_DIR and at the front of PATH. They
 * keep attributes of this node (attributes.h), and refuse whatever concerns other nodes or the
 * cluster. They also hide the tools of a real Pacemaker, which agents must not change from here. */
#ifndef HOLDFAST_RESOURCES_OCF_TOOLS_H
#define HOLDFAST_RESOURCES_OCF_TOOLS_H

#include "base/value.h"

#define TOOLS_REFUSAL_PREFIX "holdfast refuses: "

/* Make the directory, unless it is there. Returns its path; NULL with errno. */
const char *tools_install(struct arena *a);
/* Return whether `program`, a name or a path, is one of the tools. */
bool tools_has(const char *program);
/* Act as the tool that argv[0] names; returns the exit status. */
int tools_run(int argc, char **argv);

#endif
