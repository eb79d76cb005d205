/* The control codes about properties. */
#include "clients/clusapi/answer.h"
#include "clients/clusapi/control/control.h"
#include "clients/clusapi/wide.h"

static void reply_with_property_list(struct control *c, struct proplist_builder *list)
{
    bytes_append(&c->out, list->bytes.data, list->bytes.len);
    proplist_builder_release(list);
}

uint32_t control_get_properties(struct control *c)
{
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    uint32_t code = properties_get(&c->subject, c->set, &list);
    reply_with_property_list(c, &list);
    return code;
}

uint32_t control_enum_properties(struct control *c)
{
    struct proplist_builder list;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    uint32_t code = properties_get(&c->subject, c->set, &list);
    append_property_names(&list, &c->out);
    proplist_builder_release(&list);
    return code;
}

uint32_t control_get_formats(struct control *c)
{
    struct proplist_builder list, formats;
    struct proplist_property p;

    proplist_builder_init(&list, PROPLIST_WCHAR);
    proplist_builder_init(&formats, PROPLIST_WCHAR);
    uint32_t code = properties_get(&c->subject, c->set, &list);
    if (code == ERROR_SUCCESS && c->set == PROPERTIES_COMMON)
        code = properties_get(&c->subject, PROPERTIES_READ_ONLY, &list);
    for (struct proplist reader = wide_list_of(&list); proplist_next(&reader, &p);)
        add_property_format(&formats, proplist_name(&p, c->subject.arena), LOWORD(p.value.syntax));
    proplist_builder_release(&list);
    reply_with_property_list(c, &formats);
    return code;
}

uint32_t control_get_resource_formats(struct control *c)
{
    const struct value *declared =
        value_get(c->subject.type.description,
                  c->set == PROPERTIES_COMMON ? "common_properties" : "properties");
    struct proplist_builder formats;

    proplist_builder_init(&formats, PROPLIST_WCHAR);
    VALUE_EACH (p, declared)
        add_property_format(&formats, value_text(p, "name"),
                            text_field_is(p, "type", "DWORD")      ? CLUSPROP_FORMAT_DWORD
                            : text_field_is(p, "type", "MULTI_SZ") ? CLUSPROP_FORMAT_MULTI_SZ
                                                                   : CLUSPROP_FORMAT_SZ);
    reply_with_property_list(c, &formats);
    return ERROR_SUCCESS;
}

static uint32_t set_properties_from_input(struct control *c, bool only_check)
{
    struct proplist list;
    uint32_t code = c->in_size > 0 ? wide_list_open(c->in, c->in_size, &list) : ERROR_INVALID_DATA;

    return code != ERROR_SUCCESS ? code : properties_set(&c->subject, c->set, list, only_check);
}

uint32_t control_set_properties(struct control *c)
{
    return set_properties_from_input(c, false);
}

uint32_t control_validate_properties(struct control *c)
{
    return set_properties_from_input(c, true);
}
