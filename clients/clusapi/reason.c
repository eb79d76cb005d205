#include "clients/clusapi/reason.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

static _Thread_local struct {
    uint32_t code;
    char text[1024];
} last;

DWORD WINAPI HoldfastGetErrorMessage(DWORD dwError, LPWSTR lpszMessage, LPDWORD lpcchMessage)
{
    bool is_known = dwError == last.code && last.text[0] != '\0';

    return wide_copy_out(is_known ? last.text : error_text(dwError), lpszMessage, lpcchMessage);
}

uint32_t record_error_message(uint32_t code, const char *about, const char *why)
{
    if (code != ERROR_SUCCESS) {
        last.code = code;
        snprintf(last.text, sizeof last.text, "%s", why != NULL ? why : "");
    }
    /* Write to the descriptor: fprintf() fails if the program has made stderr wide-oriented. */
    if (code != ERROR_SUCCESS && why != NULL && secure_getenv("HOLDFAST_DEBUG_OUTPUT") != NULL)
        dprintf(STDERR_FILENO, "clusapi: %s: %s (%u %s)\n", about, why, code, error_name(code));
    return code;
}

void set_error_message_code(uint32_t code)
{
    last.code = code;
}
