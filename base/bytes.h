/* A growing buffer of bytes, in the manner of git's strbuf.
 *
 * `data` is NULL until something is appended; a zeroed struct is a valid empty buffer. If memory
 * runs out, the process aborts (base/memory.h). Not thread-safe. */
#ifndef HOLDFAST_BASE_BYTES_H
#define HOLDFAST_BASE_BYTES_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct bytes {
    uint8_t *data; /* Owned. */
    size_t len;
    size_t size; /* Allocated. */
};

#define BYTES_INIT { NULL, 0, 0 }

void bytes_printf(struct bytes *b, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Make `b->size` large enough for `len` more bytes. */
void bytes_grow(struct bytes *b, size_t len);
/* Make room for `len` more bytes. Returns where to write them; the caller then raises `b->len`. */
static inline uint8_t *bytes_reserve(struct bytes *b, size_t len)
{
    if (b->data == NULL || b->size - b->len < len)
        bytes_grow(b, len);
    return b->data + b->len;
}
static inline void bytes_append(struct bytes *b, const void *data, size_t len)
{
    if (len == 0)
        return;
    memcpy(bytes_reserve(b, len), data, len);
    b->len += len;
}
/* Append `text` without its NUL. */
static inline void bytes_append_text(struct bytes *b, const char *text)
{
    bytes_append(b, text, strlen(text));
}
/* Drop the first `len` bytes. */
void bytes_consume(struct bytes *b, size_t len);
/* Forget the contents, keep the memory. */
static inline void bytes_clear(struct bytes *b) { b->len = 0; }
/* Hand the memory to the caller, who frees it; `b` is empty afterwards. */
uint8_t *bytes_detach(struct bytes *b, size_t *ret_len);
void bytes_release(struct bytes *b);

/* Read an unsigned number of up to eight bytes, the most significant one first. */
static inline uint64_t big_endian(const uint8_t *data, size_t len)
{
    uint64_t n = 0;

    for (size_t i = 0; i < len; i++)
        n = n << 8 | data[i];
    return n;
}

/* Read an unsigned number of up to eight bytes, the least significant one first. */
static inline uint64_t little_endian(const uint8_t *data, size_t len)
{
    uint64_t n = 0;

    for (size_t i = len; i-- > 0;)
        n = n << 8 | data[i];
    return n;
}

#endif
