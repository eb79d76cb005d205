/* The functions of POSIX and glibc that the library's sources use, and that mingw-w64 lacks. The
 * build includes this header before each source of ClusAPI.dll. The other headers of this directory
 * take the place of those of the same name. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_PRELUDE_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_PRELUDE_H

#include <stddef.h>
#include <time.h>

#include "base/error.h" /* Must precede windows.h, which defines the same error names. */

#include <windows.h>

/* Linux has these errno values, which base/error.c lists; map them to Winsock's. */
#define EDQUOT WSAEDQUOT
#define EHOSTDOWN WSAEHOSTDOWN

char *stpcpy(char *to, const char *from);
char *strsep(char **rest, const char *delimiters);
void *memmem(const void *data, size_t len, const void *part, size_t part_len);
/* The result is valid until the thread's next call. A value of more than 63 bytes reads as "". */
char *secure_getenv(const char *name);
/* `fd` must be that of the standard error. A debugger gets the text, too. */
int dprintf(int fd, const char *format, ...) __attribute__((format(gnu_printf, 2, 3)));

#endif
