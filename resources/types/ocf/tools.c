#include "resources/types/ocf/tools.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/schema/describe.h"
#include "resources/types/ocf/attributes.h"
#include "resources/types/ocf/files.h"

/* The exit statuses of Pacemaker's tools. */
enum { TOOL_ERROR = 1, TOOL_UNIMPLEMENTED = 3, TOOL_NO_SUCH = 105 };

/* One run of a tool. */
struct call {
    const char *tool;
    int argc;
    char **argv;
    /* The options by their letters: the argument, "" without one, NULL if it was not given. */
    const char *option[CHAR_MAX + 1];
    struct arena *a;
};

static int refuse(const struct call *c, const char *reason)
{
    fprintf(stderr, TOOLS_REFUSAL_PREFIX "%s", c->tool);
    if (c->argc > 1) /* Later words may be secret values. */
        fprintf(stderr, " %.*s", (int)strcspn(c->argv[1], "="), c->argv[1]);
    fprintf(stderr, ": %s\n", reason);
    return TOOL_UNIMPLEMENTED;
}

/* Return false if there is an unknown option. */
static bool read_options(struct call *c, const char *letters, const struct option *words)
{
    int letter;

    opterr = 0;
    while ((letter = getopt_long(c->argc, c->argv, letters, words, NULL)) != -1) {
        if (letter == '?')
            return false;
        c->option[letter] = optarg != NULL ? optarg : "";
    }
    return true;
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

static const char *either(const char *first, const char *second)
{
    return first != NULL ? first : second;
}

/* Many agents take the machine's name for the node's. */
static bool is_this_node(const char *node)
{
    struct utsname machine;

    return node == NULL || name_equal(node, variable("HOLDFAST_NODE")) ||
           (uname(&machine) == 0 && name_equal(node, machine.nodename));
}

/* ---------------------------------------------------------------- attributes */

struct access {
    const char *name, *node;
    bool lasting, deletes;
    const char *value;          /* To write; NULL: none. */
    const char *preset;         /* A query prints this for an unset attribute; NULL: it fails. */
    const char *before, *after; /* A query prints these around the value. */
};

static int fail(const struct call *c, const char *name)
{
    int error = errno;

    fprintf(stderr, "%s: %s: %s\n", c->tool, name, error == ENOENT ? "not set" : strerror(error));
    return error == ENOENT ? TOOL_NO_SUCH : TOOL_ERROR;
}

static int access_attribute(const struct call *c, const struct access *x)
{
    const char *path, *value;

    if (!name_is_valid(x->name))
        return refuse(c, "an attribute name is required");
    if (!is_this_node(x->node))
        return refuse(c, "attributes of other nodes cannot be reached");
    path = attribute_path(x->name, x->lasting, c->a);
    if (path == NULL)
        return fail(c, x->name);
    if (x->deletes)
        return unlink(path) == 0 || errno == ENOENT ? 0 : fail(c, x->name);
    if (x->value != NULL)
        return file_replace(path, x->value, strlen(x->value), (struct file_options){0})
                   ? 0
                   : fail(c, x->name);
    value = either(file_read(path, c->a), x->preset);
    if (value == NULL)
        return fail(c, x->name);
    printf("%s%s%s\n", x->before, value, either(x->after, ""));
    return 0;
}

/* Serve crm_attribute and crm_master. */
static int crm_attribute(struct call *c)
{
    static const struct option words[] = {
        {"name", 1, NULL, 'n'},       {"attr-name", 1, NULL, 'n'},   {"update", 1, NULL, 'v'},
        {"attr-value", 1, NULL, 'v'}, {"query", 0, NULL, 'G'},       {"get-value", 0, NULL, 'G'},
        {"delete", 0, NULL, 'D'},     {"delete-attr", 0, NULL, 'D'}, {"node", 1, NULL, 'N'},
        {"node-uname", 1, NULL, 'N'}, {"lifetime", 1, NULL, 'l'},    {"type", 1, NULL, 't'},
        {"default", 1, NULL, 'd'},    {"quiet", 0, NULL, 'q'},       {"set-name", 1, NULL, 's'},
        {"promotion", 2, NULL, 'p'},  {"resource", 1, NULL, 'r'},    {"utilization", 0, NULL, 'z'},
        {NULL, 0, NULL, 0},
    };
    const char *const *o = c->option, *scope, *of;
    struct access x;

    if (!read_options(c, "n:v:GDN:U:l:t:d:qQs:p::r:z", words))
        return refuse(c, "one of the given options is not supported");
    x = (struct access){.name = o['n'],
                        .node = either(o['N'], o['U']),
                        .deletes = o['D'] != NULL,
                        .value = o['v'],
                        .preset = o['d']};
    scope = either(o['l'], o['t']);
    if (o['p'] != NULL || strcmp(c->tool, "crm_master") == 0) {
        of = either(o['r'], either(o['p'], ""));
        of = of[0] != '\0' ? of : variable("OCF_RESOURCE_INSTANCE");
        x.name = arena_printf(c->a, "master-%s", of);
        scope = either(scope, "reboot");
    }
    scope = either(scope, x.node != NULL || o['z'] != NULL ? "nodes" : "crm_config");
    x.lasting = strcmp(scope, "forever") == 0 || strcmp(scope, "nodes") == 0;
    if (!x.lasting && strcmp(scope, "reboot") != 0 && strcmp(scope, "status") != 0)
        return refuse(c, "cluster-wide attributes are not supported");
    x.before = o['q'] != NULL || o['Q'] != NULL
                   ? ""
                   : arena_printf(c->a, "scope=%s  name=%s value=", x.lasting ? "nodes" : "status",
                                  either(x.name, ""));
    if (o['z'] != NULL && x.name != NULL)
        x.name = arena_printf(c->a, "utilization %s", x.name);
    return access_attribute(c, &x);
}

static int attrd_updater(struct call *c)
{
    static const struct option words[] = {
        {"name", 1, NULL, 'n'},    {"update", 1, NULL, 'U'},   {"update-both", 1, NULL, 'B'},
        {"query", 0, NULL, 'Q'},   {"delete", 0, NULL, 'D'},   {"node", 1, NULL, 'N'},
        {"delay", 1, NULL, 'd'},   {"set", 1, NULL, 's'},      {"section", 1, NULL, 'S'},
        {"private", 0, NULL, 'p'}, {"lifetime", 1, NULL, 'l'}, {"quiet", 0, NULL, 'q'},
        {NULL, 0, NULL, 0},
    };
    const char *const *o = c->option;
    struct access x;

    if (!read_options(c, "n:U:v:B:QDN:d:s:S:pl:q", words))
        return refuse(c, "one of the given options is not supported");
    x = (struct access){.name = o['n'],
                        .node = o['N'],
                        .deletes = o['D'] != NULL,
                        .value = either(o['U'], either(o['v'], o['B'])),
                        .after = "\""};
    x.before = arena_printf(c->a, "name=\"%s\" host=\"%s\" value=\"", either(x.name, ""),
                            either(x.node, variable("HOLDFAST_NODE")));
    return access_attribute(c, &x);
}

/* Keep what agents of guests note about their size. */
static int crm_resource(struct call *c)
{
    static const struct option words[] = {
        {"resource", 1, NULL, 'r'},
        {"utilization", 0, NULL, 'z'},
        {"get-parameter", 1, NULL, 'g'},
        {"set-parameter", 1, NULL, 'p'},
        {"delete-parameter", 1, NULL, 'd'},
        {"parameter-value", 1, NULL, 'v'},
        {"quiet", 0, NULL, 'Q'},
        {NULL, 0, NULL, 0},
    };
    const char *const *o = c->option;
    bool known = read_options(c, "r:zg:p:d:v:Q", words);
    const char *name = either(o['g'], either(o['p'], o['d']));

    if (!known || o['z'] == NULL || o['r'] == NULL || name == NULL)
        return refuse(c, "agents cannot query or change resources");
    return access_attribute(
        c, &(struct access){.name = arena_printf(c->a, "utilization %s %s", o['r'], name),
                            .deletes = o['d'] != NULL,
                            .value = o['v'],
                            .before = ""});
}

/* --------------------------------------------------------------- other tools */

static int crm_node(struct call *c)
{
    static const struct option words[] = {
        {"name", 0, NULL, 'n'}, {"quorum", 0, NULL, 'q'}, {NULL, 0, NULL, 0}};

    if (!read_options(c, "nq", words) || c->argc != 2)
        return refuse(c, "agents can query only this node's name (-n) and its quorum (-q)");
    /* A node runs resources only with a lease, and gets a lease only from a quorum. */
    puts(c->option['n'] != NULL ? variable("HOLDFAST_NODE") : "1");
    return 0;
}

static int ha_logger(struct call *c)
{
    static const struct option no_words[] = {{NULL, 0, NULL, 0}};

    if (!read_options(c, "+t:D:", no_words))
        return refuse(c, "one of the given options is not supported");
    fprintf(stderr, "%s:", either(c->option['t'], c->tool));
    for (int i = optind; i < c->argc; i++)
        fprintf(stderr, " %s", c->argv[i]);
    fputc('\n', stderr);
    return 0;
}

static int needs_pacemaker(struct call *c)
{
    return refuse(c, "the agent needs Pacemaker's view of the cluster for this command, and "
                     "Holdfast does not provide it");
}

static const struct tool {
    const char *name;
    int (*run)(struct call *c);
} tools[] = {
    {"crm_attribute", crm_attribute}, {"crm_master", crm_attribute},
    {"attrd_updater", attrd_updater}, {"crm_resource", crm_resource},
    {"crm_node", crm_node},           {"ha_logger", ha_logger},
    {"crm_mon", needs_pacemaker},     {"cibadmin", needs_pacemaker},
    {"crmadmin", needs_pacemaker},    {"crm_simulate", needs_pacemaker},
    {"crm_standby", needs_pacemaker}, {"crm_failcount", needs_pacemaker},
    {"crm_ticket", needs_pacemaker},  {"stonith_admin", needs_pacemaker},
};

static const struct tool *tool_find(const char *program)
{
    const char *slash = strrchr(program, '/');

    for (unsigned i = 0; i < COUNT(tools); i++)
        if (strcmp(tools[i].name, slash != NULL ? slash + 1 : program) == 0)
            return &tools[i];
    return NULL;
}

bool tools_has(const char *program)
{
    return tool_find(program) != NULL;
}

int tools_run(int argc, char **argv)
{
    const struct tool *tool = tool_find(argv[0]);
    struct arena a = {0};
    struct call c = {.tool = tool->name, .argc = argc, .argv = argv, .a = &a};
    int status = tool->run(&c);

    arena_release(&a);
    return status;
}

static bool link_in(const char *dir, const char *name, const char *target, struct arena *a)
{
    return symlink(target, arena_printf(a, "%s/%s", dir, name)) == 0 || errno == EEXIST;
}

const char *tools_install(struct arena *a)
{
    /* The agents nfsnotify and clvm look for these programs in HA_SBIN_DIR, too. */
    static const char *const others[] = {"sm-notify", "clvmd", "cmirrord", "lvmconf"};
    char own[PATH_MAX] = "";
    const char *dir;

    if (readlink("/proc/self/exe", own, sizeof own - 1) < 0)
        return NULL;
    /* The directory is named after the driver's path, so its links never have to change. */
    dir = files_dir(arena_printf(a, "ocf-tools-%016" PRIx64, digest_bytes(own, strlen(own))), a);
    for (unsigned i = 0; dir != NULL && i < COUNT(tools); i++)
        if (!link_in(dir, tools[i].name, own, a))
            return NULL;
    for (unsigned i = 0; dir != NULL && i < COUNT(others); i++)
        if (!link_in(dir, others[i], arena_printf(a, "/usr/sbin/%s", others[i]), a))
            return NULL;
    return dir;
}
