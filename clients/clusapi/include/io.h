/* The part of Microsoft's <io.h> with which console programs prepare their streams. Linux has its
 * own <fcntl.h>, so the modes are here. */
#ifndef HOLDFAST_IO_H
#define HOLDFAST_IO_H

#include "windows.h"

#define _O_TEXT 0x4000
#define _O_BINARY 0x8000
#define _O_WTEXT 0x10000
#define _O_U16TEXT 0x20000
#define _O_U8TEXT 0x40000

HOLDFAST_EXPORTS_BEGIN

int _fileno(FILE *stream);
int _isatty(int fd);
/* Check a mode, and return _O_TEXT; or -1 with errno EBADF or EINVAL. No mode changes what is
 * written: Linux does not translate line ends, and wide text needs no mode to be printed right. */
int _setmode(int fd, int mode);

HOLDFAST_EXPORTS_END

#endif
