/* Holdfast's functions for locks. */
#include "world.h"

enum { HOUR_MS = 3600000 };

static DWORD lock_count(HRESOURCE r)
{
    DWORD count = 0;

    OK(HoldfastGetResourceLocks(r, NULL, &count));
    return count;
}

static void purposes_of_a_stopped_resource(HRESOURCE r)
{
    const DWORD flags = HOLDFAST_LOCK_KEEP_STOPPED | HOLDFAST_LOCK_NEEDS_UNLOCK;
    HOLDFAST_LOCK_EX lock;
    ULONGLONG id = 0;

    GIVES(5004, HoldfastLockResourceEx(r, L"backup", HOUR_MS, HOLDFAST_LOCK_KEEP_RUNNING, &id));
    GIVES(87, HoldfastLockResourceEx(r, L"both", HOUR_MS, flags | HOLDFAST_LOCK_KEEP_RUNNING, &id));
    OK(HoldfastLockResourceEx(r, L"restore", HOUR_MS, flags, &id));
    OK(HoldfastGetResourceLocksEx(r, &lock, room(1)));
    IS(id, lock.Lock.Id);
    IS(flags, lock.Flags);
    GIVES(87, HoldfastUnlockResourceEx(r, id, HOLDFAST_LOCK_KEEP_STOPPED));
    OK(HoldfastUnlockResourceEx(r, id, HOLDFAST_LOCK_ABANDONED));
    OK(HoldfastGetResourceLocksEx(r, &lock, room(1)));
    IS(flags | HOLDFAST_LOCK_ABANDONED, lock.Flags);
    OK(HoldfastUnlockResourceEx(r, id, 0));
}

static void refusals(HGROUP g, HRESOURCE r)
{
    HRESOURCE reader = OpenClusterResourceEx(cluster, L"r", GENERIC_READ, NULL);
    ULONGLONG id = 0;

    OK(HoldfastLockResource(r, L"restore", HOUR_MS, &id));
    GIVES(5960, OnlineClusterGroupEx(g, NULL, 0, NULL, 0));
    GIVES(5960, DeleteClusterResource(r));
    OK(HoldfastUnlockResource(r, id));
    purposes_of_a_stopped_resource(r);
    group_start(g);
    GIVES(5019, HoldfastLockResourceEx(r, L"restore", HOUR_MS, HOLDFAST_LOCK_KEEP_STOPPED, &id));
    GIVES(6, HoldfastLockResource((HRESOURCE)g, L"backup", HOUR_MS, &id));
    GIVES(5, HoldfastLockResource(reader, L"backup", HOUR_MS, &id));
    GIVES(6, HoldfastLockResource(HOLDFAST_OWN_RESOURCE, L"backup", HOUR_MS, &id));
    GIVES(87, HoldfastLockResource(r, NULL, HOUR_MS, &id));
    GIVES(87, HoldfastLockResource(r, L"backup", HOUR_MS, NULL));
    GIVES(87, HoldfastLockResource(r, L"backup", INFINITE, &id));
    GIVES(87, HoldfastUnlockResource(r, 0));
    GIVES(87, HoldfastGetResourceLocks(r, NULL, NULL));
    IS(0, lock_count(reader));
    CloseClusterResource(reader);
}

static void held_and_released(HGROUP g, HRESOURCE r)
{
    HOLDFAST_LOCK locks[2];
    ULONGLONG first = 0, second = 0;

    OK(HoldfastLockResource(r, L"nightly backup", HOUR_MS, &first));
    GIVES(5960, OfflineClusterGroupEx(g, 0, NULL, 0));
    OK(HoldfastGetErrorMessage(5960, INTO_TEXT));
    CHECK(wcsstr(text, L"r is locked by ") != NULL && wcsstr(text, L"nightly backup") != NULL);
    GIVES(5960, DestroyClusterGroup(g));
    OK(HoldfastGetErrorMessage(5960, INTO_TEXT));
    CHECK(wcsstr(text, L"nightly backup") != NULL);
    OK(HoldfastGetErrorMessage(5023, INTO_TEXT));
    CHECK(length > 0 && wcsstr(text, L"backup") == NULL);

    OK(HoldfastLockResource(r, L"Prüfung", HOUR_MS, &second));
    GIVES(234, HoldfastGetResourceLocks(r, locks, room(1)));
    IS(2, length);
    OK(HoldfastGetResourceLocks(r, locks, room(2)));
    IS(second, locks[1].Id);
    IS(HoldfastLockHolderOperator, locks[1].Holder);
    SAYS(L"r", locks[1].Resource);
    SAYS(L"Prüfung", locks[1].Reason);
    CHECK(locks[1].User[0] != L'\0');
    CHECK(locks[1].Until.dwHighDateTime > locks[1].Since.dwHighDateTime);
    OK(HoldfastUnlockResource(r, second));
    GIVES(1168, HoldfastUnlockResource(r, second));
    GIVES(1168, HoldfastRenewResourceLock(r, second, HOUR_MS));
    IS(1, lock_count(r));
    OK(HoldfastRenewResourceLock(r, first, 1));
    BECOMES(0, lock_count(r));
}

static void drain_waits(HGROUP g, HRESOURCE r)
{
    HOLDFAST_OUTCOME outcome = {0};
    ULONGLONG id = 0;

    OK(HoldfastLockResource(r, L"backup", HOUR_MS, &id));
    BEGUN(PauseClusterNodeEx(n1, TRUE, HOLDFAST_NODE_PAUSE_WAIT_FOR_LOCKS, NULL));
    ULONGLONG drain = HoldfastGetLastOperation();
    GIVES(1460, HoldfastWaitForOperation(cluster, drain, 0, &outcome));
    CHECK(group_is(g, ClusterGroupOnline, L"n1"));
    OK(HoldfastUnlockResource(r, id));
    OK(HoldfastWaitForOperation(cluster, drain, PATIENCE_MS, &outcome));
    IS(HoldfastResultDone, outcome.Result);
    CHECK(wcscmp(owner_of(g), L"n1") != 0);
    OK(ResumeClusterNode(n1));
}

void lock_checks(void)
{
    HGROUP g = group_on(L"g", n1);
    HRESOURCE r = dummy_in(g, L"r");

    refusals(g, r);
    held_and_released(g, r);
    drain_waits(g, r);
    group_end(g, r, NULL);
}
