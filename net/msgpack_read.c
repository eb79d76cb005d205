/* Reads MessagePack: the scan that finds the end of an object in a stream, and the decoder. */
#include <assert.h>

#include "base/bytes.h"
#include "base/error.h"
#include "net/msgpack.h"

enum head_kind {
    HEAD_PLAIN, /* `count` bytes follow. */
    HEAD_ARRAY, /* `count` items follow. */
    HEAD_MAP,   /* `count` pairs follow. */
    HEAD_BAD,
};

/* The meaning of an item's first byte. */
struct head {
    enum head_kind kind;
    unsigned width; /* Size of the length field after the first byte; 0: use `count`. */
    uint64_t count;
};

__attribute__((always_inline)) static inline struct head classify_first_byte(uint8_t byte)
{
    switch (byte) {
    case 0x00 ... 0x7f: /* Small integers. */
    case 0xe0 ... 0xff:
    case 0xc0: /* nil, false, true */
    case 0xc2:
    case 0xc3:
        return (struct head){HEAD_PLAIN, 0, 0};
    case 0x80 ... 0x8f:
        return (struct head){HEAD_MAP, 0, byte & 0x0f};
    case 0x90 ... 0x9f:
        return (struct head){HEAD_ARRAY, 0, byte & 0x0f};
    case 0xa0 ... 0xbf:
        return (struct head){HEAD_PLAIN, 0, byte & 0x1f};
    case 0xc4 ... 0xc6: /* bin */
        return (struct head){HEAD_PLAIN, 1u << (byte - 0xc4), 0};
    case 0xca: /* float, double */
    case 0xcb:
        return (struct head){HEAD_PLAIN, 0, 4u << (byte - 0xca)};
    case 0xcc ... 0xcf: /* uint, int */
    case 0xd0 ... 0xd3:
        return (struct head){HEAD_PLAIN, 0, 1u << (byte & 3)};
    case 0xd9 ... 0xdb: /* str */
        return (struct head){HEAD_PLAIN, 1u << (byte - 0xd9), 0};
    case 0xdc:
    case 0xdd:
        return (struct head){HEAD_ARRAY, 2u << (byte - 0xdc), 0};
    case 0xde:
    case 0xdf:
        return (struct head){HEAD_MAP, 2u << (byte - 0xde), 0};
    default: /* 0xc1 and the extension types. */
        return (struct head){HEAD_BAD, 0, 0};
    }
}

/* -------------------------------------------------------------------- scan */

/* Count the MessagePack items that the open containers still expect; each needs at least 1 byte. */
static uint64_t count_pending_items(const struct msgpack_scan *scan)
{
    uint64_t items = 0;

    for (unsigned i = 0; i < scan->depth; i++)
        items += scan->pending[i];
    return items;
}

/* Consume the header of the item at `scan->position`. All bytes of the header must have arrived.
 * Returns false if the object exceeds a limit. */
static bool scan_item_header(struct msgpack_scan *scan, struct head head, uint64_t *items)
{
    if (scan->depth > 0) {
        scan->pending[scan->depth - 1]--;
        (*items)--;
    }
    scan->values++;
    scan->position += 1 + head.width;
    if (head.kind == HEAD_PLAIN) {
        scan->position += head.count;
    } else {
        /* An empty array or map counts toward the depth limit, too. */
        if (scan->depth == MSGPACK_DEPTH_MAX)
            return false;
        if (head.kind == HEAD_MAP)
            head.count *= 2;
        scan->pending[scan->depth++] = head.count;
        *items += head.count;
    }
    while (scan->depth > 0 && scan->pending[scan->depth - 1] == 0)
        scan->depth--;
    return true;
}

enum msgpack_scan_result msgpack_scan(struct msgpack_scan *scan, const uint8_t *data, size_t len,
                                      size_t len_max)
{
    uint64_t items = count_pending_items(scan);

    assert(scan->depth <= MSGPACK_DEPTH_MAX);
    while (scan->position == 0 || scan->depth > 0) {
        struct head head;

        if (scan->position >= len)
            return MSGPACK_SCAN_MORE;
        head = classify_first_byte(data[scan->position]);
        if (head.kind == HEAD_BAD)
            return MSGPACK_SCAN_BAD;
        if (len - scan->position <= head.width)
            return MSGPACK_SCAN_MORE;
        if (head.width > 0)
            head.count = big_endian(data + scan->position + 1, head.width);
        if (!scan_item_header(scan, head, &items))
            return MSGPACK_SCAN_BAD;
        /* Refuse an oversized object as soon as its headers show the size, before it arrives. */
        if (scan->position > len_max || items > len_max - scan->position)
            return MSGPACK_SCAN_BAD;
    }
    return scan->position <= len ? MSGPACK_SCAN_DONE : MSGPACK_SCAN_MORE;
}

/* ------------------------------------------------------------------ decode */

