#include "resources/types/postgresql/takeover/overridden_rules.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/text.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/takeover/findings.h"

#define SPACES " \t\r"

enum { NETWORKS_MAX = 64, ADDRESS_BYTES = 16 };

struct network {
    int family;
    uint8_t address[ADDRESS_BYTES], mask[ADDRESS_BYTES];
};

struct hba_rule {
    const char *type, *databases, *users, *method;
    const char *clients; /* The fields before the method. */
    const char *options;
    const char *address;      /* With its mask; "" in a local rule. */
    struct network *networks; /* NULL: any address. */
    size_t network_count;
};

/* ------------------------------------------------------------------- parsing */

static const char *take_field(char **rest)
{
    const char *field = strtok_r(NULL, SPACES, rest);

    return field != NULL ? field : "";
}

static void copy_address(uint8_t ret[ADDRESS_BYTES], const struct sockaddr *from, int family)
{
    if (family == AF_INET)
        memcpy(ret, &((const struct sockaddr_in *)from)->sin_addr, sizeof(struct in_addr));
    else
        memcpy(ret, &((const struct sockaddr_in6 *)from)->sin6_addr, ADDRESS_BYTES);
}

static void list_own_networks(struct hba_rule *r, bool only_hosts)
{
    struct ifaddrs *all = NULL;

    if (getifaddrs(&all) != 0) {
        r->networks = NULL;
        return;
    }
    for (const struct ifaddrs *a = all; a != NULL && r->network_count < NETWORKS_MAX;
         a = a->ifa_next) {
        int family = a->ifa_addr != NULL && a->ifa_netmask != NULL ? a->ifa_addr->sa_family : 0;

        if (family != AF_INET && family != AF_INET6)
            continue;
        struct network *n = &r->networks[r->network_count++];

        *n = (struct network){.family = family};
        copy_address(n->address, a->ifa_addr, family);
        copy_address(n->mask, a->ifa_netmask, family);
        if (only_hosts)
            memset(n->mask, UINT8_MAX, sizeof n->mask);
    }
    freeifaddrs(all);
}

/* An address without a prefix length has its mask in a field of its own. */
static void take_address(struct instance *in, char **rest, struct hba_rule *r)
{
    const char *field = take_field(rest), *slash = strchr(field, '/');
    struct network n = {.family = strchr(field, ':') != NULL ? AF_INET6 : AF_INET};

    r->clients = instance_text(in, "%s %s", r->clients, field);
    r->address = field;
    r->networks = arena_alloc(&in->arena, NETWORKS_MAX * sizeof *r->networks);
    if (name_is_in_list(field, "samenet samehost")) {
        list_own_networks(r, strcmp(field, "samehost") == 0);
        return;
    }
    if (inet_pton(n.family, arena_strndup(&in->arena, field, strcspn(field, "/")), n.address) !=
        1) {
        r->networks = NULL;
        return;
    }
    unsigned long bits = slash != NULL ? strtoul(slash + 1, NULL, 10) : 0;

    for (unsigned i = 0; i < MIN(bits, sizeof n.mask * CHAR_BIT); i++)
        n.mask[i / CHAR_BIT] |= 1U << (CHAR_BIT - 1 - i % CHAR_BIT);
    if (slash == NULL) {
        field = take_field(rest);
        inet_pton(n.family, field, n.mask);
        r->address = instance_text(in, "%s %s", r->address, field);
        r->clients = instance_text(in, "%s %s", r->clients, field);
    }
    r->networks[r->network_count++] = n;
}

/* The method is "" if the line is no rule. */
static struct hba_rule parse_hba_rule(struct instance *in, const char *line)
{
    char *rest = NULL;
    struct hba_rule r = {
        .type = strtok_r(arena_strndup(&in->arena, line, strcspn(line, "#")), SPACES, &rest),
        .method = "",
        .options = "",
        .address = ""};

