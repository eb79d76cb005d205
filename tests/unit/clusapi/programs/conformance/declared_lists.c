/* Property lists that a program declares as a structure, with the macros of the headers. The
 * padding of a name or a text depends on its length, so each list has odd and even lengths. */
#include "world.h"

#define NAME(member, text) CLUSPROP_PROPERTY_NAME_DECLARE(member, ARRAYSIZE(text))
#define NAMED(text) {{CLUSPROP_SYNTAX_NAME}, sizeof(text), text}
#define NUMBER(value) {{CLUSPROP_SYNTAX_LIST_VALUE_DWORD}, sizeof(DWORD), value}
#define DECLARED(list) (BYTE *)&(list), sizeof(list)

// NOLINTBEGIN(bugprone-macro-parentheses): `list` is the name that is declared.
#define TEXT_LIST(list, name, text)                  \
    struct {                                         \
        DWORD count;                                 \
        NAME(property, name);                        \
        CLUSPROP_SZ_DECLARE(value, ARRAYSIZE(text)); \
        DWORD end;                                   \
    } list = {1, NAMED(name), {{CLUSPROP_SYNTAX_LIST_VALUE_SZ}, sizeof(text), text}, 0}
// NOLINTEND(bugprone-macro-parentheses)

/* The dummy's instruction is last, so it is found only if all before it have the right size. */
static struct {
    DWORD count;
    NAME(script, CLUS_RESTYPE_NAME_GENSCRIPT);
    CLUSPROP_DWORD for_script;
    DWORD script_end;
    NAME(address, CLUS_RESTYPE_NAME_IPADDR);
    CLUSPROP_BINARY_DECLARE(for_address, 5);
    DWORD address_end;
    NAME(dummy, L"Dummy");
    CLUSPROP_DWORD for_dummy;
    DWORD dummy_end;
} instructions = {
    .count = 3,
    .script = NAMED(CLUS_RESTYPE_NAME_GENSCRIPT),
    .for_script = NUMBER(7),
    .address = NAMED(CLUS_RESTYPE_NAME_IPADDR),
    .for_address = {{CLUSPROP_SYNTAX_LIST_VALUE_BINARY}, 5, "five"},
    .dummy = NAMED(L"Dummy"),
    .for_dummy = NUMBER(2),
};

static LPCWSTR status_of(HRESOURCE dummy)
{
    OK(control_get(dummy, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES));
    return out_text(L"ResourceSpecificStatus");
}

static void as_instructions(HGROUP group, HRESOURCE dummy)
{
    BEGUN(OnlineClusterGroupEx(group, NULL, 0, DECLARED(instructions)));
    BECOMES(ClusterGroupOnline, group_state(group));
    BEGUN(MoveClusterGroupEx(group, n2, 0, DECLARED(instructions)));
    BECOMES(TRUE, group_is(group, ClusterGroupOnline, L"n2"));
    BEGUN(OfflineClusterGroupEx(group, 0, DECLARED(instructions)));
    BECOMES(ClusterGroupOffline, group_state(group));
    SAYS(L"offline; instruction Dummy=2", status_of(dummy));

    BEGUN(OnlineClusterResourceEx(dummy, 0, DECLARED(instructions)));
    BECOMES(ClusterGroupOnline, group_state(group));
    instructions.for_dummy.dw = 3;
    BEGUN(OfflineClusterResourceEx(dummy, 0, DECLARED(instructions)));
    BECOMES(ClusterGroupOffline, group_state(group));
    SAYS(L"offline; instruction Dummy=3", status_of(dummy));
}

/* Check that the list `in` sets the group's private property `name` to `wanted`. */
static void as_property(HGROUP group, LPCWSTR name, LPCWSTR wanted, BYTE *in, DWORD in_size)
{
    WCHAR *found = NULL;

    OK(ResUtilVerifyPrivatePropertyList(in, in_size));
    OK(ResUtilFindSzProperty(in, in_size, name, &found));
    SAYS(wanted, found);
    LocalFree(found);
    OK(control(group, CLUSCTL_GROUP_VALIDATE_PRIVATE_PROPERTIES, in, in_size, NULL, 0, NULL));
    OK(control(group, CLUSCTL_GROUP_SET_PRIVATE_PROPERTIES, in, in_size, NULL, 0, NULL));
    OK(control_get(group, CLUSCTL_GROUP_GET_PRIVATE_PROPERTIES));
    SAYS(wanted, out_text(name));
}

void declared_list_checks(void)
{
    TEXT_LIST(odd_odd, L"Owner", L"bob");
    TEXT_LIST(odd_even, L"Floor", L"four");
    TEXT_LIST(even_odd, L"Site", L"x");
    TEXT_LIST(even_even, L"Rack", L"ab");
    TEXT_LIST(even_empty, L"Note", L"");
    HGROUP group = group_on(L"declared", n1);
    HRESOURCE dummy = dummy_in(group, L"declared-r");

    as_instructions(group, dummy);
    as_property(group, L"Owner", L"bob", DECLARED(odd_odd));
    as_property(group, L"Floor", L"four", DECLARED(odd_even));
    as_property(group, L"Site", L"x", DECLARED(even_odd));
    as_property(group, L"Rack", L"ab", DECLARED(even_even));
    as_property(group, L"Note", L"", DECLARED(even_empty));
    group_end(group, dummy, NULL);
}
