/* Asks holdfast-web-login about an account. As root, holdfast-web starts a helper for each
 * question. Otherwise it connects to a socket, for which systemd starts one. Any thread; blocks for
 * about HELPER_SECONDS at most. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_HELPER_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_HELPER_H

#include "base/value.h"
#include "clients/web/core/account.h"

/* The limit of concurrent login helpers, counted separately for passwords and for sessions, so that
 * clients that guess passwords cannot block the recheck of a session. */
enum { HELPERS_MAX = 4 };

/* query_login_helper() returns this exact pointer if all helpers are busy. */
extern const char HELPER_BUSY[];

struct helper;

struct helper *helper_new(const char *socket); /* `socket` is borrowed. */
void helper_free(struct helper *h);

/* Ask whether `password` is that of the account `name`, from the IP address `host`; or, with a NULL
 * `password`, whether the account may still be used. The texts must be within the limits of
 * account.h. Returns NULL with the answer in *ret, or why there is none (in `a`). */
const char *query_login_helper(struct helper *h, const char *name, const char *password,
                               const char *host, struct arena *a, struct helper_answer *ret);

#endif
