/* The memory that a machine has for guests (base/os/memory_left.h). The machines differ, and are so
 * small that the guests of held_guests.c often do not fit. */
#include "tests/sim/sim.h"

uint64_t __wrap_memory_for_guests(const char *root);
uint64_t __wrap_memory_for_guests(const char *root)
{
    (void)root;
    return (uint64_t)sim.current->machine->id * 400 << 20;
}
