/* The main() of programs that define wmain() instead.
 *
 * If a program has a main() of its own, the linker takes that one, not this one. Otherwise the C
 * runtime calls this main(), which calls the program's wmain(). The program exports its wmain
 * because this library refers to it. The references are weak, so that programs without wmain link,
 * too. In C++ wmain has a mangled name, one for each of its forms.
 *
 * Does not work for a wmain compiled with hidden visibility. */
#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include "base/memory.h"

typedef int entry(int argc, wchar_t **argv, wchar_t **envp);

#define WMAIN(identifier, symbol) extern entry identifier __asm__(symbol) __attribute__((weak))
WMAIN(wmain_c, "wmain");
WMAIN(wmain_cxx_void, "_Z5wmainv");
WMAIN(wmain_cxx_argv, "_Z5wmainiPPw");
WMAIN(wmain_cxx_const_argv, "_Z5wmainiPPKw");
WMAIN(wmain_cxx_envp, "_Z5wmainiPPwS0_");

/* Find the program's wmain. A form with fewer parameters ignores the other arguments, as the
 * calling conventions of Linux allow. */
static entry *entry_find(void)
{
    entry *const forms[] = {wmain_c, wmain_cxx_argv, wmain_cxx_void, wmain_cxx_const_argv,
                            wmain_cxx_envp};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (forms[i] != NULL)
            return forms[i];
    }
    return NULL;
}

/* Bytes that mean nothing in the locale's encoding become U+DC80 to U+DCFF, as in Python. No valid
 * text has these characters, and a program can get the bytes back from them. */
enum { BYTE_BASE = 0xDC00, BYTE_FIRST = BYTE_BASE + 0x80, BYTE_LAST = BYTE_BASE + 0xFF };

/* Convert `text` to wide characters. The caller frees the result. */
static wchar_t *text_widen(const char *text)
{
    size_t left = strlen(text);
    wchar_t *wide = xcalloc(left + 1, sizeof *wide);
    wchar_t *to = wide;
    mbstate_t state = {0};
    while (left > 0) {
        size_t used = mbrtowc(to, text, left, &state);
        if (used == (size_t)-1 || used == (size_t)-2) {
            *to = BYTE_BASE + (unsigned char)*text;
            used = 1;
            memset(&state, 0, sizeof state);
        }
        text += used;
        left -= used;
        to++;
    }
    return wide;
}

/* Return whether text_widen() could decode all bytes of the text. */
static bool was_valid(const wchar_t *wide)
{
    while (*wide != L'\0' && (*wide < BYTE_FIRST || *wide > BYTE_LAST))
        wide++;
    return *wide == L'\0';
}

static wchar_t **vector_widen(char **texts)
{
    size_t count = 0;
    while (texts[count] != NULL)
        count++;
    wchar_t **wide = xcalloc(count + 1, sizeof(wchar_t *));
    for (size_t i = 0; i < count; i++)
        wide[i] = text_widen(texts[i]);
    return wide;
}

/* Use the user's locale. The C locale (also called POSIX) has only ASCII, so read texts as UTF-8 in
 * that locale. Do the same if the user's locale is not installed. */
static void locale_choose(void)
{
    setlocale(LC_ALL, ""); /* Sets nothing if the locale of any category is missing. */
    const char *name = setlocale(LC_CTYPE, "");
    if (name == NULL || strcmp(name, "C") == 0)
        setlocale(LC_CTYPE, "C.UTF-8");
}

__attribute__((weak, visibility("default"))) int main(int argc, char **argv, char **envp)
{
    entry *wmain = entry_find();
    if (wmain == NULL) {
        fprintf(stderr, "%s: the program has neither a main nor a visible wmain\n", argv[0]);
        return 127;
    }
    locale_choose();
    /* The vectors are never freed: the program may keep pointers to them until exit(). They are
     * static, so that leak checkers find them still in use. */
    static wchar_t **volatile wide_argv, **volatile wide_envp;
    wide_argv = vector_widen(argv);
    wide_envp = vector_widen(envp);
    for (int i = 1; i < argc; i++) {
        if (was_valid(wide_argv[i]))
            continue;
        fprintf(stderr,
                "%s: argument %d is not valid %s: set LC_ALL to a locale with the encoding of the "
                "argument\n",
                argv[0], i, nl_langinfo(CODESET));
        return 127;
    }
    return wmain(argc, wide_argv, wide_envp);
}
