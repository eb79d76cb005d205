/* The parts of a running holdfast-web. main.c makes them before the first connection and frees them
 * after the last one, so every thread may read this struct. Each part does its own locking. */
#ifndef HOLDFAST_WEB_WEB_H
#define HOLDFAST_WEB_WEB_H

struct web {
    const struct web_config *config; /* web/config.h */
    const struct names *names;       /* web/names.h */
    struct certificate *certificate; /* web/certificate.h */
    struct link *link;               /* web/link.h */
    struct web_login *login;         /* web/login/login.h */
    struct changes *changes;         /* web/changes.h */
    struct alerts *alerts;           /* web/alerts/alerts.h */
};

#endif
