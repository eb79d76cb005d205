/* Calls resources/os/reservations/ from a shell: disk VERB DEVICE [KEY]. A DEVICE that is no path
 * is a WWID. Prints the result, and then the message or the disk's state. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "resources/os/reservations/reservation.h"

static enum disk_result act(struct disk *d, const char *verb, uint64_t key)
{
    static const struct {
        const char *verb;
        enum disk_result (*call)(struct disk *d, uint64_t key);
    } calls[] = {{"check", disk_check_reservation},
                 {"verify", disk_verify_registration},
                 {"release", disk_release},
                 {"register", disk_register},
                 {"unregister", disk_unregister}};

    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++)
        if (strcmp(verb, calls[i].verb) == 0)
            return calls[i].call(d, key);
    if (strcmp(verb, "probe") == 0)
        return disk_probe_write(d, true);
    if (strcmp(verb, "write") == 0)
        return disk_try_write(d);
    d->is_exclusive = strcmp(verb, "take-exclusive") == 0;
    if (strcmp(verb, "take") == 0 || d->is_exclusive) {
        enum disk_result result = disk_check_setup(d);

        return result == DISK_OK ? disk_take(d, key, NULL) : result;
    }
    return strcmp(verb, "show") == 0 ? DISK_OK : DISK_INVALID;
}

int main(int argc, char **argv)
{
    static const char *const names[] = {"ok",       "unsupported", "unavailable", "invalid",
                                        "conflict", "superseded",  "foreign"};
    uint64_t begin_ms = clock_boot_ms();
    struct disk d;
    struct disk_holder holder;
    struct disk_keys keys;

    if (argc < 3)
        return 2;
    enum disk_result result =
        argv[2][0] == '/' ? disk_open(&d, argv[2]) : disk_open_by_wwid(&d, argv[2], 0);
    if (result == DISK_OK)
        result = act(&d, argv[1], argc > 3 ? strtoull(argv[3], NULL, 0) : 0);
    printf("%s in %" PRIu64 " ms: ", names[result], clock_boot_ms() - begin_ms);
    if (result == DISK_OK && disk_read_reservation(&d, &holder) == DISK_OK &&
        disk_read_keys(&d, &keys) == DISK_OK)
        printf("%s holder=%" PRIu64 " type=%u keys=%u persists=%d aborts=%d id=%s\n", d.path,
               holder.key, holder.type, keys.count, d.persists, !d.cannot_abort, d.id);
    else
        puts(d.error);
    disk_close(&d);
    return result != DISK_OK;
}
