#include "clients/web/metrics/exposition.h"

#include <stdio.h>

#define FAMILY_ROW(id, type, name, help) {name, #type, help},
static const struct {
    const char *name, *type, *help;
} families[METRIC_COUNT] = {FAMILIES(FAMILY_ROW)};

static const double MILLION = 1e6;

/* The format of sample values: enough digits for any count, few enough to print 0.1 as 0.1. */
#define NUMBER "%.15g"

static void put_label(struct bytes *out, bool first, const char *name, const char *value)
{
    bytes_append_text(out, first ? "{" : ",");
    bytes_append_text(out, name);
    bytes_append_text(out, "=\"");
    for (;;) {
        size_t plain = strcspn(value, "\\\"\n");

        bytes_append(out, value, plain);
        if (value[plain] == '\0')
            break;
        bytes_append_text(out, value[plain] == '\n'  ? "\\n"
                               : value[plain] == '"' ? "\\\""
                                                     : "\\\\");
        value += plain + 1;
    }
    bytes_append_text(out, "\"");
}

/* `le` is the bound of a histogram's bucket, or NULL. */
static void put_sample(struct exposition *e, enum metric m, const char *suffix,
                       const char *const *labels, const char *le, double number)
{
    struct bytes *out = &e->samples[m];
    size_t at = 0;

    bytes_append_text(out, families[m].name);
    bytes_append_text(out, suffix);
    for (; labels != NULL && labels[at] != NULL; at += 2)
        put_label(out, at == 0, labels[at], labels[at + 1]);
    if (le != NULL)
        put_label(out, at == 0, "le", le);
    bytes_printf(out, "%s " NUMBER "\n", at > 0 || le != NULL ? "}" : "", number);
}

void exposition_add(struct exposition *e, enum metric m, const char *const *labels, double number)
{
    put_sample(e, m, "", labels, NULL, number);
}

void exposition_add_histogram(struct exposition *e, enum metric m, const char *const *labels,
                              const struct value *histogram)
{
    const struct value *bounds = value_get_array(histogram, "bounds");
    const struct value *counts = value_get_array(histogram, "counts");
    uint64_t count = 0;

    if (bounds == NULL || counts == NULL || counts->len != bounds->len + 1)
        return;
    for (uint32_t i = 0; i < counts->len; i++) {
        char le[32] = "+Inf";

        if (i < bounds->len)
            snprintf(le, sizeof le, NUMBER, (double)bounds->items[i].uint / MILLION);
        count += counts->items[i].uint;
        put_sample(e, m, "_bucket", labels, le, (double)count);
    }
    put_sample(e, m, "_sum", labels, NULL, (double)value_number(histogram, "sum") / MILLION);
    put_sample(e, m, "_count", labels, NULL, (double)count);
}

void exposition_finish(struct exposition *e, struct bytes *out)
{
    for (enum metric m = 0; m < METRIC_COUNT; m++) {
        bytes_printf(out, "# HELP %s %s\n# TYPE %s %s\n", families[m].name, families[m].help,
                     families[m].name, families[m].type);
        bytes_append(out, e->samples[m].data, e->samples[m].len);
        bytes_release(&e->samples[m]);
    }
}

void exposition_release(struct exposition *e)
{
    for (enum metric m = 0; m < METRIC_COUNT; m++)
        bytes_release(&e->samples[m]);
}
