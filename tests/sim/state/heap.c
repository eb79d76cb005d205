/* A history allocates and frees the same few sizes again and again, and then exits. So malloc()
 * need not return memory to the kernel. Its fast bins would be merged for each large block. */
#include <malloc.h>

__attribute__((constructor)) static void tune_heap(void)
{
    mallopt(M_TOP_PAD, 8 << 20);
    mallopt(M_TRIM_THRESHOLD, 128 << 20);
    mallopt(M_MXFAST, 0);
}
