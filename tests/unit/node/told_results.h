/* Lets a test give a record the results of any node. */
#ifndef HOLDFAST_TESTS_UNIT_NODE_TOLD_RESULTS_H
#define HOLDFAST_TESTS_UNIT_NODE_TOLD_RESULTS_H

#include "net/message.h"
#include "node/checks/check_record.h"

/* Deliver the message of the record `own` to `to`, as that of `node`. */
static inline void tell_results(struct check_record *own, uint32_t node, struct check_record *to)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct message m;

    check_record_publish(own);
    check_record_write(own, message_begin(&m));
    check_record_read(to, node, message_to_value(&m, &a));
}

/* Add `result` to those of its check, and confirm it. `resource` is 0 with SCOPE_NODE. */
static inline void add_result(struct check_record *own, uint64_t resource,
                              struct check_result result)
{
    [[gnu::cleanup(check_results_release)]] struct check_results all = {};

    check_results_add_all(&all, check_record_own(own, result.check, resource));
    check_results_append(&all, &result);
    for (unsigned look = 0; look < 3; look++)
        check_record_put(own, result.check, resource, &all, true);
}

#endif
