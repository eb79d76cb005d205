/* Comes before each real file of the driver, and replaces the system calls that these make. */
#ifndef HOLDFAST_SIM_DATABASE_REDIRECT_H
#define HOLDFAST_SIM_DATABASE_REDIRECT_H

#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

int simulated_main(int argc, char **argv);
uint64_t simulated_clock_ms(void);
int simulated_poll(const void *fds, int count, int ms);
/* The only file is the one that asks for a promotion. The signal that follows stands for it. */
static inline int simulated_file(void)
{
    return 0;
}

#ifdef SIMULATED_DRIVER
#define main simulated_main
#define clock_boot_ms simulated_clock_ms
#define time(ret) ((time_t)(simulated_clock_ms() / 1000))
#define poll simulated_poll
#define open(path, ...) ((void)(path), simulated_file())
#define close(fd) simulated_file()
#define unlink(path) simulated_file()
#endif

#endif
