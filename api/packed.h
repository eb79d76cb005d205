/* Compresses bytes in memory, in the format of zlib. Any thread. */
#ifndef HOLDFAST_API_PACKED_H
#define HOLDFAST_API_PACKED_H

#include "base/bytes.h"

/* Append the compressed form of `plain`, which is below 2 GiB, to `out`. */
void packed_compress(const struct bytes *plain, struct bytes *out);
/* Decompress `data` into the empty `out`. False if it is damaged or expands beyond `bytes_max`. */
bool packed_decompress(const uint8_t *data, size_t len, size_t bytes_max, struct bytes *out);

#endif
