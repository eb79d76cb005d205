/* Starts PAM for the repeated check of a session's account. For holdfast-web-login only.
 *
 * pam_faillock takes pam_acct_mgmt() for a successful login, and clears the account's failures and
 * with them its lock. A PAM service of its own would avoid that, but would lack the site's rules:
 * directory services, pam_access, pam_time. So the check reads a copy of the site's configuration,
 * in which pam_permit stands for the modules that count failures. */
#ifndef HOLDFAST_CLIENTS_WEB_LOGIN_RECHECK_H
#define HOLDFAST_CLIENTS_WEB_LOGIN_RECHECK_H

#include <security/pam_appl.h>

/* Like pam_start(), but without pam_faillock. PAM_SYSTEM_ERR: copying the PAM rules failed. */
int start_pam_for_recheck(const char *service, const char *user,
                          const struct pam_conv *conversation, pam_handle_t **ret);

#endif
