/* Gives the standard's printf family, and swscanf(), the formats of windows_printf.h. Part of
 * windows.h, unless HOLDFAST_C_PRINTF is defined.
 *
 * `%lu` is a DWORD of 32 bits in a source for Windows, and a long or uint64_t of 64 bits in one for
 * Linux. A variadic function cannot know which it got. So the compiler passes the kinds of the
 * arguments along: by macros in C, by overloads in C++. The kinds also decide whether a string is
 * narrow or wide.
 *
 * A va_list has no kinds. There `%lu` has 64 bits in the narrow functions, so that PRIu64 works,
 * and 32 bits in the wide ones. */
#ifndef HOLDFAST_WINDOWS_STDIO_H
#define HOLDFAST_WINDOWS_STDIO_H

#include "windows_printf.h"

#ifdef __cplusplus
/* These C++ headers undefine macros named like their functions, so they must come first. <string>
 * calls vsnprintf() and vswprintf() with the C library's formats. */
extern "C++" {
#include <cstdio>
#include <cwchar>
#include <iostream>
#include <locale>
#include <string>
#include <type_traits>
}
#endif

/* With _FORTIFY_SOURCE, glibc may have macros of these names. */
#undef printf
#undef fprintf
#undef sprintf
#undef snprintf
#undef wprintf
#undef fwprintf
#undef swprintf

#define vprintf holdfast_vprintf
#define vfprintf holdfast_vfprintf
#define vsprintf holdfast_vsprintf
#define vsnprintf holdfast_vsnprintf
#define vwprintf vwprintf_s
#define vfwprintf vfwprintf_s
#define vswprintf holdfast_vswprintf
#define fputws holdfast_fputws
#define fputwc holdfast_fputwc
#define putwc holdfast_fputwc
#define putwchar holdfast_putwchar

#ifndef __cplusplus

/* Get the type of `x`. The comma operator makes arrays decay to pointers, and allows bit-fields. */
#define HOLDFAST_TYPE(x) __typeof__((void)0, (x))
/* clang-format off */
#define HOLDFAST_KIND(x) ((holdfast_kinds)(__extension__ _Generic((HOLDFAST_TYPE(x) *)0, \
    char **: HOLDFAST_KIND_NARROW, const char **: HOLDFAST_KIND_NARROW,                  \
    wchar_t **: HOLDFAST_KIND_WIDE, const wchar_t **: HOLDFAST_KIND_WIDE,                \
    default: _Generic((HOLDFAST_TYPE(x) *)0,                                             \
        int **: HOLDFAST_KIND_32, unsigned **: HOLDFAST_KIND_32,                         \
        default: sizeof(HOLDFAST_TYPE(x)) <= 4 ? HOLDFAST_KIND_32 : HOLDFAST_KIND_OTHER))))
#define HOLDFAST_KINDS_4(a, b, c, d) \
    (HOLDFAST_KIND(a) | HOLDFAST_KIND(b) << 2 | HOLDFAST_KIND(c) << 4 | HOLDFAST_KIND(d) << 6)
#define HOLDFAST_KINDS_16(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ...) \
    (HOLDFAST_KINDS_4(a, b, c, d) | HOLDFAST_KINDS_4(e, f, g, h) << 8 |        \
     HOLDFAST_KINDS_4(i, j, k, l) << 16 | HOLDFAST_KINDS_4(m, n, o, p) << 24)
#define HOLDFAST_KINDS_32(format, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ...) \
    (HOLDFAST_KINDS_16(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, 0) |            \
     HOLDFAST_KINDS_16(__VA_ARGS__) << 32)
/* Classify the types of the arguments after the format. Zeroes stand in for missing arguments. */
#define HOLDFAST_KINDS(...) HOLDFAST_KINDS_32(__VA_ARGS__, \
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)
/* clang-format on */

#define printf(...) holdfast_kinds_fprintf(HOLDFAST_KINDS(__VA_ARGS__), stdout, __VA_ARGS__)
#define fprintf(stream, ...) \
    holdfast_kinds_fprintf(HOLDFAST_KINDS(__VA_ARGS__), stream, __VA_ARGS__)
#define sprintf(to, ...) \
    holdfast_kinds_snprintf(HOLDFAST_KINDS(__VA_ARGS__), to, (size_t)-1, __VA_ARGS__)
#define snprintf(to, size, ...) \
    holdfast_kinds_snprintf(HOLDFAST_KINDS(__VA_ARGS__), to, size, __VA_ARGS__)
#define wprintf(...) holdfast_kinds_fwprintf(HOLDFAST_KINDS(__VA_ARGS__), stdout, __VA_ARGS__)
#define fwprintf(stream, ...) \
    holdfast_kinds_fwprintf(HOLDFAST_KINDS(__VA_ARGS__), stream, __VA_ARGS__)
#define swprintf(to, size, ...) \
    holdfast_kinds_swprintf(HOLDFAST_KINDS(__VA_ARGS__), to, size, __VA_ARGS__)
#define fwscanf(stream, ...) \
    holdfast_kinds_fwscanf(HOLDFAST_KINDS(__VA_ARGS__), stream, __VA_ARGS__)
