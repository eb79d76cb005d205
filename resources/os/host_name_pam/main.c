/* The PAM module that gives the commands of a systemd unit the host name in its only argument.
 *
 * systemd has no setting for that before version 258. It opens a PAM session in each command's own
 * process, as root, and only then builds the unit's sandbox. So the unit's commands and sandbox
 * stay as they are, whereas a wrapper would need privileges inside the sandbox. */
#include <security/pam_modules.h>

#include "resources/os/host_name.h"

[[gnu::visibility("default")]] int pam_sm_open_session(pam_handle_t *, int, int argc,
                                                       const char **argv)
{
    return argc == 1 && host_name_enter(argv[0]) ? PAM_SUCCESS : PAM_SESSION_ERR;
}

[[gnu::visibility("default")]] int pam_sm_close_session(pam_handle_t *, int, int, const char **)
{
    return PAM_SUCCESS;
}
