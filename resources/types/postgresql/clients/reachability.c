#include "resources/types/postgresql/clients/reachability.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/digest.h"
#include "resources/os/tcp_sockets.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/tool.h"

enum {
    LOGIN_EVERY_MS = 10000,
    LOGIN_MS = 200, /* A login that takes longer goes on at the next step. */
    NETWORK_MS = 5000,
    REFUSALS_SHOWN = 3,
};

static const char settings_query[] =
    "SELECT current_setting('ssl')::bool AS has_tls, current_setting('ssl_cert_file') AS "
    "certificate, "
    "current_setting('ssl_key_file') AS key, current_setting('ssl_passphrase_command') <> '' AS "
    "is_encrypted, current_setting('listen_addresses') AS listens";

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct session login;
    uint64_t login_ms;
    unsigned refusals;  /* Failed logins in a row. */
    uint64_t tls_files; /* A digest of the TLS files' names and times at the last check; 0: none. */
    char tls_fault[DRIVER_TEXT_BYTES];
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

/* ------------------------------------------------------------ the TLS files */

static const char *data_relative(struct instance *in, const char *path)
{
    return instance_text(in, "%s%s%s", path[0] == '/' ? "" : in->data, path[0] == '/' ? "" : "/",
                         path);
}

/* libpq checks a client's certificate and key as the server checks its own, before it sends them.
 * The database's user has chosen those names, so only a process that has given up root gets them.
 */
static const char *check_tls_files(struct instance *in, const char *const files[2])
{
    for (unsigned i = 0; i < 2; i++)
        if (eaccess(files[i], R_OK) != 0)
            return instance_text(in, "%s cannot read %s: %s", in->user, files[i], strerror(errno));
    const char *conninfo = instance_text(
        in, "%s sslmode=require connect_timeout=2 sslcert=%s sslkey=%s", own_conninfo(in, ""),
        conninfo_quote(in, files[0]), conninfo_quote(in, files[1]));
    const char *said = tool_run(in, ARGV("psql", "-Xwq", "-c", "", conninfo), NETWORK_MS).output;
    const char *cause = strstr(said, "failed: ");

    if (cause == NULL || (strstr(said, files[0]) == NULL && strstr(said, files[1]) == NULL))
        return "";
    cause += strlen("failed: ");
    return arena_strndup(&in->arena, cause, strcspn(cause, "\n"));
}

/* A server that cannot reload its TLS files goes on with the former ones, or without TLS. It says
 * so only in its log, and then does not start again. */
static const char *watch_tls_files(struct instance *in, const char *const files[2],
                                   bool is_encrypted)
{
    const char *state = "";

    for (unsigned i = 0; i < 2; i++) {
        struct stat status = {0};

        stat(files[i], &status);
        state = instance_text(in, "%s %s %lld.%ld", state, files[i],
                              (long long)status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
    }
    uint64_t digest = digest_bytes(state, strlen(state));

    if (digest != checks.tls_files) {
        snprintf(checks.tls_fault, sizeof checks.tls_fault, "%s",
                 is_encrypted ? "" : check_tls_files(in, files));
        if (checks.tls_fault[0] == '\0' && checks.tls_files != 0)
            server_reload();
        checks.tls_files = digest;
        checks.login_ms = 0;
    }
    if (checks.tls_fault[0] == '\0')
        return NULL;
    return instance_text(in, "the server cannot load its TLS files, and would not start again: %s",
                         checks.tls_fault);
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
    const char *const files[] = {data_relative(in, sql_text(s, 0, "certificate")),
                                 data_relative(in, sql_text(s, 0, "key"))};
    bool has_tls = sql_is_true(s, 0, "has_tls");
    const char *const faults[] = {
        has_tls ? watch_tls_files(in, files, sql_is_true(s, 0, "is_encrypted")) : NULL,
        try_login(in, has_tls), check_listen_addresses(in, sql_text(s, 0, "listens"))};
    const char *first = NULL;

    for (size_t i = 0; i < COUNT(faults) && first == NULL; i++)
        first = faults[i];
    notice_warn(TOPIC_CLIENTS, first);
}

void reachability_reset(void)
{
    sql_close(&checks.login);
    memset(&checks, 0, sizeof checks);
    notice_warn(TOPIC_CLIENTS, NULL);
}
