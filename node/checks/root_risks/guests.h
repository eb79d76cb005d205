/* Finds what root uses for a guest of libvirt. May block. Any thread. */
#ifndef HOLDFAST_NODE_CHECKS_ROOT_RISKS_GUESTS_H
#define HOLDFAST_NODE_CHECKS_ROOT_RISKS_GUESTS_H

#include "node/checks/root_risks/paths.h"

/* Find out whether another user can change the definition of `domain`, which is a name or a file,
 * a program that it names, or the path to one of its disks. */
const struct exposure *find_exposed_file_of_guest(const char *domain, struct arena *a);

#endif
