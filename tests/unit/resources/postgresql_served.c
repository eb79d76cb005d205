/* The comparison of what clients meet at a PostgreSQL standby and at its primary. */
#include <criterion/criterion.h>
#include <string.h>

#include "resources/types/postgresql/served/profile.h"

static struct arena arena;

static void tear_down(void)
{
    arena_release(&arena);
}

TestSuite(postgresql_served, .fini = tear_down);

/* Each letter is a rule. Capitals have the method `reject`. The first rule is in `line`. */
static struct profile with_rules(const char *letters, unsigned line)
{
    struct profile p = {.arena = &arena, .salt = "secret"};

    for (const char *c = letters; *c != '\0'; c++)
        profile_add_rule(&p, arena_printf(&arena, "%u", line++), arena_strndup(&arena, c, 1),
                         *c < 'a' ? "reject" : "md5");
    return p;
}

static bool rules_differ(const char *one, const char *other)
{
    const struct profile a = with_rules(one, 1), b = with_rules(other, 50);

    return served_parts_differ(profile_digest(&a, SERVED_ACCESS),
                               profile_digest(&b, SERVED_ACCESS));
}

static void expect_words(const struct profile *own, const struct profile *primary,
                         enum served_part part, const char *words)
{
    const char *text = profile_describe_difference(own, part, profile_format(primary), "n1");

    cr_expect_not_null(strstr(text, words), "%s", text);
}

Test(postgresql_served, the_order_of_rules_counts_only_between_methods)
{
    cr_expect_not(rules_differ("abXcd", "baXdc"));
    cr_expect(rules_differ("abX", "aXb"));
    cr_expect(rules_differ("ab", "a"));
    cr_expect(rules_differ("", "a"));
}

Test(postgresql_served, a_missing_or_extra_rule_is_named_by_its_line)
{
    const struct profile more = with_rules("abc", 10), fewer = with_rules("ac", 20);

    expect_words(&fewer, &more, SERVED_ACCESS, "line_number = 11` shows on n1");
    expect_words(&more, &fewer, SERVED_ACCESS, "line_number = 11` shows here");
}

Test(postgresql_served, a_setting_is_named_whichever_side_has_it)
{
    struct profile plain = with_rules("a", 1), set = with_rules("b", 1);

    profile_add(&set, TRAIT_SETTING, "TimeZone", "Asia/Tokyo");
    expect_words(&plain, &set, SERVED_SETTINGS, "TimeZone has another value");
    expect_words(&set, &plain, SERVED_SETTINGS, "TimeZone has another value");
    cr_expect_eq(profile_digest(&set, SERVED_TLS), profile_digest(&plain, SERVED_TLS));
}

Test(postgresql_served, a_list_that_was_cut_blames_no_rule_of_the_standby)
{
    struct profile primary = with_rules("", 1), own = with_rules("", 1);

    for (unsigned line = 0; line < 500; line++) {
        const char *text = arena_printf(&arena, "%u", line);

        profile_add_rule(&primary, text, text, "md5");
        if (line != 400)
            profile_add_rule(&own, text, text, "md5");
    }
    cr_expect_leq(strlen(profile_format(&primary)), PROFILE_TEXT_BYTES_MAX);
    expect_words(&own, &primary, SERVED_ACCESS, "Compare pg_hba_file_rules");
}

Test(postgresql_served, a_move_is_refused_only_if_clients_would_lose)
{
    const struct copy_report old = status_parse("role=standby"),
                             good = status_parse("tls=5 settings=6 access=7"),
                             other = status_parse("tls=5 settings=6 access=8"),
                             broken = status_parse("tls=1 settings=6 access=7");

    cr_expect_null(served_find_obstacle(&good, &good));
    cr_expect_null(served_find_obstacle(&good, &old));
    cr_expect_null(served_find_obstacle(&old, &good));
    cr_expect_null(served_find_obstacle(&broken, &good));
    cr_expect_null(served_find_obstacle(&broken, &broken));
    cr_expect_str_eq(served_find_obstacle(&good, &broken), "its TLS");
    cr_expect_str_eq(served_find_obstacle(&good, &other), "whom it admits");
    cr_expect_str_eq(served_find_obstacle(&broken, &other), "whom it admits");
}
