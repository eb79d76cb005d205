#include "resources/os/privileges.h"

#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

bool privileges_include(unsigned capability)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {0};

    if (syscall(SYS_capget, &header, data) != 0)
        return false;
    return (data[capability / 32].effective & 1u << capability % 32) != 0;
}

const char *privileges_describe_missing_by_name(unsigned capability, const char *name,
                                                const char *task, struct arena *a)
{
    if (privileges_include(capability))
        return NULL;
    bool root_would_have_it = geteuid() != 0 && prctl(PR_CAPBSET_READ, capability, 0, 0, 0) == 1;
    return arena_printf(a, "holdfastd may not %s, because it lacks %s: %s", task, name,
                        root_would_have_it ? "run it as root"
                                           : "give that capability to its container or unit");
}
