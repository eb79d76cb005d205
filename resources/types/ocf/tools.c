#include "resources/types/ocf/tools.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "resources/schema/describe.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"
#include "resources/types/ocf/tool_warnings.h"

static int emulate_ha_logger(struct tool_call *c)
{
    static const struct option no_long_options[] = {{NULL, 0, NULL, 0}};

    if (!tool_read_options(c, "+t:D:", no_long_options))
        return tool_refuse_option(c);
    fprintf(stderr, "%s:", either(c->option['t'], c->tool));
    for (int i = optind; i < c->argc; i++)
        fprintf(stderr, " %s", c->argv[i]);
    fputc('\n', stderr);
    return 0;
}

static int refuse_needs_pacemaker(struct tool_call *c)
{
    return tool_refuse(c, "the agent needs Pacemaker's view of the cluster for this command, and "
                          "Holdfast does not provide it");
}

static int emulate_cibadmin(struct tool_call *c)
{
    /* Fail silently for redis and galera, whose monitor only pipes cibadmin into crm_mon. An error
     * message would fill their log, and be mistaken for the cause of any failure. */
    if (tool_caller_is_agent("redis") || tool_caller_is_agent("galera"))
        return TOOL_UNIMPLEMENTED;
    return refuse_needs_pacemaker(c);
}

/* Agents ask crm_node for the node name only if pacemakerd shows a version; otherwise they use the
 * host name. Only clones get this emulation: other services may have stored the host name. */
static int emulate_pacemakerd(struct tool_call *c)
{
    if (c->argc != 2 || (strcmp(c->argv[1], "-$") != 0 && strcmp(c->argv[1], "--version") != 0))
        return refuse_needs_pacemaker(c);
    puts("Pacemaker 2.1.5 (a substitute, provided by Holdfast)");
    return 0;
}

static const struct tool {
    const char *name;
    int (*run)(struct tool_call *c);
} tools[] = {
    {"crm_attribute", tool_crm_attribute},
    {"crm_master", tool_crm_attribute},
    {"attrd_updater", tool_attrd_updater},
    {"crm_resource", tool_crm_resource},
    {"crm_node", tool_crm_node},
    {"ha_logger", emulate_ha_logger},
    {"crm_mon", tool_crm_mon},
    {"cibadmin", emulate_cibadmin},
    {"crmadmin", refuse_needs_pacemaker},
    {"crm_simulate", refuse_needs_pacemaker},
    {"crm_standby", refuse_needs_pacemaker},
    {"crm_failcount", refuse_needs_pacemaker},
    {"crm_ticket", refuse_needs_pacemaker},
    {"stonith_admin", refuse_needs_pacemaker},
    {"pacemakerd", emulate_pacemakerd},
};

static const struct tool *tool_find(const char *program)
{
    const char *slash = strrchr(program, '/');

    for (unsigned i = 0; i < COUNT(tools); i++)
        if (strcmp(tools[i].name, slash != NULL ? slash + 1 : program) == 0)
            return &tools[i];
    return NULL;
}

bool tools_is_tool_name(const char *program)
{
    return tool_find(program) != NULL;
}

int run_emulated_tool(int argc, char **argv)
{
    const struct tool *tool = tool_find(argv[0]);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct tool_call c = {.tool = tool->name, .argc = argc, .argv = argv, .a = &a};
    return tool->run(&c);
}

static bool make_symlink(const char *dir, const char *name, const char *target, struct arena *a)
{
    return symlink(target, arena_printf(a, "%s/%s", dir, name)) == 0 || errno == EEXIST;
}

static const char *install_tool_links(bool is_copy, struct arena *a)
{
    /* The agents nfsnotify and clvm look for these programs in HA_SBIN_DIR, too. */
    static const char *const others[] = {"sm-notify", "clvmd", "cmirrord", "lvmconf"};
    char own[PATH_MAX] = "";
    const char *dir;

    if (readlink("/proc/self/exe", own, sizeof own - 1) < 0)
        return NULL;
    /* The directory is named after the driver's path, so its links never have to change. */
    dir = make_run_dir(arena_printf(a, "ocf-%stools-%016" PRIx64, is_copy ? "copy-" : "",
                                    digest_bytes(own, strlen(own))),
                       a);
    for (unsigned i = 0; dir != NULL && i < COUNT(tools); i++)
        if ((is_copy || tools[i].run != emulate_pacemakerd) &&
            !make_symlink(dir, tools[i].name, own, a))
            return NULL;
    for (unsigned i = 0; dir != NULL && i < COUNT(others); i++)
        if (!make_symlink(dir, others[i], arena_printf(a, "/usr/sbin/%s", others[i]), a))
            return NULL;
    return dir;
}

static const char *ban_file_path(struct arena *a)
{
    return arena_printf(a, "%s.ban", tool_getenv(HOLDS_VARIABLE));
}

const char *tools_install(struct driver *d)
{
    bool is_copy = d->copy.instance != NULL;
    char holds[PATH_MAX] = "";

    if (d->question != NULL)
        return install_tool_links(is_copy, &d->arena);
    if (readlink(arena_printf(&d->call, "/proc/self/fd/%d", d->holds), holds, sizeof holds - 1) < 0)
        return NULL;
    /* If the cleanup file was deleted from /run, let the tools open it through /proc. */
    if (access(holds, F_OK) != 0)
        snprintf(holds, sizeof holds, "/proc/%d/fd/%d", (int)getpid(), d->holds);
    setenv(HOLDS_VARIABLE, holds, 1);
    if (is_copy)
        setenv(COPY_VARIABLE, "1", 1);
    /* The agents' library calls crm_mon through $SHELL, in the syntax of bash. */
    if (is_copy && access("/bin/bash", X_OK) == 0)
        setenv("SHELL", "/bin/bash", 1);
    if (!holds_find(d->holds, HOLD_UNDO, NULL)) { /* A new start, not a replaced driver. */
        unlink(ban_file_path(&d->call));
        tool_warnings_clear_for_start(&d->call);
        cluster_view_fill_cache(&d->call);
    }
    return install_tool_links(is_copy, &d->arena);
}

bool tools_record_ban(struct arena *a)
{
    return file_replace(ban_file_path(a), "", 0,
                        (struct file_options){.durability = FILE_SYNC_NOTHING});
}

enum driver_outcome tools_apply_ban(struct driver *d, enum driver_outcome outcome)
{
    if (d->copy.instance == NULL || unlink(ban_file_path(&d->call)) != 0)
        return outcome;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_RESOURCE_FAILED,
        "the agent has banned its copy from this node: `holdfast resource logs %s` shows why",
        shell_operand(d->resource).text);
}
