#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_SYS_RANDOM_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_SYS_RANDOM_H

#include <sys/types.h>

ssize_t getrandom(void *to, size_t len, unsigned flags);

#endif
