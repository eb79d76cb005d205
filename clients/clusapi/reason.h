/* Error messages. The Windows API has only codes, so HoldfastGetErrorMessage() gives the thread's
 * last message, and HOLDFAST_DEBUG_OUTPUT prints all messages on stderr. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_REASON_H
#define HOLDFAST_CLIENTS_CLUSAPI_REASON_H

#include <stdint.h>

/* Report why `about` has failed with `code`, and return `code`. Nothing is printed if `code` is 0,
 * or if `why` is NULL. */
uint32_t record_error_message(uint32_t code, const char *about, const char *why);
/* Change the error code that this thread's last error message is stored under. */
void set_error_message_code(uint32_t code);

#endif
