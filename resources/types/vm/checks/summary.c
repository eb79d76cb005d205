#include "resources/types/vm/checks/summary.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "base/digest.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/os/foreign_text.h"
#include "resources/schema/given_vm.h"
#include "resources/types/vm/checks/digests.h"
#include "resources/types/vm/checks/dry_run.h"
#include "resources/types/vm/definition.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/guest.h"

enum { UUID_DIGITS = 32, FILE_VERSION = 1, SETTLE_S = GUEST_SUMMARY_INTERVAL_MS / 1000 + 5 };

struct summarizer {
    const struct value *input;
    const char *uri;          /* Of the last guest; in `arena`. */
    virConnectPtr connection; /* To `uri`; NULL: libvirtd does not answer. */
    uint64_t version;
    struct arena arena;
};

struct summary {
    const struct xml *domain; /* NULL: this node has no usable definition. */
    uint64_t version;
    const char *problem;
};

static void ignore_libvirt_error(void *, virErrorPtr) {}

static void connect_to(struct summarizer *s, const char *pattern)
{
    const char *uri = guest_expand_uri(pattern, value_text(s->input, "node"), "", &s->arena);
    unsigned long libvirt = 0, qemu = 0;

    if (s->uri != NULL && strcmp(uri, s->uri) == 0)
        return;
    if (s->connection != NULL)
        virConnectClose(s->connection);
    s->uri = uri;
    s->connection = given_check_local_uri(uri, &s->arena) == NULL ? virConnectOpen(uri) : NULL;
    if (s->connection == NULL)
        return;
    virConnectGetLibVersion(s->connection, &libvirt);
    virConnectGetVersion(s->connection, &qemu);
    s->version = (uint64_t)libvirt << 32 | qemu;
}

static struct summary read_from_libvirt(const struct summarizer *s, const char *given,
                                        struct arena *a)
{
    virDomainPtr domain =
        s->connection != NULL ? virDomainLookupByName(s->connection, given) : NULL;

    if (domain == NULL && s->connection != NULL && strlen(given) >= UUID_DIGITS)
        domain = virDomainLookupByUUIDString(s->connection, given);
    if (domain == NULL)
        return (struct summary){0};
    const struct summary found = {.domain = definition_read(given, domain, a),
                                  .version = s->version};

    virDomainFree(domain);
    return found;
}

/* While the guest is off, its file may be on a file system that is not mounted. */
static struct summary read_from_file(const struct summarizer *s, const char *path, bool must_exist,
                                     struct arena *a)
{
    const char *text = file_read(path, a), *error = NULL;
    struct summary found = {0};
    struct stat file;

    if (text == NULL && must_exist)
        found.problem = arena_printf(a, "cannot read %s: %s", path, strerror(errno));
    if (text == NULL)
        return found;
    found.domain = xml_parse(text, a, &error);
    if (error != NULL)
        found.problem = arena_printf(a, "%s, %s", path, error);
    if (!value_is_true(s->input, "settle") || stat(path, &file) != 0 ||
        llabs(time(NULL) - file.st_ctime) > SETTLE_S)
        found.version = FILE_VERSION;
    return found;
}

/* libvirt accepts a UUID with hyphens and spaces anywhere. */
static void print_uuid(const char *text)
{
    char digits[UUID_DIGITS + 1] = "";
    size_t count = 0;

    for (; *text != '\0' && count < sizeof digits - 1; text++)
        if (isxdigit((unsigned char)*text))
            digits[count++] = (char)ascii_lower(*text);
    if (count == sizeof digits - 1)
        printf("%.8s-%.4s-%.4s-%.4s-%s,", digits, digits + 8, digits + 12, digits + 16,
               digits + 20);
}

/* libvirt accepts a MAC address without leading zeros. */
static void print_mac(const char *text)
{
    unsigned long parts[6];

    for (size_t i = 0; i < 6; i++) {
        char *end;

        parts[i] = strtoul(text, &end, 16);
        if (end == text || parts[i] > UINT8_MAX || *end != (i < 5 ? ':' : '\0'))
            return;
        text = end + 1;
    }
    printf("%02lx:%02lx:%02lx:%02lx:%02lx:%02lx,", parts[0], parts[1], parts[2], parts[3], parts[4],
           parts[5]);
}

static void print_summary(uint64_t id, const char *given, const struct summary *found)
{
    const struct xml *interface = xml_find(found->domain, "devices/interface");
    char problem[GUEST_SUMMARY_PROBLEM_BYTES_MAX + 1];
    uint64_t digests[GUEST_PARTS] = {0};

    if (found->domain != NULL)
        digests_of_definition(found->domain, digests);
    printf("%" PRIu64 " %" PRIx64 " %" PRIx64 " ", id, digest_bytes(given, strlen(given)),
           found->domain != NULL ? found->version : 0);
    for (enum guest_part part = 0; part < GUEST_PARTS; part++)
        printf("%" PRIx64 " ", digests[part]);
    print_uuid(xml_text(xml_find(found->domain, "uuid")));
    for (unsigned i = 0; interface != NULL && i < GUEST_SUMMARY_MACS_MAX;
         i++, interface = xml_next(interface))
        print_mac(xml_get(xml_find(interface, "mac"), "address"));
    snprintf(problem, sizeof problem, "%s", found->problem != NULL ? found->problem : "");
    foreign_text_sanitize(problem, sizeof problem);
    printf(". %s\n", problem);
    fflush(stdout);
}

static void summarize(struct summarizer *s, const struct value *guest)
{
    const char *given = value_text(guest, "domain");
    bool is_owner = value_is_true(guest, "is_owner");
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (given[0] != '/' || is_owner)
        connect_to(s, value_text(guest, "uri"));
    struct summary found = given[0] == '/'
                               ? read_from_file(s, given, value_is_true(guest, "runs_here"), &a)
                               : read_from_libvirt(s, given, &a);

    if (!is_owner) { /* The standby check reports the faults of the other nodes. */
        found.problem = NULL;
    } else if (found.domain != NULL && s->connection != NULL &&
               dry_run_guest(s->connection, found.domain).result == DRY_RUN_REJECTED) {
        found.problem = "libvirt rejects its definition: " STANDBY_DETAILS;
    }
    if (found.domain != NULL || found.problem != NULL)
        print_summary(value_number(guest, "id"), given, &found);
}

int summary_run_command(void)
{
    struct summarizer s = {0};

    s.input = standby_read_check_input(&s.arena);
    virInitialize();
    virSetErrorFunc(NULL, ignore_libvirt_error);
    VALUE_EACH (guest, value_get(s.input, "guests"))
        summarize(&s, guest);
    if (s.connection != NULL)
        virConnectClose(s.connection);
    int status = s.input != NULL ? 0 : 2;

    arena_release(&s.arena);
    return status;
}
