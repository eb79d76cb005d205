/* Reads the cluster's API replies (docs/api/calls.md). A missing field, or one of another type,
 * counts as empty: nodes of another version may omit fields. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_ANSWER_H
#define HOLDFAST_CLIENTS_CLUSAPI_ANSWER_H

#include "clients/clusapi/runtime/handle.h"
#include "clients/common/tree.h"

/* Get the number of items of `list`; 0 if it is NULL or no array. */
static inline uint32_t array_length(const struct value *list)
{
    return list != NULL && list->type == VALUE_ARRAY ? list->len : 0;
}
/* Get item `i` of a list of texts; "" if it is no text. */
const char *reply_string_at(const struct value *list, uint32_t i);
bool text_field_is(const struct value *map, const char *key, const char *text);
/* Get the result code from the reply to a change; RPC_S_CALL_FAILED if it has none. */
[[nodiscard]] uint32_t reply_result_code(const struct value *answer);
/* Format an object's `id` as the Windows API shows it, allocated in `a`. */
const char *format_id(const struct value *object, enum handle_kind kind, struct arena *a);

#endif
