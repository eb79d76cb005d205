/* Prints the events of the console that it gets, until one ends it. */
#include <windows.h>

static BOOL WINAPI on_control(DWORD event)
{
    printf("event %lu\n", event);
    fflush(stdout);
    return TRUE;
}

int main(void)
{
    if (!SetConsoleCtrlHandler(on_control, TRUE) || !SetConsoleCtrlHandler(NULL, FALSE))
        return 1;
    puts("ready");
    fflush(stdout);
    Sleep(INFINITE);
    return 0;
}
