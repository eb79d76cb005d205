#include "resources/types/ocf/standby.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/driver/handler/service_variables.h"
#include "resources/driver/program.h"
#include "resources/driver/standby_config_test.h"
#include "resources/driver/standby_question.h"
#include "resources/driver/standby_service.h"
#include "resources/types/ocf/agent.h"
#include "resources/types/ocf/agent_address.h"

/* Return whether the agents of the provider heartbeat use `name` for a file that must exist. */
static bool parameter_names_a_file(const char *name)
{
    static const char *const names[] = {"binary",     "binfile", "config",
                                        "configfile", "httpd",   "pgctl"};

    for (size_t i = 0; i < COUNT(names); i++)
        if (name_equal(name, names[i]))
            return true;
    return false;
}

static const char *find_missing_parameter_file(struct driver *d, const struct agent *agent)
{
    const char *lack = NULL;

    if (strcmp(agent->provider, "heartbeat") != 0 || d->properties == NULL ||
        d->properties->type != VALUE_MAP)
        return NULL;
    for (uint32_t i = 0; lack == NULL && i < d->properties->len; i++) {
        const struct value *name = &d->properties->pairs[i].key;
        const struct value *path = &d->properties->pairs[i].value;

        /* A value with a space may be a command with its options. */
        if (name->type != VALUE_STR || path->type != VALUE_STR || strchr(path->str, ' ') != NULL)
            continue;
        if (parameter_names_a_file(name->str) ||
            (strcmp(agent->name, "Filesystem") == 0 && strncmp(path->str, "/dev/", 5) == 0 &&
             name_equal(name->str, "device")))
            lack = standby_check_file_exists(d->question, name->str, path->str, &d->call);
    }
    return lack;
}

/* Get those parameters that are texts, and have one of `names` (separated by spaces); NULL: all. */
static const char *const *list_parameters(struct driver *d, const char *names)
{
    uint32_t len =
        d->properties != NULL && d->properties->type == VALUE_MAP ? d->properties->len : 0;
    const char **values = arena_alloc(&d->call, (len + 1) * sizeof *values), **next = values;

    for (uint32_t i = 0; i < len; i++) {
        const struct value_pair *p = &d->properties->pairs[i];

        if (p->key.type == VALUE_STR && p->value.type == VALUE_STR &&
            (names == NULL || name_is_in_list(p->key.str, names)))
            *next++ = p->value.str;
    }
    return values;
}

/* An address agent reports success even on a dead link, where no client reaches the address. */
static const char *find_dead_link(struct driver *d, const struct agent *agent)
{
    const char *ip = list_parameters(d, "ip ipv6addr")[0], *nic = list_parameters(d, "nic")[0];
    const char *dead = NULL;

    if (strcmp(agent->provider, "heartbeat") == 0 &&
        name_is_in_list(agent->name, "IPaddr IPaddr2 IPv6addr") && ip != NULL &&
        value_text(d->properties, "network_namespace")[0] == '\0')
        dead = agent_address_find_dead_link(ip, nic != NULL ? nic : "", &d->call);
    return dead != NULL ? arena_printf(&d->call, "interface %s has no carrier", dead) : NULL;
}

/* An agent runs as root, and may prepare anything. It may also set LD_LIBRARY_PATH, but not for the
 * programs of the system. */
static const char *check_libraries(struct driver *d, const struct agent *agent)
{
    const struct standby_service service = {.question = d->question, .may_prepare = true};
    const char *lack = NULL;

    if (strcmp(agent->provider, "heartbeat") != 0)
        return NULL;
    for (const char *const *program = list_parameters(d, "binary binfile httpd pgctl");
         lack == NULL && *program != NULL; program++)
        lack = standby_check_libraries(&service, *program, &d->call);
    return lack;
}

/* How the agents of the provider heartbeat start the servers of standby_config_servers.h. */
static const struct agent_start {
    const char *agent;
    const char *program, *default_program; /* Parameters, unless they are called defaults. */
    const char *file, *file_option;
    const char *options, *action;
} agent_starts[] = {
    {"nginx", "httpd", "nginx", "configfile", "-c", "options", ""},
    {"haproxy", "binpath", "haproxy", "conffile", "-f", "extraconf", ""},
    {"apache", "httpd", "apachectl", "configfile", "-f", "options", "start"},
    {"named", "named", "named", "named_config", "-c", "named_options", ""},
    {"postfix", "binary", "postfix", "config_dir", "-c", "parameters", "start"},
    {"anything", "binfile", "", "", "", "cmdline_options", ""},
};

static const char *option_for_parameter(struct driver *d, const char *option, const char *name)
{
    const char *value = name[0] != '\0' ? list_parameters(d, name)[0] : NULL;

    return value != NULL && value[0] != '\0'
               ? arena_printf(&d->call, " %s %s", option, shell_word(value).text)
               : "";
}

