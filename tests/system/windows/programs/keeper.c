/* Keeps Wine running until the standard input ends, and prints a line when it is ready.
 *
 * Wine imports and verifies this machine's root certificates in each program, which takes a second,
 * unless the semaphore shows that another program has done so. The tests need none of them. */
#include <windows.h>

#include <stdio.h>

int main(void)
{
    CreateSemaphoreW(NULL, 1, 1, L"crypt32_root_semaphore");
    puts("ready");
    fflush(stdout);
    return getchar() != EOF;
}
