/* The REST endpoints that return the result of one read-only API call. */
#include <inttypes.h>

#include "base/error.h"
#include "base/format/iso_time.h"
#include "base/format/scan.h"
#include "base/format/units.h"
#include "clients/common/request.h"
#include "clients/web/rest/request.h"

enum { PAGE_ITEMS = 1000 };

bool rest_add_index_header(struct rest *r)
{
    const struct value *cluster = rest_call(r, "cluster.get", STALE_READ);

    if (cluster == NULL)
        return false;
    http_add_header(r->x, "Holdfast-Index",
                    arena_printf(r->arena, "%" PRIu64, value_number(cluster, "index")));
    if (value_is_true(&r->options, "stale") && !value_is_true(value_get(cluster, "copy"), "quorum"))
        http_add_header(r->x, "Holdfast-Stale", "true");
    return true;
}

void rest_add_etag(struct rest *r, uint64_t index)
{
    if (index != 0)
        http_add_header(r->x, "ETag", arena_printf(r->arena, "\"%" PRIu64 "\"", index));
}

/* A start or stop must change the ETag too, or a stale PUT could undo it: add `wanted_index`. */
void rest_add_object_etag(struct rest *r, const struct value *object)
{
    uint64_t changed = value_number(object, "changed_index");
    uint64_t wanted = value_number(object, "wanted_index");

    if (wanted <= changed)
        rest_add_etag(r, changed);
    else
        http_add_header(r->x, "ETag",
                        arena_printf(r->arena, "\"%" PRIu64 "-%" PRIu64 "\"", changed, wanted));
}

static void reply_with_call_result(struct rest *r, const char *method)
{
    const struct value *answer = rest_add_index_header(r) ? rest_call(r, method, &r->params) : NULL;

    if (answer == NULL)
        return;
    if ((r->endpoint->traits & ENDPOINT_TAGGED) != 0)
        rest_add_object_etag(r, answer);
    http_answer_json(r->x, 200, answer);
}

void rest_serve_read(struct rest *r)
{
    reply_with_call_result(r, r->method->name);
}

/* A complete list may exceed the memory limit of holdfast-web, so a page always has a limit. */
void rest_read_page(struct rest *r)
{
    if (!param_is_given(&r->params, "limit"))
        tree_put(r->arena, &r->params, "limit", tree_number(PAGE_ITEMS));
    rest_serve_read(r);
}

/* In a query, the "+" of a time zone offset arrives as a space unless the client encoded it. */
static bool read_iso_time(struct arena *a, const char *at, uint64_t *ret_ms)
{
    char *text = arena_printf(a, "%s", at), *space = strchr(text + strcspn(text, ":"), ' ');

    if (space != NULL)
        *space = '+';
    return iso_time_parse_full(text, ret_ms);
}

/* Convert the option `at` to the parameter `time_ms`. Relative times use the cluster's clock. */
static bool read_at_option(struct rest *r, const char *at)
{
    const char *end = at;
    uint64_t time_ms = 0;
    int64_t before_ms;

    if (param_is_given(&r->params, "time_ms"))
        return REST_REFUSE(r, "give `at` or `time_ms`, not both");
    if (at[0] == '-' &&
        measure_parse_value(&(struct measure){.unit = UNIT_MS}, at + 1, &before_ms) &&
        before_ms >= 0) {
        const struct value *time = rest_call(r, "cluster.time", NULL);

        if (time == NULL)
            return false;
        if (value_number(time, "now_ms") > (uint64_t)before_ms)
            time_ms = value_number(time, "now_ms") - (uint64_t)before_ms;
    } else if (!read_iso_time(r->arena, at, &time_ms) &&
               (!scan_u64(&end, &time_ms) || *end != '\0' || time_ms > INT64_MAX)) {
        return REST_REFUSE(r, "`at` must be milliseconds since 1970, a time with its zone such "
                              "as 2026-01-31T15:04:05+01:00, or a time ago such as -5min");
    }
    tree_put(r->arena, &r->params, "time_ms", tree_number((int64_t)time_ms));
    return true;
}

void rest_read_history(struct rest *r)
{
    if (!param_is_given(&r->options, "at") || read_at_option(r, value_text(&r->options, "at")))
        reply_with_call_result(r, "history.get");
}

void rest_read_overview(struct rest *r)
{
    if (!param_is_given(&r->options, "at")) {
        rest_serve_read(r);
        return;
    }
    tree_put(r->arena, &r->params, "detail", tree_text("overview"));
    rest_read_history(r);
}
