/* MessagePack for the value trees of base/value.h (encoding by msgpack-c).
 *
 * Input is untrusted: msgpack_read() handles any input, limits depth and size, and never reads
 * outside its buffer. Any thread. */
#ifndef HOLDFAST_NET_MSGPACK_H
#define HOLDFAST_NET_MSGPACK_H

#include "base/bytes.h"
#include "base/value.h"

enum { MSGPACK_DEPTH_MAX = 32 };

/* A sink that appends to `out` (borrowed). No release needed. */
struct msgpack_sink {
    struct sink sink;
    struct bytes *out;
    /* Values written, less the items that their containers have announced. A complete value of any
     * depth therefore adds exactly one. */
    uint64_t values;
    unsigned depth; /* Containers that are begun and not ended. */
    struct msgpack_open {
        size_t header;   /* Offset in `out`. */
        uint64_t values; /* After the header. */
        bool is_map;
    } open[MSGPACK_DEPTH_MAX];
};
void msgpack_sink_init(struct msgpack_sink *m, struct bytes *out);
/* Write one object that is already encoded. */
void msgpack_sink_encoded(struct msgpack_sink *m, const void *object, size_t len);

/* Decode `data`, which must be exactly one object, into `a`; strings and bytes are copied to `a`.
 * Returns 0, or ERROR_INVALID_DATA if the object is cut short, is followed by more bytes, is nested
 * too deep, or has extension types or invalid headers. */
[[nodiscard]] uint32_t msgpack_read(const void *data, size_t len, struct arena *a,
                                    const struct value **ret);

/* Finds where the first object of a stream ends, without allocating. A zeroed struct is ready; it
 * remembers where it was between calls, so that every byte of a slow stream is read only once. */
struct msgpack_scan {
    size_t position;                     /* Where the next item begins; beyond the end of
                                          * the data while a string is on its way. */
    size_t values;                       /* Values begun so far, containers included. */
    unsigned depth;                      /* Open containers. */
    uint64_t pending[MSGPACK_DEPTH_MAX]; /* Items still to come in each. */
};
enum msgpack_scan_result { MSGPACK_SCAN_MORE, MSGPACK_SCAN_DONE, MSGPACK_SCAN_BAD };
/* `data` must begin at the object's first byte, and include everything that earlier calls saw.
 * `len_max` limits the object's size: if its headers announce more, the result is BAD at once,
 * before the bytes arrive. On DONE `scan->position` is the object's length and the caller zeroes
 * the struct for the next one. */
enum msgpack_scan_result msgpack_scan(struct msgpack_scan *scan, const uint8_t *data, size_t len,
                                      size_t len_max);

/* True if `data` is exactly one object. */
bool msgpack_is_one_object(const uint8_t *data, size_t len);

#endif