#define swscanf(text, ...) holdfast_kinds_swscanf(HOLDFAST_KINDS(__VA_ARGS__), text, __VA_ARGS__)

#else

extern "C++" {
namespace holdfast_stdio
{
template <typename T, typename Target> constexpr bool points_to()
{
    return std::is_same<T, Target *>::value || std::is_same<T, const Target *>::value;
}

template <typename T> constexpr holdfast_kinds kind()
{
    return points_to<T, char>()      ? HOLDFAST_KIND_NARROW
           : points_to<T, wchar_t>() ? HOLDFAST_KIND_WIDE
           : points_to<T, int>() || points_to<T, unsigned>() || sizeof(T) <= 4
               ? HOLDFAST_KIND_32
               : HOLDFAST_KIND_OTHER;
}

template <typename... All> struct kinds {
    static constexpr holdfast_kinds value = 0;
};
template <typename First, typename... Rest> struct kinds<First, Rest...> {
    static constexpr holdfast_kinds value = kind<First>() | kinds<Rest...>::value << 2;
};

/* A stream buffer for std::wcout and std::wcerr. The default one would make the stream wide-only,
 * or truncate each character to a byte if a narrow function came first. */
class wide_buffer : public std::wstreambuf
{
  public:
    explicit wide_buffer(FILE *stream) : stream_(stream) {}

  private:
    int_type overflow(int_type c) override
    {
        return c == WEOF ? 0 : holdfast_fputwc(static_cast<wchar_t>(c), stream_);
    }
    int sync() override { return fflush(stream_); }
    FILE *stream_;
};

/* The buffers are never deleted: destructors of static objects may still print. */
inline bool install_wide_buffers()
{
    static const bool installed =
        (std::wcout.rdbuf(new wide_buffer(stdout)), std::wcerr.rdbuf(new wide_buffer(stderr)),
         std::wclog.rdbuf(std::wcerr.rdbuf()), true);
    return installed;
}
static const bool wide_buffers_installed __attribute__((unused)) = install_wide_buffers();
} // namespace holdfast_stdio

#define HOLDFAST_KINDS_OF(Types) holdfast_stdio::kinds<Types...>::value

/* Overload the printf family with templates, which C++ prefers to the C library's variadic
 * functions. Macros would also rename class members, and the `printf` in format attributes. */
template <typename... A> inline int printf(const char *format, A... a)
{
    return holdfast_kinds_fprintf(HOLDFAST_KINDS_OF(A), stdout, format, a...);
}
template <typename... A> inline int fprintf(FILE *stream, const char *format, A... a)
{
    return holdfast_kinds_fprintf(HOLDFAST_KINDS_OF(A), stream, format, a...);
}
template <typename... A> inline int sprintf(char *to, const char *format, A... a)
{
    return holdfast_kinds_snprintf(HOLDFAST_KINDS_OF(A), to, SIZE_MAX, format, a...);
}
template <typename... A> inline int snprintf(char *to, size_t size, const char *format, A... a)
{
    return holdfast_kinds_snprintf(HOLDFAST_KINDS_OF(A), to, size, format, a...);
}
template <typename... A> inline int fwscanf(FILE *stream, const wchar_t *format, A... a)
{
    return holdfast_kinds_fwscanf(HOLDFAST_KINDS_OF(A), stream, format, a...);
}
template <typename... A> inline int swscanf(const wchar_t *text, const wchar_t *format, A... a)
{
    return holdfast_kinds_swscanf(HOLDFAST_KINDS_OF(A), text, format, a...);
}

/* Rename the wide printf functions: with overloads, a call with only a format would reach libc. */
template <typename... A> inline int holdfast_wprintf(const wchar_t *format, A... a)
{
    return holdfast_kinds_fwprintf(HOLDFAST_KINDS_OF(A), stdout, format, a...);
}
template <typename... A> inline int holdfast_fwprintf(FILE *stream, const wchar_t *format, A... a)
{
    return holdfast_kinds_fwprintf(HOLDFAST_KINDS_OF(A), stream, format, a...);
}
template <typename... A>
inline int holdfast_swprintf(wchar_t *to, size_t size, const wchar_t *format, A... a)
{
    return holdfast_kinds_swprintf(HOLDFAST_KINDS_OF(A), to, size, format, a...);
}
/* Microsoft's C++ library still has a swprintf() without a buffer size. */
template <typename... A> inline int holdfast_swprintf(wchar_t *to, const wchar_t *format, A... a)
{
    return holdfast_kinds_swprintf(HOLDFAST_KINDS_OF(A), to, SIZE_MAX, format, a...);
}
#define wprintf holdfast_wprintf
#define fwprintf holdfast_fwprintf
#define swprintf holdfast_swprintf

namespace std
{
using ::fprintf;
using ::fputwc;
using ::fputws;
using ::fwprintf;
using ::fwscanf;
using ::printf;
using ::putwchar;
using ::snprintf;
using ::sprintf;
using ::swprintf;
using ::swscanf;
using ::vfprintf;
using ::vfwprintf;
using ::vprintf;
using ::vsnprintf;
using ::vsprintf;
using ::vswprintf;
using ::vwprintf;
using ::wprintf;
} // namespace std
}

#endif

#endif
