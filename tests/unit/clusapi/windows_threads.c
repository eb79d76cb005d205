/* Threads and what they wait for. */
#include <criterion/criterion.h>

#include <windows.h>

TestSuite(windows_threads, .timeout = 60);

/* Wait for the thread's end, close it, and get its exit code. */
static DWORD thread_finish(HANDLE thread)
{
    DWORD code;

    cr_assert_eq(WaitForSingleObject(thread, INFINITE), WAIT_OBJECT_0);
    cr_assert(GetExitCodeThread(thread, &code) && CloseHandle(thread));
    return code;
}

static DWORD in_thread(LPTHREAD_START_ROUTINE routine, void *argument)
{
    return thread_finish(CreateThread(NULL, 0, routine, argument, 0, NULL));
}

static DWORD WINAPI wait_for_ever(void *handle)
{
    return WaitForSingleObject(handle, INFINITE);
}

static DWORD WINAPI look(void *handle)
{
    return WaitForSingleObject(handle, 0);
}

Test(windows_threads, a_wait_resets_only_an_automatic_event)
{
    HANDLE events[] = {CreateEvent(NULL, FALSE, TRUE, NULL), CreateEvent(NULL, TRUE, TRUE, NULL)};

    cr_expect_eq(WaitForMultipleObjects(2, events, FALSE, 0), 0);
    cr_expect_eq(WaitForMultipleObjects(2, events, FALSE, 0), 1);
    cr_expect_eq(WaitForMultipleObjects(2, events, FALSE, 0), 1);
    cr_expect(ResetEvent(events[1]) && SetEvent(events[0]));
    /* A wait for all takes nothing until it can take all. */
    cr_expect_eq(WaitForMultipleObjects(2, events, TRUE, 1), WAIT_TIMEOUT);
    cr_expect_eq(look(events[0]), WAIT_OBJECT_0);
    cr_expect(CloseHandle(events[0]) && CloseHandle(events[1]));
}

Test(windows_threads, a_thread_is_active_until_its_wait_ends)
{
    HANDLE event = CreateEvent(NULL, FALSE, FALSE, NULL);
    HANDLE thread = CreateThread(NULL, 0, wait_for_ever, event, 0, NULL);
    DWORD code;

    cr_expect_eq(WaitForSingleObject(thread, 10), WAIT_TIMEOUT);
    cr_expect(GetExitCodeThread(thread, &code) && code == STILL_ACTIVE);
    SetEvent(event);
    cr_expect_eq(thread_finish(thread), WAIT_OBJECT_0);
    cr_expect_eq(look(event), WAIT_TIMEOUT);
    CloseHandle(event);
}

static DWORD WINAPI exit_with_id(void *unused)
{
    (void)unused;
    ExitThread(GetCurrentThreadId());
}

Test(windows_threads, a_suspended_thread_has_an_id_and_runs_when_resumed)
{
    DWORD id;
    HANDLE thread = CreateThread(NULL, 0, exit_with_id, NULL, CREATE_SUSPENDED, &id);

    cr_expect_eq(WaitForSingleObject(thread, 10), WAIT_TIMEOUT);
    cr_expect_eq(ResumeThread(thread), 1);
    cr_expect_eq(ResumeThread(thread), 0);
    cr_expect_eq(thread_finish(thread), id);
}

Test(windows_threads, a_mutex_is_its_owners_until_released_or_abandoned)
{
    HANDLE mutex = CreateMutex(NULL, TRUE, NULL);

    cr_expect_eq(look(mutex), WAIT_OBJECT_0);
    cr_expect(ReleaseMutex(mutex));
    cr_expect_eq(in_thread(look, mutex), WAIT_TIMEOUT);
    cr_expect(ReleaseMutex(mutex));
    cr_expect(!ReleaseMutex(mutex) && GetLastError() == ERROR_NOT_OWNER);
    cr_expect_eq(in_thread(look, mutex), WAIT_OBJECT_0);
    cr_expect_eq(look(mutex), WAIT_ABANDONED);
    cr_expect(ReleaseMutex(mutex) && CloseHandle(mutex));
}

Test(windows_threads, a_semaphore_lets_as_many_pass_as_were_released)
{
    HANDLE semaphore = CreateSemaphore(NULL, 0, MAXIMUM_WAIT_OBJECTS, NULL);
    HANDLE threads[MAXIMUM_WAIT_OBJECTS + 1] = {0};

    for (int i = 0; i < MAXIMUM_WAIT_OBJECTS; i++)
        threads[i] = CreateThread(NULL, 0, wait_for_ever, semaphore, 0, NULL);
    cr_expect_not(ReleaseSemaphore(semaphore, MAXIMUM_WAIT_OBJECTS + 1, NULL));
    cr_expect_eq(GetLastError(), ERROR_TOO_MANY_POSTS);
    cr_assert(ReleaseSemaphore(semaphore, MAXIMUM_WAIT_OBJECTS, NULL));
    cr_expect_eq(WaitForMultipleObjects(MAXIMUM_WAIT_OBJECTS, threads, TRUE, INFINITE), 0);
    cr_expect_eq(look(semaphore), WAIT_TIMEOUT);
    cr_expect_eq(WaitForMultipleObjects(MAXIMUM_WAIT_OBJECTS + 1, threads, TRUE, 0), WAIT_FAILED);
    cr_expect_eq(GetLastError(), ERROR_INVALID_PARAMETER);
    for (int i = 0; i < MAXIMUM_WAIT_OBJECTS; i++)
        CloseHandle(threads[i]);
    CloseHandle(semaphore);
}

Test(windows_threads, wrong_handles_and_names_are_refused)
{
    HANDLE mutex = CreateMutex(NULL, FALSE, NULL);

    cr_expect(!SetEvent(mutex) && GetLastError() == ERROR_INVALID_HANDLE);
    cr_expect(CloseHandle(mutex));
    cr_expect_not(CloseHandle(mutex));
    cr_expect_eq(look(mutex), WAIT_FAILED);
    cr_expect_null(CreateEvent(NULL, FALSE, FALSE, L"Global\\stop"));
    cr_expect_eq(GetLastError(), ERROR_NOT_SUPPORTED);
}

static DWORD WINAPI try_to_enter(void *section)
{
    if (!TryEnterCriticalSection(section))
        return FALSE;
    LeaveCriticalSection(section);
    return TRUE;
}

Test(windows_threads, a_critical_section_admits_only_the_thread_that_is_in_it)
{
    CRITICAL_SECTION section;

    InitializeCriticalSection(&section);
    EnterCriticalSection(&section);
    cr_expect(try_to_enter(&section));
    cr_expect_not(in_thread(try_to_enter, &section));
    LeaveCriticalSection(&section);
    cr_expect(in_thread(try_to_enter, &section));
    DeleteCriticalSection(&section);
}
