/* Limits how many handlers at once work on much data. A decoded reply and its JSON take about eight
 * times the bytes that the daemon sent, so many large replies at once would not fit into memory.
 * Handlers with little data never wait.
 *
 * clients/web/daemon/daemon_client.h reserves memory for each reply that a handler receives. A
 * handler that gathers many replies, or expands a small body, reserves that memory itself. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_MEMORY_LIMIT_H
#define HOLDFAST_CLIENTS_WEB_HTTP_MEMORY_LIMIT_H

#include <stddef.h>
#include <stdint.h>

struct memory_limit;

struct memory_limit *memory_limit_new(void);
void memory_limit_free(struct memory_limit *t);

/* Mark the beginning and the end of a handler in this thread. memory_limit_leave_handler() releases
 * the memory that was reserved in between. */
void memory_limit_enter_handler(struct memory_limit *t);
void memory_limit_leave_handler(void);
/* Release this thread's memory reservation. A handler that has freed its data calls this before it
 * waits. */
void memory_limit_unreserve(void);
/* Reserve memory for `bytes` of input, in this thread; outside of a handler any size passes. May
 * wait some seconds. Returns 0; or, with a static text in *ret_message, RPC_S_SERVER_TOO_BUSY, or
 * ERROR_MORE_DATA if there is never space for so much. */
[[nodiscard]] uint32_t memory_limit_reserve(size_t bytes, const char **ret_message);
/* Reserve memory like memory_limit_reserve(), but `bytes` is the size of the decoded data. */
[[nodiscard]] uint32_t memory_limit_reserve_decoded(size_t bytes, const char **ret_message);

#endif
