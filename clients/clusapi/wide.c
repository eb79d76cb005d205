#include "clients/clusapi/wide.h"

#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/proplist.h"
#include "base/proplist_text.h"
#include "clients/clusapi/call_encode.h"

uint32_t wide_to_utf8(const wchar_t *text, size_t bytes_max, struct arena *a, const char **ret)
{
    if (text == NULL)
        return ERROR_INVALID_PARAMETER;
    /* Each character takes at least one byte. So stop counting after `bytes_max` characters: a
     * longer text is too long anyway. */
    size_t len = wcsnlen(text, bytes_max + 1);
    if (len > bytes_max)
        return ERROR_INVALID_NAME;
    char *utf8 = proplist_text_to_utf8(text, len * sizeof *text, PROPLIST_WCHAR, a);
    if (utf8 == NULL || strlen(utf8) > bytes_max)
        return ERROR_INVALID_NAME;
    *ret = utf8;
    return ERROR_SUCCESS;
}

/* Copy what fits. Returns whether that was all. */
static bool copy_bounded(const wchar_t *from, size_t len, wchar_t *buffer, size_t room)
{
    if (room == 0)
        return false;
    size_t fits = len < room ? len : room - 1;
    wmemcpy(buffer, from, fits);
    buffer[fits] = L'\0';
    return fits == len;
}

uint32_t wide_copy_out(const char *utf8, wchar_t *buffer, DWORD *count)
{
    if (buffer != NULL && count == NULL)
        return ERROR_INVALID_PARAMETER;
    if (count == NULL)
        return ERROR_SUCCESS;

    [[gnu::cleanup(bytes_release)]] struct bytes wide = BYTES_INIT;
    if (!proplist_text_from_utf8(utf8, strlen(utf8), PROPLIST_WCHAR, &wide))
        return ERROR_INVALID_DATA; /* The text comes from the wire: anything can be in it. */
    size_t len = wide.len / sizeof(wchar_t);
    bool fits =
        buffer == NULL || copy_bounded((const wchar_t *)(void *)wide.data, len, buffer, *count);
    *count = (DWORD)len;
    return fits ? ERROR_SUCCESS : ERROR_MORE_DATA;
}

uint32_t wide_convert_buffer(const void *buffer, size_t size, struct bytes *out)
{
    uint32_t code =
        proplist_convert(buffer, wide_list_size(buffer, size), PROPLIST_WCHAR, PROPLIST_UTF16, out);
    if (code == ERROR_SUCCESS && out->len > CALL_INSTRUCTIONS_BYTES_MAX)
        code = ERROR_INVALID_PARAMETER;
    return code;
}

void wide_append(struct bytes *out, const char *utf8)
{
    static const wchar_t nul = L'\0';

    proplist_text_from_utf8(utf8, strlen(utf8), PROPLIST_WCHAR, out);
    bytes_append(out, &nul, sizeof nul);
}

wchar_t *wide_from_utf8(const char *utf8, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes wide = BYTES_INIT;

    wide_append(&wide, utf8);
    return memcpy(arena_alloc(a, wide.len), wide.data, wide.len);
}

static uint32_t word_at(const uint8_t *list, size_t at)
{
    uint32_t word;

    memcpy(&word, list + at, sizeof word);
    return word;
}

size_t wide_list_size(const void *buffer, size_t size)
{
    const size_t word = sizeof(uint32_t);
    const uint8_t *list = buffer;
    size_t at = word;

    if (list == NULL || size < word || size > PROPLIST_BYTES_MAX)
        return size;
    for (uint32_t left = word_at(list, 0); left > 0;) {
        if (at + word <= size && word_at(list, at) == 0) { /* An end mark. */
            at += word;
            left--;
        } else if (at + 2 * word <= size) {
            at += 2 * word + (((size_t)word_at(list, at + word) + 3) & ~(size_t)3);
        } else {
            return size;
        }
    }
    for (size_t i = at; i < size; i++)
        if (list[i] != 0)
            return size;
    return at;
}

uint32_t wide_list_open(const void *buffer, size_t size, struct proplist *ret)
{
    return proplist_open(buffer, wide_list_size(buffer, size), PROPLIST_WCHAR, ret);
}

struct proplist wide_list_of(const struct proplist_builder *built)
{
    struct proplist list = {0};

    (void)proplist_open(built->bytes.data, built->bytes.len, built->width, &list);
    return list;
}

uint32_t bytes_copy_out(const void *data, size_t len, void *buffer, size_t size, DWORD *ret_len)
{
    if (ret_len != NULL)
        *ret_len = (DWORD)len;
    if (buffer != NULL && size < len)
        return ERROR_MORE_DATA;
    if (buffer != NULL && len > 0)
        memcpy(buffer, data, len);
    return ERROR_SUCCESS;
}
