#include "base/log/journald.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/log/line.h"

static const struct sockaddr_un journal = {AF_UNIX, "/run/systemd/journal/socket"};

/* Find the two separators around a log line's message. Returns false if either is missing. */
static bool find_separators(const char *line, size_t len, size_t *ret_first, size_t *ret_second)
{
    const char *first = memchr(line, LOG_LINE_SEPARATOR, len);
    size_t rest = first != NULL ? len - (size_t)(first - line) - 1 : 0;
    const char *second = rest > 0 ? memchr(first + 1, LOG_LINE_SEPARATOR, rest) : NULL;

    if (second == NULL)
        return false;
    *ret_first = (size_t)(first - line);
    *ret_second = (size_t)(second - line);
    return true;
}

bool log_journal_send(const char *line, size_t len, bool may_wait)
{
    static const char name[] = "MESSAGE=";
    char entry[sizeof name + LOG_LINE_BYTES];
    size_t size = sizeof name - 1, first, second;
    ssize_t sent;

    assert(len <= LOG_LINE_BYTES);
    if (!find_separators(line, len, &first, &second))
        return false;
    memcpy(entry, name, size);
    for (size_t i = first + 1; i < len; i++)
        entry[size++] = (char)(line[i] == LOG_LINE_SEPARATOR ? '\n' : line[i]);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | (may_wait ? 0 : SOCK_NONBLOCK), 0);
    if (fd < 0)
        return false;
    do
        sent = sendto(fd, entry, size, 0, (const struct sockaddr *)&journal, sizeof journal);
    while (sent < 0 && errno == EINTR);
    close(fd);
    return sent >= 0;
}

size_t log_strip_journal_fields(char *line, size_t len)
{
    size_t first, second;

    if (!find_separators(line, len, &first, &second))
        return len;
    memmove(line + first, line + first + 1, second - first - 1);
    line[second - 1] = '\n';
    return second;
}
