#include "resources/schema/given_vm.h"

#include <string.h>

#include "resources/schema/types.h"

const char *given_check_domain(const char *text, struct arena *a)
{
    if (text[0] == '/')
        return type_path_fault(text, a);
    return strchr(text, '/') != NULL ? "expected a name, a UUID or an absolute path" : NULL;
}

const char *given_check_local_uri(const char *text, struct arena *)
{
    if (strncmp(text, "qemu:///system", 14) == 0 || strncmp(text, "qemu+unix:///system", 19) == 0)
        return NULL;
    return "give qemu:///system or qemu+unix:///system?socket=PATH: a node could not stop a remote "
           "guest in time when its lease expires";
}

const char *given_check_migration_uri(const char *text, struct arena *)
{
    for (const char *at = strchr(text, '{'); at != NULL; at = strchr(at + 1, '{'))
        if (strncmp(at, "{node}", 6) != 0 && strncmp(at, "{host}", 6) != 0)
            return "unknown placeholder: only {node} and {host} are replaced";
    return NULL;
}
