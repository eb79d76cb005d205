/* Reads and writes the configuration file. Reading goes through `holdfastd --print`, so that there
 * is only one parser. In an existing file, only `join`, `address` and `peers` are changed. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/file.h"
#include "base/format/config_text.h"
#include "base/os/process.h"
#include "base/os/spawn.h"
#include "base/text.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/join.h"
#include "clients/common/request.h"

#define DATA_DEFAULT "/var/lib/holdfast"

enum { SEEDS_BYTES_MAX = 185 }; /* A line of the file has at most 198 bytes. */

/* ----------------------------------------------------------------- programs */

int join_run(struct arena *a, char *const argv[], const char **ret_output)
{
    /* The program shares standard input, so that systemctl can ask for a password. */
    const struct spawn_plan plan = {.argv = (const char *const *)argv,
                                    .output = SPAWN_PIPE,
                                    .errors = SPAWN_TO_OUTPUT,
                                    .closes_others = true,
                                    .output_bytes_max = SIZE_MAX,
                                    .limit_ms = SPAWN_FOREVER};
    struct spawn s;

    spawn_run(&s, &plan);
    while (s.output.len > 0 && s.output.data[s.output.len - 1] == '\n')
        s.output.len--;
    *ret_output = arena_strndup(a, spawn_output(&s), s.output.len);
    spawn_release(&s);
    return s.status != SPAWN_NOT_RUN ? s.status : -1;
}

/* Find holdfastd beside this program (after `make`), in the sbin folder (after `make install`) or
 * in PATH. */
static const char *find_holdfastd(struct arena *a)
{
    char self[PATH_MAX];
    const char *path;

    process_get_exe_directory(self);
    path = arena_printf(a, "%s/holdfastd", self);
    if (access(path, X_OK) == 0)
        return path;
    path = arena_printf(a, "%s/../sbin/holdfastd", self);
    if (access(path, X_OK) == 0)
        return path;
    return access("/usr/sbin/holdfastd", X_OK) == 0 ? "/usr/sbin/holdfastd" : "holdfastd";
}

/* ------------------------------------------------------------------- reading */

const char *join_with_port(struct arena *a, const char *text)
{
    struct address address;
    char with[300];

    /* Refuse a plain number: it is a port whose host is missing, or was typed as a separate
     * word. */
    if (text[strspn(text, "0123456789")] == '\0' ||
        address_parse(text, PORT_USUAL, &address) != 0 || address.is_unix)
        return NULL;
    address_format(&address, with, sizeof with);
    return arena_strndup(a, with, strlen(with));
}

static void add_seed(struct join *j, const char *address, size_t len)
{
    const char *own = j->address != NULL ? j->address : "";
    const char *copy;

    if (len == 0 || j->seed_count == SEEDS_MAX ||
        (strncmp(own, address, len) == 0 && (own[len] == '\0' || own[len] == '/')))
        return;
    copy = arena_strndup(&j->cli->arena, address, len);
    for (unsigned i = 0; i < j->seed_count; i++)
        if (strcmp(j->seeds[i], copy) == 0)
            return;
    j->seeds[j->seed_count++] = copy;
}

static void add_seeds(struct join *j, const char *list)
{
    while (*list != '\0') {
        size_t len = strcspn(list, " \t,");

        add_seed(j, list, len);
        list += len + strspn(list + len, " \t,");
    }
}

/* Add the members that the daemon last knew, from DATA/peers (node/host/peers_file.h). The
 * configuration names only those that were there when this node joined. */
static void add_known_members(struct join *j)
{
    FILE *f = fopen(arena_printf(&j->cli->arena, "%s/peers", j->data), "re");
    char address[300];

    if (f == NULL)
        return;
    while (fscanf(f, "%*s %299s %*[^\n]", address) == 1)
        add_seed(j, address, strlen(address));
    fclose(f);
}

/* Add the address of a peer, NAME=HOST:PORT, perhaps with /ROLE. */
static void add_peer(struct join *j, const char *peer)
{
    const char *address = strchr(peer, '=');
    const char *end;

    if (address == NULL ||
        name_equal(arena_strndup(&j->cli->arena, peer, (size_t)(address - peer)), j->name))
        return;
    end = strrchr(++address, '/');
    add_seed(j, address, end != NULL ? (size_t)(end - address) : strlen(address));
}

/* Store the value from one line of `holdfastd --print`. The node's own name and address come before
 * the peers, so that add_peer() can leave the node itself out. */