    if (r.type == NULL || (strcmp(r.type, "local") != 0 && !text_starts_with(r.type, "host")))
        return r;
    r.databases = take_field(&rest);
    r.users = take_field(&rest);
    r.clients = instance_text(in, "%s %s %s", r.type, r.databases, r.users);
    if (strcmp(r.type, "local") != 0)
        take_address(in, &rest, &r);
    r.method = take_field(&rest);
    for (const char *option = NULL; (option = take_field(&rest))[0] != '\0';)
        r.options = instance_text(in, "%s %s", r.options, option);
    return r;
}

/* ----------------------------------------------------------------- comparing */

static bool types_overlap(const char *a, const char *b)
{
    if (strcmp(a, "local") == 0 || strcmp(b, "local") == 0)
        return strcmp(a, b) == 0;
    const char *plain_a = a + strlen("host"), *plain_b = b + strlen("host");

    return !(text_starts_with(plain_a, "no") && strcmp(plain_a + 2, plain_b) == 0) &&
           !(text_starts_with(plain_b, "no") && strcmp(plain_b + 2, plain_a) == 0);
}

static bool is_wildcard(const char *name)
{
    return name_is_in_list(name, "all sameuser samerole") || strpbrk(name, "\"+@/") != NULL;
}

/* No wildcard matches the database `replication`. */
static bool names_overlap(struct instance *in, const char *list, const char *other,
                          bool are_databases)
{
    char *rest = arena_strdup(&in->arena, list);

    for (const char *a = NULL; (a = strsep(&rest, ",")) != NULL;) {
        char *others = arena_strdup(&in->arena, other);

        for (const char *b = NULL; (b = strsep(&others, ",")) != NULL;) {
            bool is_literal =
                are_databases && (strcmp(a, "replication") == 0 || strcmp(b, "replication") == 0);

            if (strcmp(a, b) == 0 || (!is_literal && (is_wildcard(a) || is_wildcard(b))))
                return true;
        }
    }
    return false;
}

static bool networks_overlap(const struct network *a, const struct network *b)
{
    for (size_t i = 0; i < ADDRESS_BYTES; i++)
        if (((a->address[i] ^ b->address[i]) & a->mask[i] & b->mask[i]) != 0)
            return false;
    return a->family == b->family;
}

static bool rules_overlap(struct instance *in, const struct hba_rule *a, const struct hba_rule *b)
{
    bool shares_address = a->networks == NULL || b->networks == NULL;

    for (size_t i = 0; i < a->network_count; i++)
        for (size_t k = 0; k < b->network_count; k++)
            shares_address |= networks_overlap(&a->networks[i], &b->networks[k]);
    return shares_address && types_overlap(a->type, b->type) &&
           names_overlap(in, a->databases, b->databases, true) &&
           names_overlap(in, a->users, b->users, false);
}

static bool may_have_md5_passwords(struct instance *in, struct old_server *old)
{
    const struct session *s =
        old->is_logged_in
            ? old_server_query(in, old,
                               "SELECT EXISTS (SELECT FROM pg_authid WHERE rolcanlogin AND "
                               "starts_with(rolpassword, 'md5')) AS has_md5",
                               "the kinds of the passwords")
            : NULL;

    return s == NULL || sql_is_true(s, 0, "has_md5");
}

/* The method md5 uses SCRAM for each role whose password is stored for that. */
static bool logins_differ(struct instance *in, struct old_server *old, const struct hba_rule *own,
                          const struct hba_rule *given)
{
    if (strcmp(own->options, given->options) != 0)
        return true;
    if (strcmp(own->method, "md5") == 0 && strcmp(given->method, "scram-sha-256") == 0)
        return may_have_md5_passwords(in, old);
    return strcmp(own->method, given->method) != 0 &&
           (strcmp(own->method, "scram-sha-256") != 0 || strcmp(given->method, "md5") != 0);
}

/* An item for the same clients has the last word, since the items before it mostly stand for the
 * rules that came before `own`, too. */
