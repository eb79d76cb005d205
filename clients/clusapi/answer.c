#include "clients/clusapi/answer.h"

#include "clients/clusapi/object.h"

const char *reply_string_at(const struct value *list, uint32_t i)
{
    return list->items[i].type == VALUE_STR ? list->items[i].str : "";
}

bool text_field_is(const struct value *map, const char *key, const char *text)
{
    return strcmp(value_text(map, key), text) == 0;
}

uint32_t reply_result_code(const struct value *answer)
{
    uint32_t code;

    return value_get_u32(answer, "code", &code) ? code : RPC_S_CALL_FAILED;
}

const char *format_id(const struct value *object, enum handle_kind kind, struct arena *a)
{
    return object_id_text(kind, value_number(object, "id"), a);
}