static void take_line(struct join *j, const char *key, const char *value)
{
    const struct {
        const char *key, **field;
    } fields[] = {{"node.name", &j->name},
                  {"node.data", &j->data},
                  {"node.socket", &j->socket},
                  {"node.log", &j->log},
                  {"node.address", &j->address},
                  {"node.listen", &j->listen},
                  {"cluster.name", &j->cluster},
                  {"cluster.secret", &j->secret},
                  {"tls.authority", &j->tls.authority},
                  {"tls.certificate", &j->tls.certificate},
                  {"tls.key", &j->tls.key}};

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        if (strcmp(key, fields[i].key) == 0)
            *fields[i].field = value;
    if (strcmp(key, "cluster.join") == 0) {
        j->file_joins = true;
        add_seeds(j, value);
    } else if (strcmp(key, "cluster.peers") == 0) {
        add_peer(j, value);
    }
}

static int cannot(struct join *j, const char *what, const char *path)
{
    int error = errno;

    cli_report(j->cli, j->about, error_from_errno(error),
               arena_printf(&j->cli->arena, "cannot %s %s: %s", what, path, strerror(error)),
               error == EACCES || error == EPERM
                   ? "run the command as root, or as the user of holdfastd"
                   : NULL);
    return CLI_FAILED;
}

int join_print_file(struct join *j)
{
    char *const argv[] = {(char *)j->holdfastd, (char *)"--print", (char *)"--config",
                          (char *)j->config, NULL};
    struct arena *a = &j->cli->arena;
    const char *output;
    int status;

    if (access(j->config, R_OK) != 0)
        return cannot(j, "read", j->config);
    status = join_run(&j->cli->arena, argv, &output);
    if (status != 0) {
        cli_report(j->cli, j->about, status < 0 ? ERROR_FILE_NOT_FOUND : ERROR_INVALID_DATA,
                   status < 0 ? arena_printf(a, "%s cannot be run", j->holdfastd) : output,
                   status < 0 ? "install holdfastd beside this program, or in PATH"
                              : arena_printf(a, "correct %s, or move it away", j->config));
        return CLI_FAILED;
    }
    while (*output != '\0') {
        size_t len = strcspn(output, "\n");
        const char *line = arena_strndup(a, output, len);
        const char *equals = strstr(line, " = ");

        if (equals != NULL)
            take_line(j, arena_strndup(a, line, (size_t)(equals - line)), equals + 3);
        output += len + (output[len] == '\n');
    }
    return CLI_DONE;
}

/* ------------------------------------------------------------ the command line */

static const char *absolute(struct arena *a, const char *path)
{
    char folder[4096];

    if (path[0] == '/' || getcwd(folder, sizeof folder) == NULL)
        return path;
    return arena_printf(a, "%s/%s", folder, path);
}

static const char *host_name(struct arena *a)
{
    char name[256] = "";

    if (gethostname(name, sizeof name - 1) != 0 || name[0] == '\0')
        return "node";
    return arena_strndup(a, name, strlen(name));
}

static int differs(struct join *j, const char *key, const char *is, const char *wanted)
{
    struct arena *a = &j->cli->arena;

    cli_report(j->cli, "node join", ERROR_ALREADY_EXISTS,
               arena_printf(a, "%s says %s = %s, not %s", j->config, key, is, wanted),
               "omit the conflicting option, use another --config file, or edit the file");
    return CLI_FAILED;
}

/* HOST:PORT without the role at its end. */
static const char *plain(struct arena *a, const char *address)
{
    const char *slash = strrchr(address, '/');

    return slash != NULL ? arena_strndup(a, address, (size_t)(slash - address)) : address;
}

/* Refuse options that contradict an existing file. With --replace, the address and the role may
 * differ. */
static int check_options(struct join *j)
{
    struct arena *a = &j->cli->arena;
    const char *const *options = j->cli->options;
    bool replaces = cli_has(j->cli, OPTION_REPLACE);

    if (options[OPTION_NAME] != NULL && !name_equal(options[OPTION_NAME], j->name))
        return differs(j, "name", j->name, options[OPTION_NAME]);
    if (options[OPTION_DATA] != NULL && strcmp(absolute(a, options[OPTION_DATA]), j->data) != 0)
        return differs(j, "data", j->data, absolute(a, options[OPTION_DATA]));
    if (!replaces && options[OPTION_ADDRESS] != NULL &&
        strcmp(options[OPTION_ADDRESS], plain(a, j->address)) != 0)
        return differs(j, "address", j->address, options[OPTION_ADDRESS]);
    if (!replaces && cli_has(j->cli, OPTION_WITNESS) && strstr(j->address, "/witness") == NULL)
        return differs(j, "address", j->address, arena_printf(a, "%s/witness", j->address));
    return CLI_DONE;
}

