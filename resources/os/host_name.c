#include "resources/os/host_name.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* A tmpfs covers this directory for a moment. Its files then live only as long as their mounts. */
#define SCRATCH "/proc"

/* Copy /etc/hosts without `name` and its first label, which may belong to a node. Their new line
 * comes last, so that 127.0.0.1 still resolves to localhost. */
static void write_hosts(FILE *to, const char *name)
{
    int label_len = (int)strcspn(name, ".");
    FILE *from = fopen("/etc/hosts", "re");
    char *line = nullptr, *rest;

    for (size_t size = 0; from != nullptr && getline(&line, &size, from) > 0;) {
        *strchrnul(line, '#') = '\0';
        const char *address = strtok_r(line, " \t\r\n", &rest);

        for (const char *word; (word = strtok_r(nullptr, " \t\r\n", &rest)) != nullptr;) {
            bool is_label = strncasecmp(word, name, (size_t)label_len) == 0 && !word[label_len];

            if (is_label || strcasecmp(word, name) == 0)
                continue;
            fprintf(to, "%s%s %s", address[0] != '\0' ? "\n" : "", address, word);
            address = "";
        }
    }
    fprintf(to, "\n127.0.0.1 %s %.*s\n", name, label_len, name);
    free(line);
    if (from != nullptr)
        fclose(from);
}

static void write_hostname(FILE *to, const char *name)
{
    fprintf(to, "%s\n", name);
}

/* Mount a file with the output of `fill` over `path`, with the same SELinux label. */
static bool cover_file(const char *path, void (*fill)(FILE *, const char *), const char *name)
{
    char copy[64], label[256];
    ssize_t label_len = getxattr(path, "security.selinux", label, sizeof label);

    snprintf(copy, sizeof copy, SCRATCH "%s", strrchr(path, '/'));
    FILE *file = fopen(copy, "we");
    if (file == nullptr)
        return false;
    fill(file, name);
    if (label_len > 0)
        setxattr(copy, "security.selinux", label, (size_t)label_len, 0);
    return fclose(file) == 0 && chmod(copy, 0644) == 0 &&
           mount(copy, path, nullptr, MS_BIND, nullptr) == 0;
}

static bool hide_socket(const char *path)
{
    return mount("/dev/null", path, nullptr, MS_BIND, nullptr) == 0 || errno == ENOENT;
}

bool host_name_enter(const char *name)
{
    if (name == nullptr || name[0] == '\0')
        return true;
    if (unshare(CLONE_NEWUTS | CLONE_NEWNS) != 0 || sethostname(name, strlen(name)) != 0 ||
        mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        return false;
    /* The C library may ask these first, and they would answer from the machine's /etc/hosts. */
    if (!hide_socket("/run/nscd/socket") || !hide_socket("/run/systemd/resolve/io.systemd.Resolve"))
        return false;
    return mount("tmpfs", SCRATCH, "tmpfs", 0, nullptr) == 0 &&
           cover_file("/etc/hosts", write_hosts, name) &&
           (cover_file("/etc/hostname", write_hostname, name) || errno == ENOENT) &&
           umount2(SCRATCH, MNT_DETACH) == 0;
}

const char *host_name_describe_error(int error)
{
    static char text[256];

    snprintf(text, sizeof text, "HostName needs a UTS and a mount namespace, which failed (%s): %s",
             strerror(error),
             error == ENOENT ? "create /etc/hosts"
             : error == ENOSPC
                 ? "raise user.max_uts_namespaces and user.max_mnt_namespaces"
                 : "run holdfastd as root, with CAP_SYS_ADMIN and the right to mount");
    return text;
}
