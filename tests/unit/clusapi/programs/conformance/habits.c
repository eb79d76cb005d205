/* What programs do that no page asks for, but that works on Windows. */
#include "ports.h"

static void properties_without_effect(void)
{
    HGROUP group = group_on(L"habits", n1);
    HRESOURCE program = CreateClusterResource(group, L"program", L"Generic Application", 0);
    HRESOURCE service = CreateClusterResource(group, L"service", L"Generic Service", 0);

    list_of_text(L"CommandLine", L"exec sleep 1000");
    list_add_dword(L"UseNetworkName", 0);
    list_add_dword(L"InteractWithDesktop", 0);
    OK(control_put(program, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES));
    OK(control_get(program, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES));
    SAYS(L"exec sleep 1000", out_text(L"CommandLine"));
    GIVES(87, dword_set(program, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, L"UseNetworkName", 1));
    GIVES(87, dword_set(program, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, L"UseNetwork", 0));

    list_of_text(L"ServiceName", L"nginx");
    list_add_text(L"StartupParameters", L"");
    OK(control_put(service, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES));
    GIVES(87,
          text_set(service, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES, L"StartupParameters", L"-v"));
    group_end(group, program, service, NULL);
}

static void texts_with_a_whole_buffer(void)
{
    HKEY key = key_begin(L"Habits");
    WCHAR buffer[16];

    memset(buffer, 0xcc, sizeof buffer);
    memcpy(buffer, L"ok", sizeof L"ok");
    OK(ClusterRegSetValue(key, L"One", REG_SZ, (const BYTE *)buffer, sizeof buffer));
    OK(ClusterRegQueryValue(key, L"One", NULL, out.bytes, space(sizeof out)));
    SAYS(L"ok", out.text);
    IS(sizeof buffer, size);

    memcpy(buffer, L"a\0b\0", sizeof L"a\0b\0");
    OK(ClusterRegSetValue(key, L"Two", REG_MULTI_SZ, (const BYTE *)buffer, sizeof buffer));
    OK(ClusterRegQueryValue(key, L"Two", NULL, out.bytes, space(sizeof out)));
    CHECK(multi_has(out.text, L"b"));
    key_end(key, L"Habits");
}

static void properties_of_a_type_in_its_key(void)
{
    HKEY key = GetClusterResourceTypeKey(cluster, L"Generic Application", KEY_READ);

    OK(ClusterRegQueryValue(key, L"Name", NULL, out.bytes, space(sizeof out)));
    SAYS(L"Generic Application", out.text);
    OK(ClusterRegCloseKey(key));
}

static void sizes_before_the_notification(void)
{
    NOTIFY_FILTER_AND_TYPE filter = {CLUSTER_OBJECT_TYPE_CLUSTER,
                                     CLUSTER_CHANGE_CLUSTER_GROUP_ADDED_V2};
    HCHANGE port = CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, &filter, 1, 0);
    HGROUP group = group_on(L"measured", n1);
    DWORD_PTR key = 0;

    GIVES(234, GetClusterNotifyV2(port, &key, &filter, NULL, space(0), NULL, NULL, NULL, NULL, NULL,
                                  room(0), NULL, NULL, PATIENCE_MS));
    IS(wcslen(L"measured"), length);
    OK(GetClusterNotifyV2(port, &key, &filter, NULL, NULL, NULL, NULL, NULL, NULL, INTO_TEXT, NULL,
                          NULL, 0));
    SAYS(L"measured", text);
    CloseClusterNotifyPort(port);
    group_end(group, NULL);
}

/* BECOMES repeats a round on a machine that is too busy to finish it within the second. */
static BOOL round_is_done_at_once(HGROUP group, HRESOURCE dummy)
{
    BECOMES(TRUE, group_state(group) != ClusterGroupPending);
    return OnlineClusterGroup(group, n1) == 0 && group_is(group, ClusterGroupOnline, L"n1") &&
           MoveClusterGroup(group, n2) == 0 && group_is(group, ClusterGroupOnline, L"n2") &&
           MoveClusterGroup(group, NULL) == 0 && wcscmp(owner_of(group), L"n2") != 0 &&
           OfflineClusterResource(dummy) == 0 && OnlineClusterResource(dummy) == 0 &&
           OfflineClusterGroup(group) == 0 && group_state(group) == ClusterGroupOffline;
}

static void only_zero_for_success(void)
{
    HGROUP group = group_on(L"quick", n1);
    HRESOURCE dummy = dummy_in(group, L"quick");

    BECOMES(TRUE, round_is_done_at_once(group, dummy));
    GIVES(997, OnlineClusterResourceEx(dummy, 0, NULL, 0));
    BECOMES(ClusterGroupOnline, group_state(group));
    group_end(group, dummy, NULL);
}

static void a_batch_after_its_key(void)
{
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS), key = key_begin(L"Late"), again = NULL;
    HREGBATCH batch = NULL;
    INT failed = 0;

    OK(ClusterRegCreateBatch(key, &batch));
    OK(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"A", REG_BINARY, "a", 1));
    OK(ClusterRegDeleteKey(root, L"Late"));
    GIVES(1018, ClusterRegCloseBatch(batch, TRUE, &failed));
    IS(-1, failed);
    GIVES(2, ClusterRegOpenKey(root, L"Late", KEY_READ, &again));
    ClusterRegCloseKey(key);
    ClusterRegCloseKey(root);
}

static void a_made_type_in_notifications(void)
{
    HCHANGE port = port_for_all(0);

    OK(CreateClusterResourceType(cluster, L"Habit", L"Habit", AGENT, 0, 0));
    HGROUP group = group_on(L"typed", n1);
    HRESOURCE resource = CreateClusterResource(group, L"typed", L"Habit", 0);
    OK(text_set(resource, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, L"Description", L"new"));
    HEARS_V2(port, RESOURCE, RESOURCE_COMMON_PROPERTY, L"typed");
    SAYS(L"Habit", told.type);
    CloseClusterNotifyPort(port);
    group_end(group, resource, NULL);
    OK(DeleteClusterResourceType(cluster, L"Habit"));
}

void habit_checks(void)
{
    a_batch_after_its_key();
    a_made_type_in_notifications();
    only_zero_for_success();
    properties_without_effect();
    texts_with_a_whole_buffer();
    properties_of_a_type_in_its_key();
    sizes_before_the_notification();
}
