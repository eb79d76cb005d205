/* The parts of a running holdfast-web. main.c makes them before the first connection and frees them
 * after the last one, so every thread may read this struct. Each part does its own locking. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_WEB_H
#define HOLDFAST_CLIENTS_WEB_CORE_WEB_H

struct web {
    const struct web_config *config; /* clients/web/core/config.h */
    const struct names *names;       /* clients/web/http/host_names.h */
    struct certificate *certificate; /* clients/web/http/certificate.h */
    struct link *link;               /* clients/web/daemon/daemon_client.h */
    struct web_login *login;         /* clients/web/login/login.h */
    struct changes *changes;         /* clients/web/daemon/change_feed.h */
    struct alerts *alerts;           /* clients/web/alerts/alerts.h */
};

#endif
