/* The driver of "Network Name". It keeps the name's A and AAAA records equal to the Online
 * addresses of its providers. No call waits for DNS, and no trouble with DNS fails the resource:
 * the service is healthy, and another node would meet the same server.
 *
 * Invariant: the owner's records win in the end. DNS has no fencing, so an update of a former owner
 * may arrive late. But that node sends none without its lease, since nsupdate dies with the driver,
 * and the owner verifies the records, often at first and then in each RefreshInterval. A stop
 * leaves the records: clients would cache their absence for much longer than their TTL. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/address.h"
#include "resources/driver/daemon_call.h"
#include "resources/driver/driver.h"
#include "resources/types/name/nsupdate.h"

enum { DNS_PORT = 53, POLL_MS = 1000, FIRST_PAUSE_MS = 1000, RETRY_MS_MAX = 10000 };
enum { LOSSES_TO_WARN = 3, ANSWER_MS = 1000 };
enum { TOPIC_UNREGISTERED };

/* A process is the driver of one resource, so these are the state of the process. */
static struct nsupdate nsupdate;
static char *update;       /* The commands that write the desired records; NULL: there are none. */
static char *verification; /* The commands that succeed only if exactly these records exist. */
static bool is_registered;
static unsigned losses; /* How many verifications in a row have failed, each after an update. */
static unsigned server; /* The position in DnsServers of the present or last attempt. */
static char *trouble;   /* The first server's error in this round of attempts. */
static uint64_t due_ms, pause_ms;

static const char *full_name(struct driver *d)
{
    const char *name = driver_text(d, "DnsName"), *suffix = driver_text(d, "DnsSuffix");

    if (name[0] == '\0')
        name = driver_text(d, "Name");
    if (name[0] == '\0' || suffix[0] == '\0' || name[strlen(name) - 1] == '.')
        return name;
    return arena_printf(&d->call, "%s.%s", name, suffix);
}

static void warn_dns(struct driver *d, const char *why)
{
    const char *name = full_name(d);

    driver_report_notice(TOPIC_UNREGISTERED, NOTICE_WARNING, "%s is not registered in DNS: %s",
                         name[0] != '\0' ? name : "the name", why);
}

/* Get the commands for nsupdate. It sends them as one message, which the server applies whole. */
static char *nsupdate_commands(struct driver *d, const char **addresses, bool verifies)
{
    const char *name = full_name(d), *text = "";

    for (int is_v6 = 0; is_v6 <= 1; is_v6++) {
        const char *kind = is_v6 ? "AAAA" : "A", *lines = "";

        for (const char **one = addresses; *one != NULL; one++) {
            if ((strchr(*one, ':') != NULL) != is_v6)
                continue;
            lines = verifies ? arena_printf(&d->call, "%sprereq yxrrset %s IN %s %s\n", lines, name,
                                            kind, *one)
                             : arena_printf(&d->call, "%supdate add %s %u %s %s\n", lines, name,
                                            driver_number(d, "HostRecordTTL"), kind, *one);
        }
        if (!verifies || lines[0] == '\0')
            text = arena_printf(&d->call, "%s%s %s IN %s\n", text,
                                verifies ? "prereq nxrrset" : "update delete", name, kind);
        text = arena_printf(&d->call, "%s%s", text, lines);
    }
    return xstrdup(text);
}

/* Restart the registration with these addresses, unless they are unchanged. */
static void set_desired_addresses(struct driver *d, const char **addresses)
{
    char *commands = addresses[0] != NULL ? nsupdate_commands(d, addresses, false) : NULL;

    if (commands != NULL && update != NULL && strcmp(commands, update) == 0) {
        free(commands);
        return;
    }
    nsupdate_kill(&nsupdate);
    free(update);
    free(verification);
    update = commands;
    verification = nsupdate_commands(d, addresses, true);
    is_registered = false;
    server = losses = 0;
    due_ms = pause_ms = 0;
}

struct providers {
    unsigned count;      /* Of the direct providers that are addresses, in any state. */
    const char **online; /* The Online addresses, without prefix length; NULL after the last. */
};

static const struct {
    const char *type, *property;
} address_types[] = {
    {"IP Address", "Address"},
    {"ocf:heartbeat:IPaddr2", "ip"},
    {"ocf:heartbeat:IPaddr", "ip"},
    {"ocf:heartbeat:IPv6addr", "ipv6addr"},
};

static const struct value *resource_get(const char *name, struct arena *a)
{
    return daemon_read("resource.get", "name", name, ANSWER_MS, a);
}

static bool field_is(const struct value *resource, const char *field, const char *text)
{
    return strcmp(value_text(resource, field), text) == 0;
}

/* Get the address that the resource runs with, which a changed property does not affect yet. */
static const char *active_address(const struct value *resource, const char *property,
                                  struct arena *a)
{
    const char *text = "";
    struct in6_addr bytes;

    if (!value_get_str(value_get(resource, "pending_properties"), property, SIZE_MAX, &text))
        value_get_str(value_get(resource, "properties"), property, SIZE_MAX, &text);
    text = arena_strndup(a, text, strcspn(text, "/"));
    return inet_pton(strchr(text, ':') != NULL ? AF_INET6 : AF_INET, text, &bytes) == 1 ? text
                                                                                        : NULL;
}

/* Ask the daemon of this node for the addresses that the name depends on. Returns false if it does
 * not answer, or if its replica does not show the name as running on this node. The result lives as
 * long as the call. */
