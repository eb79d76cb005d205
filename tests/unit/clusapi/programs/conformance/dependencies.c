/* Dependencies between resources, and the order of starts and stops that follows from them. */
#include "world.h"

enum { CHAIN_MAX = 100 };

static HGROUP g;
static HRESOURCE a, b, c, top;

static LPCWSTR expression_of(HRESOURCE r)
{
    return GetClusterResourceDependencyExpression(r, INTO_TEXT) == 0 ? text : NULL;
}

static void single(HRESOURCE foreign)
{
    SAYS(L"", expression_of(top));
    CHECK(CanResourceBeDependent(top, a));
    SAYS(L"", expression_of(top));
    OK(AddClusterResourceDependency(top, a));
    OK(AddClusterResourceDependency(a, b));
    SAYS(L"[a]", expression_of(top));
    GIVES(5003, AddClusterResourceDependency(top, a));
    GIVES(1059, AddClusterResourceDependency(b, top));
    GIVES(87, AddClusterResourceDependency(a, a));
    GIVES(87, AddClusterResourceDependency(a, foreign));
    CHECK(!CanResourceBeDependent(b, top));
    CHECK(!CanResourceBeDependent(a, a));
    CHECK(!CanResourceBeDependent(a, foreign));
    GIVES(5001, DeleteClusterResource(a));
    GIVES(5001, control_get(a, CLUSCTL_RESOURCE_QUERY_DELETE));
    GIVES(5002, RemoveClusterResourceDependency(top, b));
    OK(RemoveClusterResourceDependency(a, b));
}

static void expressions(void)
{
    OK(SetClusterResourceDependencyExpression(top, L"([a] or [b]) and ([c])"));
    SAYS(L"([a] or [b]) and [c]", expression_of(top));
    GIVES(234, GetClusterResourceDependencyExpression(top, text, room(4)));
    IS(20, length);
    GIVES(87, SetClusterResourceDependencyExpression(top, L"[a] and"));
    GIVES(87, SetClusterResourceDependencyExpression(top, L"[top]"));
    GIVES(87, SetClusterResourceDependencyExpression(top, L"[foreign]"));
    GIVES(5003, SetClusterResourceDependencyExpression(top, L"[a] and [a]"));
    GIVES(1059, SetClusterResourceDependencyExpression(a, L"[top]"));
    group_start(g);
    BEGUN(OfflineClusterResource(a));
    BECOMES(ClusterResourceOffline, resource_state(a));
    IS(ClusterResourceOnline, resource_state(top));
    IS(ClusterGroupPartialOnline, group_state(g));
    GIVES(5019, AddClusterResourceDependency(c, a));
    BEGUN(OfflineClusterResource(b));
    BECOMES(ClusterResourceOffline, resource_state(b));
    IS(ClusterResourceOffline, resource_state(top));
    group_stop(g);
    OK(SetClusterResourceDependencyExpression(top, L""));
    SAYS(L"", expression_of(top));
}

/* A call that is done within its second returns 0, also if the resource had to wait for another
 * one. A slow machine may take longer: then ERROR_IO_PENDING is right. */
static BOOL answers_when_done(DWORD (*call)(HRESOURCE), HRESOURCE r, int state)
{
    ULONGLONG began_ms = GetTickCount64();
    DWORD code = call(r);

    if (code == ERROR_IO_PENDING)
        return GetTickCount64() - began_ms >= 1000;
    return code == 0 && resource_state(r) == state && group_state(g) != ClusterGroupPending;
}

static DWORD restart(HRESOURCE r)
{
    return RestartClusterResource(r, 0);
}

static void order(void)
{
    OK(AddClusterResourceDependency(top, a));
    dummy_set(a, L"OnlineDelay", 50);
    dummy_set(top, L"OfflineDelay", 50);
    CHECK(answers_when_done(OnlineClusterResource, top, ClusterResourceOnline));
    BECOMES(ClusterGroupPartialOnline, group_state(g));
    IS(ClusterResourceOnline, resource_state(a));
    CHECK(answers_when_done(restart, a, ClusterResourceOnline));
    BECOMES(ClusterGroupPartialOnline, group_state(g));
    CHECK(answers_when_done(OfflineClusterResource, a, ClusterResourceOffline));
    BECOMES(ClusterGroupOffline, group_state(g));

    OK(dword_set(a, CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES, L"RestartAction", 0));
    dummy_set(a, L"FailOnline", 31);
    ULONGLONG began_ms = GetTickCount64();
    DWORD code = OnlineClusterResource(top);
    if (GetTickCount64() - began_ms < 1000)
        GIVES(5942, code);
    BECOMES(ClusterGroupFailed, group_state(g));
    IS(ClusterResourceOffline, resource_state(top));
    group_stop(g);
}

static void depth(void)
{
    HGROUP deep = group_on(L"deep", n1);
    HRESOURCE below = dummy_in(deep, L"link 0");

    for (int i = 1; i <= CHAIN_MAX; i++) {
        wsprintfW(text, L"link %d", i);
        HRESOURCE above = dummy_in(deep, text);

        GIVES(i < CHAIN_MAX ? 0 : 5929, AddClusterResourceDependency(above, below));
        CloseClusterResource(below);
        below = above;
    }
    group_end(deep, below, NULL);
}

void dependency_checks(void)
{
    HGROUP other = group_on(L"other", n1);
    HRESOURCE foreign = dummy_in(other, L"foreign");

    g = group_on(L"g", n1);
    a = dummy_in(g, L"a");
    b = dummy_in(g, L"b");
    c = dummy_in(g, L"c");
    top = dummy_in(g, L"top");
    single(foreign);
    expressions();
    order();
    OK(ChangeClusterResourceGroup(a, other));
    IS(ClusterResourceOffline, GetClusterResourceState(top, NULL, NULL, INTO_TEXT));
    SAYS(L"other", text);
    group_end(g, b, c, NULL);
    group_end(other, a, top, foreign, NULL);
    depth();
}