void join_find_file(struct join *j)
{
    struct arena *a = &j->cli->arena;
    const char *given = j->cli->options[OPTION_CONFIG];

    j->holdfastd = find_holdfastd(a);
    j->config = absolute(a, given != NULL ? given : CONFIG_DEFAULT);
    j->file_exists = access(j->config, F_OK) == 0;
}

void join_fill_in(struct join *j)
{
    struct arena *a = &j->cli->arena;
    const char *const *options = j->cli->options;

    j->name = options[OPTION_NAME] != NULL ? options[OPTION_NAME] : host_name(a);
    j->data = options[OPTION_DATA] != NULL ? absolute(a, options[OPTION_DATA]) : DATA_DEFAULT;
    /* If --data names the folder, the socket is in that folder, too. */
    if (options[OPTION_SOCKET] != NULL)
        j->socket = absolute(a, options[OPTION_SOCKET]);
    else
        j->socket =
            options[OPTION_DATA] != NULL ? arena_printf(a, "%s/api.sock", j->data) : SOCKET_DEFAULT;
}

static void take_address(struct join *j)
{
    struct arena *a = &j->cli->arena;
    const char *given = j->cli->options[OPTION_ADDRESS];
    bool witness = cli_has(j->cli, OPTION_WITNESS) ||
                   (j->address != NULL && strstr(j->address, "/witness") != NULL);

    if (given == NULL && j->address == NULL)
        return;
    given = given != NULL ? given : plain(a, j->address);
    j->address = witness ? arena_printf(a, "%s/witness", given) : given;
}

static int no_seed(const struct join *j)
{
    if (cli_has(j->cli, OPTION_REPLACE) && !j->file_exists)
        return cli_usage(j->cli,
                         "there is no %s: give --config FILE, the configuration of the node to be "
                         "replaced; if that is lost, give HOST:PORT of a member, --name and --data",
                         j->config);
    return cli_usage(
        j->cli,
        "no cluster to join: give the token from `holdfast node invite`, or HOST:PORT of a "
        "member%s",
        j->file_exists ? ": the configuration file names no other node"
                       : "; if there is no cluster yet, create one with `holdfast cluster create`");
}

static int take_token(struct join *j)
{
    char text[300];

    j->enrollment.about = j->about;
    int status = enrollment_read_token(&j->enrollment, &j->token);
    for (unsigned i = 0; status == CLI_DONE && i < j->token.members.count; i++) {
        address_format(&j->token.members.items[i], text, sizeof text);
        add_seed(j, text, strlen(text));
    }
    return status;
}

static int take_words(struct join *j)
{
    struct cli *cli = j->cli;
    const char *given = cli->options[OPTION_ADDRESS], *seed;

    if (given != NULL) {
        cli->options[OPTION_ADDRESS] = join_with_port(&cli->arena, given);
        if (cli->options[OPTION_ADDRESS] == NULL)
            return cli_usage(cli, "--address %s: not HOST:PORT", given);
    }
    if (cli_has_token(cli))
        return take_token(j);
    for (unsigned i = 0; i < cli->rest_count; i++) { /* Members named in the command come first. */
        seed = join_with_port(&cli->arena, cli->rest[i]);
        if (seed == NULL)
            return cli_usage(cli, "`%s` is not a HOST:PORT of a member", cli->rest[i]);
        add_seed(j, seed, strlen(seed));
    }
    return CLI_DONE;
}

int join_read_file(struct join *j)
{
    struct cli *cli = j->cli;
    int status;

    j->about = "node join";
    join_find_file(j);
    status = take_words(j);
    if (status == CLI_DONE && j->file_exists)
        status = join_print_file(j);
    if (status == CLI_DONE && j->file_exists)
        status = check_options(j);
    if (status != CLI_DONE)
        return status;
    if (!j->file_exists)
        join_fill_in(j);
    take_address(j);
    if (j->file_exists && cli_has(cli, OPTION_REPLACE) && cli->rest_count == 0)
        add_known_members(j);
    if (j->seed_count == 0)
        return no_seed(j);
    if (!join_is_enrolling(j) || j->file_exists || cli_has(cli, OPTION_NAME))
        j->about = arena_printf(&cli->arena, "node %s", j->name);
    return CLI_DONE;
}

/* ------------------------------------------------------------------- writing */