static bool find_overriding_item(struct instance *in, struct old_server *old,
                                 const struct hba_rule *own, struct hba_rule *ret)
{
    bool is_found = false;

    for (const char **item = instance_get_list_property(in, "Access"); *item != NULL; item++) {
        const struct hba_rule given = parse_hba_rule(in, *item);

        if (given.method[0] == '\0' || !rules_overlap(in, own, &given))
            continue;
        bool differs = logins_differ(in, old, own, &given);

        if (!differs && strcmp(own->clients, given.clients) == 0)
            return false;
        if (differs && !is_found)
            *ret = given;
        is_found |= differs;
    }
    return is_found;
}

void overridden_rules_print(struct instance *in, struct old_server *old, const char *text)
{
    char *rest = arena_strdup(&in->arena, text);

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;) {
        const struct hba_rule own = parse_hba_rule(in, line);
        struct hba_rule given;

        /* The options are left out, because they may hold a password. */
        if (own.method[0] != '\0' && find_overriding_item(in, old, &own, &given))
            finding_print(in, FINDING_CHANGE,
                          "`%s %s` of Access would override `%s %s%s` of pg_hba.conf: to keep that "
                          "rule for its clients, put it first in Access",
                          given.clients, given.method, own.clients, own.method,
                          own.options[0] != '\0' ? " ..." : "");
    }
}

/* ------------------------------------------------ rules that never match */

static bool names_cover(struct instance *in, const char *list, const char *other,
                        bool are_databases)
{
    const char *listed = instance_text(in, ",%s,", list);
    char *rest = arena_strdup(&in->arena, other);

    for (const char *name = NULL; (name = strsep(&rest, ",")) != NULL;)
        if (strstr(listed, instance_text(in, ",%s,", name)) == NULL &&
            (strstr(listed, ",all,") == NULL ||
             (are_databases && strcmp(name, "replication") == 0)))
            return false;
    return true;
}

static bool has_network(const struct hba_rule *r, const struct network *inner)
{
    for (size_t k = 0; k < r->network_count; k++) {
        bool is_inside = networks_overlap(&r->networks[k], inner);

        for (size_t i = 0; i < (inner->family == AF_INET ? sizeof(in_addr_t) : ADDRESS_BYTES); i++)
            is_inside &= (r->networks[k].mask[i] & ~inner->mask[i]) == 0;
        if (is_inside)
            return true;
    }
    return false;
}

static bool addresses_cover(const struct hba_rule *a, const struct hba_rule *b)
{
    if (strcmp(a->address, "all") == 0 || strcmp(a->address, b->address) == 0)
        return true;
    for (size_t i = 0; i < b->network_count; i++)
        if (!has_network(a, &b->networks[i]))
            return false;
    return b->network_count > 0;
}

static bool rule_covers(struct instance *in, const struct hba_rule *a, const struct hba_rule *b)
{
    return (strcmp(a->type, b->type) == 0 ||
            (strcmp(a->type, "host") == 0 && strcmp(b->type, "local") != 0)) &&
           addresses_cover(a, b) && names_cover(in, a->databases, b->databases, true) &&
           names_cover(in, a->users, b->users, false);
}

const char *overridden_rules_find_item(struct instance *in, const char *line)
{
    const struct hba_rule own = parse_hba_rule(in, line);

    for (const char **item = instance_get_list_property(in, "Access");
         *item != NULL && own.method[0] != '\0'; item++) {
        const struct hba_rule given = parse_hba_rule(in, *item);

        if (given.method[0] == '\0' || !rule_covers(in, &given, &own))
            continue;
        if (strcmp(own.method, given.method) == 0 ||
            (name_is_in_list(own.method, "md5 scram-sha-256") &&
             name_is_in_list(given.method, "md5 scram-sha-256")))
            return NULL;
        return instance_text(in, "`%s %s`", given.clients, given.method);
    }
    return NULL;
}
