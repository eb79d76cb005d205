/* The arena of base/value.h: chunks in a list, the newest first. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "base/value.h"

/* Make each piece a chunk of its own, so that the sanitizer sees a write past the end of a
 * piece. */
#if __has_feature(address_sanitizer)
#define ARENA_CHUNK_BYTES ((size_t)1)
#define ARENA_SMALL_BYTES ((size_t)1)
#else
#define ARENA_CHUNK_BYTES ((size_t)4096)
/* Most arenas hold one short message. Their first chunks fit malloc()'s cache for small blocks. */
#define ARENA_SMALL_BYTES ((size_t)992)
#endif

struct arena_chunk {
    struct arena_chunk *next;
    size_t used;
    size_t size;
    alignas(max_align_t) unsigned char data[];
};

static struct arena_chunk *chunk_new(const struct arena *a, size_t size)
{
    size_t least = a->bytes < 2 * ARENA_SMALL_BYTES ? ARENA_SMALL_BYTES : ARENA_CHUNK_BYTES;
    struct arena_chunk *chunk;

    if (size < least)
        size = least;
    chunk = xmalloc(sizeof *chunk + size);
    *chunk = (struct arena_chunk){.size = size};
    return chunk;
}

/* Add a chunk for a piece of `size` bytes. Put it at the front of the list, unless the old front
 * chunk has more room left: new pieces come from the front, and one big piece must not waste a
 * nearly empty chunk. */
__attribute__((noinline)) static struct arena_chunk *chunk_add(struct arena *a, size_t size)
{
    struct arena_chunk *chunk = chunk_new(a, size);
    struct arena_chunk *front = a->chunks;

    if (front != NULL && front->size - front->used > chunk->size - size) {
        chunk->next = front->next;
        front->next = chunk;
    } else {
        chunk->next = front;
        a->chunks = chunk;
    }
    return chunk;
}

/* Get the offset for the next piece, after a piece of `size` bytes is taken. The offset is aligned,
 * unless the chunk is full. */
static size_t used_after(const struct arena_chunk *chunk, size_t size)
{
    const size_t align = alignof(max_align_t);
    size_t end = (chunk->used + size + align - 1) / align * align;

    return end < chunk->size ? end : chunk->size;
}

static inline void *take(struct arena *a, size_t size)
{
    struct arena_chunk *chunk = a->chunks;
    void *piece;

    assert(size < SIZE_MAX / 2);
    /* Even an empty piece gets its own address. */
    size = size == 0 ? 1 : size;
    if (chunk == NULL || chunk->size - chunk->used < size)
        chunk = chunk_add(a, size);
    piece = chunk->data + chunk->used;
    chunk->used = used_after(chunk, size);
    a->bytes += size;
    return piece;
}

void *arena_alloc(struct arena *a, size_t size)
{
    return memset(take(a, size), 0, size);
}

char *arena_strndup(struct arena *a, const char *s, size_t len)
{
    char *copy = take(a, len + 1);

    if (len > 0)
        memcpy(copy, s, len);
    copy[len] = '\0';
    return copy;
}

char *arena_strdup(struct arena *a, const char *s)
{
    return s != NULL ? arena_strndup(a, s, strlen(s)) : NULL;
}

char *arena_printf(struct arena *a, const char *format, ...)
{
    va_list args;
    char *text;
    int len;

    assert(format != NULL);
    va_start(args, format);
    len = vsnprintf(NULL, 0, format, args);
    va_end(args);
    assert(len >= 0);

    text = arena_alloc(a, (size_t)len + 1);
    va_start(args, format);
    vsnprintf(text, (size_t)len + 1, format, args);
    va_end(args);
    return text;
}

void arena_release(struct arena *a)
{
    struct arena_chunk *chunk = a->chunks;

    while (chunk != NULL) {
        struct arena_chunk *next = chunk->next;
        free(chunk);
        chunk = next;
    }
    *a = (struct arena){0};
}
