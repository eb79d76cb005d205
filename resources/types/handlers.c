/* The resource handlers that are built into the monitor process. */
#include "base/array.h"
#include "resources/driver/handler/handler.h"

#include <string.h>

#include "resources/driver/handler/driven.h"
#include "resources/types/dummy/handler.h"
#include "resources/types/process/handler.h"

static const struct handler_ops *const handlers[] = {&dummy_handler, &process_handler};

const struct handler_ops *handler_find(const struct type *type)
{
    if (type->driver != NULL)
        return &driven_handler;
    for (size_t i = 0; i < COUNT(handlers); i++) {
        if (strcmp(handlers[i]->type, type->name) == 0)
            return handlers[i];
    }
    return NULL;
}
