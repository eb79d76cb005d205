#include "node/calls/report/excerpt.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "base/format/escapes.h"
#include "base/format/iso_time.h"
#include "base/secret.h"

enum { LINE_BYTES_MAX = 32 << 10, SCANNED_BYTES_MAX = 256 << 20, STAMP_BYTES = 40 };

/* Read the time at the beginning of a line of text or JSON (base/log/log.h). */
static bool parse_timestamp(const char *line, uint64_t *ret_ms)
{
    static const char json[] = "{\"time\":\"";
    char stamp[STAMP_BYTES] = "";

    if (strncmp(line, json, strlen(json)) == 0)
        line += strlen(json);
    size_t len = strcspn(line, " \"\n");
    if (len >= sizeof stamp)
        return false;
    memcpy(stamp, line, len);
    return iso_time_parse_full(stamp, ret_ms);
}

static void drop_oldest_lines(struct excerpt *e)
{
    if (e->text.len <= e->bytes_max)
        return;
    const uint8_t *end = rawmemchr(e->text.data + e->text.len - e->bytes_max - 1, '\n');
    bytes_consume(&e->text, (size_t)(end - e->text.data) + 1);
    e->undecided = e->undecided < e->text.len ? e->undecided : e->text.len;
    e->is_cut = true;
}

/* Move `line`, which has no newline, into the log excerpt. NUL bytes are a hole that a log rotation
 * or a power cut has left, so such a line counts as incomplete. */
static void add_line(struct excerpt *e, struct bytes *line, bool is_broken)
{
    *bytes_reserve(line, 1) = '\0';
    bool is_stamped = parse_timestamp((const char *)line->data, &e->line_ms);
    bool is_early = e->line_ms < e->since_ms;

    if (is_stamped) {
        e->text.len -= is_early ? e->undecided : 0;
        e->undecided = 0;
    }
    if (e->line_ms <= e->until_ms && !(is_stamped && is_early)) {
        size_t before = e->text.len;

        e->is_cut |= line->len > LINE_BYTES_MAX;
        if (is_broken || line->len > LINE_BYTES_MAX || memmem(line->data, line->len, "\0", 2))
            bytes_printf(&e->text, SECRET_MASK);
        else
            bytes_append(&e->text, line->data, escapes_strip((char *)line->data, line->len));
        bytes_append(&e->text, "\n", 1);
        e->undecided += is_early ? e->text.len - before : 0;
    }
    if (e->text.len > 2 * e->bytes_max)
        drop_oldest_lines(e);
    bytes_clear(line);
}

static void read_lines(struct excerpt *e, gzFile file, bool is_broken)
{
    [[gnu::cleanup(bytes_release)]] struct bytes line = BYTES_INIT;
    char block[LINE_BYTES_MAX];
    int len, error;

    while ((len = gzread(file, block, sizeof block)) > 0) {
        for (const char *at = block, *end = block + len; at < end;) {
            const char *newline = memchr(at, '\n', (size_t)(end - at));

            if (line.len <= LINE_BYTES_MAX)
                bytes_append(&line, at, (size_t)((newline != NULL ? newline : end) - at));
            if (newline == NULL)
                break;
            add_line(e, &line, is_broken);
            is_broken = false;
            at = newline + 1;
        }
    }
    gzerror(file, &error); /* gzread() does not fail for a truncated file. */
    if (line.len > 0)
        add_line(e, &line, is_broken || e->ends_cut || error != Z_OK);
}

int excerpt_read(struct excerpt *e, int fd)
{
    gzFile file = gzdopen(fd, "r");
    struct stat st;
    int error;

    if (file == NULL) {
        close(fd);
        return ENOMEM;
    }
    bool skips = fstat(fd, &st) == 0 && st.st_size > SCANNED_BYTES_MAX && gzdirect(file);
    if (skips)
        gzseek(file, st.st_size - SCANNED_BYTES_MAX, SEEK_SET);
    e->is_cut |= skips;
    read_lines(e, file, e->begins_cut || skips);
    drop_oldest_lines(e);
    gzerror(file, &error);
    gzclose(file);
    return error == Z_OK ? 0 : EIO;
}

static void add_journal_entry(struct excerpt *e, const uint8_t *at, const uint8_t *end)
{
    [[gnu::cleanup(bytes_release)]] struct bytes line = BYTES_INIT;

    while (at < end) {
        const uint8_t *newline = memchr(at, '\n', (size_t)(end - at));

        bytes_append(&line, at, (size_t)((newline != NULL ? newline : end) - at));
        add_line(e, &line, newline == NULL);
        at = newline != NULL ? newline + 1 : end;
    }
}

/* journalctl indents the continuation lines of an entry. */
static bool journal_entry_begins_at(const struct bytes *text, size_t at)
{
    return at == 0 || (text->data[at - 1] == '\n' && text->data[at] != ' ');
}

size_t excerpt_reversed_bytes_max(const struct excerpt *e)
{
    return 2 * e->bytes_max + LINE_BYTES_MAX; /* Read extra: some lines are dropped. */
}

void excerpt_add_reversed(struct excerpt *e, const struct bytes *text)
{
    for (size_t end = text->len, at = end; at-- > 0;) {
        if (journal_entry_begins_at(text, at)) {
            add_journal_entry(e, text->data + at, text->data + end);
            end = at;
        }
    }
    drop_oldest_lines(e);
    e->is_cut |= text->len >= excerpt_reversed_bytes_max(e);
}
