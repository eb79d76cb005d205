/* Finds and describes a container of Docker or Podman, from what its engine says of it. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/format/json.h"
#include "base/text.h"
#include "resources/inspect/discovery/container_data.h"
#include "resources/inspect/discovery/finders.h"
#include "resources/inspect/discovery/helper.h"
#include "resources/inspect/discovery/processes.h"
#include "resources/inspect/discovery/withholding.h"
#include "resources/os/cgroup.h"

enum { DEFAULT_STOP_S = 10 };

struct container {
    struct subject *s;
    const struct value *all, *config, *host;
    const struct value *defaults; /* The configuration of its image. */
    struct sink *properties;
};

struct sighted container_find(const char *type, const char *name, struct arena *a)
{
    const struct value *answer = helper_ask_driver(type, NULL, name, a);
    const struct value *container = value_get_map(answer, "container");
    const char *found_name = value_text(container, "Name");

    if (answer == NULL)
        return (struct sighted){.outcome = SUBJECT_UNREACHABLE};
    /* An engine also takes the beginning of an id, which a short name may be by chance. */
    if (container == NULL ||
        (strcmp(found_name + (found_name[0] == '/'), name) != 0 && strlen(name) < 12))
        return (struct sighted){.outcome = SUBJECT_ABSENT};
    return (struct sighted){.outcome = value_is_true(value_get(container, "State"), "Running")
                                           ? SUBJECT_RUNNING
                                           : SUBJECT_STOPPED,
                            .answer = answer};
}

/* ---------------------------------------------------------------- properties */

static bool is_empty(const struct value *v)
{
    return v == NULL || v->type == VALUE_NIL || (v->type == VALUE_BOOL && !v->boolean) ||
           (v->type == VALUE_UINT && v->uint == 0) || (v->type >= VALUE_STR && v->len == 0);
}

static const char *to_json(const struct value *v, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes out = BYTES_INIT;

    json_write(&out, v);
    return arena_strndup(a, (const char *)out.data, out.len);
}

/* Get a setting of the container unless it comes from the image; else NULL. */
static const struct value *own_setting(const struct container *c, const char *key)
{
    const struct value *own = value_get(c->config, key);

    return is_empty(own) ||
                   strcmp(to_json(own, c->s->a), to_json(value_get(c->defaults, key), c->s->a)) == 0
               ? NULL
               : own;
}

/* An entry point of its own makes the engine forget the image's command. */
static void write_command(const struct container *c)
{
    const struct value *words =
        own_setting(c, "Entrypoint") != NULL ? value_get(c->config, "Cmd") : own_setting(c, "Cmd");
    [[gnu::cleanup(bytes_release)]] struct bytes line = BYTES_INIT;

    VALUE_EACH (word, withhold_in_command(words, 0, c->s->a)) {
        const char *text = word->str;
        bool needs_quotes = text[0] == '\0' || strpbrk(text, " \t\n\"'\\") != NULL;

        bytes_printf(&line, "%s%s", line.len > 0 ? " " : "", needs_quotes ? "'" : "");
        for (; *text != '\0'; text++)
            bytes_printf(&line, *text == '\'' ? "%c\\''" : "%c", *text);
        bytes_append_text(&line, needs_quotes ? "'" : "");
    }
    if (line.len > 0)
        sink_kv_str(c->properties, "Command",
                    arena_strndup(c->s->a, (const char *)line.data, line.len));
}

static bool is_set_by_engine(const struct container *c, const char *entry)
{
    const char *const entries[] = {
        "container=podman", "TERM=xterm",
        "HOME=", arena_printf(c->s->a, "HOSTNAME=%s", value_text(c->config, "Hostname"))};

    for (unsigned i = 0; i < COUNT(entries); i++)
        if (strcmp(entry, entries[i]) == 0)
            return true;
    return false;
}

static void write_environment(const struct container *c)
{
    sink_kv_array_begin(c->properties, "Environment");
    VALUE_EACH (entry, value_get(c->config, "Env"))
        if (entry->type == VALUE_STR && !is_set_by_engine(c, entry->str) &&
            !value_has_str(value_get(c->defaults, "Env"), entry->str))
            sink_str(c->properties, withhold_in_setting(entry->str, c->s->a));
    sink_end(c->properties);
}

