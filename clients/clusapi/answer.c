#include "clients/clusapi/answer.h"

#include "base/text.h"
#include "clients/clusapi/object.h"

const char *answer_text(const struct value *map, const char *key)
{
    const char *text = "";

    value_get_str(map, key, SIZE_MAX, &text);
    return text;
}

const char *answer_text_at(const struct value *list, uint32_t i)
{
    return list->items[i].type == VALUE_STR ? list->items[i].str : "";
}

bool answer_is(const struct value *map, const char *key, const char *text)
{
    return strcmp(answer_text(map, key), text) == 0;
}

const char *answer_id(const struct value *object, enum handle_kind kind, struct arena *a)
{
    return object_id_text(kind, value_number(object, "id"), a);
}

const struct value *answer_find(const struct value *list, const char *name)
{
    for (uint32_t i = 0; i < answer_count(list); i++)
        if (name_equal(answer_text(&list->items[i], "name"), name))
            return &list->items[i];
    return NULL;
}
