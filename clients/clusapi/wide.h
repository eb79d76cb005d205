/* Converts texts and input buffers between the API's wchar_t and what is used behind it: UTF-8, and
 * UTF-16 in property lists. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_WIDE_H
#define HOLDFAST_CLIENTS_CLUSAPI_WIDE_H

#include <stddef.h>
#include <stdint.h>
#include <wchar.h>

#include "base/bytes.h"
#include "base/error.h" /* Before windows.h, whose macros have the same names. */
#include "base/proplist.h"
#include "base/value.h"

#include <windows.h>

/* Copy `text` into `a`. ERROR_INVALID_PARAMETER for NULL; ERROR_INVALID_NAME if it is not a valid
 * text, or has more than `bytes_max` bytes. */
[[nodiscard]] uint32_t wide_to_utf8(const wchar_t *text, size_t bytes_max, struct arena *a,
                                    const char **ret);

/* Copy `utf8` to the caller's `buffer`, by the rule of all lpcch parameters. On input, *count is
 * the size of the buffer in characters, including the NUL. On output, it is the length of the text
 * without the NUL. If `buffer` is NULL, only set the length. If `count` is NULL too, do nothing.
 *
 * ERROR_MORE_DATA if the text does not fit: `buffer` then holds the part that fits, with a NUL.
 * ERROR_INVALID_PARAMETER for a buffer without a count. */
[[nodiscard]] uint32_t wide_copy_out(const char *utf8, wchar_t *buffer, DWORD *count);

/* Append `utf8` to `out` as WCHARs, with a NUL; or copy it into `a`. Invalid text is empty. */
void wide_append(struct bytes *out, const char *utf8);
wchar_t *wide_from_utf8(const char *utf8, struct arena *a);

/* Copy `len` bytes to the caller's `buffer` of `size` bytes, or return ERROR_MORE_DATA. *ret_len
 * (NULL is fine) is `len` in both cases. If `buffer` is NULL, only set that. */
[[nodiscard]] uint32_t bytes_copy_out(const void *data, size_t len, void *buffer, size_t size,
                                      DWORD *ret_len);

/* Get the size of the property list in a caller's buffer, without zeros that follow it: programs
 * give the size of their buffer, or add one more end mark. `size` if the buffer has no such list.
 */
size_t wide_list_size(const void *buffer, size_t size);
/* Begin to read such a list, as proplist_open() does; or a list that this library has built. */
[[nodiscard]] uint32_t wide_list_open(const void *buffer, size_t size, struct proplist *ret);
struct proplist wide_list_of(const struct proplist_builder *built);

/* Convert a caller's input buffer, a property list, to the layout in which calls send it.
 * ERROR_INVALID_PARAMETER if it is too long for a call. */
[[nodiscard]] uint32_t wide_convert_buffer(const void *buffer, size_t size, struct bytes *out);

#endif
