#include "resources/os/logs/read.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/escapes.h"
#include "base/log/line.h"
#include "base/text.h"
#include "resources/os/logs/owner.h"
#include "resources/os/logs/rename.h"
#include "resources/os/logs/rotate.h"
#include "resources/os/secret_files.h"

/* An open log. A file that is missing has the descriptor -1, and is empty. */
struct log {
    struct log_masked file, rotated; /* The size of `rotated` is computed only when needed. */
    struct log_secrets secrets;
};

static int open_file(const char *path, struct log_masked *f)
{
    struct stat st;

    f->fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (f->fd < 0)
        return errno == ENOENT ? 0 : errno;
    if (fstat(f->fd, &st) != 0)
        return errno;
    f->file_size = (uint64_t)st.st_size;
    return 0;
}

/* Load the secrets to redact. Get the log's size first, so no text is newer than the secrets. */
static int load_secrets(const struct log_source *s, const char *path, struct log *log)
{
    struct secrets running = {0};
    int error = log_secrets_load(&log->secrets, path);

    log->file.grows = s->credentials != NULL && credentials_reload(s->credentials, &running);
    log_secrets_add(&log->secrets, &running);
    log_secrets_add(&log->secrets, &s->present);
    secrets_release(&running);
    return error;
}

/* Open a service's log and its rotated file. Call close_log() even after an error. */
static uint32_t open_log(struct log_source *s, struct log *log)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *path = log_find_for_resource(&a, s->folder, s->service, s->id);
    ino_t inode = log_inode(path);
    int error = 0;

    *log = (struct log){.file = {.fd = -1, .secrets = &log->secrets, .index = &s->index},
                        .rotated = {.fd = -1,
                                    .secrets = &log->secrets,
                                    .index = &s->rotated_index,
                                    .begins_cut = true,
                                    .ends_cut = true}};
    if (log_belongs_to(path, s->id))
        error = open_file(path, &log->file);
    if (error == 0 && log->file.fd >= 0) {
        open_file(arena_printf(&a, "%s" LOG_ROTATED, path), &log->rotated);
        log->file.begins_cut = log->rotated.fd >= 0 || log_has_sidecar(path, LOG_CUT);
        error = load_secrets(s, path, log);
    }
    bool has_moved = error == 0 && log->file.fd >= 0 && log_inode(path) != inode;

    if (has_moved)
        return ERROR_RETRY;
    return error != 0 ? error_from_errno(error) : log_masked_compute_size(&log->file);
}

static void close_log(struct log *log)
{
    if (log->file.fd >= 0)
        close(log->file.fd);
    if (log->rotated.fd >= 0)
        close(log->rotated.fd);
    log_secrets_release(&log->secrets);
}

/* Drop the first line, unless it is the only one: if a line is too long to be read whole, its end
 * is better than nothing. */
static void drop_first_line(struct bytes *text)
{
    const uint8_t *end = text->len == 0 ? NULL : memchr(text->data, '\n', text->len - 1);

    if (end != NULL)
        bytes_consume(text, (size_t)(end - text->data) + 1);
}

/* Prepend the end of the rotated log file to `text`, which is short after a recent rotation. */
static void prepend_rotated_tail(struct log_masked *rotated, struct bytes *text)
{
    size_t space = LOG_TEXT_BYTES_MAX - text->len;
    struct bytes both = BYTES_INIT;

    if (log_masked_compute_size(rotated) != 0)
        return;
    uint64_t from = rotated->size > space ? rotated->size - space : 0;
    (void)log_masked_read(rotated, from, space, &both);
    if (from > 0)
        drop_first_line(&both);
    bytes_append(&both, text->data, text->len);
    bytes_release(text);
    *text = both;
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

uint32_t log_read_last_lines(struct log_source *s, unsigned lines, struct bytes *ret,
                             uint64_t *ret_end)
{
    struct log log;
    uint32_t code = open_log(s, &log);
    uint64_t size = log.file.size, from = size > LOG_TEXT_BYTES_MAX ? size - LOG_TEXT_BYTES_MAX : 0;

    *ret_end = size;
    if (code == 0 && lines > 0) {
        code = log_masked_read(&log.file, from, LOG_TEXT_BYTES_MAX, ret);
        *ret_end = from + ret->len;
        if (from > 0)
            drop_first_line(ret); /* The first line is most likely incomplete. */
        else if (log_line_count((const char *)ret->data, ret->len) < lines &&
                 ret->len < LOG_TEXT_BYTES_MAX)
            prepend_rotated_tail(&log.rotated, ret);
        keep_last_lines(ret, lines);
    }
    close_log(&log);
    return code;
}

/* Drop the last line if it has no newline yet. If a single line fills all that is read at once,
 * drop only an incomplete character at its end. */
static void drop_incomplete_line(struct bytes *text)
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

uint32_t log_read_lines_after(struct log_source *s, uint64_t from, struct bytes *ret,
                              uint64_t *ret_end)
{
    struct log log;
    uint32_t code = open_log(s, &log);

    if (log.file.size + log.file.left_out < from)
        from = 0;
    if (code == 0)
        code = log_masked_read(&log.file, from, LOG_TEXT_BYTES_MAX, ret);
    drop_incomplete_line(ret);
    *ret_end = from + ret->len;
    close_log(&log);
    return code;
}

void log_text_clean(struct bytes *text)
{
    struct bytes clean = BYTES_INIT;
    const char *at = (const char *)text->data;

    text->len = escapes_strip((char *)text->data, text->len);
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
