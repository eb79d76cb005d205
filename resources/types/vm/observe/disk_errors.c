#include "resources/types/vm/observe/disk_errors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

/* QEMU counts only ENOSPC as a lack of space. Newer versions of libvirt keep the text of the last
 * error of each disk, which also shows EDQUOT. */
static bool has_exceeded_quota(virDomainPtr domain, const char *disk)
{
    char **messages = NULL, *subject = xasprintf("disk='%s'", disk);
    int count = virDomainGetMessages(domain, &messages, 0);
    bool has = false;

    for (int i = 0; i < count; i++) {
        has |= strstr(messages[i], subject) != NULL && strstr(messages[i], "uota exceeded") != NULL;
        free(messages[i]);
    }
    free(messages);
    free(subject);
    return has;
}

static enum disk_error_kind classify(virDomainPtr domain, const virDomainDiskError *e)
{
    if (e->error == VIR_DOMAIN_DISK_ERROR_NONE)
        return DISK_ERROR_NONE;
    return e->error == VIR_DOMAIN_DISK_ERROR_NO_SPACE || has_exceeded_quota(domain, e->disk)
               ? DISK_ERROR_NO_SPACE
               : DISK_ERROR_OTHER;
}

struct disk_error disk_error_read(virDomainPtr domain)
{
    struct disk_error worst = {DISK_ERROR_NONE, ""};
    int count = virDomainGetDiskErrors(domain, NULL, 0, 0);
    virDomainDiskError *errors = xcalloc(count > 0 ? (size_t)count : 1, sizeof *errors);

    if (count > 0)
        count = virDomainGetDiskErrors(domain, errors, (unsigned)count, 0);
    if (count < 0)
        worst.kind = DISK_ERROR_UNKNOWN;
    for (int i = 0; i < count; i++) {
        enum disk_error_kind kind = classify(domain, &errors[i]);

        if (kind > worst.kind) {
            worst.kind = kind;
            snprintf(worst.disk, sizeof worst.disk, "%s", errors[i].disk);
        }
        free(errors[i].disk);
    }
    free(errors);
    return worst;
}
