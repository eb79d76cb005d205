/* The settings of holdfast-web: the section [web] of holdfast.conf, and the name and the socket of
 * the node. holdfastd checks the other sections. docs/reference/web.md describes the keys. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_CONFIG_H
#define HOLDFAST_CLIENTS_WEB_CORE_CONFIG_H

#include <stdio.h>

#include "base/log/log.h"
#include "clients/web/core/web_user.h"
#include "net/address.h"

enum { WEB_PORT = 7443 };

/* The command line, quoted in messages, with which root runs holdfast-web as systemd does. */
#define WEB_AS_SERVICE "runuser -u holdfast-web -- holdfast-web OPTION... --config - <FILE"

/* All texts are owned. */
struct web_config {
    char *node;                 /* This node's name, from `[node] name`. */
    char *socket;               /* The daemon's Unix socket, from `[node] socket`. */
    enum log_format log_format; /* From `[node] log_format`. */
    char *data;                 /* The data directory of holdfast-web. */
    struct address listen;      /* The address on which to serve HTTPS. */
    struct address plain;       /* The loopback address for plain HTTP; port 0: none. */
    char *certificate;          /* The certificate's path; NULL, like `key`: self-signed. */
    char *key;
    char *hosts;              /* More names of this server, between spaces or commas; or NULL. */
    char *url;                /* The console's URL, for links in alerts; or NULL. */
    bool client_certificates; /* The TLS handshake asks the caller for a certificate. */
    char *authority;          /* [tls] authority, the CA of client certificates; or NULL. */
    char *login_socket;       /* The login helper's socket, used when not running as root. */
    unsigned recheck_s;       /* The account of a session is checked again after this time. */
    bool metrics_open;        /* /metrics needs no login. */
    enum role anonymous;      /* The role of a web user who is not logged in. */
    char *alert_dir;
    char *alert_severity; /* The lowest severity that is sent: critical, warning or notice. */
    uint32_t alert_delay_ms, alert_timeout_ms;
};

/* Read the configuration file; "-" is standard input. Returns 0 with a configuration to release, or
 * an error code after writing each error to `errors` as "PATH:LINE: text". */
[[nodiscard]] uint32_t web_config_load(const char *path, FILE *errors, struct web_config *ret);
void web_config_release(struct web_config *c);

#endif
