/* The longest Lifetime of an "IP Address". An address that the kernel keeps for longer belongs to
 * the machine's own configuration, or to an administrator. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_LIFETIME_H
#define HOLDFAST_RESOURCES_ADDRESS_LIFETIME_H

enum { LIFETIME_S_MAX = 60 };

#endif
