#include "base/counters.h"

void counters_add(struct counters *t, uint32_t key)
{
    unsigned at = 0;

    while (at < t->used && t->keys[at] != key)
        at++;
    if (at == COUNTERS_KEYS_MAX) {
        t->others++;
        return;
    }
    t->used += at == t->used;
    t->keys[at] = key;
    t->counts[at]++;
}

void counters_write(const struct counters *t, void (*write_key)(uint32_t key, struct sink *s),
                    struct sink *s)
{
    sink_map_begin(s);
    for (unsigned i = 0; i < t->used; i++) {
        write_key(t->keys[i], s);
        sink_uint(s, t->counts[i]);
    }
    if (t->others != 0)
        sink_kv_uint(s, "other", t->others);
    sink_end(s);
}
