/* The functions of strsafe.h. All that write go through store_text(). */

#include "clients/clusapi/runtime/format.h"

#include <strsafe.h>

/* The destination buffer of a strsafe function, and its optional outputs. */
struct target {
    enum width w;
    size_t scale; /* 1 if sizes count characters; else the bytes per character. */
    void *buffer;
    size_t size; /* The buffer's size, in characters or bytes: see `scale`. */
    void *end;   /* Output for the address of the final NUL (LPWSTR * or LPSTR *), or NULL. */
    size_t *left;
    DWORD flags;
};

static size_t buffer_capacity_in_chars(const struct target *t)
{
    size_t capacity = t->size / t->scale;

    return t->buffer == NULL || capacity > STRSAFE_MAX_CCH ? 0 : capacity;
}

/* Do what the flags ask for after a failure. Returns the length of the text in the buffer. */
static size_t apply_failure_flags(const struct target *t, size_t len_before, size_t len)
{
    if (t->flags & STRSAFE_NO_TRUNCATION)
        len = len_before;
    if (t->flags & STRSAFE_FILL_ON_FAILURE) {
        memset(t->buffer, LOBYTE(t->flags), buffer_capacity_in_chars(t) * t->w);
        len = LOBYTE(t->flags) == 0 ? 0 : buffer_capacity_in_chars(t) - 1;
    }
    if (t->flags & STRSAFE_NULL_ON_FAILURE)
        len = 0;
    text_write_chars(t->w, t->buffer, len, NULL, 0);
    return len;
}

/* Write `len` characters at the index `at`, which must be inside the buffer. */
static HRESULT store_text(const struct target *t, size_t at, const void *text, size_t len)
{
    size_t fits = min(len, buffer_capacity_in_chars(t) - 1 - at);
    size_t end = at + fits;

    text_write_chars(t->w, t->buffer, at, text, fits);
    if (fits < len)
        end = apply_failure_flags(t, at, end);
    char *nul = (char *)t->buffer + end * t->w;
    if (fits == len && (t->flags & STRSAFE_FILL_BEHIND_NULL))
        memset(nul + t->w, LOBYTE(t->flags), (buffer_capacity_in_chars(t) - end - 1) * t->w);
    if (t->end != NULL)
        memcpy(t->end, &nul, sizeof nul);
    if (t->left != NULL)
        *t->left = t->size - end * t->scale;
    return fits == len ? S_OK : STRSAFE_E_INSUFFICIENT_BUFFER;
}

/* Copy or append `from`, up to `count` characters or bytes, whichever the caller counts. */
static HRESULT copy_string(const struct target *t, bool appends, const void *from, size_t count)
{
    size_t capacity = buffer_capacity_in_chars(t);
    size_t at = appends ? text_length_in_chars(t->w, t->buffer, capacity) : 0;

    if (at == capacity || (from == NULL && !(t->flags & STRSAFE_IGNORE_NULLS)))
        return STRSAFE_E_INVALID_PARAMETER;
    return store_text(
        t, at, from,
        from == NULL ? 0 : text_length_in_chars(t->w, from, min(count / t->scale, capacity)));
}

static HRESULT print_to_target_buffer(const struct target *t, const void *format, va_list arguments)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    if (format == NULL || buffer_capacity_in_chars(t) == 0)
        return copy_string(t, false, NULL, 0);
    int len = format_append(&text, t->w, HOLDFAST_KINDS_WINDOWS, format, arguments);
    HRESULT result = store_text(t, 0, text.data, len < 0 ? 0 : (size_t)len);
    return len < 0 ? STRSAFE_E_INVALID_PARAMETER : result;
}

static HRESULT get_string_length(enum width w, size_t scale, const void *text, size_t size,
                                 size_t *length)
{
    size_t capacity = text == NULL || size / scale > STRSAFE_MAX_CCH ? 0 : size / scale;
    size_t len = text_length_in_chars(w, text, capacity);

    if (length != NULL)
        *length = len < capacity ? len * scale : 0;
    return len < capacity ? S_OK : STRSAFE_E_INVALID_PARAMETER;
}

#define PLAIN(w, scale) (&(struct target){w, scale, to, size, NULL, NULL, 0})
#define EX(w, scale) (&(struct target){w, scale, to, size, end, left, flags})

/* Define the strsafe functions for one size unit (Cch or Cb) and one character width (W or A). */
/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses): STR and CSTR are types. */
#define FAMILY(count, suffix, STR, CSTR, w, scale)                                                \
    HRESULT String##count##Copy##suffix(STR to, size_t size, CSTR from)                           \
    { return copy_string(PLAIN(w, scale), false, from, SIZE_MAX); }                                \
    HRESULT String##count##CopyN##suffix(STR to, size_t size, CSTR from, size_t from_size)        \
    { return copy_string(PLAIN(w, scale), false, from, from_size); }                               \
    HRESULT String##count##CopyEx##suffix(STR to, size_t size, CSTR from, STR *end, size_t *left, \
                                          DWORD flags)                                            \
    { return copy_string(EX(w, scale), false, from, SIZE_MAX); }                                   \
    HRESULT String##count##Cat##suffix(STR to, size_t size, CSTR from)                            \
    { return copy_string(PLAIN(w, scale), true, from, SIZE_MAX); }                                 \
    HRESULT String##count##CatN##suffix(STR to, size_t size, CSTR from, size_t from_size)         \
    { return copy_string(PLAIN(w, scale), true, from, from_size); }                                \
    HRESULT String##count##CatEx##suffix(STR to, size_t size, CSTR from, STR *end, size_t *left,  \
                                         DWORD flags)                                             \
    { return copy_string(EX(w, scale), true, from, SIZE_MAX); }                                    \
    HRESULT String##count##VPrintf##suffix(STR to, size_t size, CSTR format, va_list arguments)   \
    { return print_to_target_buffer(PLAIN(w, scale), format, arguments); }                         \
    HRESULT String##count##VPrintfEx##suffix(STR to, size_t size, STR *end, size_t *left,         \
                                             DWORD flags, CSTR format, va_list arguments)         \
    { return print_to_target_buffer(EX(w, scale), format, arguments); }                            \
    HRESULT String##count##Printf##suffix(STR to, size_t size, CSTR format, ...)                  \
    {                                                                                             \
        HRESULT result;                                                                           \
        WITH_ARGUMENTS(result, format, print_to_target_buffer(PLAIN(w, scale), format, arguments));\
        return result;                                                                            \
    }                                                                                             \
    HRESULT String##count##PrintfEx##suffix(STR to, size_t size, STR *end, size_t *left,          \
                                            DWORD flags, CSTR format, ...)                        \
    {                                                                                             \
        HRESULT result;                                                                           \
        WITH_ARGUMENTS(result, format, print_to_target_buffer(EX(w, scale), format, arguments));   \
        return result;                                                                            \
    }                                                                                             \
    HRESULT String##count##Length##suffix(CSTR text, size_t size, size_t *length)                 \
    { return get_string_length(w, scale, text, size, length); }
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

FAMILY(Cch, W, LPWSTR, LPCWSTR, WIDE, 1)
FAMILY(Cch, A, LPSTR, LPCSTR, NARROW, 1)
FAMILY(Cb, W, LPWSTR, LPCWSTR, WIDE, sizeof(WCHAR))
FAMILY(Cb, A, LPSTR, LPCSTR, NARROW, 1)
