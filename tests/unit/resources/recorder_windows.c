/* How long the changes of a service's files keep the kernel's queues on. */
#include <criterion/criterion.h>

#include "base/memory.h"
#include "resources/inspect/recorder/private.h"

static struct recording recording;

static bool is_watching_after_a_change(void)
{
    bool is_open;

    windows_on_change("/etc/shop", "/etc/shop/peers", CHANGE_WRITTEN, &recording);
    windows_advance(&recording, &is_open);
    return is_open;
}

Test(recorder_windows, a_file_that_keeps_changing_does_not_renew_the_budget)
{
    struct service *s = xcalloc(1, sizeof *s);

    HASH_ADD(by_id, recording.by_id, id, sizeof s->id, s);
    notes_add(&s->notes, "/etc/shop/peers", RECORD_READ, &account_of_root, SEEN_LOADING);
    cr_expect(is_watching_after_a_change());
    recording.armed_events += 600000;
    cr_expect(is_watching_after_a_change());
    recording.armed_events += 600000;
    cr_expect_not(is_watching_after_a_change());
    recording.budget_ends_ms = 0;
    cr_expect(is_watching_after_a_change());
    windows_release(&recording);
}
