#include "api/packed.h"

#include <stdlib.h>
#define ZLIB_CONST
#include <zlib.h>

enum { STEP_BYTES = 64 << 10 };

/* zlib fails here only for lack of memory, which aborts as in base/memory.h. */
void packed_compress(const struct bytes *plain, struct bytes *out)
{
    uLongf len = compressBound(plain->len);

    if (compress(bytes_reserve(out, len), &len, plain->data, plain->len) != Z_OK)
        abort();
    out->len += len;
}

bool packed_decompress(const uint8_t *data, size_t len, size_t bytes_max, struct bytes *out)
{
    z_stream z = {.next_in = data, .avail_in = (uInt)len};
    int rc = inflateInit(&z);

    while (rc == Z_OK && out->len <= bytes_max) {
        z.next_out = bytes_reserve(out, STEP_BYTES);
        z.avail_out = STEP_BYTES;
        rc = inflate(&z, Z_NO_FLUSH);
        out->len += STEP_BYTES - z.avail_out;
    }
    inflateEnd(&z);
    return rc == Z_STREAM_END && out->len <= bytes_max;
}
