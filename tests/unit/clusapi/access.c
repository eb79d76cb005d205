#include <criterion/criterion.h>
#include <stdlib.h>
#include <wchar.h>

#include "base/clock.h"
#include "base/error.h"
#include "tests/lib/in_time.h"
#include "tests/unit/clusapi/fake.h"

#include <ClusAPI.h>

struct scene {
    struct place place;
    struct fake *node;
};

static void scene_open(struct scene *s, const char *access, bool secured)
{
    place_make(&s->place);
    s->node =
        fake_start(s->place.n1, &(struct fake_behaviour){.access = access, .secured = secured});
}

static void scene_close(struct scene *s)
{
    fake_stop(s->node);
    place_remove(&s->place);
}

/* Get the access of a new handle of the cluster, and of a group; 0: both are refused with 5. */
static DWORD granted_for(DWORD desired)
{
    DWORD to_cluster = 0, to_group = 0;
    HCLUSTER reader = OpenClusterEx(NULL, GENERIC_READ, NULL);
    HCLUSTER cluster = OpenClusterEx(NULL, desired, &to_cluster);

    cr_expect(cluster != NULL || GetLastError() == ERROR_ACCESS_DENIED);
    HGROUP group = OpenClusterGroupEx(reader, L"DemoGroup", desired, &to_group);
    cr_expect(group != NULL || GetLastError() == ERROR_ACCESS_DENIED);
    cr_expect_eq(to_group, to_cluster);
    CloseClusterGroup(group);
    CloseCluster(cluster);
    CloseCluster(reader);
    return to_cluster;
}

Test(access, a_reader_gets_no_handle_that_changes)
{
    struct scene s;

    scene_open(&s, "read", true);
    cr_expect_eq(granted_for(GENERIC_READ), CLUSAPI_READ_ACCESS);
    cr_expect_eq(granted_for(MAXIMUM_ALLOWED), CLUSAPI_READ_ACCESS);
    cr_expect_eq(granted_for(GENERIC_ALL), 0);
    cr_expect_eq(granted_for(GENERIC_WRITE), 0);
    cr_expect_eq(granted_for(CLUSAPI_ALL_ACCESS), 0);
    cr_expect_eq(granted_for(MAXIMUM_ALLOWED | CLUSAPI_CHANGE_ACCESS), 0);
    scene_close(&s);
}

static bool denial_mentions(LPCWSTR words)
{
    WCHAR message[1024] = L"";

    HoldfastGetErrorMessage(ERROR_ACCESS_DENIED, message, &(DWORD){ARRAYSIZE(message)});
    return wcsstr(message, words) != NULL;
}

Test(access, the_library_explains_its_own_refusals)
{
    struct scene s;

    scene_open(&s, "read", true);
    cr_expect_null(OpenCluster(NULL));
    cr_expect(denial_mentions(L"OpenClusterEx"));
    HCLUSTER reader = OpenClusterEx(NULL, GENERIC_READ, NULL);
    HGROUP group = OpenClusterGroupEx(reader, L"DemoGroup", GENERIC_READ, NULL);
    cr_expect_eq(OfflineClusterGroup(group), ERROR_ACCESS_DENIED);
    cr_expect(denial_mentions(L"GENERIC_ALL"));
    CloseClusterGroup(group);
    CloseCluster(reader);
    scene_close(&s);
}

Test(access, an_administrator_gets_what_it_asks_for)
{
    struct scene s;

    scene_open(&s, "full", true);
    cr_expect_eq(granted_for(GENERIC_READ), CLUSAPI_READ_ACCESS);
    cr_expect_eq(granted_for(MAXIMUM_ALLOWED), CLUSAPI_ALL_ACCESS);
    cr_expect_eq(granted_for(GENERIC_ALL), CLUSAPI_ALL_ACCESS);
    scene_close(&s);
}

Test(access, an_open_cluster_refuses_no_handle_to_a_reader)
{
    struct scene s;

    scene_open(&s, "read", false);
    cr_expect_eq(granted_for(GENERIC_ALL), CLUSAPI_ALL_ACCESS);
    cr_expect_eq(granted_for(MAXIMUM_ALLOWED), CLUSAPI_READ_ACCESS);
    scene_close(&s);
}

