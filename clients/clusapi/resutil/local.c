/* ResUtil helpers for LocalAlloc() memory, strings and worker threads. */
#include "clients/clusapi/resutil/resutil.h"
#include "clients/clusapi/wide.h"

void *local_alloc_copy(const void *data, size_t len)
{
    void *copy = LocalAlloc(LMEM_FIXED, len);

    return copy != NULL && len > 0 ? memcpy(copy, data, len) : copy;
}

uint32_t local_alloc_replace(void *at, const void *data, size_t len)
{
    void *copy = data != NULL ? local_alloc_copy(data, len) : NULL, *former;

    if (data != NULL && copy == NULL)
        return ERROR_NOT_ENOUGH_MEMORY;
    memcpy(&former, at, sizeof former);
    memcpy(at, &copy, sizeof copy);
    LocalFree(former);
    return ERROR_SUCCESS;
}

uint32_t copy_out_with_size(uint32_t code, const struct bytes *data, void *buffer, DWORD size,
                            DWORD *ret_returned, DWORD *ret_required)
{
    DWORD len = 0;

    if (code == ERROR_SUCCESS)
        code = bytes_copy_out(data->data, data->len, buffer, size, &len);
    bool is_copied = code == ERROR_SUCCESS && buffer != NULL;
    if (ret_returned != NULL)
        *ret_returned = is_copied ? len : 0;
    if (ret_required != NULL)
        *ret_required = is_copied ? 0 : len;
    return code;
}

LPWSTR WINAPI ResUtilDupString(LPCWSTR pszInString)
{
    if (pszInString == NULL)
        return handle_or_error(ERROR_INVALID_PARAMETER, NULL);
    return local_alloc_copy(pszInString, (wcslen(pszInString) + 1) * sizeof(WCHAR));
}

LPWSTR WINAPI ResUtilExpandEnvironmentStrings(LPCWSTR pszSrc)
{
    WCHAR *text = NULL;

    /* Loop, since another thread may change the environment after the size was measured. */
    for (DWORD size = 0, needed; (needed = ExpandEnvironmentStringsW(pszSrc, text, size)) > size;) {
        LocalFree(text);
        text = LocalAlloc(LPTR, needed * sizeof *text);
        if (text == NULL)
            break;
        size = needed;
    }
    return text;
}

/* ---------------------------------------------------------------- workers */

struct work {
    PCLUS_WORKER worker;
    PWORKER_START_ROUTINE run;
    void *parameter;
};

static DWORD WINAPI worker_thread_main(void *data)
{
    struct work work = *(struct work *)data;

    LocalFree(data);
    return work.run(work.worker, work.parameter);
}

DWORD WINAPI ClusWorkerCreate(PCLUS_WORKER lpWorker, PWORKER_START_ROUTINE lpStartAddress,
                              PVOID lpParameter)
{
    struct work *work =
        local_alloc_copy(&(struct work){lpWorker, lpStartAddress, lpParameter}, sizeof *work);

    if (work == NULL)
        return ERROR_NOT_ENOUGH_MEMORY;
    lpWorker->Terminate = FALSE;
    lpWorker->hThread = CreateThread(NULL, 0, worker_thread_main, work, 0, NULL);
    if (lpWorker->hThread != NULL)
        return ERROR_SUCCESS;
    LocalFree(work);
    return GetLastError();
}

BOOL WINAPI ClusWorkerCheckTerminate(PCLUS_WORKER lpWorker)
{
    return __atomic_load_n(&lpWorker->Terminate, __ATOMIC_SEQ_CST);
}

VOID WINAPI ClusWorkerTerminate(PCLUS_WORKER lpWorker)
{
    HANDLE thread = __atomic_exchange_n(&lpWorker->hThread, NULL, __ATOMIC_SEQ_CST);

    __atomic_store_n(&lpWorker->Terminate, TRUE, __ATOMIC_SEQ_CST);
    if (thread != NULL) {
        WaitForSingleObject(thread, INFINITE);
        CloseHandle(thread);
    }
}
