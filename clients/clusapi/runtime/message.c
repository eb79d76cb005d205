/* FormatMessage(). A message is put together as wide text, also for the narrow function. */
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "clients/clusapi/runtime/format.h"
#include "clients/clusapi/runtime/last_error.h"

enum { INSERT_FORMAT_MAX = 32 };

struct message_builder {
    struct bytes text; /* The message so far, in wide characters. */
    enum width w;      /* The character width of the caller's strings. */
    DWORD flags;
    va_list *arguments; /* Values of the inserts, or NULL; DWORD_PTRs with ARGUMENT_ARRAY. */
};

/* Get the text of an error code or HRESULT; NULL if it has none. */
static const char *lookup_error_text(DWORD id)
{
    static const struct {
        HRESULT result;
        const char *text;
    } results[] = {
        {E_NOTIMPL, "not implemented"},
        {E_NOINTERFACE, "no such interface"},
        {E_POINTER, "a pointer is not valid"},
        {E_ABORT, "the operation was aborted"},
        {E_FAIL, "unspecified error"},
        {E_UNEXPECTED, "unexpected failure"},
        {E_PENDING, "the data is not available yet"},
    };

    for (size_t i = 0; i < ARRAYSIZE(results); i++) {
        if ((DWORD)results[i].result == id)
            return results[i].text;
    }
    if (HIWORD(id) == (0x8000 | FACILITY_WIN32))
        id = LOWORD(id);
    return strcmp(error_name(id), "unknown") == 0 ? NULL : error_text(id);
}

static void append_text(struct message_builder *m, const wchar_t *text)
{
    bytes_append(&m->text, text, wcslen(text) * sizeof *text);
}

/* Append a line break, or a space if the flags specify a maximum line width. */
static void append_line_break(struct message_builder *m)
{
    append_text(m, m->flags & FORMAT_MESSAGE_MAX_WIDTH_MASK ? L" " : L"\r\n");
}

static DWORD system_message_build(struct message_builder *m, DWORD id)
{
    const char *text = lookup_error_text(id);

    if (text == NULL)
        return ERROR_MR_MID_NOT_FOUND;
    text_append_char(WIDE, &m->text, (wchar_t)towupper((unsigned char)text[0]));
    text_append_narrow_string(WIDE, &m->text, text + 1);
    append_text(m, L".");
    append_line_break(m);
    return ERROR_SUCCESS;
}

/* Get the argument `number`, counted from 1. All arguments are pointer-sized, also in a va_list. */
static DWORD_PTR insert_value(const struct message_builder *m, unsigned number)
{
    DWORD_PTR value = 0;
    va_list list;

    if (m->flags & FORMAT_MESSAGE_ARGUMENT_ARRAY)
        return ((const DWORD_PTR *)(const void *)m->arguments)[number - 1];
    va_copy(list, *m->arguments); /* NOLINT(clang-analyzer-security.VAList): the caller's. */
    while (number-- > 0)
        value = va_arg(list, DWORD_PTR);
    va_end(list);
    return value;
}

/* Append one formatted value; %s and %c in `format` follow the caller's character width. */
static bool value_append(struct message_builder *m, const wchar_t *format, ...)
{
    [[gnu::cleanup(bytes_release)]] struct bytes narrow = BYTES_INIT;
    char *narrow_format = encoding_narrow(format);
    struct bytes *out = m->w == WIDE ? &m->text : &narrow;
    const void *used = m->w == WIDE ? (const void *)format : narrow_format;
    int len;

    WITH_ARGUMENTS(len, format, format_append(out, m->w, HOLDFAST_KINDS_WINDOWS, used, arguments));
    encoding_append_wide(&m->text, (const char *)narrow.data, narrow.len, SIZE_MAX);
    free(narrow_format);
    return len >= 0;
}

/* Expand the %N insert whose number is at `at`. Returns the rest of the source; NULL on failure. */
static const wchar_t *expand_message_insert(struct message_builder *m, const wchar_t *at)
{
    wchar_t format[INSERT_FORMAT_MAX + 2] = L"%s";
    unsigned number = (unsigned)(*at++ - '0');

    if (*at >= '0' && *at <= '9')
        number = number * 10 + (unsigned)(*at++ - '0');
    if (*at == '!') {
        /* An insert has one integer or pointer argument: reject `*`, `%`, `$`, %n and floats. */
        size_t len = wcscspn(++at, L"!*%$naAeEfFgG");
        if (at[len] != '!' || len > INSERT_FORMAT_MAX)
            return NULL;
        text_write_chars(WIDE, format, 1, at, len);
        at += len + 1;
    }
    return m->arguments != NULL && value_append(m, format, insert_value(m, number)) ? at : NULL;
}

