#include "resources/types/postgresql/instance.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "resources/os/privileges.h"

enum { FILE_BYTES_MAX = 4 << 20 };

static struct {
    uid_t uid;
    gid_t gid;
    const char *home;
} account;

bool account_switch_to_user(struct instance *in)
{
    errno = 0;
    const struct passwd *entry = getpwnam(in->user);

    if (entry == NULL || entry->pw_uid == 0 || (getuid() != 0 && getuid() != entry->pw_uid)) {
        errno = entry == NULL ? ENOENT : EPERM;
        return false;
    }
    /* The effective capabilities are those of root only until the first change of the user. */
    if (geteuid() == 0 && !(privileges_include(CAP_SETUID) && privileges_include(CAP_SETGID))) {
        errno = EACCES;
        return false;
    }
    /* Root's groups must open no file for the driver, and the user's groups must open the same
     * files as for the server. libpq looks for certificates in HOME. */
    if (geteuid() == 0 && initgroups(entry->pw_name, entry->pw_gid) != 0)
        return false;
    setenv("HOME", entry->pw_dir, 1);
    account.uid = entry->pw_uid;
    account.gid = entry->pw_gid;
    account.home = arena_printf(&in->d->arena, "%s", entry->pw_dir);
    account_become_root(false);
    return true;
}

void account_become_root(bool as_root)
{
    int error = errno;

    if (getuid() != 0)
        return;
    if (seteuid(0) != 0 || setegid(as_root ? getgid() : account.gid) != 0 ||
        (!as_root && seteuid(account.uid) != 0))
        abort();                      /* The driver must not go on as the wrong user. */
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* Changing the user clears the parent-death signal. */
    errno = error;
}

const char *account_home(void)
{
    return account.home;
}

uint32_t instance_get_numeric_property(const struct instance *in, const char *name)
{
    return type_get_dword(in->d->type, in->d->newest, name);
}

const char *instance_get_text_property(struct instance *in, const char *name)
{
    return type_get_text(in->d->type, in->d->newest, name, &in->arena);
}

const char **instance_get_list_property(struct instance *in, const char *name)
{
    return type_get_strings(in->d->type, in->d->newest, name, &in->arena);
}

char *instance_read_file(struct instance *in, const char *path)
{
    [[gnu::cleanup(bytes_release)]] struct bytes content = BYTES_INIT;

    if (!file_load(path, O_NONBLOCK, FILE_BYTES_MAX, &content))
        return nullptr;
    return arena_strndup(&in->arena, content.len > 0 ? (char *)content.data : "", content.len);
}

uint64_t elapsed_ms(uint64_t since_ms)
{
    return clock_boot_ms() - since_ms;
}
