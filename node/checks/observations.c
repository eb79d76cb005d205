#include "node/checks/observations.h"

#include <string.h>

#include "base/digest.h"
#include "base/format/scan.h"
#include "resources/driver/standby_service.h"

struct observation {
    uint64_t key, value;
    const char *text;
    size_t text_len;
};

static bool scan_observation(const char **at, struct observation *o)
{
    if (!scan_text(at, STANDBY_SEEN) || !scan_hex(at, &o->key) || !scan_text(at, " ") ||
        !scan_u64(at, &o->value) || !scan_text(at, " "))
        return false;
    o->text = *at;
    o->text_len = strcspn(*at, "\n");
    *at += o->text_len;
    return scan_text(at, "\n");
}

bool observations_suggest_fault(const char *seen)
{
    for (struct observation o; scan_observation(&seen, &o);)
        if (o.text_len > 0)
            return true;
    return false;
}

uint64_t observations_find_value(const char *seen, const char *subject)
{
    for (struct observation o; scan_observation(&seen, &o);)
        if (o.key == digest_bytes(subject, strlen(subject)))
            return o.value;
    return 0;
}

static bool has_other_value(const char *seen, const struct observation *than)
{
    for (struct observation o; scan_observation(&seen, &o);)
        if (o.key == than->key)
            return o.value != than->value;
    return false;
}

const char *observations_find_fault(const char *own, const char *owners, struct arena *a)
{
    for (struct observation o; scan_observation(&own, &o);)
        if (o.text_len > 0 && has_other_value(owners, &o))
            return arena_strndup(a, o.text, o.text_len);
    return NULL;
}
