#include "resources/os/environment_file_parser.h"

#include <criterion/criterion.h>

#include "base/bytes.h"

static void on_variable(const char *name, const char *value, void *data)
{
    bytes_printf(data, "%s=%s|", name, value);
}

static void on_problem(unsigned line, const char *text, bool is_error, void *data)
{
    bytes_printf(data, "%s %u (%.14s)|", is_error ? "error" : "warning", line, text);
}

static void expect_bytes(const char *text, size_t len, const char *expected)
{
    struct bytes got = BYTES_INIT;
    const struct environment_listener listener = {on_variable, on_problem, &got};

    cr_expect_eq(environment_text_parse(text, len, &listener), strstr(expected, "error") == NULL);
    bytes_append(&got, "", 1);
    cr_expect_str_eq((const char *)got.data, expected, "%s: %s", text, (const char *)got.data);
    bytes_release(&got);
}

#define EXPECT(text, expected) expect_bytes(text, sizeof(text) - 1, expected)

Test(environment_text, the_way_of_saving_changes_nothing)
{
    EXPECT("\uFEFFA=1\r\nB=2\r\n", "A=1|B=2|");
    EXPECT("A=1\rB=2", "A=1|B=2|");
    EXPECT("A=1\n\uFEFF# joined\n\u00A0export\tB\u00A0=\u00A0'2'\u00A0", "A=1|B=2|");
    EXPECT("A=x\\\r\ny\r\nB=\"one\r\ntwo\"\r\n", "A=xy|B=one\ntwo|");
    EXPECT("A=M\xFCller", "A=M\xFCller|");
    EXPECT("", "");
}

Test(environment_text, quotes_count_only_at_the_beginning)
{
    EXPECT("A=Farmers' Market\nB=19\" rack\nC=O'Neil", "A=Farmers' Market|B=19\" rack|C=O'Neil|");
    EXPECT("A=\"db1\"  # it's the primary\nB='x # $Y'", "A=db1|B=x # $Y|");
    EXPECT("A='it'\\''s'\nB=#fff\nC=\"\"\nexport=1", "A=it's|B=#fff|C=|export=1|");
    EXPECT("KEY=\"BEGIN\nQUJD=\nQQ==\nEND\"\nB=1", "KEY=BEGIN\nQUJD=\nQQ==\nEND|B=1|");
    EXPECT("OPTIONS=a=1 \\\n b=2\nC=x\\", "OPTIONS=a=1  b=2|C=x|");
}

Test(environment_text, an_ambiguous_line_is_named)
{
    EXPECT("A='x\ny'\nB=5432 # port", "A=x\ny|warning 3 (the # and what)|B=5432 # port|");
    EXPECT("A={\"a\":1}", "warning 1 (the quotes are)|A={\"a\":1}|");
    EXPECT("A=\"$PATH:/opt\"", "warning 1 ($ is not expan)|A=$PATH:/opt|");
    EXPECT("A=C:\\data", "warning 1 (a backslash is)|A=C:data|");
    EXPECT("A=\u201Cx\u201D", "warning 1 (the curly quot)|A=\u201Cx\u201D|");
    EXPECT("A=x\u00A0", "warning 1 (the value has )|A=x\u00A0|");
    EXPECT("A=\"x\"  B=1", "warning 1 (the text after)|A=x  B=1|");
    EXPECT("A=\"x\nB=y\"", "warning 1 (the quotes enc)|A=x\nB=y|");
    EXPECT("A=x \\\nB=y", "warning 1 (the backslash )|A=x B=y|");
    EXPECT("\nset A=1\nB=2", "warning 2 (the line is no)|B=2|");
}

Test(environment_text, a_line_that_would_swallow_variables_is_an_error)
{
    EXPECT("A=1\nB=\"open\nC=2\n", "A=1|error 2 (a quote is not)|");
    EXPECT("A=\"open\nB=\"x\nC=1", "error 1 (a quote is not)|");
    EXPECT("A=C:\\data\\\nB=1", "error 1 (the backslash )|");
    EXPECT("\xFF\xFEX\0=\0y\0", "error 1 (the file is in)|");
}
