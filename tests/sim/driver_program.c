/* Simulated machines have no driver programs (resources/driver/handler/driver_program.h). */
#include "resources/driver/handler/driver_program.h"

#include <stddef.h>

const char *driver_program(const char *name, struct arena *a)
{
    (void)name;
    (void)a;
    return NULL;
}