static bool providers_read(struct driver *d, struct providers *ret)
{
    const struct value *self = resource_get(d->resource, &d->call);
    const struct value *names = value_get_array(self, "providers");
    unsigned online = 0;

    if (names == NULL || !field_is(self, "owner", d->node) ||
        !(field_is(self, "state", "Online") || field_is(self, "state", "OnlinePending")))
        return false;
    *ret = (struct providers){.online = arena_alloc(&d->call, (names->len + 1) * sizeof(char *))};
    VALUE_EACH (name, names) {
        const struct value *provider = resource_get(name->str, &d->call);

        if (provider == NULL)
            return false;
        for (size_t k = 0; k < COUNT(address_types); k++) {
            if (!field_is(provider, "type", address_types[k].type))
                continue;
            const char *address = active_address(provider, address_types[k].property, &d->call);

            ret->count++;
            if (address != NULL && field_is(provider, "state", "Online"))
                ret->online[online++] = address;
        }
    }
    return true;
}

static void sync_with_providers(struct driver *d)
{
    struct providers providers;

    if (strchr(full_name(d), '.') == NULL) {
        warn_dns(d, "set DnsName to a name with its domain, and restart the resource");
    } else if (providers_read(d, &providers)) {
        if (providers.count == 0)
            warn_dns(d, "it depends on no address: add one with `holdfast resource depend`");
        set_desired_addresses(d, providers.online);
    }
}

static void back_off(uint32_t limit_ms)
{
    pause_ms = MIN(pause_ms == 0 ? FIRST_PAUSE_MS : 2 * pause_ms, limit_ms);
    due_ms = clock_boot_ms() + pause_ms;
}

/* Handle nsupdate's result; `why` NULL: success. Without back_off(), it runs again at once. */
static void finish_attempt(struct driver *d, const char *why)
{
    const char **servers = driver_strings(d, "DnsServers");

    if (why == NULL && !is_registered && losses >= LOSSES_TO_WARN) {
        is_registered = true;
        warn_dns(d, "the DNS server accepts each update, but does not keep the records: delete the "
                    "name's CNAME record, or stop whatever else registers this name");
        back_off(RETRY_MS_MAX);
        return;
    }
    if (why == NULL) {
        if (is_registered) {
            losses = 0;
        } else {
            driver_log("registered %s in DNS", full_name(d));
            pause_ms = 0;
        }
        is_registered = true;
        driver_drop_notice(TOPIC_UNREGISTERED);
        back_off(driver_number(d, "RefreshInterval"));
        return;
    }
    if (is_registered) { /* An update is the remedy for any failed verification. */
        is_registered = false;
        server = 0;
        if (++losses < LOSSES_TO_WARN)
            pause_ms = 0;
        return;
    }
    if (server == 0) {
        free(trouble);
        trouble = xstrdup(why);
    }
    if (servers[0] != NULL && servers[++server] != NULL)
        return;
    warn_dns(d, trouble);
    server = 0;
    back_off(RETRY_MS_MAX);
}

static void begin_attempt(struct driver *d)
{
    const char *given = driver_strings(d, "DnsServers")[server], *zone = driver_text(d, "Zone");
    const char *script = is_registered ? verification : update;
    struct address to;

    if (zone[0] != '\0')
        script = arena_printf(&d->call, "zone %s\n%s", zone, script);
    if (given != NULL && address_parse(given, DNS_PORT, &to) == 0)
        script = arena_printf(&d->call, "server %s %u\n%s", to.host, to.port, script);
    if (!nsupdate_start(&nsupdate, arena_printf(&d->call, "%ssend\n", script),
                        driver_strings(d, "Secrets")))
        finish_attempt(d,
                       arena_printf(&d->call, "nsupdate cannot be started: %s", strerror(errno)));
}

static enum driver_outcome name_wake(struct driver *d)
{
    const char *why;

    if (nsupdate.pid != 0 && nsupdate_has_exited(&nsupdate, &d->call, &why))
        finish_attempt(d, why);
    sync_with_providers(d);
    /* In maintenance the records are the administrator's. */
    if (nsupdate.pid == 0 && update != NULL && clock_boot_ms() >= due_ms &&
        holds_lease_expiry_ms(d->holds) == 0 && !driver_in_maintenance())
        begin_attempt(d);
    driver_wake_in(POLL_MS);
    return DRIVER_DONE;
}

static enum driver_outcome name_online(struct driver *d)
{
    driver_report_suspendable(SUSPEND_BY_DEFAULT, NULL);
    driver_wake_in(0);
    return driver_set_answer(DRIVER_DONE, 0, "%s", full_name(d));
}

static enum driver_outcome name_offline(struct driver *d)
{
    (void)d;
    nsupdate_kill(&nsupdate);
    return DRIVER_DONE;
}

static enum driver_outcome name_check(struct driver *d, bool thorough)
{
    (void)d, (void)thorough;
    return DRIVER_DONE;
}

static enum driver_outcome name_could_start(struct driver *d)
{
    return nsupdate_is_installed(&d->call) ? DRIVER_DONE
                                           : driver_fail(ERROR_FILE_NOT_FOUND, NSUPDATE_MISSING);
}

static enum driver_outcome name_probe(struct driver *d, enum presence *ret)
{
    *ret = PRESENCE_STATELESS;
    return name_could_start(d);
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = name_online,
        .find = name_online,
        .offline = name_offline,
        .check = name_check,
        .wake = name_wake,
        .could_start = name_could_start,
        .probe = name_probe,
        .release = name_offline,
    };

    return driver_main(argc, argv, &ops);
}
