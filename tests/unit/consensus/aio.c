#include "consensus/storage/aio.h"

#include <criterion/criterion.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <raft.h>
#include <sched.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/* What a library gets that calls `name`: the program's own comes before all others. */
static const char *file_with(const char *name)
{
    Dl_info found;

    cr_assert(dladdr(dlsym(RTLD_DEFAULT, name), &found) != 0);
    return found.dli_fname;
}

Test(aio, libraft_calls_ours)
{
    cr_expect_null(strstr(file_with("syscall"), ".so"), "%s", file_with("syscall"));
    cr_expect_not_null(strstr(file_with("raft_start"), "libraft.so"));
}

/* A full pipe holds a write up while it is being submitted, as a frozen file system does. */
static int full_pipe(int ret_ends[2])
{
    static const char zeros[4096];
    int bytes = 0;

    cr_assert_eq(pipe2(ret_ends, O_NONBLOCK), 0);
    for (ssize_t n; (n = write(ret_ends[1], zeros, sizeof zeros)) > 0;)
        bytes += (int)n;
    cr_assert_eq(fcntl(ret_ends[1], F_SETFL, 0), 0);
    return bytes;
}

Test(aio, a_write_that_is_held_up_holds_up_only_its_thread, .timeout = 20)
{
    char data[] = "data", got[4096];
    int ends[2], bytes = full_pipe(ends), told = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    struct iocb write = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                         .aio_fildes = (uint32_t)ends[1],
                         .aio_buf = (uintptr_t)data,
                         .aio_nbytes = sizeof data,
                         .aio_data = 7,
                         .aio_rw_flags = RWF_NOWAIT,
                         .aio_flags = IOCB_FLAG_RESFD,
                         .aio_resfd = (uint32_t)told};
    struct iocb *writes[] = {&write};
    struct timespec at_once = {0};
    struct io_event event;
    aio_context_t context = 0;
    uint64_t ended;

    cr_assert_eq(syscall(SYS_io_setup, 1, &context), 0);
    aio_start_submit_thread();
    cr_assert_eq(syscall(SYS_io_submit, context, 1, writes), 1);
    memset(&write, 0, sizeof write); /* The caller's request is its own again. */
    cr_expect_eq(syscall(SYS_io_getevents, context, 0, 1, &event, &at_once), 0);
    cr_expect_eq(read(told, &ended, sizeof ended), -1);
    while (bytes > 0) {
        ssize_t n = read(ends[0], got, sizeof got);

        cr_assert_gt(n, 0);
        bytes -= (int)n;
    }
    cr_assert_eq(syscall(SYS_io_getevents, context, 1, 1, &event, NULL), 1);
    cr_expect_eq(event.data, 7);
    cr_expect_eq(event.res, (int64_t)sizeof data);
    cr_expect_eq(read(told, &ended, sizeof ended), (ssize_t)sizeof ended);
    cr_expect_eq(read(ends[0], got, sizeof got), (ssize_t)sizeof data);
    cr_expect_str_eq(got, "data");
    syscall(SYS_io_destroy, context);
    close(ends[0]);
    close(ends[1]);
    close(told);
}

/* The kernel refuses some at once. libraft must hear of it, since the log waits for that write. */
Test(aio, a_write_that_is_refused_has_failed, .timeout = 20)
{
    int told = eventfd(0, EFD_CLOEXEC);
    struct iocb write = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                         .aio_fildes = UINT32_MAX,
                         .aio_data = 9,
                         .aio_rw_flags = RWF_NOWAIT,
                         .aio_flags = IOCB_FLAG_RESFD,
                         .aio_resfd = (uint32_t)told};
    struct iocb *writes[] = {&write};
    struct io_event event;
    aio_context_t context = 0;
    uint64_t ended;

    cr_assert_eq(syscall(SYS_io_setup, 1, &context), 0);
    aio_start_submit_thread();
    cr_assert_eq(syscall(SYS_io_submit, context, 1, writes), 1);
    cr_assert_eq(read(told, &ended, sizeof ended), (ssize_t)sizeof ended);
    cr_assert_eq(syscall(SYS_io_getevents, context, 1, 1, &event, NULL), 1);
    cr_expect_eq(event.data, 9);
    cr_expect_eq(event.res, -EBADF);
    syscall(SYS_io_destroy, context);
    close(told);
}

Test(aio, a_context_is_ended_by_another_thread)
{
    aio_context_t context = 0;
    struct timespec at_once = {0};
    struct io_event event;

    cr_assert_eq(syscall(SYS_io_setup, 1, &context), 0);
    aio_start_submit_thread();
    cr_assert_eq(syscall(SYS_io_destroy, context), 0);
    /* A wrong context is refused at once where the call is made; ours was only handed on. */
    cr_expect_eq(syscall(SYS_io_destroy, (aio_context_t)0), 0);
    while (syscall(SYS_io_getevents, context, 0, 1, &event, &at_once) == 0)
        sched_yield();
    cr_expect_eq(errno, EINVAL);
}
