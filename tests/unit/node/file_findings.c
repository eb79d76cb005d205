/* When a finding about a service's files counts, and what a node takes from another's findings. */
#include "node/checks/files/file_findings.h"

#include <criterion/criterion.h>

#include "net/message.h"

static struct file_findings list_of(const char *path, const char *text)
{
    struct file_findings l = {0};

    file_findings_add(&l, &(struct file_finding){.path = (char *)path, .text = (char *)text});
    return l;
}

Test(file_findings, only_a_second_look_at_the_same_path_confirms)
{
    struct file_findings first = list_of("/a", "3 left"), second = list_of("/a", "3 left"),
                         other = list_of("/b", "3 left");

    cr_expect(file_findings_confirm(&other, &first, true));
    cr_expect(file_findings_confirm(&second, &first, false));
    cr_expect_not(file_findings_confirm(&second, &first, true));
    cr_expect_not(file_findings_confirm(&first, &second, false), "it stays confirmed");
    file_findings_release(&first);
    file_findings_release(&second);
    file_findings_release(&other);
}

/* Make a look that finds `text`, and get the text that counts after it; "" if none does. */
static const char *look(struct file_findings *last, const char *text, bool is_second_look)
{
    struct file_findings fresh = list_of("/a", text);

    file_findings_confirm(&fresh, last, is_second_look);
    file_findings_release(last);
    *last = fresh;
    return last->items[0].is_confirmed ? last->items[0].text : "";
}

Test(file_findings, a_new_text_needs_a_second_look)
{
    struct file_findings l = list_of("/a", "4 files");

    cr_expect_str_eq(look(&l, "5 files", true), "");
    cr_expect_str_eq(look(&l, "3 files", true), "3 files");
    cr_expect_str_eq(look(&l, "2 files", true), "3 files");
    cr_expect_str_eq(look(&l, "4 files", true), "4 files", "a text that keeps changing counts");
    cr_expect_str_eq(look(&l, "5 files", false), "4 files");
    cr_expect_str_eq(look(&l, "4 files", true), "4 files");
    cr_expect_str_eq(look(&l, "6 files", true), "4 files");
    cr_expect_str_eq(look(&l, "6 files", false), "4 files");
    cr_expect_str_eq(look(&l, "6 files", true), "6 files");
    file_findings_release(&l);
}

Test(file_findings, a_peer_sends_no_control_characters_and_a_limited_number)
{
    struct file_findings sent = list_of("/a\nb", "the file /a\x1b[31mb"), read = {0};
    struct arena a = {0};
    struct message m;

    for (unsigned i = 0; i < FILE_FINDINGS_PER_NODE_MAX; i++)
        file_findings_add(&sent, &(struct file_finding){.path = (char *)"/c", .text = (char *)""});
    file_findings_write(&sent, 0, message_begin_map(&m));
    file_findings_read(&read, 2, message_to_value(&m, &a));
    cr_assert_eq(read.count, FILE_FINDINGS_PER_NODE_MAX);
    cr_expect_str_eq(read.items[0].path, "");
    cr_expect_null(strchr(read.items[0].text, '\x1b'));
    cr_expect_str_eq(read.items[1].path, "/c");
    file_findings_release(&sent);
    file_findings_release(&read);
    arena_release(&a);
}