/* `inside` is PORT/PROTOCOL. */
static void write_port(const struct container *c, const char *inside, const struct value *binding)
{
    struct subject *s = c->s;
    const char *address = value_text(binding, "HostIp");
    struct noted_port port = {.is_udp = strstr(inside, "/udp") != NULL,
                              .port = (uint16_t)strtoul(value_text(binding, "HostPort"), NULL, 10)};
    bool is_everywhere = name_is_in_list(address, "0.0.0.0 ::") || address[0] == '\0';

    if (port.port == 0) {
        subject_gap(s,
                    "The engine chooses the port for %s at each start. Add a fixed one to Ports.",
                    inside);
        return;
    }
    snprintf(port.address, sizeof port.address, "%s", is_everywhere ? "0.0.0.0" : address);
    if (s->port_count < RECORD_PORTS_MAX)
        s->ports[s->port_count++] = port;
    const char *prefix = is_everywhere                  ? ""
                         : strchr(address, ':') != NULL ? arena_printf(s->a, "[%s]:", address)
                                                        : arena_printf(s->a, "%s:", address);

    sink_str(c->properties,
             arena_printf(s->a, "%s%u:%.*s%s", prefix, port.port, (int)strcspn(inside, "/"), inside,
                          port.is_udp ? "/udp" : ""));
}

static void write_network(const struct container *c)
{
    const struct value *bindings = value_get_map(c->host, "PortBindings");
    const struct value *networks = value_get_map(value_get(c->all, "NetworkSettings"), "Networks");
    const char *network = value_text(c->host, "NetworkMode");

    sink_kv_array_begin(c->properties, "Ports");
    for (uint32_t i = 0; bindings != NULL && i < bindings->len; i++)
        VALUE_EACH (binding, &bindings->pairs[i].value)
            write_port(c, bindings->pairs[i].key.str, binding);
    sink_end(c->properties);
    if (name_is_in_list(network, "bridge default") && networks != NULL && networks->len > 0)
        network = networks->pairs[0].key.str;
    if (network[0] == '\0' || name_is_in_list(network, "bridge default podman"))
        return;
    sink_kv_str(c->properties, "Network", network);
    if (!name_is_in_list(network, "host none"))
        subject_note(c->s, "The container uses the network %s, which every node needs.", network);
}

/* Podman has reported an entry point as one string, but takes only a list. */
static void write_entry_point(const struct container *c, struct sink *out)
{
    const struct value *own = own_setting(c, "Entrypoint");
    const struct value list = {.type = VALUE_ARRAY, .len = 1, .items = own};

    if (own == NULL)
        return;
    sink_str(out, "Entrypoint");
    sink_value(out, withhold_in_command(own->type == VALUE_STR ? &list : own, 0, c->s->a));
}

/* The first word of Test says how the others are run. */
static void write_health_check(const struct container *c, struct sink *out)
{
    const struct value *own = own_setting(c, "Healthcheck");

    if (own == NULL || own->type != VALUE_MAP)
        return;
    sink_kv_map(out, "Healthcheck", own->len);
    for (const struct value_pair *p = own->pairs; p < own->pairs + own->len; p++) {
        sink_value(out, &p->key);
        if (!value_is_str(&p->key, "Test") || p->value.type != VALUE_ARRAY) {
            sink_value(out, &p->value);
            continue;
        }
        const struct value *shown = withhold_in_command(&p->value, 1, c->s->a);

        sink_array(out, shown->len);
        for (uint32_t i = 0; i < shown->len; i++)
            sink_value(out, i == 0 ? &p->value.items[0] : &shown->items[i]);
    }
}

/* Podman reports the defaults, too. */
static void write_own_text(const struct container *c, const char *key, const char *usual,
                           struct sink *out)
{
    const char *own = value_text(c->config, key), *of_image = value_text(c->defaults, key);

    if (own_setting(c, key) != NULL && (of_image[0] != '\0' || !name_is_in_list(own, usual)))
        sink_kv_str(out, key, own);
}

static const char host_options[] =
    "CapAdd CapDrop Devices Dns DnsSearch ExtraHosts GroupAdd Init NanoCpus Privileged "
    "ReadonlyRootfs SecurityOpt ShmSize Sysctls Tmpfs";

static void write_options(const struct container *c)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    struct json_sink json;
    struct sink *out = &json.sink;
    bool has_host = false;

    json_sink_init(&json, &text);
    sink_map_begin(out);
    write_entry_point(c, out);
    write_health_check(c, out);
    write_own_text(c, "WorkingDir", "/", out);
    write_own_text(c, "StopSignal", "15 SIGTERM", out);
    for (uint32_t i = 0; c->host != NULL && i < c->host->len; i++) {
        const struct value_pair *setting = &c->host->pairs[i];

        if (!name_is_in_list(setting->key.str, host_options) || is_empty(&setting->value))
            continue;
        if (!has_host)
            sink_kv_map_begin(out, "HostConfig");
        has_host = true;
        sink_value(out, &setting->key);
        sink_value(out, &setting->value);
    }
    if (has_host)
        sink_end(out);
    sink_end(out);
    if (text.len > strlen("{}"))
        sink_kv_str(c->properties, "Options",
                    arena_strndup(c->s->a, (const char *)text.data, text.len));
}

