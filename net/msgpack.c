#include "net/msgpack.h"

#include <assert.h>
#include <string.h>

#include <msgpack/pack.h>

#include "base/invariant.h"

/* The first byte of a string of up to 31 bytes carries its length (MessagePack's
 * specification, "str format family"). */
enum { FIXSTR = 0xa0, FIXSTR_MAX = 31 };

static int sink_append(void *data, const char *bytes, size_t len)
{
    bytes_append(data, bytes, len);
    return 0;
}

static struct msgpack_sink *msgpack_of(struct sink *s)
{
    return (struct msgpack_sink *)s;
}

/* Count a value, and make its packer. A packer is two pointers: keeping one would save nothing. */
static msgpack_packer packer_of(struct sink *s)
{
    struct msgpack_sink *m = msgpack_of(s);

    m->values++;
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
        write_short(msgpack_of(s)->out, str, len);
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
    msgpack_of(s)->values -= items;
}

static void write_map(struct sink *s, uint32_t pairs)
{
    msgpack_packer packer = packer_of(s);

    msgpack_pack_map(&packer, pairs);
    msgpack_of(s)->values -= 2 * (uint64_t)pairs;
}

/* Leave one byte for the header, which is enough for up to 15 items or pairs. */
static void write_begin(struct sink *s, bool is_map)
{
    struct msgpack_sink *m = msgpack_of(s);
    size_t header = m->out->len;

    assert(m->depth < MSGPACK_DEPTH_MAX);
    write_nil(s);
    m->open[m->depth++] = (struct msgpack_open){header, m->values, is_map};
}

/* Encode the header behind the contents, and then move it in front of them. */
static void write_end(struct sink *s)
{
    struct msgpack_sink *m = msgpack_of(s);
    uint8_t header[5];

    assert(m->depth > 0);
    const struct msgpack_open *open = &m->open[--m->depth];
    uint64_t values = m->values - open->values;
    size_t end = m->out->len;

    INVARIANT(values <= UINT32_MAX && (!open->is_map || values % 2 == 0));
    if (open->is_map)
        write_map(s, (uint32_t)(values / 2));
    else
        write_array(s, (uint32_t)values);
    size_t header_len = m->out->len - end;
    uint8_t *at = m->out->data + open->header;

    memcpy(header, m->out->data + end, header_len);
    if (header_len > 1)
        memmove(at + header_len, at + 1, end - open->header - 1);
    memcpy(at, header, header_len);
    m->out->len--;
    m->values = open->values;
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
    .begin = write_begin,
    .end = write_end,
};

void msgpack_sink_init(struct msgpack_sink *m, struct bytes *out)
{
    m->sink.ops = &msgpack_ops;
    m->out = out;
    m->values = 0;
    m->depth = 0;
}

void msgpack_sink_encoded(struct msgpack_sink *m, const void *object, size_t len)
{
    INVARIANT(msgpack_is_one_object(object, len));
    bytes_append(m->out, object, len);
    m->values++;
}
