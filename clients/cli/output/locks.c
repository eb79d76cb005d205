#include "clients/cli/output/locks.h"

#include <string.h>

#include "base/clock.h"
#include "clients/cli/output/output.h"

const char *format_resource_lock(struct arena *a, const struct value *lock)
{
    uint64_t until_ms = value_number(lock, "until_ms"), now_ms = clock_wall_ms();
    const char *text = text_field(a, lock, "text");

    if (value_number(lock, "since_ms") == 0)
        return text;
    if (until_ms == 0)
        return arena_printf(a, "%s (%staken %s)", text,
                            value_number(lock, "id") != 0
                                ? arena_printf(a, "lock %s, ", text_field(a, lock, "id"))
                                : "",
                            text_since(a, lock));
    return arena_printf(
        a, "%s (lock %s, taken %s, keeps it %s, expires in %s unless renewed)", text,
        text_field(a, lock, "id"), text_since(a, lock),
        field_equals(lock, "keep", "stopped") || value_is_true(lock, "keeps_offline") ? "stopped"
                                                                                      : "running",
        text_duration(a, until_ms > now_ms ? until_ms - now_ms : 0));
}

bool resource_has_offline_lock(const struct value *resource)
{
    VALUE_EACH (lock, value_get(resource, "locks"))
        if (value_is_true(lock, "keeps_offline"))
            return true;
    return false;
}

void print_awaited_lock(const struct cli *cli, const char *lock, char said[LOCK_TEXT_BYTES])
{
    if (lock != NULL && strncmp(lock, said, LOCK_TEXT_BYTES - 1) != 0 && !cli_has(cli, OPTION_JSON))
        fprintf(cli->io->err, "waiting: %s\n", lock);
    snprintf(said, LOCK_TEXT_BYTES, "%s", lock != NULL ? lock : "");
}
