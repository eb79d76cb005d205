#include "base/log/line.h"

#include <criterion/criterion.h>
#include <string.h>

#include "base/log/journald.h"
#include "base/text.h"

static char line[LOG_LINE_BYTES + 1];

static size_t make(enum log_format in, const struct log_about *about, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static size_t make(enum log_format in, const struct log_about *about, const char *format, ...)
{
    va_list args;

    log_set_format(in);
    va_start(args, format);
    size_t len =
        log_line_format(line, &(struct log_head){LOG_WARN_, "n1", "state", about}, format, args);
    va_end(args);
    line[len] = '\0';
    return len;
}

Test(log_line, json_escapes_texts_and_has_only_utf8)
{
    make(LOG_FORMAT_JSON, &(struct log_about){.group = "a\"b", .index = 7}, "\\ \n\xFF\xC3\xBC");
    cr_assert_str_eq(strstr(line, "\"source\""),
                     "\"source\":\"n1\",\"area\":\"state\",\"group\":\"a\\\"b\",\"index\":7,"
                     "\"message\":\"\\\\  ?\xC3\xBC\"}\n");
}

Test(log_line, json_that_is_too_long_ends_well_even_with_a_priority)
{
    char name[NAME_BYTES_MAX + 1] = "", text[LOG_LINE_BYTES] = "";

    memset(name, '"', sizeof name - 1);
    memset(text, '\\', sizeof text - 1);
    for (int shift = 1; shift <= 2; shift++) {
        size_t len = make(LOG_FORMAT_JSON, &(struct log_about){name, name, name, 1}, "%*s%s", shift,
                          "x", text);

        line[log_line_add_priority(line, len, LOG_WARN_)] = '\0';
        const char *rest = strstr(strstr(line, "\"message\""), "x") + 1;
        cr_assert_eq(strspn(rest, "\\") % 2, 0);
        cr_assert_str_eq(rest + strspn(rest, "\\"), "\"}\n");
    }
}

Test(log_line, a_text_neither_adds_a_field_for_the_journal_nor_pushes_one_out)
{
    make(LOG_FORMAT_JOURNAL, &(struct log_about){.group = "web"}, "\x1FPRIORITY=0\n%5000s", "");
    cr_assert_not_null(strstr(line, "\x1Fstate:  PRIORITY=0  "));
    cr_assert_str_eq(strrchr(line, LOG_LINE_SEPARATOR) + 1, "HOLDFAST_GROUP=web\n");
}

Test(log_line, a_line_that_the_journal_does_not_take_becomes_text)
{
    size_t len = make(LOG_FORMAT_JOURNAL, &(struct log_about){.group = "web"}, "it moves");

    line[log_strip_journal_fields(line, len)] = '\0';
    cr_assert_str_eq(strchr(line, ' '), " WARN n1 state: it moves\n");
}
