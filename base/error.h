/* The one table of error codes: those of the Windows API, with what each means here and what to do
 * about it. 0 is success; ERROR_IO_PENDING (997) means that the call was accepted and its work goes
 * on. All functions: any thread. */
#ifndef HOLDFAST_BASE_ERROR_H
#define HOLDFAST_BASE_ERROR_H

#include <stdint.h>

/* Defines ERROR_... as an enum; base/error_list.h is the table itself. Include this header before
 * clusapi's <windows.h>. That header defines macros with the same names and values, which then hide
 * the enum's names. */
enum error_code {
#define ERROR_ENTRY(number, name, text, advice) name = number,
#include "base/error_list.h"
#undef ERROR_ENTRY
};

const char *error_name(uint32_t code);   /* "ERROR_GROUP_NOT_FOUND"; or "unknown". */
const char *error_text(uint32_t code);   /* The meaning, without a full stop. */
const char *error_advice(uint32_t code); /* Advice on what to do, or "". */
[[nodiscard]] uint32_t error_from_errno(int errnum); /* The code nearest to `errnum`; 0 for 0. */
/* Return whether `code` says nothing about a call itself: another node, or the same one later, may
 * well carry it out. Clients repeat such calls. */
bool error_is_transient(uint32_t code);

#endif
