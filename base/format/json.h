/* JSON for the value trees of base/value.h. No I/O; any thread.
 *
 * A tree is written in one pass, and the cost of reading untrusted text is limited. */
#ifndef HOLDFAST_BASE_FORMAT_JSON_H
#define HOLDFAST_BASE_FORMAT_JSON_H

#include "base/bytes.h"
#include "base/value.h"

enum {
    JSON_READ_DEPTH_MAX = 24, /* Below MSGPACK_DEPTH_MAX, to leave room for an RPC envelope. */
    JSON_READ_VALUES_MAX = 1 << 17,
    JSON_WRITE_DEPTH_MAX = 64,
};

enum json_style {
    JSON_STYLE_WIRE, /* {"a":1,"b":2} */
    /* The styles of `holdfast --json`. They escape a tab as \t, and use upper-case hex digits. */
    JSON_STYLE_COMPACT,
    JSON_STYLE_SPACED,   /* {"a": 1, "b": 2} */
    JSON_STYLE_INDENTED, /* One item on each line, indented by two spaces for each level. */
};

/* A sink that appends compact JSON to `out` (borrowed). No release needed.
 *
 * The result is valid whatever the tree holds, and has the forms of `holdfast --json`: bytes that
 * are not UTF-8 become U+FFFD; BIN, and integers above INT64_MAX, become texts (hexadecimal and
 * decimal); a real that is not finite becomes null; a key that is a scalar but no text is quoted.
 */
struct json_sink {
    struct sink sink;
    struct bytes *out;
    enum json_style style; /* The caller may change the style before the first write. */
    unsigned depth;
    struct json_level {
        /* Items expected (UINT64_MAX: unknown) and written; a key is an item. */
        uint64_t count, done;
        size_t end; /* Offset in `out` behind the last item, before its separator. */
        bool is_map;
    } levels[JSON_WRITE_DEPTH_MAX];
};
void json_sink_init(struct json_sink *j, struct bytes *out);
/* Append `v` to `out`; NULL is written as null. */
void json_write(struct bytes *out, const struct value *v);

/* Decode `text`, which must be exactly one value (RFC 8259) without repeated keys, into `a`.
 * Returns 0, or ERROR_INVALID_DATA with a message with the position in *ret_why. */
[[nodiscard]] uint32_t json_read(const char *text, size_t len, struct arena *a,
                                 const struct value **ret, const char **ret_why);

#endif
