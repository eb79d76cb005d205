#include "clients/clusapi/reason.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"

uint32_t reason_report(uint32_t code, const char *about, const char *why)
{
    /* The program may have made the stream stderr wide, so this writes to the descriptor. */
    if (code != ERROR_SUCCESS && why != NULL && secure_getenv("HOLDFAST_DEBUG_OUTPUT") != NULL)
        dprintf(STDERR_FILENO, "clusapi: %s: %s (%u %s)\n", about, why, code, error_name(code));
    return code;
}
