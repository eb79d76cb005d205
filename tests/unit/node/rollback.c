/* Who has forgotten, and who must agree that a node has not. */
#include "node/quorum/membership/rollback.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "node/quorum/membership/rollback_private.h"

/* Start 5 of a directory, which has acknowledged entry 40 in term 3. */
static const struct generation_record known = {7, {5, 55}, {3, 40}};

static void expect(struct generation_claim claim, const char *words)
{
    char *why = detect_data_dir_rollback(&known, &claim);

    if (words == NULL)
        cr_assert_null(why, "%s", why);
    else
        cr_assert(why != NULL && strstr(why, words) != NULL, "%s: %s", words, why);
    free(why);
}

Test(rollback, a_folder_that_is_as_it_was_or_has_gone_on_is_good)
{
    expect((struct generation_claim){7, {5, 55}, {3, 40}}, NULL);
    expect((struct generation_claim){7, {5, 55}, {3, 41}}, NULL);
    expect((struct generation_claim){7, {6, 66}, {3, 40}}, NULL); /* This node missed a start. */
    /* A new leader took entries back. */
    expect((struct generation_claim){7, {5, 55}, {4, 30}}, NULL);
}

Test(rollback, one_that_has_forgotten_is_told_what_happened)
{
    expect((struct generation_claim){8, {5, 55}, {3, 40}}, "emptied disk");
    expect((struct generation_claim){7, {4, 44}, {3, 40}}, "restored from a backup");
    expect((struct generation_claim){7, {0, 0}, {3, 40}}, "restored from a backup");
    expect((struct generation_claim){7, {5, 56}, {3, 40}}, "a copy");
    expect((struct generation_claim){7, {5, 55}, {3, 39}}, "acknowledged entry 40");
    expect((struct generation_claim){7, {5, 55}, {2, 90}}, "acknowledged entry 40");
}

/* With itself as many as elect a leader. */
Test(rollback, a_majority_comes_up_without_the_others)
{
    for (unsigned v = 1; v <= 9; v++)
        cr_assert_eq(count_required_confirmations(&(struct rollback_votes){v, true, false}), v / 2);
    cr_assert_eq(count_required_confirmations(&(struct rollback_votes){3, false, false}), 2);
    cr_assert_eq(count_required_confirmations(&(struct rollback_votes){0, false, false}), 0);
}

/* Voters may have gone since it was copied, so any of the others may be the only one who knows. */
Test(rollback, a_copied_folder_asks_all_others)
{
    for (unsigned v = 1; v <= 9; v++)
        cr_assert_eq(count_required_confirmations(&(struct rollback_votes){v, true, true}), v - 1);
}

/* Whoever looks the next morning is to see why the node is down. */
Test(rollback, a_refusal_counts_as_long_as_the_node_is_down_since)
{
    const uint64_t minute_ms = 60000;
    struct rollback *m = xcalloc(1, sizeof *m);
    char text[] = "restored";

    m->refusals[0] =
        (struct refusal){.id = 3, .text = text, .at_ms = clock_boot_ms() - 5 * minute_ms};
    m->refusals[1] =
        (struct refusal){.id = 4, .text = text, .at_ms = clock_boot_ms() - 60 * minute_ms};
    cr_expect_eq(rollback_get_last_refusal(m, 3, 0), text);
    cr_expect_null(rollback_get_last_refusal(m, 4, 0), "it has come up since");
    cr_expect_null(rollback_get_last_refusal(m, 4, 30 * minute_ms),
                   "it went down for another reason");
    cr_expect_eq(rollback_get_last_refusal(m, 4, 61 * minute_ms), text);
    free(m);
}

/* Each node that joins has another id. */
Test(rollback, a_refusal_is_known_however_many_came_before_it)
{
    struct rollback *m = xcalloc(1, sizeof *m);
    char dir[] = "/tmp/hf-marks-XXXXXX", file[48], *why = NULL;

    cr_assert_not_null(mkdtemp(dir));
    cr_assert_eq(generation_store_open(dir, 1, &m->config.store, &why), 0, "%s", why);
    for (uint32_t id = 2; id < 3 * OTHERS_MAX; id++) {
        generation_store_put(m->config.store, id, 7, &(struct generation){1, 11});
        cr_assert_not_null(explain_replaced_peer_data_dir(m, id, "another directory"));
        for (uint32_t i = 2; i < id; i++)
            cr_assert(i + OTHERS_MAX <= id || rollback_get_last_refusal(m, i, 0) != NULL, "%u: %u",
                      id, i);
        for (unsigned i = 0; i < OTHERS_MAX; i++) /* Time passes. */
            m->refusals[i].at_ms -= m->refusals[i].id != 0;
    }
    generation_store_close(m->config.store);
    rollback_free(m);
    snprintf(file, sizeof file, "%s/marks", dir);
    unlink(file);
    rmdir(dir);
}