static const char *describe_start(struct driver *d, const struct agent_start *how)
{
    const char *program = list_parameters(d, how->program)[0];
    const char *options = list_parameters(d, how->options)[0];

    /* Debian's apache2 needs the variables that both the agent and apachectl read for it. */
    if (program == NULL || program[0] == '\0' || strcmp(program, "/usr/sbin/apache2") == 0)
        program = how->default_program;
    return arena_printf(&d->call, "%s%s%s %s %s", program,
                        option_for_parameter(d, how->file_option, how->file),
                        option_for_parameter(d, "-t", "named_rootdir"),
                        options != NULL ? options : "", how->action);
}

const char *ocf_test_configuration(struct driver *d)
{
    struct standby_service service = {.question = d->question,
                                      .environment = driver_list_property(d, "Environment")};
    struct config_test test = {.service = &service};
    const char *why;
    struct agent agent;

    if (agent_find(d->type_name, &d->call, &agent, &why) != AGENT_FOUND)
        return NULL;
    for (size_t i = 0; i < COUNT(agent_starts); i++)
        if (strcmp(agent.provider, "heartbeat") == 0 &&
            strcmp(agent.name, agent_starts[i].agent) == 0)
            test.shell_text = describe_start(d, &agent_starts[i]);
    if (strcmp(agent.name, "anything") == 0) {
        service.user = list_parameters(d, "user")[0];
        service.working_directory = list_parameters(d, "workdir")[0];
    }
    return standby_test_configuration(&test, &d->call);
}

/* Return whether a parameter of the agent, or a small file that it names, contains `text`. */
static bool settings_mention(struct driver *d, const char *text)
{
    constexpr size_t FILE_BYTES_MAX = 256 << 10;

    for (const char *const *value = list_parameters(d, NULL); *value != NULL; value++) {
        [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
        struct stat kind;
        bool is_read = **value == '/' && stat(*value, &kind) == 0 && S_ISREG(kind.st_mode) &&
                       file_load(*value, O_NONBLOCK, FILE_BYTES_MAX, &file) && file.len > 0;

        if (strstr(*value, text) != NULL ||
            (is_read && memmem(file.data, file.len, text, strlen(text)) != NULL))
            return true;
    }
    return false;
}

bool ocf_failure_may_need_dependency(struct driver *d)
{
    const struct value *addresses = value_get_array(d->question, "only_addresses");
    char output[PROGRAM_TAIL_BYTES] = "";

    if (addresses == NULL)
        return value_is_true(d->question, "has_providers");
    program_read_log(0, output);
    VALUE_EACH (address, addresses) {
        const char *ip = address->type == VALUE_STR ? address->str : "";

        ip = arena_strndup(&d->call, ip, strcspn(ip, "/"));
        if (strstr(output, ip) != NULL || settings_mention(d, ip))
            return true;
    }
    return strcasestr(output, strerror(EADDRNOTAVAIL)) != NULL;
}

enum driver_outcome ocf_check_files(struct driver *d)
{
    const char *lack = NULL;
    struct agent agent;

    if (agent_find(d->type_name, &d->call, &agent, &lack) == AGENT_FOUND) {
        lack = standby_check_program(d->question, agent.path, &d->call);
        lack = lack != NULL ? lack : find_missing_parameter_file(d, &agent);
        lack = lack != NULL ? lack : find_dead_link(d, &agent);
        lack = lack != NULL ? lack : check_libraries(d, &agent);
    }
    return lack == NULL ? DRIVER_DONE
                        : driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND, "%s", lack);
}

const char *ocf_validation_side_effect(const struct instance *in)
{
    const char *name = in->agent.name, *mode = get_agent_parameter(in, "rep_mode");

    if (strcmp(in->agent.provider, "heartbeat") != 0)
        return NULL;
    /* pgsql includes a file that only its start writes; until then PostgreSQL cannot start. */
    if (strcmp(name, "pgsql") == 0 && mode[0] != '\0' && strcmp(mode, "none") != 0)
        return "add an include to postgresql.conf";
    if (strcmp(name, "rabbitmq-server-ha") == 0)
        return "replace the Erlang cookie, and change the owner of files";
    if ((strcmp(name, "anything") == 0 || strcmp(name, "slapd") == 0) &&
        driver_provider_may_create(in->d, NULL))
        return "create directories where a dependency may need to put a link";
    return NULL;
}

enum driver_outcome ocf_run_check_in_isolation(struct driver *d,
                                               enum driver_outcome (*check)(struct driver *d))
{
    int answer = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0),
        output = memfd_create("agent", MFD_CLOEXEC);

    if (answer < 0 || output < 0)
        return driver_fail(error_from_errno(errno), STANDBY_UNCHECKED "the agent cannot be run: %s",
                           strerror(errno));
    enter_isolated_service_environment(d);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    enum driver_outcome outcome = check(d);
    dup2(answer, STDOUT_FILENO);
    close(answer);
    close(output);
    return outcome;
}
