/* The local, global and heap memory of Windows: all of it is malloc()'s. */
#include <malloc.h>
#include <stdlib.h>

#include "clients/clusapi/runtime/last_error.h"

/* A heap block does not record its requested size. So the bytes from that size up to the usable
 * size are kept zero, and growing the block must clear only the rest. The pointer is volatile
 * because _FORTIFY_SOURCE treats those bytes as out of bounds. */
static void zero_unused_tail(void *volatile memory, size_t from)
{
    size_t size = malloc_usable_size(memory);

    if (from < size)
        memset((char *)memory + from, 0, size - from);
}

static void *allocate_heap_block(size_t size, bool zeroes)
{
    /* On Windows, a block of zero bytes is valid. */
    void *memory = zeroes ? calloc(1, max(size, 1)) : malloc(max(size, 1));

    if (memory == NULL)
        return fail_null(ERROR_NOT_ENOUGH_MEMORY);
    zero_unused_tail(memory, size);
    return memory;
}

static void *resize_heap_block(void *memory, size_t size, bool may_move)
{
    if (memory == NULL)
        return fail_null(ERROR_INVALID_PARAMETER);
    size_t kept = min(size, malloc_usable_size(memory));
    void *resized = may_move ? realloc(memory, max(size, 1)) : kept == size ? memory : NULL;

    if (resized == NULL)
        return fail_null(ERROR_NOT_ENOUGH_MEMORY);
    zero_unused_tail(resized, kept);
    return resized;
}

HLOCAL WINAPI LocalAlloc(UINT uFlags, SIZE_T uBytes)
{
    if ((uFlags & ~LPTR) != 0)
        return fail_null(ERROR_INVALID_PARAMETER);
    return allocate_heap_block(uBytes, uFlags & LMEM_ZEROINIT);
}

HLOCAL WINAPI LocalReAlloc(HLOCAL hMem, SIZE_T uBytes, UINT uFlags)
{
    if ((uFlags & ~(LMEM_MOVEABLE | LMEM_ZEROINIT)) != 0)
        return fail_null(ERROR_INVALID_PARAMETER);
    return resize_heap_block(hMem, uBytes, uFlags & LMEM_MOVEABLE);
}

SIZE_T WINAPI LocalSize(HLOCAL hMem)
{
    return malloc_usable_size(hMem);
}

HLOCAL WINAPI LocalFree(HLOCAL hMem)
{
    free(hMem);
    return NULL;
}

HGLOBAL WINAPI GlobalAlloc(UINT uFlags, SIZE_T dwBytes)
{
    return LocalAlloc(uFlags, dwBytes);
}

HGLOBAL WINAPI GlobalReAlloc(HGLOBAL hMem, SIZE_T dwBytes, UINT uFlags)
{
    return LocalReAlloc(hMem, dwBytes, uFlags);
}

HGLOBAL WINAPI GlobalFree(HGLOBAL hMem)
{
    return LocalFree(hMem);
}

static char process_heap; /* A dummy whose address is the handle from GetProcessHeap(). */

HANDLE WINAPI GetProcessHeap(void)
{
    return &process_heap;
}

LPVOID WINAPI HeapAlloc(HANDLE hHeap, DWORD dwFlags, SIZE_T dwBytes)
{
    if (hHeap != &process_heap)
        return fail_null(ERROR_INVALID_HANDLE);
    return allocate_heap_block(dwBytes, dwFlags & HEAP_ZERO_MEMORY);
}

LPVOID WINAPI HeapReAlloc(HANDLE hHeap, DWORD dwFlags, LPVOID lpMem, SIZE_T dwBytes)
{
    if (hHeap != &process_heap)
        return fail_null(ERROR_INVALID_HANDLE);
    return resize_heap_block(lpMem, dwBytes, !(dwFlags & HEAP_REALLOC_IN_PLACE_ONLY));
}

BOOL WINAPI HeapFree(HANDLE hHeap, DWORD, LPVOID lpMem)
{
    if (hHeap != &process_heap)
        return fail(ERROR_INVALID_HANDLE);
    free(lpMem);
    return TRUE;
}

PVOID WINAPI SecureZeroMemory(PVOID ptr, SIZE_T cnt)
{
    explicit_bzero(ptr, cnt);
    return ptr;
}
