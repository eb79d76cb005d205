#include "resources/types/address/udp_replies.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "resources/driver/program.h"

enum { LIMIT_MS = 3000 };

/* Get the values of an option, each after a newline; "" if Unbound is missing or fails. */
static const char *read_unbound_option(const char *option, struct arena *a)
{
    const struct program checkconf = {
        .argv = (const char *[]){"unbound-checkconf", "-o", option, NULL}, .limit_ms = LIMIT_MS};
    int output = memfd_create("unbound", MFD_CLOEXEC);
    int answer = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0); /* The standby check's own output. */
    struct program_result result = {.status = -1};

    if (output >= 0 && answer >= 0 && dup2(output, STDERR_FILENO) >= 0 &&
        dup2(output, STDOUT_FILENO) >= 0) {
        program_run(&checkconf, &result);
        dup2(answer, STDOUT_FILENO);
    }
    if (answer >= 0)
        close(answer);
    if (output >= 0)
        close(output);
    return result.status == 0 ? arena_printf(a, "\n%s", result.tail) : "";
}

/* Return whether `interfaces` has `address`, with or without "@PORT". */
static bool has_interface(const char *interfaces, const char *address, struct arena *a)
{
    return strstr(interfaces, arena_printf(a, "\n%s\n", address)) != NULL ||
           strstr(interfaces, arena_printf(a, "\n%s@", address)) != NULL;
}

bool unbound_replies_from_node_address(uint8_t family, struct arena *a)
{
    const char *interfaces = read_unbound_option("interface", a);
    bool has_wildcard = family == AF_INET ? has_interface(interfaces, "0.0.0.0", a)
                                          : has_interface(interfaces, "::0", a) ||
                                                has_interface(interfaces, "::", a);

    return has_wildcard && strstr(read_unbound_option("interface-automatic", a), "\nno\n") != NULL;
}
