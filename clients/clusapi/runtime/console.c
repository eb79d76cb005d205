/* SetConsoleCtrlHandler(). A handler of Windows may call any function, so it cannot run in a signal
 * handler. The signal handler only wakes a thread, which starts another for each signal. */
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include "clients/clusapi/runtime/last_error.h"

enum { HANDLERS_MAX = 32 };

static struct control {
    int signal;
    DWORD event;
    atomic_bool is_pending;
} controls[] = {
    {.signal = SIGINT, .event = CTRL_C_EVENT},
    {.signal = SIGQUIT, .event = CTRL_BREAK_EVENT},
    {.signal = SIGHUP, .event = CTRL_CLOSE_EVENT},
    {.signal = SIGTERM, .event = CTRL_SHUTDOWN_EVENT},
};

struct handlers {
    PHANDLER_ROUTINE routines[HANDLERS_MAX]; /* Console handlers, in order of registration. */
    size_t count;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct handlers handlers;
static _Atomic pid_t listening_pid; /* The process that runs the signal thread; 0: not started. */
static sem_t signalled;

static void raise_with_default_action(int number)
{
    signal(number, SIG_DFL);
    kill(getpid(), number);
}

static void on_signal(int number)
{
    int errnum = errno;

    /* A forked child inherits this signal handler, but not the dispatching thread. */
    if (getpid() != listening_pid)
        raise_with_default_action(number);
    for (size_t i = 0; i < ARRAYSIZE(controls); i++) {
        if (controls[i].signal == number)
            controls[i].is_pending = true;
    }
    sem_post(&signalled);
    errno = errnum;
}

static DWORD WINAPI call_console_handlers(void *control)
{
    const struct control *c = control;
    bool is_handled = false;

    pthread_mutex_lock(&lock);
    struct handlers called = handlers;
    pthread_mutex_unlock(&lock);
    while (called.count > 0 && !is_handled)
        is_handled = called.routines[--called.count](c->event);
    if (!is_handled || c->event >= CTRL_CLOSE_EVENT)
        raise_with_default_action(c->signal);
    return 0;
}

static DWORD WINAPI signal_dispatch_thread(void *)
{
    while (sem_wait(&signalled) == 0 || errno == EINTR) {
        for (size_t i = 0; i < ARRAYSIZE(controls); i++) {
            if (!atomic_exchange(&controls[i].is_pending, false))
                continue;
            if (!CloseHandle(CreateThread(NULL, 0, call_console_handlers, &controls[i], 0, NULL)))
                call_console_handlers(&controls[i]);
        }
    }
    return 0;
}

static void install_signal_handler(int number)
{
    sigaction(number, &(struct sigaction){.sa_handler = on_signal, .sa_flags = SA_RESTART}, NULL);
}

/* The caller holds the lock. */
static DWORD handler_add(PHANDLER_ROUTINE routine)
{
    if (handlers.count == HANDLERS_MAX)
        return ERROR_NOT_ENOUGH_MEMORY;
    if (listening_pid != getpid()) {
        sem_init(&signalled, 0, 0);
        if (!CloseHandle(CreateThread(NULL, 0, signal_dispatch_thread, NULL, 0, NULL)))
            return ERROR_NOT_ENOUGH_MEMORY;
        listening_pid = getpid();
        for (size_t i = 0; i < ARRAYSIZE(controls); i++) {
            struct sigaction old;
            if (sigaction(controls[i].signal, NULL, &old) == 0 && old.sa_handler != SIG_IGN)
                install_signal_handler(controls[i].signal);
        }
    }
    handlers.routines[handlers.count++] = routine;
    return ERROR_SUCCESS;
}

/* The caller holds the lock. */
static DWORD handler_remove(PHANDLER_ROUTINE routine)
{
    for (size_t i = handlers.count; i-- > 0;) {
        if (handlers.routines[i] != routine)
            continue;
        handlers.count--;
        memmove(handlers.routines + i, handlers.routines + i + 1,
                (handlers.count - i) * sizeof routine);
        return ERROR_SUCCESS;
    }
    return ERROR_INVALID_PARAMETER;
}

BOOL WINAPI SetConsoleCtrlHandler(PHANDLER_ROUTINE HandlerRoutine, BOOL Add)
{
    DWORD code = ERROR_SUCCESS;

    pthread_mutex_lock(&lock);
    if (HandlerRoutine != NULL)
        code = Add ? handler_add(HandlerRoutine) : handler_remove(HandlerRoutine);
    else if (Add || listening_pid != getpid())
        signal(SIGINT, Add ? SIG_IGN : SIG_DFL);
    else
        install_signal_handler(SIGINT);
    pthread_mutex_unlock(&lock);
    return code == ERROR_SUCCESS ? TRUE : fail(code);
}
