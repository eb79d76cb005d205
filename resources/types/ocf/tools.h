/* Substitutes for the tools of Pacemaker that agents call, such as crm_attribute. They are links to
 * the driver itself, in a directory that agents get as HA_SBIN_DIR and at the front of PATH. They
 * read and write attributes (attributes.h), and show nodes and resources. They also hide the tools
 * of a real Pacemaker, which agents must not change from here. */
#ifndef HOLDFAST_RESOURCES_OCF_TOOLS_H
#define HOLDFAST_RESOURCES_OCF_TOOLS_H

#include "resources/driver/driver.h"

#define TOOLS_REFUSAL_PREFIX "holdfast refuses: "

/* Create the directory of Pacemaker tool substitutes if missing, and add what the tools need to
 * this process's environment. Returns the directory's path; NULL with errno. */
const char *tools_install(struct driver *d);
/* Return `outcome`, or DRIVER_NOT_HERE if the agent has just run `crm_resource --ban` on itself. */
enum driver_outcome tools_apply_ban(struct driver *d, enum driver_outcome outcome);
/* Record a `crm_resource --ban` for the driver to act on. False with errno. */
bool tools_record_ban(struct arena *a);
bool tools_is_tool_name(const char *program);
/* Act as the tool that argv[0] names; returns the exit status. */
int run_emulated_tool(int argc, char **argv);

#endif
