/* Builds the Windows property lists of cluster objects; see properties.h. */
#include "clients/clusapi/control/properties.h"

#include <arpa/inet.h>

#include "base/text.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

/* Append a property that the cluster has sent as a number, a string or a list of texts. */
static void add_property(struct proplist_builder *list, const char *name, const struct value *v,
                         struct arena *a)
{
    if (v->type == VALUE_UINT || v->type == VALUE_INT) {
        proplist_add_dword(list, name, (uint32_t)v->uint);
    } else if (v->type == VALUE_STR) {
        proplist_add_sz(list, name, v->str);
    } else if (v->type == VALUE_ARRAY) {
        const char **strings = arena_alloc(a, (v->len + 1) * sizeof *strings);
        size_t count = 0;

        for (uint32_t i = 0; i < v->len; i++)
            if (reply_string_at(v, i)[0] != '\0')
                strings[count++] = reply_string_at(v, i);
        proplist_add_multi_sz(list, name, strings, count);
    }
}

static void add_text(struct proplist_builder *list, const char *name, const struct value *answer,
                     const char *key)
{
    proplist_add_sz(list, name, value_text(answer, key));
}

/* -------------------------------------------------------------- read-only */

static uint32_t add_group_read_only_properties(struct subject *of, struct proplist_builder *list)
{
    struct key_step read = {
        .key = key_path_of(HANDLE_GROUP, value_number(of->answer, "id"), of->arena),
        .value.name = "GroupType"};
    uint32_t type = ClusGroupTypeUnknown,
             code = store_read_values(of->session, &read, 1, of->arena);

    /* Programs find VMs by their group type, which only CreateClusterGroupEx() sets; infer it. */
    VALUE_EACH (resource, value_get(of->answer, "resources"))
        if (text_field_is(resource, "type", "Virtual Machine"))
            type = ClusGroupTypeVirtualMachine;
    add_text(list, "Name", of->answer, "name");
    proplist_add_dword(list, "GroupType", key_value_dword(&read.value, type));
    proplist_add_ularge(list, "StatusInformation", value_number(of->answer, "status_code"));
    return code;
}

static uint32_t add_resource_read_only_properties(struct subject *of, struct proplist_builder *list)
{
    const char *type = "";
    uint32_t code = get_type_name(of->session, of->answer, of->arena, &type);

    add_text(list, "Name", of->answer, "name");
    proplist_add_sz(list, "Type", type);
    add_text(list, "ResourceSpecificStatus", of->answer, "text");
    proplist_add_ularge(list, "StatusInformation", value_number(of->answer, "status_code"));
    proplist_add_ularge(list, "LastOperationStatusCode", value_number(of->answer, "code"));
    return code;
}

static uint32_t add_node_read_only_properties(struct subject *of, struct proplist_builder *list)
{
    const DWORD version = CLUSTER_MAKE_VERSION(NT10_MAJOR_VERSION, 0);
    const char *target = value_text(of->answer, "drain_target");
    const struct value *node = NULL;
    uint32_t code =
        target[0] != '\0' ? object_look_up(of->session, HANDLE_NODE, target, of->arena, &node) : 0;

    add_text(list, "NodeName", of->answer, "name");
    proplist_add_dword(list, "NodeHighestVersion", version);
    proplist_add_dword(list, "NodeLowestVersion", version);
    proplist_add_dword(list, "MajorVersion", 10);
    proplist_add_dword(list, "MinorVersion", 0);
    proplist_add_dword(list, "BuildNumber", 0);
    add_text(list, "CSDVersion", of->answer, "version");
    proplist_add_dword(list, "NodeDrainStatus", (uint32_t)value_number(of->answer, "drain_code"));
    proplist_add_dword(list, "NodeDrainTarget",
                       node != NULL ? (uint32_t)value_number(node, "id") : MAXDWORD);
    proplist_add_dword(list, "DynamicWeight", text_field_is(of->answer, "role", "voter"));
    proplist_add_dword(list, "StatusInformation",
                       (uint32_t)value_number(of->answer, "status_code"));
    return code;
}

/* Append the properties Address, Ipv4Addresses and Ipv6Addresses. Returns true for IPv4. */
static bool add_address_properties(const struct value *answer, struct proplist_builder *list)
{
    const char *address = value_text(answer, "address");
    bool is_v4 = strchr(address, ':') == NULL;

    proplist_add_sz(list, "Address", address);
    proplist_add_multi_sz(list, "Ipv4Addresses", &address, is_v4);
    proplist_add_multi_sz(list, "Ipv6Addresses", &address, !is_v4);
    return is_v4;
}

