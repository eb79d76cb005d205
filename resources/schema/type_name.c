/* Describes the type "Network Name". */
#include "net/address.h"
#include "resources/schema/describe.h"

enum { LABEL_BYTES_MAX = 63, DNS_NAME_BYTES_MAX = 253 };

/* Validate a DNS name. It is put into a script for nsupdate, so this also prevents injection. */
static const char *validate_dns_name(const char *text, struct arena *)
{
    bool is_valid = strlen(text) <= DNS_NAME_BYTES_MAX;

    for (size_t len; is_valid && *text != '\0'; text += len + (text[len] == '.')) {
        len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-");
        is_valid = len > 0 && len <= LABEL_BYTES_MAX && text[0] != '-' && text[len - 1] != '-';
    }
    return is_valid ? NULL
                    : "give a DNS name of letters, digits, hyphens and dots, such as "
                      "app.example.com";
}

const char *given_check_host_name(const char *text, struct arena *a)
{
    constexpr size_t HOST_NAME_BYTES_MAX = 64;

    return strlen(text) > HOST_NAME_BYTES_MAX ? "a host name has at most 64 characters"
                                              : validate_dns_name(text, a);
}

static const char *validate_dns_server(const char *text, struct arena *)
{
    struct address server;

    if (address_parse(text, 1, &server) == 0 && !server.is_unix && strpbrk(text, " \t\r\n") == NULL)
        return NULL;
    return "give one server in each item, such as 10.0.0.53 or [2001:db8::53]:5353";
}

static const char *check_single_secret(const struct type *t, const struct value *set,
                                       struct arena *a)
{
    const char **secrets = type_get_strings(t, set, "Secrets", a);

    if (secrets[0] != NULL && secrets[1] != NULL)
        return "Secrets has several items: give only the DNS key, as key=file:/PATH";
    return NULL;
}

static const struct type_property properties[] = {
    TEXT("DnsName", "", "the name to register", .fault = validate_dns_name, NO_FILE),
    TEXT("Name", "", "stands in for an empty DnsName", .fault = validate_dns_name, NO_FILE),
    TEXT("DnsSuffix", "", "domain to append to the name", .fault = validate_dns_name, NO_FILE),
    TEXTS("DnsServers", "each HOST[:PORT], tried in turn; empty: the zone's primary",
          .fault = validate_dns_server, NO_FILE),
    TEXT("Zone", "", "empty: looked up", .fault = validate_dns_name, NO_FILE),
    NUMBER("HostRecordTTL", 10, INT32_MAX, "how long clients may cache the records",
           .measure = {.unit = UNIT_S}),
    NUMBER("RefreshInterval", 60000, UINT32_MAX, "how often the records are verified", MS,
           .min = 1000),
    SECRETS("the TSIG key, as key=file:/PATH or key=VALUE; empty: unsigned updates"),
    CHECKS,
};

const struct type name_type = {
    .name = "Network Name",
    .alias = "name",
    .description = "a DNS name that follows the group's IP addresses",
    .looks_alive_ms = 60000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .fault = check_single_secret,
    .driver = "name",
    .suspension = type_always_suspends,
};
