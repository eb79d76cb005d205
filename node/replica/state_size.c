#include "node/replica/state_size.h"

#include <setjmp.h>

#include "groupmgr/groupmgr.h"

enum { NUMBER_BYTES = 4 }; /* Estimated average size of an encoded number. */

struct counting_sink {
    struct sink sink; /* Must be first: the sink is cast to this struct. */
    size_t left;
    jmp_buf exceeded;
};

/* The longjmp() leaks nothing: cluster_write() must also work in a forked child, and therefore
 * allocates nothing and takes no lock (base/os/fork_snapshot.h). */
static void count_bytes(struct sink *s, size_t body_bytes)
{
    struct counting_sink *c = (struct counting_sink *)s;

    if (1 + body_bytes >= c->left)
        longjmp(c->exceeded, 1);
    c->left -= 1 + body_bytes;
}

static void count_nil(struct sink *s)
{
    count_bytes(s, 0);
}

static void count_bool(struct sink *s, bool)
{
    count_bytes(s, 0);
}

static void count_uint(struct sink *s, uint64_t)
{
    count_bytes(s, NUMBER_BYTES);
}

static void count_integer(struct sink *s, int64_t)
{
    count_bytes(s, NUMBER_BYTES);
}

static void count_real(struct sink *s, double d)
{
    count_bytes(s, sizeof d);
}

static void count_str(struct sink *s, const char *, size_t len)
{
    count_bytes(s, len);
}

static void count_bin(struct sink *s, const void *, size_t len)
{
    count_bytes(s, len);
}

static void count_container(struct sink *s, uint32_t)
{
    count_bytes(s, 0);
}

static const struct sink_ops counting_ops = {
    .nil = count_nil,
    .boolean = count_bool,
    .uint = count_uint,
    .integer = count_integer,
    .real = count_real,
    .str = count_str,
    .bin = count_bin,
    .array = count_container,
    .map = count_container,
};

bool cluster_state_size_is_below(const struct cluster *c, size_t bytes)
{
    struct counting_sink counting = {.sink.ops = &counting_ops, .left = bytes};

    if (setjmp(counting.exceeded) != 0)
        return false;
    cluster_write(c, &counting.sink);
    return true;
}
