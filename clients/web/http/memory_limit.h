/* Lets only a few handlers at once work on much data. A decoded answer and its JSON take about
 * eight times the bytes that the daemon sent, so many large answers at once would not fit into
 * memory. Handlers with little data never wait.
 *
 * clients/web/daemon/daemon_client.h claims for each answer that a handler receives. A handler that
 * gathers many answers, or makes much of a small body, claims for that itself. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_MEMORY_LIMIT_H
#define HOLDFAST_CLIENTS_WEB_HTTP_MEMORY_LIMIT_H

#include <stddef.h>
#include <stdint.h>

struct memory_slots;

struct memory_slots *memory_slots_new(void);
void memory_slots_free(struct memory_slots *t);

/* Mark the beginning and the end of a handler in this thread. memory_slot_end() gives back what was
 * claimed in between. */
void memory_slot_begin(struct memory_slots *t);
void memory_slot_end(void);
/* Give back what this thread has claimed. A handler that has freed its data calls this before it
 * waits. */
void memory_slot_yield(void);
/* Claim space for `bytes` of input, in this thread; outside of a handler any size passes. May wait
 * some seconds. Returns 0; or, with a static text in *ret_message, RPC_S_SERVER_TOO_BUSY, or
 * ERROR_MORE_DATA if there is never space for so much. */
uint32_t memory_slot_claim(size_t bytes, const char **ret_message);
/* Claim as memory_slot_claim() does, for `bytes` of decoded data instead of input. */
uint32_t memory_slot_claim_decoded(size_t bytes, const char **ret_message);

#endif
