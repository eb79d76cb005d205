#include "resources/run/log_text.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/text.h"
#include "resources/run/log_name.h"
#include "resources/run/log_owner.h"
#include "resources/run/log_rotate.h"

static uint32_t read_from(int fd, uint64_t from, size_t most, struct bytes *ret)
{
    while (most > 0) {
        ssize_t n = pread(fd, bytes_reserve(ret, most), most, (off_t)from);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return error_from_errno(errno);
        if (n == 0)
            break;
        ret->len += (size_t)n;
        from += (size_t)n;
        most -= (size_t)n;
    }
    return 0;
}

/* Open the log of `service`. *ret_fd is -1 if it has none. The log of a deleted resource with that
 * name does not count. */
static uint32_t open_log(const char *folder, const char *service, uint64_t id, int *ret_fd,
                         uint64_t *ret_size)
{
    struct arena a = {0};
    struct stat st = {0};
    const char *path = log_find(&a, folder, service);

    *ret_fd = -1;
    *ret_size = 0;
    if (!log_belongs_to(path, id)) {
        arena_release(&a);
        return 0;
    }
    *ret_fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    int error = *ret_fd < 0 || fstat(*ret_fd, &st) != 0 ? errno : 0;
    arena_release(&a);
    *ret_size = (uint64_t)st.st_size;
    return error == 0 || (*ret_fd < 0 && error == ENOENT) ? 0 : error_from_errno(error);
}

/* Drop the first line, unless it is the only one: if a line is too long to be read whole, its end
 * is better than nothing. */
static void drop_first_line(struct bytes *text)
{
    const uint8_t *end = text->len == 0 ? NULL : memchr(text->data, '\n', text->len - 1);

    if (end != NULL)
        bytes_consume(text, (size_t)(end - text->data) + 1);
}

/* Put the end of the rotated file before `text`: the log was emptied a short while ago. */
static void add_rotated(const char *folder, const char *service, struct bytes *text)
{
    struct arena a = {0};
    const char *path = arena_printf(&a, "%s" LOG_ROTATED, log_find(&a, folder, service));
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    size_t room = LOG_TEXT_BYTES_MAX - text->len;
    struct bytes both = BYTES_INIT;
    struct stat st;

    arena_release(&a);
    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0) {
        uint64_t size = (uint64_t)st.st_size, from = size > room ? size - room : 0;
        read_from(fd, from, room, &both);
        if (from > 0)
            drop_first_line(&both);
        bytes_append(&both, text->data, text->len);
        bytes_release(text);
        *text = both;
    }
    close(fd);
}

static unsigned count_lines(const struct bytes *text)
{
    unsigned count = 0;

    for (size_t i = 0; i < text->len; i++)
        count += text->data[i] == '\n';
    return count;
}

static void keep_last_lines(struct bytes *text, unsigned lines)
{
    size_t begin = text->len;

    /* A newline at the end does not begin another line. */
    if (begin > 0 && text->data[begin - 1] == '\n')
        begin--;
    while (begin > 0 && (text->data[begin - 1] != '\n' || --lines > 0))
        begin--;
    bytes_consume(text, begin);
}

uint32_t log_text_tail(const char *folder, const char *service, uint64_t id, unsigned lines,
                       struct bytes *ret, uint64_t *ret_end)
{
    uint64_t size = 0, from;
    int fd;
    uint32_t code = open_log(folder, service, id, &fd, &size);

    *ret_end = 0;
    if (code != 0 || fd < 0 || lines == 0) {
        *ret_end = size;
    } else {
        from = size > LOG_TEXT_BYTES_MAX ? size - LOG_TEXT_BYTES_MAX : 0;
        code = read_from(fd, from, (size_t)(size - from), ret);
        *ret_end = from + ret->len;
        if (from > 0)
            drop_first_line(ret); /* This is most likely only a part of a line. */
        else if (count_lines(ret) < lines && ret->len < LOG_TEXT_BYTES_MAX)
            add_rotated(folder, service, ret);
        keep_last_lines(ret, lines);
    }
    if (fd >= 0)
        close(fd);
    return code;
}

/* Drop the last line if it has no end yet. If a single line fills all that is read at once, drop
 * only an incomplete character at its end. */
static void cut_last_line(struct bytes *text)
{
    const uint8_t *end = text->len == 0 ? NULL : memrchr(text->data, '\n', text->len);
    size_t back = 0;

    if (end != NULL) {
        text->len = (size_t)(end - text->data) + 1;
    } else if (text->len < LOG_TEXT_BYTES_MAX) {
        text->len = 0;
    } else {
        while (back < 3 && (text->data[text->len - 1 - back] & 0xc0) == 0x80)
            back++;
        if (text->data[text->len - 1 - back] >= 0xc0 &&
            utf8_decode((const char *)text->data + text->len - 1 - back, back + 1,
                        &(uint32_t){0}) == 0)
            text->len -= back + 1;
    }
}

uint32_t log_text_after(const char *folder, const char *service, uint64_t id, uint64_t from,
                        struct bytes *ret, uint64_t *ret_end)
{
    uint64_t size = 0;
    int fd;
    uint32_t code = open_log(folder, service, id, &fd, &size);

    if (size < from)
        from = 0;
    if (code == 0 && fd >= 0)
        code = read_from(fd, from, LOG_TEXT_BYTES_MAX, ret);
    cut_last_line(ret);
    *ret_end = from + ret->len;
    if (fd >= 0)
        close(fd);
    return code;
}

void log_text_clean(struct bytes *text)
{
    struct bytes clean = BYTES_INIT;
    const char *at = (const char *)text->data;

    for (size_t i = 0; i < text->len;) {
        uint32_t c = 0;
        size_t n = utf8_decode(at + i, text->len - i, &c);

        if (n == 0 || c == 0)
            bytes_append(&clean, "\xef\xbf\xbd", 3); /* U+FFFD */
        else
            bytes_append(&clean, at + i, n);
        i += n == 0 ? 1 : n;
    }
    bytes_release(text);
    *text = clean;
}
