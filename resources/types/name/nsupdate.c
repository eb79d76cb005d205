#include "resources/types/name/nsupdate.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "resources/driver/driver.h"
#include "resources/os/secret_values.h"

#define REFUSAL "update failed: "
#define UNSIGNED_REFUSED                                                                         \
    "the DNS server refuses the update, which is unsigned: give a key in Secrets, or run `rndc " \
    "thaw` if the zone is frozen"

enum { EXIT_EXPLAINED = 125 }; /* Exit status of a child that printed Holdfast's own error. */
enum { OUTPUT_BYTES_MAX = 4095 };

/* Messages for nsupdate's errors; the first match wins. A malformed key is listed first, since
 * nsupdate continues without the key. */
static const struct {
    const char *printed, *message;
} known_errors[] = {
    {" key ", "the key in Secrets is malformed: give all that `tsig-keygen` prints"},
    {"BADKEY", "the DNS server does not know the key: correct its name or algorithm in Secrets"},
    {"BADSIG", "the DNS server has another secret for the key: correct the key in Secrets"},
    {"clocks are", "the DNS server rejects the key's timestamp: synchronize the clocks"},
    /* BIND's answer is the same for a frozen zone and for a missing grant. */
    {"REFUSED", "the DNS server refuses the update: run `rndc thaw` if the zone is frozen, or else "
                "allow the key to change the name's A and AAAA records"},
    {"NOTAUTH", "the DNS server is not the zone's primary: correct DnsServers or Zone"},
    {"NOTZONE", "the name is outside the zone: correct DnsName or Zone"},
    {"Communication with", NSUPDATE_NO_ANSWER},
    {"get address", "the DNS server's name cannot be resolved: give its address in DnsServers"},
    {"SOA", "the DNS server does not have the name's zone: correct DnsName or DnsServers"},
};

bool nsupdate_is_installed(struct arena *a)
{
    const char *path = getenv("PATH");

    for (size_t len; path != NULL && *path != '\0'; path += len + (path[len] == ':')) {
        len = strcspn(path, ":");
        if (access(arena_printf(a, "%.*s/nsupdate", (int)len, path), X_OK) == 0)
            return true;
    }
    return false;
}

static _Noreturn void exit_with_error(const char *why)
{
    dprintf(STDERR_FILENO, "%s", why);
    _exit(EXIT_EXPLAINED);
}

/* Create a memfd with these bytes and get its path; only this process and nsupdate can open it. */
static const char *create_memory_file(const char *bytes, size_t len, struct arena *a)
{
    int fd = memfd_create("nsupdate", 0);

    if (fd < 0 || !file_write_all(fd, bytes, len))
        exit_with_error(arena_printf(a, "nsupdate cannot be given its input: %s", strerror(errno)));
    return arena_printf(a, "/proc/self/fd/%d", fd);
}

/* nsupdate dies with the driver. It sends an update of more than 512 bytes by TCP, which the kernel
 * may still retransmit after that: see the invariant in driver.c. */
static _Noreturn void exec_nsupdate(const char *script, const char *const *items)
{
    struct secrets secrets = {0};
    struct arena a = {0};

    if (!secrets_read_credentials(&secrets, items))
        exit_with_error(secrets.why);
    const struct secret *key = secrets.first;
    const char *commands = create_memory_file(script, strlen(script), &a);

    if (key != NULL)
        execlp("nsupdate", "nsupdate", "-u1", "-r2", "-k",
               create_memory_file(key->bytes, key->len, &a), commands, NULL);
    else
        execlp("nsupdate", "nsupdate", "-u1", "-r2", commands, NULL);
    exit_with_error(errno == ENOENT
                        ? NSUPDATE_MISSING
                        : arena_printf(&a, "nsupdate cannot be run: %s", strerror(errno)));
}

bool nsupdate_start(struct nsupdate *n, const char *script, const char *const *secrets,
                    uint32_t limit_ms)
{
    /* Do not wait long for a killed nsupdate: it may hang in the file system that holds the key. */
    const struct spawn_plan plan = {.output = SPAWN_PIPE,
                                    .errors = SPAWN_TO_OUTPUT,
                                    .output_bytes_max = OUTPUT_BYTES_MAX,
                                    .parent_death_signal = SIGKILL,
                                    .limit_ms = limit_ms,
                                    .give_up_ms = 1};

    spawn_reap_all(NULL); /* Reap the earlier runs that were given up. */
    n->is_signed = secrets[0] != NULL;
    if (spawn_fork(&n->child, &plan))
        exec_nsupdate(script, secrets);
    errno = n->child.error;
    if (errno != 0)
        return false;
    driver_watch_fd(n->child.fd);
    return true;
}

void nsupdate_kill(struct nsupdate *n)
{
    if (n->child.pid != 0)
        driver_unwatch_fd(n->child.fd);
    spawn_stop(&n->child);
}

static const char *explain_nsupdate_failure(const struct nsupdate *n, struct arena *a)
{
    const char *output = spawn_output(&n->child), *refusal = strstr(output, REFUSAL);

    if (n->child.timed_out)
        return NSUPDATE_NO_ANSWER;
    if (n->child.status == EXIT_EXPLAINED)
        return arena_printf(a, "%s", output);
    if (!n->is_signed && strstr(output, "REFUSED") != NULL)
        return UNSIGNED_REFUSED;
    for (size_t i = 0; i < COUNT(known_errors); i++)
        if (strstr(output, known_errors[i].printed) != NULL)
            return known_errors[i].message;
    if (refusal == NULL)
        return "nsupdate has failed: run it manually on this node to see why";
    refusal += strlen(REFUSAL);
    return arena_printf(a, "the DNS server answers %.*s: see its log",
                        (int)strspn(refusal, "ABCDEFGHIJKLMNOPQRSTUVWXYZ()"), refusal);
}

bool nsupdate_has_exited(struct nsupdate *n, struct arena *a, const char **ret_error)
{
    if (!spawn_poll(&n->child, 0))
        return false;
    driver_unwatch_fd(n->child.fd);
    *ret_error = n->child.status == 0 ? NULL : explain_nsupdate_failure(n, a);
    spawn_release(&n->child);
    return true;
}

const char *nsupdate_wait(struct nsupdate *n, struct arena *a)
{
    const char *why = NULL;

    spawn_wait(&n->child, SPAWN_FOREVER);
    nsupdate_has_exited(n, a, &why);
    return why;
}
