/* Redacts secrets from a log file, block by block. Each block is read with a margin as wide as the
 * longest secret fragment searched for, so the result equals that of one pass over the file. */
#include "resources/os/logs/masked.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"

enum {
    BLOCK_BYTES = 64 << 10,
    MARGIN_BYTES = SECRET_PIECE_BYTES_MAX,
    /* How many bytes of a truncated log line are redacted or omitted, at most. That covers a
     * fragment of a secret, even if redacting shorter secrets inside it has made it longer. */
    BROKEN_BYTES_MAX = 4 * SECRET_PIECE_BYTES_MAX,
    SAMPLE_BYTES = 4096,
};

static uint32_t read_file(int fd, uint64_t from, size_t most, struct bytes *out)
{
    while (most > 0) {
        ssize_t n = pread(fd, bytes_reserve(out, most), most, (off_t)from);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return error_from_errno(errno);
        if (n == 0)
            break;
        out->len += (size_t)n;
        from += (size_t)n;
        most -= (size_t)n;
    }
    return 0;
}

static size_t unfinished_line_len(const struct bytes *text)
{
    size_t len = 0;

    while (len < MIN(text->len, BROKEN_BYTES_MAX) && text->data[text->len - 1 - len] >= ' ')
        len++;
    return len;
}

/* After a log rotation, a writer without O_APPEND leaves a sparse hole, and the text after it may
 * be the rest of a secret. A single NUL is not a hole: programs separate names with it. */
static void mask_text_after_sparse_holes(struct secret_marks *m)
{
    for (size_t at = 2; at < m->len; at++) {
        if (m->text[at - 1] != '\0' || m->text[at - 2] != '\0')
            continue;
        size_t end = (size_t)MIN(m->len, at + SECRET_PIECE_BYTES_MAX - 1);
        for (size_t i = at; i < end && (unsigned char)m->text[i] >= ' '; i++)
            m->marked[i] = true;
    }
}

static uint32_t redact_block(const struct log_masked *f, uint64_t block, struct bytes *out)
{
    uint64_t begin = block * BLOCK_BYTES;
    size_t before = block > 0 ? MARGIN_BYTES : 0;
    size_t end = before + (size_t)MIN(BLOCK_BYTES, f->file_size - begin);
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    uint32_t code = read_file(f->fd, begin - before, end + MARGIN_BYTES, &text);
    struct secret_marks m = {.text = (const char *)text.data,
                             .len = text.len,
                             .marked = xcalloc(text.len + 1, sizeof(bool))};

    log_secrets_find_in_text(f->secrets, 1, &m);
    for (size_t i = 0;
         f->begins_cut && block == 0 && i < MIN(m.len, BROKEN_BYTES_MAX) && text.data[i] >= ' ';
         i++)
        m.marked[i] = true;
    if (f->begins_cut)
        mask_text_after_sparse_holes(&m);
    if (f->ends_cut && m.len < end + MARGIN_BYTES)
        memset(m.marked + m.len - unfinished_line_len(&text), true, unfinished_line_len(&text));
    secret_strike_marked(&m, before, (size_t)MIN(end, m.len), out);
    free(m.marked);
    return code;
}

/* ----------------------------------------------------------------- the index */

static size_t indexed_block_count(const struct log_index *index)
{
    return index->ends.len / sizeof(uint64_t);
}

/* Get where `block` begins in the masked text. All earlier blocks must be in the index. */
static uint64_t masked_block_start(const struct log_index *index, size_t block)
{
    return block > 0 ? ((const uint64_t *)(const void *)index->ends.data)[block - 1] : 0;
}

/* A log rotation keeps the inode and replaces its contents, so hash samples of the indexed part. If
 * that ever misses a rotation, positions are off, but secrets are masked all the same. */
static uint64_t hash_indexed_content(const struct log_masked *f)
{
    uint64_t end = (uint64_t)indexed_block_count(f->index) * BLOCK_BYTES;
    [[gnu::cleanup(bytes_release)]] struct bytes all = BYTES_INIT;

    bytes_append(&all, &f->begins_cut, sizeof f->begins_cut);
    bytes_append(&all, f->secrets->prints.data, f->secrets->prints.len);
    if (end > 0 && end + MARGIN_BYTES <= f->file_size) {
        read_file(f->fd, 0, SAMPLE_BYTES, &all);
        read_file(f->fd, end - SAMPLE_BYTES, SAMPLE_BYTES, &all);
    }
    return digest_bytes(all.data, all.len);
}

/* A writer without O_APPEND leaves a hole of any size after a rotation. It holds no secret. */
static bool block_is_sparse_hole(const struct log_masked *f, uint64_t begin)
{
    return lseek(f->fd, (off_t)begin, SEEK_DATA) >= (off_t)(begin + BLOCK_BYTES);
}

static uint32_t index_extend(const struct log_masked *f)
{
    struct log_index *index = f->index;
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    uint32_t code = 0;

    if (index->digest != hash_indexed_content(f))
        bytes_clear(&index->ends);
    for (uint64_t block = indexed_block_count(index);
         code == 0 && (block + 1) * BLOCK_BYTES + MARGIN_BYTES <= f->file_size; block++) {
        bool skips = block_is_sparse_hole(f, block * BLOCK_BYTES);

        bytes_clear(&text);
        code = skips ? 0 : redact_block(f, block, &text);
        uint64_t end = masked_block_start(index, (size_t)block) + (skips ? BLOCK_BYTES : text.len);
        if (code == 0)
            bytes_append(&index->ends, &end, sizeof end);
    }
    index->digest = hash_indexed_content(f);
    return code;
}

void log_index_release(struct log_index *index)
{
    bytes_release(&index->ends);
}

/* ------------------------------------------------------------------- reading */

static uint32_t redact_blocks_from(const struct log_masked *f, uint64_t block, uint64_t len,
                                   struct bytes *text)
{
    uint32_t code = 0;

    for (; code == 0 && text->len < len && block * BLOCK_BYTES < f->file_size; block++)
        code = redact_block(f, block, text);
    return code;
}

uint32_t log_masked_compute_size(struct log_masked *f)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    f->size = f->file_size;
    if (f->secrets->prints.len == 0)
        return 0;
    uint32_t code = index_extend(f);
    size_t block = indexed_block_count(f->index);
    if (code == 0)
        code = redact_blocks_from(f, block, UINT64_MAX, &text);
    f->left_out = f->grows ? unfinished_line_len(&text) : 0;
    f->size = masked_block_start(f->index, block) + text.len - f->left_out;
    return code;
}

uint32_t log_masked_read(const struct log_masked *f, uint64_t from, size_t most, struct bytes *out)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    size_t block = 0;

    if (from >= f->size)
        return 0;
    most = (size_t)MIN(most, f->size - from);
    if (f->secrets->prints.len == 0)
        return read_file(f->fd, from, most, out);
    while (block < indexed_block_count(f->index) && masked_block_start(f->index, block + 1) <= from)
        block++;
    size_t skipped = (size_t)(from - masked_block_start(f->index, block));
    uint32_t code = redact_blocks_from(f, block, skipped + most, &text);
    if (code == 0 && text.len > skipped)
        bytes_append(out, text.data + skipped, (size_t)MIN(most, text.len - skipped));
    return code;
}
