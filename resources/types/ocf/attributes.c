#include "resources/types/ocf/attributes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/digest.h"
#include "resources/guardian/orphans.h"
#include "resources/types/ocf/files.h"

static const char *dir_of(bool lasting, struct arena *a)
{
    const char *own = getenv(ORPHANS_MARK), *dir;

    if (own == NULL) {
        errno = EINVAL;
        return NULL;
    }
    if (!lasting) /* A machine may run several nodes. */
        return files_dir(
            arena_printf(a, "ocf-attributes-%016" PRIx64, digest_bytes(own, strlen(own))), a);
    dir = arena_printf(a, "%s/ocf-attributes", own);
    return mkdir(dir, 0700) == 0 || errno == EEXIST ? dir : NULL;
}

/* Make a file's name of `name`: other characters, and a dot at the beginning, become %XX. */
static const char *file_name(const char *name, struct arena *a)
{
    const char *encoded = "";

    for (const char *c = name; *c != '\0'; c++) {
        if (strchr(PLAIN_CHARACTERS, *c) != NULL && (c != name || *c != '.'))
            encoded = arena_printf(a, "%s%c", encoded, *c);
        else
            encoded = arena_printf(a, "%s%%%02X", encoded, (unsigned char)*c);
    }
    return encoded;
}

const char *attribute_path(const char *name, bool lasting, struct arena *a)
{
    const char *dir = dir_of(lasting, a);

    return dir != NULL ? arena_printf(a, "%s/%s", dir, file_name(name, a)) : NULL;
}
