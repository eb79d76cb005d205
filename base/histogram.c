#include "base/histogram.h"

static unsigned count_bucket_bounds(const struct histogram_scale *scale)
{
    unsigned count = 0;

    while (count < HISTOGRAM_BOUNDS_MAX && scale->bounds[count] != 0)
        count++;
    return count;
}

void histogram_add(struct histogram *h, uint64_t millionths)
{
    unsigned count = count_bucket_bounds(h->scale), at = 0;

    while (at < count && millionths > h->scale->bounds[at])
        at++;
    h->counts[at]++;
    h->sum += millionths;
}

void histogram_write(const struct histogram *h, struct sink *s)
{
    unsigned count = count_bucket_bounds(h->scale);

    sink_map(s, 3);
    sink_kv_array(s, "bounds", count);
    for (unsigned i = 0; i < count; i++)
        sink_uint(s, h->scale->bounds[i]);
    sink_kv_array(s, "counts", count + 1);
    for (unsigned i = 0; i <= count; i++)
        sink_uint(s, h->counts[i]);
    sink_kv_uint(s, "sum", h->sum);
}
