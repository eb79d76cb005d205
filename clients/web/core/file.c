#include "clients/web/core/file.h"

#include <errno.h>
#include <string.h>

#include "base/file.h"
#include "base/log/log.h"

bool web_file_store(const char *path, const struct bytes *content)
{
    bool stored = file_replace(path, content->data, content->len, (struct file_options){0});

    if (!stored)
        log_error("web", "%s cannot be written: %s", path, strerror(errno));
    return stored;
}