static void add_network_read_only_properties(struct subject *of, struct proplist_builder *list)
{
    unsigned bits = (unsigned)value_number(of->answer, "prefix_length");
    const char *length = arena_printf(of->arena, "%u", bits);
    char mask[INET_ADDRSTRLEN] = "";

    add_text(list, "Name", of->answer, "name");
    bool is_v4 = add_address_properties(of->answer, list) && bits <= 32;
    if (is_v4)
        inet_ntop(AF_INET, &(uint32_t){htonl((uint32_t)(~UINT64_C(0) << (32 - bits)))}, mask,
                  sizeof mask);
    proplist_add_sz(list, "AddressMask", mask);
    proplist_add_multi_sz(list, "Ipv4PrefixLengths", &length, is_v4);
    proplist_add_multi_sz(list, "Ipv6PrefixLengths", &length, !is_v4);
    if (value_get(value_get(of->answer, "properties"), "Role") == NULL)
        proplist_add_dword(list, "Role", (uint32_t)value_number(of->answer, "role"));
}

static uint32_t add_read_only_properties(struct subject *of, struct proplist_builder *list)
{
    switch (of->kind) {
    case HANDLE_GROUP:
        return add_group_read_only_properties(of, list);
    case HANDLE_RESOURCE:
        return add_resource_read_only_properties(of, list);
    case HANDLE_NODE:
        return add_node_read_only_properties(of, list);
    case HANDLE_NETWORK:
        add_network_read_only_properties(of, list);
        break;
    case HANDLE_INTERFACE:
        add_text(list, "Name", of->answer, "name");
        add_text(list, "Node", of->answer, "node");
        add_text(list, "Network", of->answer, "network");
        add_text(list, "Adapter", of->answer, "adapter");
        add_address_properties(of->answer, list);
        break;
    case HANDLE_CLUSTER:
        add_text(list, "ClusterName", of->answer, "name");
        proplist_add_dword(list, "ClusterFunctionalLevel", NT10_MAJOR_VERSION);
        break;
    default:
        proplist_add_sz(list, "DllName", of->type.agent != NULL ? of->type.agent : "");
    }
    return ERROR_SUCCESS;
}

/* ----------------------------------------------------------------- common */

static uint32_t fetch_resource_type(struct subject *of)
{
    struct call call = {.method = "type.get", .name = value_text(of->answer, "type")};

    if (of->type.description != NULL)
        return ERROR_SUCCESS;
    return session_call(of->session, &call, of->arena, &of->type.description);
}

static void add_type_common_properties(struct subject *of, struct proplist_builder *list)
{
    static const char *const intervals[][2] = {{"LooksAlivePollInterval", "looks_alive_ms"},
                                               {"IsAlivePollInterval", "is_alive_ms"}};
    const struct type *t = &of->type;

    proplist_add_sz(list, "Name",
                    key_value_text(key_value_find(&t->key, "Name"), t->name, of->arena));
    proplist_add_sz(list, "Description",
                    key_value_text(key_value_find(&t->key, "Description"),
                                   value_text(t->description, "description"), of->arena));
    for (size_t i = 0; i < ARRAYSIZE(intervals); i++) {
        uint32_t ms = key_value_dword(key_value_find(&t->key, intervals[i][0]), 0);

        proplist_add_dword(list, intervals[i][0],
                           ms != 0 ? ms : (uint32_t)value_number(t->description, intervals[i][1]));
    }
}

static uint32_t add_common_properties(struct subject *of, struct proplist_builder *list)
{
    const struct value *all = value_get_map(of->answer, "properties");
    uint32_t code = of->kind == HANDLE_RESOURCE ? fetch_resource_type(of) : ERROR_SUCCESS;

    if (of->kind == HANDLE_NONE)
        add_type_common_properties(of, list);
    for (uint32_t i = 0; code == ERROR_SUCCESS && all != NULL && i < all->len; i++) {
        const struct value *name = &all->pairs[i].key;

        if (name->type == VALUE_STR &&
            (of->kind != HANDLE_RESOURCE ||
             value_has_str(value_get(of->type.description, "common"), name->str)))
            add_property(list, name->str, &all->pairs[i].value, of->arena);
    }
    if (code == ERROR_SUCCESS && (of->kind == HANDLE_GROUP || of->kind == HANDLE_RESOURCE)) {
        const struct value *state_source = of->answer;

        if (text_field_is(state_source, "persistent", "inherited")) {
            code = of->group != NULL
                       ? ERROR_SUCCESS
                       : object_look_up(of->session, HANDLE_GROUP,
                                        value_text(state_source, "group"), of->arena, &of->group);
            state_source = of->group;
        }
        proplist_add_dword(list, "PersistentState",
                           name_equal(value_text(state_source, "persistent"), "online"));
    }
    return code;
}