/* Get as many members as fit in a line, the ones named in the command first. */
static const char *seed_line(struct join *j)
{
    const char *line = "";

    for (uint32_t i = 0; j->nodes != NULL && i < j->nodes->len; i++) {
        const char *name = value_text(&j->nodes->items[i], "name"), *address = "";

        if (value_get_str(&j->nodes->items[i], "address", SIZE_MAX, &address) &&
            !name_equal(name, j->name))
            add_seed(j, address, strlen(address));
    }
    for (unsigned i = 0; i < j->seed_count; i++)
        if (strlen(line) + strlen(j->seeds[i]) < SEEDS_BYTES_MAX)
            line = arena_printf(&j->cli->arena, "%s%s%s", line, i > 0 ? " " : "", j->seeds[i]);
    return line;
}

/* Get `value`, in quotation marks if it would be read as something else without them. */
static const char *as_typed(struct arena *a, const char *value)
{
    char *copy = arena_strndup(a, value, strlen(value));

    return strcmp(config_text_value(copy), value) == 0 ? value : arena_printf(a, "\"%s\"", value);
}

static void write_cluster(struct join *j, FILE *to)
{
    static const char *const timing[] = {"lease_ms",     "pulse_ms", "election_ms",
                                         "heartbeat_ms", "guard_ms", "voter_grace_ms"};
    const struct value *numbers = value_get_map(j->settings, "timing");
    struct arena *a = &j->cli->arena;
    const char *profile = text_field(a, numbers, "profile");
    uint32_t direct_ms;

    fprintf(to, "\n[cluster]\nname = %s\njoin = %s\n", j->cluster, seed_line(j));
    if (value_is_str(value_get(j->settings, "voters"), "fixed"))
        fputs("voters = fixed\n", to);
    if (text_has_value(profile)) { /* One word stands for all the times, and is easy to change. */
        fprintf(to, "profile = %s\n", profile);
        return;
    }
    fputs("\n# The same times as on all nodes of this cluster.\n[timing]\n", to);
    for (size_t i = 0; i < sizeof timing / sizeof timing[0]; i++)
        fprintf(to, "%s = %s\n", timing[i], text_field(a, numbers, timing[i]));
    if (value_get_u32(numbers, "direct_lease_ms", &direct_ms) && direct_ms != 0)
        fprintf(to, "direct_lease_ms = %u\n", direct_ms);
}

static void write_new(struct join *j, FILE *to)
{
    struct arena *a = &j->cli->arena;

    fprintf(to,
            "# Written by `holdfast %s`: docs/reference/configuration.md.\n"
            "[node]\nname = %s\ndata = %s\nsocket = %s\n",
            j->founds ? "cluster create" : "node join", as_typed(a, j->name), as_typed(a, j->data),
            as_typed(a, j->socket));
    if (!j->founds)
        fprintf(to, "address = %s\n", j->address);
    if (j->listen != NULL)
        fprintf(to, "listen = %s\n", j->listen);
    if (!join_has_unit(j))
        fprintf(to, "log = %s\n", as_typed(a, arena_printf(a, "%s/log", j->data)));
    if (j->founds)
        fprintf(to, "\n[cluster]\nname = %s\npeers = %s=%s\nfounded = yes\n", j->cluster, j->name,
                j->address);
    else
        write_cluster(j, to);
}

/* Lines that write_changed() treats in a special way: titles of sections, `peers`, and the old
 * `join` and `address`. */
enum line_kind { LINE_OTHER, LINE_NODE, LINE_CLUSTER, LINE_PEERS, LINE_OLD };

