/* Implements _setmode() of Microsoft's <io.h>. */
#include <fcntl.h>
#include <unistd.h>

#include <io.h>

int _fileno(FILE *stream)
{
    return fileno(stream);
}

int _isatty(int fd)
{
    return isatty(fd);
}

int _setmode(int fd, int mode)
{
    if (fcntl(fd, F_GETFD) < 0)
        return -1;
    if (mode != _O_TEXT && mode != _O_BINARY && mode != _O_WTEXT && mode != _O_U16TEXT &&
        mode != _O_U8TEXT) {
        errno = EINVAL;
        return -1;
    }
    return _O_TEXT;
}