static DWORD string_message_build(struct message_builder *m, const wchar_t *at)
{
    bool keeps_inserts = m->flags & FORMAT_MESSAGE_IGNORE_INSERTS;

    while (at != NULL && *at != 0) {
        wchar_t c = *at++;
        if (c == '\r' || c == '\n') {
            at += c == '\r' && *at == '\n';
            append_line_break(m);
        } else if (c != '%') {
            text_append_char(WIDE, &m->text, c);
        } else if (*at == '0' || *at == 0) {
            return *at == '0' ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER;
        } else if (*at == 'n' || *at == 'r' || *at == 't') {
            append_text(m, *at == 'n' ? L"\r\n" : *at == 'r' ? L"\r" : L"\t");
            at++;
        } else if (*at >= '1' && *at <= '9' && !keeps_inserts) {
            at = expand_message_insert(m, at);
        } else {
            append_text(m, keeps_inserts ? L"%" : L"");
            text_append_char(WIDE, &m->text, *at++);
        }
    }
    return at == NULL ? ERROR_INVALID_PARAMETER : ERROR_SUCCESS;
}

static DWORD message_build(struct message_builder *m, const void *source, DWORD id)
{
    if (m->flags & FORMAT_MESSAGE_FROM_STRING) {
        wchar_t *wide = m->w == NARROW ? encoding_widen(source) : NULL;
        DWORD code = string_message_build(m, m->w == NARROW ? wide : source);
        free(wide);
        return code;
    }
    if (m->flags & FORMAT_MESSAGE_FROM_SYSTEM)
        return system_message_build(m, id);
    /* No module has a message table on Linux. */
    return m->flags & FORMAT_MESSAGE_FROM_HMODULE ? ERROR_MR_MID_NOT_FOUND
                                                  : ERROR_INVALID_PARAMETER;
}

static DWORD message_format(struct message_builder m, const void *source, DWORD id, void *to,
                            size_t size)
{
    [[gnu::cleanup(bytes_release)]] struct bytes narrow = BYTES_INIT;
    DWORD code = to == NULL ? ERROR_INVALID_PARAMETER : message_build(&m, source, id);

    if (m.w == NARROW)
        encoding_append_narrow(&narrow, (wchar_t *)(void *)m.text.data, m.text.len / WIDE,
                               SIZE_MAX);
    const struct bytes *text = m.w == NARROW ? &narrow : &m.text;
    size_t len = text->len / m.w;
    if (code == ERROR_SUCCESS && (m.flags & FORMAT_MESSAGE_ALLOCATE_BUFFER)) {
        size = max(size, len + 1);
        void *allocated = xcalloc(size, m.w);
        memcpy(to, &allocated, sizeof allocated);
        to = allocated;
    }
    if (code == ERROR_SUCCESS && len >= size)
        code = ERROR_INSUFFICIENT_BUFFER;
    if (code == ERROR_SUCCESS)
        text_write_chars(m.w, to, 0, text->data, len);
    bytes_release(&m.text);
    return code == ERROR_SUCCESS ? (DWORD)len : (DWORD)fail(code);
}

DWORD WINAPI FormatMessageW(DWORD dwFlags, LPCVOID lpSource, DWORD dwMessageId, DWORD,
                            LPWSTR lpBuffer, DWORD nSize, va_list *Arguments)
{
    return message_format(
        (struct message_builder){.w = WIDE, .flags = dwFlags, .arguments = Arguments}, lpSource,
        dwMessageId, lpBuffer, nSize);
}

DWORD WINAPI FormatMessageA(DWORD dwFlags, LPCVOID lpSource, DWORD dwMessageId, DWORD,
                            LPSTR lpBuffer, DWORD nSize, va_list *Arguments)
{
    return message_format(
        (struct message_builder){.w = NARROW, .flags = dwFlags, .arguments = Arguments}, lpSource,
        dwMessageId, lpBuffer, nSize);
}
