#include "resources/types/vm/gate/hook.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/pidfd.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/gate/gate.h"

#define HOOKS "/etc/libvirt/hooks"
#define HOOK HOOKS "/qemu.d/holdfast"
/* libvirt would run a draft that lies in qemu.d. */
#define DRAFT HOOKS "/holdfast.new"
/* This file exists from before a new hook does until libvirtd has been told of it. */
#define UNANNOUNCED HOOKS "/holdfast.unannounced"

static const char script_head[] =
    "#!/bin/sh\n"
    "# Refuses to start, restore or receive a guest where its Holdfast cluster does not want it.\n"
    "# Holdfast rewrites this file. It does nothing once the program or the list is gone.\n";

/* The hook calls no libvirt, which waits for it, and prints nothing to standard output, which
 * libvirt would take for the guest's new XML. A failure in any other step than these three could
 * kill a running guest. libvirt's AppArmor profile allows the programs in /usr/bin, and does not
 * confine what they run. */
static const char script_body[] =
    "PATH=/usr/bin:/bin\n"
    "name=$1 step=$2 runtime=/run/libvirt/qemu/$1\n"
    "case $step in prepare | restore | migrate) ;; *) exit 0 ;; esac\n"
    "[ -x \"$program\" ] && [ -e \"$list\" ] || exit 0\n"
    "\n"
    "# The driver locks the permit file while the guest's resource runs on this node.\n"
    "if [ -e \"$runtime." GATE_PERMIT_SUFFIX "\" ]; then\n"
    "    flock --shared --nonblock --conflict-exit-code 75 3 3<\"$runtime." GATE_PERMIT_SUFFIX
    "\"\n"
    "    [ $? != 75 ] || exit 0\n"
    "fi\n"
    "\n"
    "xml=$(cat)\n"
    "uuid=${xml#*<uuid>}\n"
    "uuid=${uuid%%</uuid>*}\n"
    "cut -f 1 \"$list\" | grep -qxF -e \"$name\" -e \"$uuid\" || exit 0\n"
    "\n"
    "# libvirt follows the step migrate with the step prepare.\n"
    "if [ \"$step\" = prepare ] && rm \"$runtime.arriving\" 2>/dev/null; then step=migrate; fi\n"
    "case $xml in *" TICKET_NAMESPACE "*) step=$step-with-ticket ;; esac\n"
    "if [ \"$step\" != migrate-with-ticket ]; then\n"
    "    timeout 60 \"$program\" " GATE_VERDICT_COMMAND
    " \"$list\" \"$socket\" \"$node\" \"$step\" \"$name\" \"$uuid\" >&2\n"
    "    # After a downgrade the driver exits with 2. It takes no lock, and must still start "
    "guests.\n"
    "    case $? in 0 | 2) ;; *) exit 1 ;; esac\n"
    "fi\n"
    "[ \"$2\" != migrate ] || : >\"$runtime.arriving\"\n";

static const char *format_assignment(const char *variable, const char *value, struct arena *a)
{
    const char *done = "";

    for (const char *quote; (quote = strchr(value, '\'')) != NULL; value = quote + 1)
        done = arena_printf(a, "%s%.*s'\\''", done, (int)(quote - value), value);
    return arena_printf(a, "%s='%s%s'\n", variable, done, value);
}

/* Get the path by which libvirtd, whose own files are below `root`, reaches `path`; NULL: none. */
static const char *path_for_libvirt(const char *root, const char *path, struct arena *a)
{
    const char *through_init = arena_printf(a, "/proc/1/root%s", path);

    if (root[0] == '\0' || file_is_same(arena_printf(a, "%s%s", root, path), path))
        return path;
    return file_is_same(arena_printf(a, "%s%s", root, through_init), path) ? through_init : NULL;
}

/* Returns NULL if libvirtd cannot reach the node's files. */
static const char *format_script(const char *root, const struct hook_settings *s, struct arena *a)
{
    const char *program = path_for_libvirt(root, s->program, a);
    const char *list = path_for_libvirt(root, s->list, a);
    const char *socket = path_for_libvirt(root, s->socket, a);

    if (program == NULL || list == NULL || socket == NULL)
        return NULL;
    return arena_printf(a, "%s%s%s%s%s%s", script_head, format_assignment("program", program, a),
                        format_assignment("list", list, a), format_assignment("socket", socket, a),
                        format_assignment("node", s->node, a), script_body);
}

static const char *below(const char *root, const char *path, struct arena *a)
{
    return arena_printf(a, "%s%s", root, path);
}

static bool hook_is_current(const char *root, const char *script, struct arena *a)
{
    const char *present = file_read(below(root, HOOK, a), a);

    return script != NULL && present != NULL && strcmp(present, script) == 0 &&
           access(below(root, HOOK, a), X_OK) == 0 &&
           access(below(root, UNANNOUNCED, a), F_OK) != 0;
}

static bool make_directory(const char *path)
{
    return mkdir(path, 0755) == 0 || errno == EEXIST;
}

/* libvirtd looks whether it has any hook only at its start and at SIGHUP. */
static bool write_hook(const char *root, const char *script, const struct qemu *libvirtd,
                       struct arena *a)
{
    const char *hook = below(root, HOOK, a), *draft = below(root, DRAFT, a);
    const char *unannounced = below(root, UNANNOUNCED, a);

    if (!make_directory(below(root, HOOKS, a)) || !make_directory(below(root, HOOKS "/qemu.d", a)))
        return false;
    if (access(hook, X_OK) != 0 && !file_write(unannounced, ""))
        return false;
    if (!file_replace(draft, script, strlen(script), (struct file_options){.mode = 0755}) ||
        rename(draft, hook) != 0)
        return false;
    return access(unannounced, F_OK) != 0 ||
           (pidfd_kill(libvirtd->fd, SIGHUP) == 0 && unlink(unannounced) == 0);
}

enum hook_result gate_install_hook(const char *uri, const struct hook_settings *settings,
                                   struct arena *a, const char **ret_why)
{
    const char *root = guest_libvirt_root(uri, a);
    struct qemu libvirtd;

    if (hook_is_current(root, format_script(root, settings, a), a))
        return HOOK_INSTALLED;
    /* A connection starts an idle libvirtd, and waits until it no longer ignores SIGHUP. */
    virConnectPtr connection = virConnectOpen(uri);

    if (connection == NULL)
        return HOOK_NO_LIBVIRT;
    root = guest_libvirt_root(uri, a);
    const char *script = format_script(root, settings, a), *why = NULL;

    if (qemu_find(uri, "driver", &libvirtd) != QEMU_FOUND)
        why = "Holdfast cannot see the process of libvirtd";
    else if (script == NULL)
        why = "libvirtd cannot see Holdfast's programs, data directory and socket";
    else if (!write_hook(root, script, &libvirtd, a))
        why = arena_printf(a, "cannot install " HOOK ": %s", strerror(errno));
    qemu_close(&libvirtd);
    virConnectClose(connection);
    if (why == NULL)
        return HOOK_INSTALLED;
    *ret_why = why;
    return HOOK_FAILED;
}
