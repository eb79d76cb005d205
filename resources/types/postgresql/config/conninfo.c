#include "resources/types/postgresql/config/conninfo.h"

#include <inttypes.h>

#include "base/text.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/repairs/kept_files.h"

const char *conninfo_quote(struct instance *in, const char *value)
{
    char *quoted = arena_alloc(&in->arena, 2 * strlen(value) + 3), *to = quoted;

    *to++ = '\'';
    for (const char *c = value; *c != '\0'; c++) {
        if (*c == '\'' || *c == '\\')
            *to++ = '\\';
        *to++ = *c;
    }
    *to = '\'';
    return quoted;
}

const char *conninfo_for_hosts(struct instance *in, const char *hosts, const char *defaults,
                               uint32_t timeout_ms)
{
    /* Keep the password out of the connection string, which the server writes to its log. */
    settings_write(in, "pgpass", instance_text(in, "*:*:*:" REPLICATION_USER ":%s\n", in->password),
                   &(bool){false});
    const char *text = instance_text(
        in,
        "host=%s port=%" PRIu32 " user=" REPLICATION_USER " dbname=postgres passfile=%s "
        "tcp_user_timeout=%" PRIu32
        " keepalives_idle=1 keepalives_interval=1 gssencmode=disable%s%s",
        hosts, driver_number(in->d, "Port"), conninfo_quote(in, work_path(in, "pgpass")),
        timeout_ms, defaults[0] != '\0' ? " " : "", defaults);

    for (const char **item = instance_get_list_property(in, "ReplicationOptions"); *item != NULL;
         item++) {
        const char *value = given_item_value(*item, &in->arena);
        bool is_path = name_is_in_list(arena_strndup(&in->arena, *item, strcspn(*item, "=")),
                                       "sslrootcert sslcert sslkey sslcrl sslcrldir");

        /* The server runs in the data directory, and the driver and its tools do not. */
        if (is_path && value[0] != '/' && value[0] != '\0' && strcmp(value, "system") != 0)
            value = instance_text(in, "%s/%s", in->data, value);
        text = instance_text(in, "%s %.*s=%s", text, (int)strcspn(*item, "="), *item,
                             conninfo_quote(in, is_path ? kept_files_locate(in, value) : value));
    }
    return text;
}

bool conninfo_requires_tls(struct instance *in)
{
    bool requires_tls = false;

    for (const char **item = instance_get_list_property(in, "ReplicationOptions"); *item != NULL;
         item++)
        if (given_setting_is(*item, "sslmode"))
            requires_tls = name_is_in_list(given_item_value(*item, &in->arena),
                                           "require verify-ca verify-full");
    return requires_tls;
}