/* ---------------------------------------------------------------- private */

/* Find what is set for the property `name`, without regard to case; NULL if it is not set. */
static const struct value *setting_find(const struct value *settings, const char *name)
{
    for (uint32_t i = 0; settings != NULL && i < settings->len; i++)
        if (settings->pairs[i].key.type == VALUE_STR &&
            name_equal(settings->pairs[i].key.str, name))
            return &settings->pairs[i].value;
    return NULL;
}

/* Append a property in the format that its type declares. The cluster keeps a value as it was
 * given, and a number or a list may have been given as a string. */
static void add_declared_property(struct proplist_builder *list, const struct value *declared,
                                  const struct value *set, struct arena *a)
{
    const char *name = value_text(declared, "name"), *text = value_text(declared, "default");

    if (set != NULL && set->type == VALUE_STR && set->len > 0)
        text = set->str;
    else if (set != NULL && set->type == VALUE_UINT)
        text = arena_printf(a, "%u", (unsigned)set->uint);
    if (set != NULL && set->type == VALUE_ARRAY)
        add_property(list, name, set, a);
    else if (text_field_is(declared, "type", "DWORD"))
        proplist_add_dword(list, name,
                           (uint32_t)strtoull(text, NULL, strpbrk(text, "xX") != NULL ? 16 : 10));
    else if (text_field_is(declared, "type", "MULTI_SZ"))
        proplist_add_multi_sz(list, name, &text, text[0] != '\0');
    else
        proplist_add_sz(list, name, text);
}

static uint32_t add_resource_private_properties(struct subject *of, struct proplist_builder *list)
{
    const struct value *settings = value_get_map(of->answer, "properties");
    uint32_t code = fetch_resource_type(of);
    const struct value *declared = value_get(of->type.description, "properties");
    const struct value *common = value_get(of->type.description, "common");

    VALUE_EACH (property, declared)
        add_declared_property(list, property, setting_find(settings, value_text(property, "name")),
                              of->arena);
    /* Add undeclared parameters, too: an agent without metadata accepts any parameter. */
    for (uint32_t i = 0; code == ERROR_SUCCESS && settings != NULL && i < settings->len; i++) {
        const struct value *name = &settings->pairs[i].key;

        if (name->type == VALUE_STR && !value_has_str(common, name->str) &&
            tree_find_named(declared, name->str) == NULL)
            add_property(list, name->str, &settings->pairs[i].value, of->arena);
    }
    return code;
}

const char *private_properties_key_path(const struct subject *of)
{
    const char *key = of->kind == HANDLE_NONE
                          ? key_path_of_type(of->type.name, of->arena)
                          : key_path_of(of->kind, value_number(of->answer, "id"), of->arena);

    return key_path_join(key, "Parameters", of->arena);
}

uint32_t properties_get(struct subject *of, enum property_set set, struct proplist_builder *list)
{
    struct key_content stored = {0};

    if (set == PROPERTIES_READ_ONLY)
        return add_read_only_properties(of, list);
    if (set == PROPERTIES_COMMON)
        return add_common_properties(of, list);
    if (of->kind == HANDLE_RESOURCE)
        return add_resource_private_properties(of, list);
    uint32_t code = store_get_key(of->session, private_properties_key_path(of), of->arena, &stored);
    for (unsigned i = 0; i < stored.value_count; i++)
        key_value_add_to_list(&stored.values[i], list);
    return code == ERROR_FILE_NOT_FOUND ? ERROR_SUCCESS : code;
}

/* ------------------------------------------------------------------ lists */

unsigned pick_properties(const struct proplist_builder *from, const char *const *names,
                         struct proplist_builder *to)
{
    struct proplist list = wide_list_of(from);
    struct proplist_property p;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    unsigned found = 0;

    for (; *names != NULL; names++) {
        if (proplist_find(&list, *names, &p) == ERROR_SUCCESS) {
            proplist_add_values(to, proplist_name(&p, &a), &p.value, 1);
            found++;
        }
    }
    return found;
}

void append_property_names(const struct proplist_builder *list, struct bytes *out)
{
    struct proplist reader = wide_list_of(list);
    struct proplist_property p;

    while (proplist_next(&reader, &p))
        bytes_append(out, p.name, p.name_len + sizeof(WCHAR));
    wide_append(out, "");
}

void add_property_format(struct proplist_builder *formats, const char *name, WORD format)
{
    const struct proplist_value value = {PROPLIST_WORD, sizeof format, (const uint8_t *)&format,
                                         PROPLIST_WCHAR};

    proplist_add_values(formats, name, &value, 1);
}
