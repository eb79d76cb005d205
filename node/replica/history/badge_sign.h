/* The five severity levels of a status shown in consoles. API answers call them `mark`. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_BADGE_SIGN_H
#define HOLDFAST_NODE_REPLICA_HISTORY_BADGE_SIGN_H

/* The worst comes first. */
enum sign { SIGN_CRITICAL, SIGN_WARNING, SIGN_BUSY, SIGN_OK, SIGN_OFF, SIGN_COUNT };

static inline const char *sign_name(enum sign s)
{
    static const char *const names[SIGN_COUNT] = {"critical", "warning", "busy", "ok", "off"};

    return names[s];
}

static inline bool severity_is_ok_or_off(enum sign s)
{
    return s == SIGN_OK || s == SIGN_OFF;
}

#endif
