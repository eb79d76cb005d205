/* holdfast-web-login: asks PAM about one account for holdfast-web, and exits
 * (clients/web/core/account.h).
 *
 * Only root can check another user's password, and holdfast-web, which reads untrusted input, must
 * not be root. The question comes on standard input, which is a socket. */
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <security/pam_appl.h>
#include <shadow.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/digest.h"
#include "clients/web/core/account.h"
#include "clients/web/login/recheck.h"

static const char SERVICE[] = "holdfast";
static const char *const role_groups[] = {[ROLE_READ] = "holdfast-reader",
                                          [ROLE_OPERATE] = "holdfast-operator",
                                          [ROLE_FULL] = "holdfast-admin"};

/* Answer each PAM prompt for a secret with the password. Any other prompt fails the login. */
static int answer_pam_prompts(int count, const struct pam_message **messages,
                              struct pam_response **ret, void *data)
{
    const struct helper_question *q = data;

    if (count <= 0)
        return PAM_CONV_ERR;
    for (int i = 0; i < count; i++)
        if (messages[i]->msg_style == PAM_PROMPT_ECHO_ON)
            return PAM_CONV_ERR;
    struct pam_response *responses = calloc((size_t)count, sizeof *responses);
    if (responses == NULL)
        return PAM_BUF_ERR;
    for (int i = 0; i < count; i++)
        if (messages[i]->msg_style == PAM_PROMPT_ECHO_OFF)
            responses[i].resp = strdup(q->password);
    *ret = responses;
    return PAM_SUCCESS;
}

/* Returns NULL, or PAM's reason for refusing. If a module maps the user name, q->name is
 * updated. */
static const char *check_account_with_pam(struct helper_question *q)
{
    const int flags = PAM_SILENT | PAM_DISALLOW_NULL_AUTHTOK;
    const struct pam_conv conversation = {answer_pam_prompts, q};
    const void *user = NULL;
    pam_handle_t *pam;
    int rc = q->has_password ? pam_start(SERVICE, q->name, &conversation, &pam)
                             : start_pam_for_recheck(SERVICE, q->name, &conversation, &pam);

    if (rc != PAM_SUCCESS)
        return "PAM cannot be started: look at /etc/pam.d/holdfast";
    rc = pam_set_item(pam, PAM_RHOST, q->host);
    if (rc == PAM_SUCCESS && q->has_password)
        rc = pam_authenticate(pam, flags);
    if (rc == PAM_SUCCESS)
        rc = pam_acct_mgmt(pam, flags);
    if (rc == PAM_SUCCESS)
        rc = pam_get_item(pam, PAM_USER, &user);
    if (rc == PAM_SUCCESS && (user == NULL || snprintf(q->name, sizeof q->name, "%s",
                                                       (const char *)user) >= (int)sizeof q->name))
        rc = PAM_USER_UNKNOWN;
    const char *why = rc == PAM_SUCCESS ? NULL : pam_strerror(pam, rc);
    pam_end(pam, rc);
    return why;
}

static enum role role_from_unix_groups(const struct account *a)
{
    if (a->uid == 0)
        return ROLE_FULL;
    for (enum role role = ROLE_FULL; role > ROLE_NONE; role--) {
        const struct group *group = getgrnam(role_groups[role]);

        for (unsigned i = 0; group != NULL && i < a->gid_count; i++)
            if (a->gids[i] == group->gr_gid)
                return role;
    }
    return ROLE_NONE;
}

/* Fill in the account's IDs, role and password stamp. Returns NULL, or why it is unusable. */
static const char *fill_account(struct account *a, uid_t uid, gid_t gid)
{
    int count = ACCOUNT_GIDS_MAX;

    /* A truncated list of Unix groups is unsafe: the cluster may deny an omitted group. */
    if (getgrouplist(a->name, gid, a->gids, &count) < 0)
        return "the account has more than 1024 groups";
    a->uid = uid;
    a->gid_count = (uint32_t)count;
    a->role = role_from_unix_groups(a);
    /* `passwd --lock` changes only the hash, which PAM's account check ignores. */
    const struct spwd *shadow = getspnam(a->name);
    if (shadow != NULL && shadow->sp_pwdp != NULL)
        a->stamp = digest_bytes(shadow->sp_pwdp, strlen(shadow->sp_pwdp));
    return NULL;
}

static const char *authenticate_account(struct helper_question *q, struct account *ret)
{
    const char *why = q->has_password && q->password[0] == '\0' ? "the password is empty"
                                                                : check_account_with_pam(q);
    const struct passwd *user = getpwnam(q->name);

    if (user == NULL)
        return "there is no such account";
    if (snprintf(ret->name, sizeof ret->name, "%s", user->pw_name) >= (int)sizeof ret->name)
        return "the name of the account has more than 64 bytes";
    return why != NULL ? why : fill_account(ret, user->pw_uid, user->pw_gid);
}

/* Move the socket away from the standard descriptors, on which a module of PAM might write. */
static int move_socket_off_stdin(void)
{
    int fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0)
        return -1;
    return fd;
}

int main(void)
{
    struct helper_answer answer = {.version = HELPER_VERSION};
    struct helper_question q;

    alarm(HELPER_SECONDS);
    prctl(PR_SET_DUMPABLE, 0);
    int fd = move_socket_off_stdin();
    if (!account_receive(fd, &q, sizeof q) || q.version != HELPER_VERSION) {
        fputs("holdfast-web-login: this program answers only holdfast-web of the same version\n",
              stderr);
        return EXIT_FAILURE;
    }
    q.name[sizeof q.name - 1] = q.password[sizeof q.password - 1] = q.host[sizeof q.host - 1] =
        '\0';
    if (q.has_password && access("/etc/pam.d/holdfast", F_OK) != 0 &&
        access("/usr/lib/pam.d/holdfast", F_OK) != 0)
        fputs("holdfast-web-login: /etc/pam.d/holdfast is missing, so the PAM service `other` "
              "decides. Copy lib/pam.d/holdfast of the installation there\n",
              stderr);
    const char *why = authenticate_account(&q, &answer.account);
    explicit_bzero(q.password, sizeof q.password);
    if (why != NULL)
        snprintf(answer.refusal, sizeof answer.refusal, "%s", why);
    return account_send(fd, &answer, sizeof answer) ? EXIT_SUCCESS : EXIT_FAILURE;
}
