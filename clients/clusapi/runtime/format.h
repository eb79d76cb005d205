/* Formats text as clients/clusapi/include/windows_printf.h describes. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_FORMAT_H
#define HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_FORMAT_H

#include <stdarg.h>

#include "base/bytes.h"
#include "clients/clusapi/runtime/units.h"

#include <windows.h>

/* Append formatted text to `out`, without a NUL. Format and text have characters of width `w`.
 * Returns the number of characters; -1 with errno if `format` is NULL or the text is too long. */
int format_append(struct bytes *out, enum width w, holdfast_kinds kinds, const void *format,
                  va_list arguments);

/* Set `result` to `call`, in which `arguments` is the va_list of the parameters after `last`. */
#define WITH_ARGUMENTS(result, last, call) \
    do {                                   \
        va_list arguments;                 \
        va_start(arguments, last);         \
        (result) = (call);                 \
        va_end(arguments);                 \
    } while (0)

#endif