/* Invariant: the input has `spare` bytes from `at` on, plus one for each item that was announced
 * and has not begun. So an item's first byte is always there, and all containers together cannot
 * ask for more values than the input has bytes. */
struct decoder {
    const uint8_t *at;
    size_t spare;
    struct arena *arena;
};

static bool reserve_input_bytes(struct decoder *d, uint64_t bytes)
{
    if (bytes > d->spare)
        return false;
    d->spare -= bytes;
    return true;
}

static struct value make_integer_value(int64_t i)
{
    return (struct value){.type = i < 0 ? VALUE_INT : VALUE_UINT, .integer = i};
}

static struct value decode_float(const uint8_t *body, uint32_t len)
{
    uint64_t bits = big_endian(body, len);
    uint32_t narrow_bits = (uint32_t)bits;
    double wide;
    float narrow;

    memcpy(&wide, &bits, sizeof wide);
    memcpy(&narrow, &narrow_bits, sizeof narrow);
    return (struct value){.type = VALUE_REAL, .real = len == sizeof wide ? wide : narrow};
}

static struct value decode_scalar_item(const struct decoder *d, uint8_t first, uint32_t len)
{
    const char *text = (const char *)d->at;

    switch (first) {
    case 0xa0 ... 0xbf:
    case 0xd9 ... 0xdb:
        return (struct value){VALUE_STR, len, .str = arena_strndup(d->arena, text, len)};
    case 0xc4 ... 0xc6:
        return (struct value){VALUE_BIN, len, .bin = (uint8_t *)arena_strndup(d->arena, text, len)};
    case 0xc0:
        return (struct value){.type = VALUE_NIL};
    case 0xc2:
    case 0xc3:
        return (struct value){.type = VALUE_BOOL, .boolean = first == 0xc3};
    case 0xca:
    case 0xcb:
        return decode_float(d->at, len);
    case 0xcc ... 0xcf:
        return (struct value){.type = VALUE_UINT, .uint = big_endian(d->at, len)};
    case 0xd0:
        return make_integer_value((int8_t)big_endian(d->at, len));
    case 0xd1:
        return make_integer_value((int16_t)big_endian(d->at, len));
    case 0xd2:
        return make_integer_value((int32_t)big_endian(d->at, len));
    case 0xd3:
        return make_integer_value((int64_t)big_endian(d->at, len));
    default:
        return make_integer_value((int8_t)first);
    }
}

static bool decode_items(struct decoder *d, struct value *items, uint64_t count, unsigned depth);

_Static_assert(sizeof(struct value_pair) == 2 * sizeof(struct value), "a pair is two items");

static bool decode_array_or_map(struct decoder *d, struct head head, unsigned depth,
                                struct value *ret)
{
    uint64_t count = head.kind == HEAD_MAP ? 2 * head.count : head.count;

    if (depth == MSGPACK_DEPTH_MAX || !reserve_input_bytes(d, count))
        return false;
    void *items = count > 0 ? arena_alloc(d->arena, count * sizeof(struct value)) : NULL;
    if (head.kind == HEAD_MAP)
        *ret = (struct value){VALUE_MAP, (uint32_t)head.count, .pairs = items};
    else
        *ret = (struct value){VALUE_ARRAY, (uint32_t)head.count, .items = items};
    return decode_items(d, items, count, depth + 1);
}

/* Decode `count` items at nesting level `depth`. The caller has reserved one byte for each. */
static bool decode_items(struct decoder *d, struct value *items, uint64_t count, unsigned depth)
{
    for (uint64_t i = 0; i < count; i++) {
        uint8_t first = *d->at++;
        struct head head = classify_first_byte(first);

        if (head.kind == HEAD_BAD || !reserve_input_bytes(d, head.width))
            return false;
        if (head.width > 0)
            head.count = big_endian(d->at, head.width);
        d->at += head.width;
        if (head.kind != HEAD_PLAIN) {
            if (!decode_array_or_map(d, head, depth, &items[i]))
                return false;
            continue;
        }
        if (!reserve_input_bytes(d, head.count))
            return false;
        items[i] = decode_scalar_item(d, first, (uint32_t)head.count);
        d->at += head.count;
    }
    return true;
}

uint32_t msgpack_read(const void *data, size_t len, struct arena *a, const struct value **ret)
{
    struct decoder d = {.at = data, .spare = len, .arena = a};
    bool was_empty = a->chunks == NULL;
    struct value root;

    if (!reserve_input_bytes(&d, 1) || !decode_items(&d, &root, 1, 0) || d.spare != 0) {
        if (was_empty)
            arena_release(a); /* The caller has nothing to release. */
        return ERROR_INVALID_DATA;
    }
    *ret = memcpy(arena_alloc(a, sizeof root), &root, sizeof root);
    return ERROR_SUCCESS;
}

bool msgpack_is_one_object(const uint8_t *data, size_t len)
{
    struct msgpack_scan scan = {0};

    return msgpack_scan(&scan, data, len, len) == MSGPACK_SCAN_DONE && scan.position == len;
}
