/* The clock of a guest stands still while the guest is saved, paused or asleep. */
#ifndef HOLDFAST_RESOURCES_VM_GUEST_CLOCK_H
#define HOLDFAST_RESOURCES_VM_GUEST_CLOCK_H

#include "resources/types/vm/connection.h"

/* Have the guest agent set the clock of the running guest, if it is behind. Returns at once, and
 * logs the result. Any thread. */
void guest_clock_correct(virDomainPtr domain);

#endif
