/* What the owner of a resource remembers of controls. */
#include "node/services/executor/control_dedup.h"

#include <criterion/criterion.h>

#include "base/error.h"

struct heard {
    unsigned times;
    uint32_t code;
    size_t len;
};

static struct control_dedup memory;

static void hear(const struct control_answer *answer, void *data)
{
    struct heard *h = data;

    *h = (struct heard){h->times + 1, answer->code, answer->len};
}

/* Returns the record if the call is to run. */
static struct control_record *call(uint64_t client, uint64_t seq, uint64_t now_ms, struct heard *h)
{
    const struct control_caller caller = {client, seq, hear, h};

    *h = (struct heard){0};
    return control_dedup_handle_retry(&memory, &caller, now_ms)
               ? NULL
               : control_dedup_begin(&memory, &caller);
}

static void end(struct control_record *r, size_t len, uint64_t now_ms)
{
    static const uint8_t output[CONTROL_BYTES_MAX];

    cr_assert_not_null(r, "the call was not to run");
    control_dedup_finish(&memory, r, &(struct control_answer){.output = output, .len = len},
                         now_ms);
}

static void release(void)
{
    control_dedup_release(&memory);
}

TestSuite(control_dedup, .fini = release);

Test(control_dedup, gives_the_first_answer_again_for_a_minute)
{
    struct heard h;

    end(call(1, 1, 0, &h), 5, 100);
    cr_assert_null(call(1, 1, 99 + CONTROL_DEDUP_MS, &h));
    cr_expect(h.times == 1 && h.code == 0 && h.len == 5);
    end(call(1, 1, 100 + CONTROL_DEDUP_MS, &h), 0, 100 + CONTROL_DEDUP_MS);
}

Test(control_dedup, lets_some_copies_wait_for_the_call_that_runs)
{
    struct heard h[CONTROL_DEDUP_WAITERS_MAX + 1], next;
    struct control_record *r = call(1, 1, 0, &h[0]);

    for (unsigned i = 1; i <= CONTROL_DEDUP_WAITERS_MAX; i++)
        cr_assert_null(call(1, 1, 0, &h[i]));
    cr_expect_eq(h[CONTROL_DEDUP_WAITERS_MAX].code, RPC_S_SERVER_TOO_BUSY);
    cr_assert_null(call(1, 2, 0, &next));
    cr_expect_eq(next.code, RPC_S_SERVER_TOO_BUSY);
    end(r, 5, 0);
    for (unsigned i = 0; i < CONTROL_DEDUP_WAITERS_MAX; i++)
        cr_expect(h[i].times == 1 && h[i].len == 5);
}

Test(control_dedup, lets_a_refused_call_try_again_but_no_older_one)
{
    const struct control_answer refusal = control_refusal(ERROR_NOT_READY, NULL);
    struct heard h;

    end(call(1, 1, 0, &h), 0, 0);
    control_dedup_finish(&memory, call(1, 2, 0, &h), &refusal, 0);
    cr_assert_null(call(1, 1, 0, &h));
    cr_expect_eq(h.code, ERROR_INVALID_PARAMETER);
    end(call(1, 2, 0, &h), 0, 0);
}

Test(control_dedup, drops_the_oldest_output_but_not_its_call)
{
    struct heard h;

    for (uint64_t i = 0; i <= CONTROL_DEDUP_BYTES_MAX / CONTROL_BYTES_MAX; i++)
        end(call(1 + i, 1, 0, &h), CONTROL_BYTES_MAX, 0);
    cr_assert_null(call(1, 1, 0, &h));
    cr_expect_eq(h.code, ERROR_OPERATION_ABORTED);
    cr_assert_null(call(2, 1, 0, &h));
    cr_expect_eq(h.len, CONTROL_BYTES_MAX);
}

Test(control_dedup, refuses_new_clients_while_it_is_full)
{
    struct heard h;

    for (uint64_t i = 1; i <= CONTROL_DEDUP_CLIENTS_MAX; i++)
        end(call(i, 1, 0, &h), 0, 0);
    cr_assert_null(call(UINT64_MAX, 1, 0, &h));
    cr_expect_eq(h.code, RPC_S_SERVER_TOO_BUSY);
    end(call(1, 2, 0, &h), 0, 0);
    end(call(UINT64_MAX, 1, CONTROL_DEDUP_MS, &h), 0, CONTROL_DEDUP_MS);
}
