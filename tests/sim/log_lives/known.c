#include "tests/sim/log_lives/known.h"

#include <assert.h>
#include <string.h>

struct known_log *known_present(struct known *k)
{
    return &k->logs[k->present];
}

uint64_t known_append(struct known *k)
{
    struct known_log *log = known_present(k);

    assert(log->last + 1 < KNOWN_ENTRIES_MAX);
    log->numbers[++log->last] = ++k->number;
    return k->number;
}

static void turn_to(struct known *k, uint64_t base, uint64_t last)
{
    const struct known_log *former = known_present(k);

    k->present = 1 - k->present;
    *known_present(k) = *former;
    known_present(k)->base = base;
    known_present(k)->last = last;
    if (k->acked > last)
        k->acked = last;
}

void known_cut(struct known *k, uint64_t keep)
{
    assert(keep >= k->snapshot);
    turn_to(k, known_present(k)->base, keep);
    k->cuts++;
}

void known_install(struct known *k, uint64_t last)
{
    assert(last < KNOWN_ENTRIES_MAX);
    if (k->acked > k->snapshot)
        k->acked = k->snapshot; /* The rest was never committed. */
    turn_to(k, last, last);
    k->snapshot = last;
    k->installed++;
}

static bool is_this(const struct known_log *log, uint64_t first, const struct raft_entry entries[],
                    size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (first + i <= log->base ||
            memcmp(entries[i].buf.base, &log->numbers[first + i], sizeof log->numbers[0]) != 0)
            return false;
    return true;
}

bool known_take(struct known *k, uint64_t snapshot, uint64_t first,
                const struct raft_entry entries[], size_t count)
{
    uint64_t last = first + count - 1 > snapshot ? first + count - 1 : snapshot;

    for (unsigned i = 0; i < 2; i++) {
        unsigned which = i == 0 ? k->present : 1 - k->present;
        struct known_log *log = &k->logs[which];

        if (last > log->last || last < k->acked || snapshot < log->base ||
            !is_this(log, first, entries, count))
            continue;
        k->present = which;
        log->last = last;
        k->snapshot = snapshot;
        return true;
    }
    return false;
}
