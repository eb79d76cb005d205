/* The `guest` commands, against a fake node. tests/machines/types has them with libvirt. */
#include <criterion/criterion.h>

#include "base/array.h"
#include "base/error.h"
#include "clients/cli/guest/private.h"
#include "tests/unit/cli/fake.h"

#define DOMAIN "<domain>\n<name>m\xC3\xA4il</name>\n</domain>\n"
#define DECLARATION(encoding) "<?xml version='1.0' encoding='" encoding "'?>\n"

/* Read `len` bytes as standard input. Returns the XML, or else the report of the failure. */
static const char *read_xml(struct arena *a, const char *bytes, size_t len)
{
    char report[512] = "";
    struct cli_io io = {.in = tmpfile(), .err = fmemopen(report, sizeof report, "w")};
    struct cli cli = {.io = &io};
    struct xml_file file;

    fwrite(bytes, 1, len, io.in);
    rewind(io.in);
    int status = xml_file_read(&cli, "-", &file);

    fclose(io.in);
    fclose(io.err);
    const char *result = arena_strdup(a, status == CLI_DONE ? file.text : report);

    arena_release(&cli.arena);
    return result;
}

Test(guest, a_file_is_read_as_people_save_it)
{
    static const char *const cases[][2] = {
        {DOMAIN, DOMAIN},
        {"\xEF\xBB\xBF" DOMAIN, DOMAIN},
        {"<domain>\r\n<name>m\xC3\xA4il</name>\r</domain>\r\r\n", DOMAIN},
        {"\n" DECLARATION("utf-16") DOMAIN, DECLARATION("UTF-8") DOMAIN},
        {DECLARATION("ISO-8859-1") "<domain>\n<name>m\xE4il</name>\n</domain>\n",
         DECLARATION("UTF-8") DOMAIN},
    };
    static const uint16_t wide[] = u"\uFEFF<domain>\r\n<name>m\u00E4il</name>\r\n</domain>\r\n";
    char bytes[sizeof wide - sizeof wide[0]];
    struct arena a = {0};

    for (size_t i = 0; i < COUNT(cases); i++)
        cr_expect_str_eq(read_xml(&a, cases[i][0], strlen(cases[i][0])), cases[i][1]);
    for (unsigned order = 0; order < 2; order++) {
        for (size_t i = 0; i < sizeof bytes; i++)
            bytes[i] = (char)(wide[i / 2] >> (i % 2 == order ? 0 : 8));
        cr_expect_str_eq(read_xml(&a, bytes, sizeof bytes), DOMAIN);
        cr_expect_str_eq(read_xml(&a, bytes + 2, sizeof bytes - 2), DOMAIN);
    }
    arena_release(&a);
}

Test(guest, a_wrong_file_is_refused_with_its_line)
{
    static const char *const cases[][2] = {
        {"\n", "standard input: the file is empty"},
        {"<domain>\n<name>m\xE4il</name>", "standard input:2: the file is not text in UTF-8"},
        {"<domain>\n\n<name>mail</domain>", "standard input:3: invalid XML: mismatched tag"},
        {"<network><name>mail</name></network>", "has no <domain> with a <name>"},
        {DECLARATION("klingon") "\xE4", "the encoding klingon is unknown"},
    };
    struct arena a = {0};

    for (size_t i = 0; i < COUNT(cases); i++) {
        const char *report = read_xml(&a, cases[i][0], strlen(cases[i][0]));

        cr_expect(strstr(report, cases[i][1]), "%s", report);
    }
    arena_release(&a);
}

/* A node without the resource. `data` is the code of guest.adopt. */
static void refuse_adoption(const struct fake_request *request, struct fake_answer *answer,
                            void *data)
{
    if (strcmp(request->method, "resource.get") == 0)
        *answer = (struct fake_answer){.code = ERROR_RESOURCE_NOT_FOUND, .message = "mail"};
    else if (strcmp(request->method, "guest.adopt") == 0)
        *answer = (struct fake_answer){.code = *(const uint32_t *)data, .message = "no"};
    else
        cluster_at_rest(request, answer, NULL);
}

Test(guest, a_refused_adoption_is_undone_but_not_one_that_may_still_succeed)
{
    uint32_t codes[] = {ERROR_NOT_FOUND, ERROR_TIMEOUT};

    for (size_t i = 0; i < COUNT(codes); i++) {
        struct fake *f = fake_start(refuse_adoption, &codes[i]);
        struct run r = RUN(f, "guest", "adopt", "mail", "OfflineAction=shut-down");
        bool is_refused = codes[i] != ERROR_TIMEOUT;

        cr_expect_eq(r.status, is_refused ? CLI_FAILED : CLI_TIMED_OUT, "%s", r.err);
        cr_expect_eq(fake_seen(f, "resource.delete", 0) != NULL, is_refused);
        cr_expect_eq(fake_seen(f, "group.delete", 0) != NULL, is_refused);
        run_release(&r);
        fake_stop(f);
    }
}

Test(guest, wrong_words_are_refused_before_any_call)
{
    static const char *const lines[][7] = {{"guest", "show", "mail", "--version", "0"},
                                           {"guest", "show", "mail", "--version"},
                                           {"guest", "diff", "mail", "v1"},
                                           {"guest", "diff", "mail", "1", "2", "3"},
                                           {"guest", "apply", "mail"},
                                           {"guest", "adopt", "a/mail", "--group", "b"}};
    struct fake *f = fake_start(NULL, NULL);

    for (size_t i = 0; i < COUNT(lines); i++) {
        struct run r = run_words(f, lines[i]);

        cr_expect_eq(r.status, CLI_USAGE, "%s", r.err);
        run_release(&r);
    }
    cr_expect_eq(fake_connections(f), 0);
    fake_stop(f);
}
