#include "resources/types/postgresql/clients/reachability.h"

#include <arpa/inet.h>

#include "base/clock.h"
#include "resources/os/tcp_sockets.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/server.h"

enum {
    LOGIN_EVERY_MS = 10000,
    LOGIN_MS = 200, /* A login that takes longer goes on at the next step. */
    NETWORK_MS = 5000,
    REFUSALS_SHOWN = 3,
};

static const char settings_query[] = "SELECT current_setting('ssl')::bool AS has_tls, "
                                     "current_setting('listen_addresses') AS listens";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct session login;
    uint64_t login_ms;
    unsigned refusals; /* Failed logins in a row. */
} checks;

/* ------------------------------------------------------------------ a login */

/* Get the connection string for this node's own address. libpq would block while it looks a name
 * up, so that only names the certificate's subject, and the node's IP addresses are tried for it.
 */
static const char *own_conninfo(struct instance *in, const char *defaults)
{
    const struct copy *self = &in->view.copies[in->view.self];
    const char *host = arena_strndup(&in->arena, self->hosts, strcspn(self->hosts, ","));
    struct in6_addr parsed;
    bool is_name =
        inet_pton(AF_INET, host, &parsed) != 1 && inet_pton(AF_INET6, host, &parsed) != 1;
    const char *addresses = is_name ? self->addresses : host, *hosts = host;

    /* An only copy has no standbys, so it may listen on the loopback interface alone. */
    if (in->view.count == 1 || addresses[0] == '\0')
        addresses = instance_text(in, "%s%s127.0.0.1", addresses, addresses[0] != '\0' ? "," : "");
    for (const char *comma = addresses; (comma = strchr(comma, ',')) != NULL; comma++)
        hosts = instance_text(in, "%s,%s", hosts, host);
    return conninfo_for_hosts(
        in, hosts,
        instance_text(in, "hostaddr=%s application_name=holdfast%s", addresses, defaults),
        NETWORK_MS);
}

static const char *try_login(struct instance *in, bool has_tls)
{
    if (in->password[0] != '\0' && elapsed_ms(checks.login_ms) >= LOGIN_EVERY_MS) {
        const char *conninfo = own_conninfo(in, has_tls ? " sslmode=require" : "");
        enum sql_outcome outcome = sql_run(&checks.login, conninfo, "", LOGIN_MS);

        if (outcome != SQL_SILENT) {
            sql_close(&checks.login);
            checks.refusals = outcome == SQL_DONE ? 0 : checks.refusals + 1;
            if (checks.refusals == 0 || checks.refusals >= REFUSALS_SHOWN)
                checks.login_ms = clock_boot_ms();
        }
    }
    if (in->report.role == ROLE_PRIMARY) /* Have the role and its password made again. */
        in->report.refused =
            checks.refusals > 0 && strstr(checks.login.error, REPLICATION_USER) != NULL;
    in->report.is_closed = checks.refusals >= REFUSALS_SHOWN;
    if (in->report.is_closed == 0)
        return NULL;
    return instance_text(in,
                         "the server refuses new connections%s at its node's address: %s; "
                         "correct the configuration",
                         has_tls ? " with TLS" : "", checks.login.error);
}

/* --------------------------------------------------------- listen_addresses */

struct listener_search {
    struct in6_addr address, any;
    uint16_t port;
    bool is_found;
};

static void visit_socket(const struct tcp_socket *s, void *data)
{
    struct listener_search *search = data;

    search->is_found |= s->is_listener && ntohs(s->kernel.id.idiag_sport) == search->port &&
                        (IN6_ARE_ADDR_EQUAL(&s->local, &search->address) ||
                         IN6_ARE_ADDR_EQUAL(&s->local, &search->any));
}

static bool server_listens_on(struct instance *in, const char *address)
{
    const struct in6_addr zero = {0};
    struct in6_addr bytes;
    size_t len = inet_pton(AF_INET, address, &bytes) == 1    ? sizeof(struct in_addr)
                 : inet_pton(AF_INET6, address, &bytes) == 1 ? sizeof bytes
                                                             : 0;

    if (len == 0)
        return true;
    struct listener_search search = {.address = ipv6_mapped_address(&bytes, len),
                                     .any = ipv6_mapped_address(&zero, len),
                                     .port = (uint16_t)driver_number(in->d, "Port")};

    return tcp_sockets_walk(true, visit_socket, &search) != 0 || search.is_found;
}

static const char *check_listen_addresses(struct instance *in, const char *listens)
{
    char *rest = arena_strdup(&in->arena, in->view.floating);

    for (const char *ip = NULL; strchr(listens, '*') == NULL && (ip = strsep(&rest, ",")) != NULL;)
        if (!server_listens_on(in, ip))
            return instance_text(in,
                                 "listen_addresses keeps the server from answering at the floating "
                                 "IP %s: set it to '*', or list that IP and set the sysctl "
                                 "ip_nonlocal_bind. Then restart the copy",
                                 ip);
    const struct node_settings own = node_files_read_settings(in);

    if (own.fault != NULL || own.listen_addresses[0] == '\0' ||
        listen_addresses_has_wildcard(own.listen_addresses) ||
        strcmp(node_files_listen_addresses(in, &own), "*") != 0 ||
        settings_given_value(in, "listen_addresses") != NULL)
        return NULL;
    return "the server listens on all addresses, as it has under earlier versions of Holdfast, "
           "although the node's postgresql.conf restricts listen_addresses: change or remove that "
           "line";
}

/* ---------------------------------------------------------------------- all */

void reachability_check(struct instance *in, bool has_reloaded)
{
    const struct session *s = in->view.count > 0 ? server_query(in, settings_query) : NULL;

    if (has_reloaded)
        checks.login_ms = 0;
    if (s == NULL)
        return;
    const char *of_addresses = check_listen_addresses(in, sql_text(s, 0, "listens"));
    const char *of_login = try_login(in, sql_is_true(s, 0, "has_tls"));

    notice_warn(TOPIC_CLIENTS, of_login != NULL ? of_login : of_addresses);
}

void reachability_reset(void)
{
    sql_close(&checks.login);
    memset(&checks, 0, sizeof checks);
    notice_warn(TOPIC_CLIENTS, NULL);
}
