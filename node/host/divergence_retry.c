#include "node/host/divergence_retry.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/format/scan.h"
#include "base/log/log.h"
#include "node/host/small_file.h"

void divergence_retry_open(struct divergence_retry *d, const char *dir)
{
    char *text = small_file_read(dir, "doubted");
    const char *at = text;

    *d = (struct divergence_retry){.dir = dir};
    /* For a damaged file, assume log position 1: the next match with the majority clears it. */
    if (text != NULL && (!scan_u64(&at, &d->position) || d->position == 0))
        d->position = 1;
    free(text);
}

bool divergence_retry_record(struct divergence_retry *d, uint64_t position)
{
    char text[32];

    if (d->position != 0)
        return false;
    d->position = position;
    snprintf(text, sizeof text, "%" PRIu64 "\n", position);
    return small_file_write(d->dir, "doubted", text) == 0;
}

void divergence_retry_clear(struct divergence_retry *d, uint64_t position)
{
    if (d->position == 0 || position < d->position)
        return;
    if (small_file_remove(d->dir, "doubted") != 0)
        return; /* Retry the removal when a majority next confirms this replica. */
    d->position = 0;
    log_info("replica", "after a reload, this node's cluster state matches the majority: the data "
                        "on disk was intact");
}