/* Name whatever the engine reports beyond the settings that are handled here. */
static void note_other_settings(const struct container *c)
{
    static const char of_config[] =
        "AttachStderr AttachStdin AttachStdout Cmd Entrypoint Env ExposedPorts Healthcheck Image "
        "StopSignal User Volumes WorkingDir";
    static const char of_host[] =
        "Binds ConsoleSize Memory Mounts NetworkMode PortBindings RestartPolicy VolumesFrom";
    const char *names = "";

    for (uint32_t i = 0; c->config != NULL && i < c->config->len; i++) {
        const char *key = c->config->pairs[i].key.str;

        if (own_setting(c, key) != NULL && !name_is_in_list(key, of_config) &&
            (strcmp(key, "StopTimeout") != 0 || value_number(c->config, key) == 0))
            names = arena_printf(c->s->a, "%s, %s", names, key);
    }
    for (uint32_t i = 0; c->host != NULL && i < c->host->len; i++) {
        const char *key = c->host->pairs[i].key.str;

        if (!is_empty(&c->host->pairs[i].value) && !name_is_in_list(key, of_host) &&
            !name_is_in_list(key, host_options))
            names = arena_printf(c->s->a, "%s, HostConfig.%s", names, key);
    }
    subject_note(c->s,
                 "These settings are not carried over: the options of mounts other than ro%s. "
                 "Most are the engine's defaults. Add those that you have set to Options.",
                 names);
}

static void write_properties(const struct container *c)
{
    const struct value *health = value_get(value_get(c->all, "State"), "Health");
    uint64_t stop_s = value_number(c->config, "StopTimeout");

    sink_kv_str(c->properties, "Image", value_text(c->config, "Image"));
    write_command(c);
    write_environment(c);
    write_network(c);
    if (own_setting(c, "User") != NULL)
        sink_kv_str(c->properties, "User", value_text(c->config, "User"));
    if (value_number(c->host, "Memory") > 0)
        sink_kv_uint(c->properties, "MemoryLimit", value_number(c->host, "Memory") >> 20);
    if (value_is_str(value_get(health, "Status"), "healthy"))
        sink_kv_bool(c->properties, "WaitUntilHealthy", true);
    if (stop_s != 0 && stop_s != DEFAULT_STOP_S)
        sink_kv_uint(c->properties, "StopTimeout", stop_s * 1000);
    write_options(c);
    note_other_settings(c);
}

/* ----------------------------------------------------------------- the whole */

static void refuse_if_unmanageable(const struct container *c)
{
    const struct value *labels = value_get(c->config, "Labels");
    const char *resource = value_text(labels, "holdfast.resource");
    const char *unit = value_text(labels, "PODMAN_SYSTEMD_UNIT");

    if (resource[0] != '\0')
        subject_refuse(c->s, "the container %s is the resource %s already", c->s->name, resource);
    else if (unit[0] != '\0' && value_get(labels, "com.docker.compose.project") == NULL)
        subject_refuse(c->s, "the unit %s runs the container %s. Name that unit instead", unit,
                       c->s->name);
    else if (value_is_true(c->host, "AutoRemove"))
        subject_refuse(c->s,
                       "the container %s was started with --rm, so a stop would delete it, with "
                       "its files and its anonymous volumes. Save those with `%s cp`, and create "
                       "it again without --rm",
                       c->s->name, c->s->type);
    if (value_get(labels, "com.docker.compose.project") != NULL)
        subject_note(c->s,
                     "The container is a part of the Compose project %s, whose other "
                     "containers are not included.",
                     value_text(labels, "com.docker.compose.project"));
}

void container_describe(struct subject *s, const struct sighted *found)
{
    const struct value *all = value_get(found->answer, "container");
    const struct container c = {.s = s,
                                .all = all,
                                .config = value_get_map(all, "Config"),
                                .host = value_get_map(all, "HostConfig"),
                                .defaults = value_get(value_get(found->answer, "image"), "Config"),
                                .properties = s->answer};
    const char *restart = value_text(value_get(c.host, "RestartPolicy"), "Name");
    pid_t pid = (pid_t)value_number(value_get(all, "State"), "Pid");
    char *cgroup = pid != 0 ? cgroup_path_of(pid) : NULL;

    s->name = value_text(all, "Name") + (value_text(all, "Name")[0] == '/');
    s->is_one_of_many = true;
    refuse_if_unmanageable(&c);
    sink_kv_map_begin(s->answer, "properties");
    write_properties(&c);
    sink_end(s->answer);
    sink_kv_bool(s->answer, "restarts", restart[0] != '\0' && strcmp(restart, "no") != 0);
    container_data_search(s, found->answer);
    subject_list_processes(s, cgroup != NULL ? cgroup : "");
    free(cgroup);
    processes_observe(s, NULL);
}