Test(access, an_operator_takes_no_group_offline_even_in_an_open_cluster)
{
    struct scene s;

    scene_open(&s, "operate", false);
    HCLUSTER cluster = OpenCluster(NULL);
    HGROUP group = OpenClusterGroup(cluster, L"DemoGroup");

    cr_assert_not_null(group);
    cr_expect_eq(OfflineClusterGroupEx(group, 0, NULL, 0), ERROR_ACCESS_DENIED);
    CloseClusterGroup(group);
    CloseCluster(cluster);
    scene_close(&s);
}

Test(access, a_caller_that_loses_its_access_is_told_at_once, .timeout = 120)
{
    struct scene s;

    scene_open(&s, "full", true);
    setenv("HOLDFAST_TIMEOUT_MS", "3600000", 1); /* A search for another node outlasts the test. */
    HCLUSTER cluster = OpenCluster(NULL);
    HGROUP group = OpenClusterGroup(cluster, L"DemoGroup");
    fake_stop(s.node);
    s.node = fake_start(s.place.n1, &(struct fake_behaviour){.access = "none", .secured = true});
    uint64_t began_ms = clock_boot_ms();
    cr_expect_eq(GetClusterGroupState(group, NULL, NULL), ClusterGroupStateUnknown);
    cr_expect_eq(GetLastError(), ERROR_ACCESS_DENIED);
    cr_expect(in_time(began_ms, 10000));
    CloseClusterGroup(group);
    CloseCluster(cluster);
    scene_close(&s);
}

Test(access, accounts_are_granted_denied_and_removed)
{
    static const struct {
        LPCWSTR account;
        DWORD access, control;
        const char *method, *name, *level;
    } cases[] = {
        {L"ops", CLUSAPI_READ_ACCESS, 0, "access.grant", "ops", "read"},
        {L"uid:7", CLUSAPI_ALL_ACCESS, 0, "access.grant", "uid:7", "full"},
        {L"S-1-22-1-1000", CLUSAPI_CHANGE_ACCESS, 0, "access.grant", "uid:1000", "full"},
        {L"S-1-22-2-27", CLUSAPI_ALL_ACCESS, 1, "access.deny", "gid:27", ""},
        {L"ops", CLUSAPI_NO_ACCESS, 0, "access.deny", "ops", ""},
        {L"ops", 0, 2, "access.remove", "ops", ""},
    };
    struct scene s;

    scene_open(&s, "full", true);
    HCLUSTER cluster = OpenCluster(NULL), reader = OpenClusterEx(NULL, GENERIC_READ, NULL);
    for (unsigned i = 0; i < ARRAYSIZE(cases); i++) {
        cr_assert_eq(
            ClusterSetAccountAccess(cluster, cases[i].account, cases[i].access, cases[i].control),
            0);
        struct fake_call call = fake_call(s.node, i);
        cr_expect_str_eq(call.method, cases[i].method);
        cr_expect_str_eq(call.name, cases[i].name);
        cr_expect_str_eq(call.access, cases[i].level);
    }
    cr_expect_eq(ClusterSetAccountAccess(cluster, L"ops", 0, 0), ERROR_INVALID_PARAMETER);
    cr_expect_eq(ClusterSetAccountAccess(cluster, L"ops", 5, 1), ERROR_INVALID_PARAMETER);
    cr_expect_eq(ClusterSetAccountAccess(cluster, L"ops", 1, 3), ERROR_INVALID_PARAMETER);
    cr_expect_eq(ClusterSetAccountAccess(cluster, NULL, 1, 0), ERROR_INVALID_PARAMETER);
    cr_expect_eq(ClusterSetAccountAccess(reader, L"ops", 1, 0), ERROR_ACCESS_DENIED);
    cr_expect_eq(ClusterSetAccountAccess(NULL, L"ops", 1, 0), ERROR_INVALID_HANDLE);
    cr_expect_eq(fake_call_count(s.node), ARRAYSIZE(cases));
    CloseCluster(reader);
    CloseCluster(cluster);
    scene_close(&s);
}
