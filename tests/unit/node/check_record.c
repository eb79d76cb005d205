/* When a fault counts, and what a node takes from the results of another. */
#include "node/checks/check_record.h"

#include <criterion/criterion.h>

#include "base/clock.h"
#include "net/message.h"

enum { SELF = 1, OTHER, RESOURCE };

static struct check_record *rec;

static void setup(void)
{
    rec = check_record_new(SELF);
}

static void teardown(void)
{
    check_record_free(rec);
}

TestSuite(check_record, .init = setup, .fini = teardown);

static bool put(enum check_id check, struct check_result one, bool is_second_look)
{
    return check_record_put(rec, check, RESOURCE, &(struct check_results){&one, 1, 1},
                            is_second_look);
}

/* Make a look that finds a defect, and get the text that counts after it; "" if none does. */
static const char *look(const char *path, const char *text, bool is_second_look)
{
    put(CHECK_FILES, (struct check_result){.kind = RESULT_UNFIT, .path = path, .text = text},
        is_second_look);
    const struct check_results *own = check_record_own(rec, CHECK_FILES, RESOURCE);

    return own->count > 0 ? own->items[0].text : "";
}

Test(check_record, only_a_second_look_at_the_same_path_confirms)
{
    cr_expect_str_eq(look("/b", "missing", false), "");
    cr_expect_str_eq(look("/a", "missing", true), "");
    cr_expect_str_eq(look("/a", "missing", false), "");
    cr_expect_eq(check_record_verdict(rec, RESOURCE), VERDICT_FIT);
    cr_expect_str_eq(look("/a", "missing", true), "missing");
    cr_expect_str_eq(look("/a", "missing", false), "missing", "it stays confirmed");
    cr_expect_eq(check_record_verdict(rec, RESOURCE), VERDICT_DEFECT);
    cr_expect_not(put(CHECK_FILES, (struct check_result){.kind = RESULT_PASSED}, false));
    cr_expect_eq(check_record_verdict(rec, RESOURCE), VERDICT_FIT, "a repair counts at once");
}

Test(check_record, a_new_text_needs_a_second_look)
{
    look("/a", "4 files", false);
    cr_expect_str_eq(look("/a", "5 files", true), "");
    cr_expect_str_eq(look("/a", "3 files", true), "3 files");
    cr_expect_str_eq(look("/a", "2 files", true), "3 files");
    cr_expect_str_eq(look("/a", "4 files", true), "4 files", "a text that keeps changing counts");
    cr_expect_str_eq(look("/a", "5 files", false), "4 files");
    cr_expect_str_eq(look("/a", "4 files", true), "4 files");
    cr_expect_str_eq(look("/a", "6 files", true), "4 files");
    cr_expect_str_eq(look("/a", "6 files", false), "4 files");
    cr_expect_str_eq(look("/a", "6 files", true), "6 files");
}

Test(check_record, a_missing_mount_is_a_verdict_of_its_own)
{
    const struct check_result mount = {.kind = RESULT_NO_MOUNT, .path = "/srv"};

    put(CHECK_PREREQUISITES, (struct check_result){.kind = RESULT_CANNOT_START}, false);
    cr_expect(put(CHECK_WRITES, mount, false), "it is confirmed as the row that makes it says");
    cr_expect_eq(check_record_verdict(rec, RESOURCE), VERDICT_DEFECT);
    put(CHECK_WRITES, mount, true);
    cr_expect_eq(check_record_verdict(rec, RESOURCE), VERDICT_NO_STORAGE);
}

/* Let the record take its own message for that of another node. */
static void send_as_other_node(void)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct message m;

    check_record_publish(rec);
    check_record_write(rec, message_begin(&m));
    check_record_read(rec, OTHER, message_to_value(&m, &a));
}

Test(check_record, a_peer_sends_no_control_characters_and_a_limited_number)
{
    put(CHECK_PREREQUISITES,
        (struct check_result){.kind = RESULT_CANNOT_START, .path = "/a\nb", .text = "a\x1b[31mb"},
        false);
    for (unsigned i = 1; i <= DEFECTS_OF_KIND_MAX; i++)
        check_record_note(rec, CHECK_PREREQUISITES, RESOURCE + i, RESULT_CANNOT_START, "");
    send_as_other_node();
    const struct check_results *all = check_record_defects(rec);

    cr_assert_eq(all->count, 2 * DEFECTS_OF_KIND_MAX);
    cr_expect_eq(all->items[all->count - 1].omitted, 1);
    cr_expect_str_eq(check_results_find(all, OTHER, RESOURCE)->path, "");
    cr_expect_null(strchr(check_results_find_text(all, OTHER, RESOURCE), '\x1b'));
    check_record_read(rec, OTHER, nullptr);
    cr_expect_eq(all->count, DEFECTS_OF_KIND_MAX);
}

Test(check_record, only_a_change_is_news_but_every_message_has_the_age)
{
    struct check_result passed = {.kind = RESULT_PASSED, .checked_ms = clock_boot_ms() - 5000};

    check_record_note(rec, CHECK_MACHINE, 0, RESULT_PASSED, "");
    cr_expect(check_record_publish(rec));
    check_record_put(rec, CHECK_MACHINE, 0, &(struct check_results){&passed, 1, 1}, false);
    cr_expect_not(check_record_publish(rec));
    send_as_other_node();
    cr_expect_geq(check_record_time_ms(rec, OTHER, CHECK_MACHINE), passed.checked_ms);
    cr_expect_lt(check_record_time_ms(rec, OTHER, CHECK_MACHINE), clock_boot_ms() - 4000);
    cr_expect_eq(check_record_time_ms(rec, OTHER, CHECK_FENCING), 0);
}

/* A node of 0.5.0 needs the list `lacks`, and sends only these two fields of a finding. */
Test(check_record, unmanaged_services_are_reported_across_releases)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct message m;
    struct sink *s = message_begin_map(&m);

    sink_kv_array(s, "unmanaged", 1);
    sink_map(s, 2);
    sink_kv_uint(s, "resource", RESOURCE);
    sink_kv_str(s, "text", "7 2");
    check_record_read(rec, OTHER, message_to_value(&m, &a));
    const struct check_results *all = check_record_list(rec, CHECK_UNMANAGED);

    cr_assert_str_eq(check_results_find_text(all, OTHER, RESOURCE), "7 2");
    check_record_put(rec, CHECK_UNMANAGED, 0, all, false);
    check_record_write(rec, message_begin(&m));
    const struct value *sent = message_to_value(&m, &a);

    cr_expect_not_null(value_get_array(sent, "lacks"));
    cr_expect_str_eq(value_text(value_get_array(sent, "unmanaged")->items, "text"), "7 2");
}
