#include "net/msgpack.h"

#include <assert.h>
#include <string.h>

#include <msgpack/pack.h>

/* The first byte of a string of up to 31 bytes carries its length (MessagePack's
 * specification, "str format family"). */
enum { FIXSTR = 0xa0, FIXSTR_MAX = 31 };

static int sink_append(void *data, const char *bytes, size_t len)
{
    bytes_append(data, bytes, len);
    return 0;
}

/* Make a packer for each item. It is only two pointers, so keeping one would save nothing. */
static msgpack_packer packer_of(struct sink *s)
{
    struct msgpack_sink *m = (struct msgpack_sink *)s;

    return (msgpack_packer){.data = m->out, .callback = sink_append};
}

static void write_nil(struct sink *s)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_nil(&packer);
}

static void write_bool(struct sink *s, bool b)
{
    msgpack_packer packer = packer_of(s);

    if (b)
        msgpack_pack_true(&packer);
    else
        msgpack_pack_false(&packer);
}

static void write_uint(struct sink *s, uint64_t u)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_uint64(&packer, u);
}

static void write_integer(struct sink *s, int64_t i)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_int64(&packer, i);
}

static void write_real(struct sink *s, double d)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_double(&packer, d);
}

/* Write a short string in one piece: most strings in a snapshot are short names. */
static void write_short(struct bytes *out, const char *str, size_t len)
{
    uint8_t *at = bytes_reserve(out, 1 + len);

    assert(len <= FIXSTR_MAX);
    at[0] = (uint8_t)(FIXSTR | len);
    memcpy(at + 1, str, len);
    out->len += 1 + len;
}

static void write_str(struct sink *s, const char *str, size_t len)
{
    msgpack_packer packer = packer_of(s);

    assert(len <= UINT32_MAX);
    if (len <= FIXSTR_MAX) {
        write_short(((struct msgpack_sink *)s)->out, str, len);
        return;
    }
    msgpack_pack_str(&packer, len);
    msgpack_pack_str_body(&packer, str, len);
}

static void write_bin(struct sink *s, const void *bin, size_t len)
{
    msgpack_packer packer = packer_of(s);

    assert(len <= UINT32_MAX);
    msgpack_pack_bin(&packer, len);
    msgpack_pack_bin_body(&packer, bin, len);
}

static void write_array(struct sink *s, uint32_t items)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_array(&packer, items);
}

static void write_map(struct sink *s, uint32_t pairs)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_map(&packer, pairs);
}

static const struct sink_ops msgpack_ops = {
    .nil = write_nil,
    .boolean = write_bool,
    .uint = write_uint,
    .integer = write_integer,
    .real = write_real,
    .str = write_str,
    .bin = write_bin,
    .array = write_array,
    .map = write_map,
};

void msgpack_sink_init(struct msgpack_sink *m, struct bytes *out)
{
    m->sink.ops = &msgpack_ops;
    m->out = out;
}
