/* Reads the configuration file, which may be invalid: that is a common reason for a report. Only
 * the values of known keys are reported. Every line keeps its number, for messages that cite it. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/format/config_text.h"
#include "node/calls/report/private.h"
#include "node/host/config/known_keys.h"

#define KEY_CHARS "abcdefghijklmnopqrstuvwxyz_"

enum { CONFIG_BYTES_MAX = 1 << 20, KEY_CHARS_MAX = 20 };

/* The configuration keys of holdfast-web whose values a bug report may show. */
static const char web_keys[] = " listen hosts url certificate plain anonymous recheck_s data "
                               "login_socket metrics client_certificates alert_folder "
                               "alert_severity alert_delay_ms alert_timeout_ms ";

static void parse_peers(struct collector *c, const char *list)
{
    for (const char *at = list; *at != '\0'; at += strspn(at, " \t,")) {
        if (config_line_lists_peer(at))
            collector_add_named_value(c, &c->peers, arena_strndup(&c->arena, at, strcspn(at, "=")),
                                      NULL);
        at += strcspn(at, " \t,");
    }
}

static void store_setting_used_by_collector(struct collector *c, const char *name,
                                            const char *value)
{
    const struct {
        const char *name, **field;
    } fields[] = {{"node.name", &c->node},
                  {"node.data", &c->data},
                  {"node.log", &c->log},
                  {"node.socket", &c->socket},
                  {"web.alert_folder", &c->alert_dir}};

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        if (strcmp(name, fields[i].name) == 0 && value[0] != '\0')
            *fields[i].field = value;
    if (strcmp(name, "cluster.peers") == 0)
        parse_peers(c, value);
}

static void add_redacted_config_setting(struct collector *c, const char *section, const char *key,
                                        const char *value)
{
    bool is_shown = strcmp(section, "web") == 0
                        ? strstr(web_keys, arena_printf(&c->arena, " %s ", key)) != NULL
                        : config_has_key(section, key);

    /* `secret` and `key` name a file, unless the secret itself was pasted there. */
    if (strcmp(key, "secret") == 0 || strcmp(key, "key") == 0)
        is_shown = value[0] == '/' &&
                   secrets_read(&c->redactor.added, key, arena_printf(&c->arena, "file:%s", value));
    if (!is_shown) /* The daemon's log may quote the value in an error. */
        redactor_add_possible_secret(&c->redactor, value, strlen(value));
    store_setting_used_by_collector(c, arena_printf(&c->arena, "%s.%s", section, key), value);
    bytes_printf(&c->config, "%s = %s", key, is_shown ? value : SECRET_MASK);
}

static void add_redacted_line(struct collector *c, char *line, const char **section)
{
    char *at = line + strspn(line, " \t\r");
    size_t len = strspn(at + (*at == '['), KEY_CHARS);
    char *equals = at + len + strspn(at + len, " \t");

    if (*at == '#' || *at == ';') {
        bytes_printf(&c->config, "#");
    } else if (*at == '[' && at[len + 1] == ']') {
        *section = arena_strndup(&c->arena, at + 1, len);
        bytes_printf(&c->config, "[%s]", *section);
    } else if (at > line && c->peers != NULL && strcmp(*section, "cluster") == 0 &&
               config_line_lists_peer(at)) {
        const char *value = config_text_value(at);

        parse_peers(c, value);
        bytes_printf(&c->config, "    %s", value);
    } else if (len > 0 && len <= KEY_CHARS_MAX && (*equals == '=' || *equals == ':')) {
        add_redacted_config_setting(c, *section, arena_strndup(&c->arena, at, len),
                                    config_text_value(equals + 1));
    } else if (*at != '\0') {
        redactor_add_possible_secret(&c->redactor, at, strlen(at));
        bytes_printf(&c->config, SECRET_MASK);
    }
    bytes_append(&c->config, "\n", 1);
}

int collect_config(struct collector *c, const char *path)
{
    struct bytes file = BYTES_INIT;
    int error = file_load(path, O_NONBLOCK, CONFIG_BYTES_MAX, &file) ? 0 : errno;
    char *rest = arena_strndup(&c->arena, (const char *)file.data, file.len);
    const char *section = "";

    bytes_release(&file);
    if (strncmp(rest, "\uFEFF", 3) == 0)
        rest += 3;
    while (rest != NULL && *rest != '\0')
        add_redacted_line(c, strsep(&rest, "\n"), &section);
    return error;
}