static enum line_kind line_kind(const char *line, char section[16])
{
    const char *at = line + (strncmp(line, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0); /* Byte order mark. */
    at += strspn(at, " \t");
    size_t len = strcspn(at, "=:");

    if (at[0] == '[') {
        snprintf(section, 16, "%.*s", (int)strcspn(at + 1, "]\n"), at + 1);
        return strcmp(section, "node") == 0      ? LINE_NODE
               : strcmp(section, "cluster") == 0 ? LINE_CLUSTER
                                                 : LINE_OTHER;
    }
    while (len > 0 && isspace((unsigned char)at[len - 1]))
        len--;
    if (strcmp(section, "cluster") == 0 && len == 5 && strncmp(at, "peers", len) == 0)
        return LINE_PEERS;
    if ((strcmp(section, "cluster") == 0 && len == 4 && strncmp(at, "join", len) == 0) ||
        (strcmp(section, "node") == 0 && len == 7 && strncmp(at, "address", len) == 0))
        return LINE_OLD;
    return LINE_OTHER;
}

/* Copy the file with a new `join` and `address`; `peers` is kept as a comment, all else as it
 * is. */
static void write_changed(struct join *j, FILE *from, FILE *to)
{
    bool node = false, cluster = false, in_peers = false;
    char section[16] = "";
    char *line = NULL;
    size_t size = 0;

    while (getline(&line, &size, from) > 0) {
        enum line_kind kind = LINE_OTHER;
        char first = line[strspn(line, " \t\r\n")];
        bool indented = line[0] == ' ' || line[0] == '\t';
        if (in_peers && indented && config_line_lists_peer(line))
            kind = LINE_PEERS;
        else if (first != '\0' && first != '#' && first != ';')
            in_peers = (kind = line_kind(line, section)) == LINE_PEERS;
        if (kind == LINE_OLD)
            continue;
        fprintf(to, "%s%s%s", kind == LINE_PEERS ? "# " : "", line,
                strchr(line, '\n') == NULL ? "\n" : "");
        if (kind == LINE_NODE && !node)
            fprintf(to, "address = %s\n", j->address);
        if (kind == LINE_CLUSTER && !cluster)
            fprintf(to, "join = %s\n", seed_line(j));
        node |= kind == LINE_NODE;
        cluster |= kind == LINE_CLUSTER;
    }
    free(line);
}

/* Create the new file. If it replaces an old file, it gets the owner and mode of the old file.
 * Otherwise only its owner may read it. */
static FILE *create(struct join *j, const char *path)
{
    struct stat old = {.st_mode = 0600, .st_uid = (uid_t)-1, .st_gid = (gid_t)-1};
    int fd;

    if (j->file_exists)
        (void)stat(j->config, &old);
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return NULL;
    if (j->file_exists && fchown(fd, old.st_uid, old.st_gid) != 0 && errno != EPERM)
        (void)errno; /* The file then belongs to this user, which is fine. */
    (void)fchmod(fd, old.st_mode & 0777);
    return fdopen(fd, "w");
}

static bool write_text(struct join *j, const char *path)
{
    FILE *from = j->file_exists ? fopen(j->config, "re") : NULL;
    FILE *to = create(j, path);
    bool good = to != NULL && (from != NULL || !j->file_exists);

    if (good && from != NULL)
        write_changed(j, from, to);
    else if (good)
        write_new(j, to);
    if (from != NULL)
        fclose(from);
    good = good && fflush(to) == 0 && fsync(fileno(to)) == 0;
    if (to != NULL)
        good = fclose(to) == 0 && good;
    return good;
}

/* Get the folder of `path`. */
static const char *folder_of(struct arena *a, const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == path || slash == NULL ? "/" : arena_strndup(a, path, (size_t)(slash - path));
}

/* Move the new file into place. If two commands create the file at the same time, the second one
 * fails, unless the file system lacks RENAME_NOREPLACE. */
static bool put_in_place(const struct join *j, const char *path)
{
    if (!j->file_exists) {
        if (renameat2(AT_FDCWD, path, AT_FDCWD, j->config, RENAME_NOREPLACE) == 0)
            return true;
        if (errno != EINVAL && errno != ENOSYS)
            return false;
    }
    return rename(path, j->config) == 0;
}

int join_write_file(struct join *j)
{
    struct arena *a = &j->cli->arena;
    const char *path = arena_printf(a, "%s.new", j->config);
    const char *folder = folder_of(a, j->config);
    char *const argv[] = {(char *)j->holdfastd, (char *)"--check", (char *)"--config", (char *)path,
                          NULL};
    const char *output;
    int status;

    if (mkdir(folder, 0755) != 0 && errno != EEXIST)
        return cannot(j, "create directory", folder);
    if (!write_text(j, path)) {
        status = cannot(j, "write", path);
        unlink(path);
        return status;
    }
    status = join_run(&j->cli->arena, argv, &output);
    if (status != 0) {
        unlink(path);
        cli_report(j->cli, j->about, status < 0 ? ERROR_FILE_NOT_FOUND : ERROR_INVALID_DATA,
                   status < 0
                       ? arena_printf(a, "%s cannot be run", j->holdfastd)
                       : arena_printf(a, "the new %s would be invalid: %s", j->config, output),
                   NULL);
        return CLI_FAILED;
    }
    if (!put_in_place(j, path)) {
        status = cannot(j, "write", j->config);
        unlink(path);
        return status;
    }
    (void)file_sync(folder);
    j->file_exists = true;
    return CLI_DONE;
}
