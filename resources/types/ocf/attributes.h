/* Attributes of this node, which agents write and read through the substitutes for Pacemaker's
 * tools. Each is a file. No other node sees them, and nothing in Holdfast acts on them. The node's
 * directory is $HOLDFAST_FOLDER. */
#ifndef HOLDFAST_RESOURCES_OCF_ATTRIBUTES_H
#define HOLDFAST_RESOURCES_OCF_ATTRIBUTES_H

#include "base/value.h"

/* Get the path of an attribute's file, and make its directory. A `lasting` attribute outlives a
 * reboot. NULL with errno. */
const char *attribute_path(const char *name, bool lasting, struct arena *a);

#endif
