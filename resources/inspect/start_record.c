#include "resources/inspect/start_record.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/memory.h"
#include "net/message.h"

enum { FILE_BYTES_MAX = RECORD_PATHS_MAX * (PATH_MAX + 64), TEXT_BYTES_MAX = 1024 };

static char *record_file(const char *dir, uint64_t id)
{
    return xasprintf("%s/%" PRIu64 ".record", dir, id);
}

/* ------------------------------------------------------------------- reading */

static bool read_accounts(const struct value *list, struct arena *a, struct start_record *r)
{
    if (list == NULL || list->len > RECORD_ACCOUNTS_MAX)
        return false;
    struct record_account *all = arena_alloc(a, (list->len + 1) * sizeof *all);

    r->accounts = all;
    VALUE_EACH (item, list) {
        struct record_account *account = &all[r->account_count++];
        const struct value *names = value_array_or_empty(item, "groups");
        const char **groups = arena_alloc(a, (names->len + 1) * sizeof *groups);

        if (!value_get_str(item, "user", TEXT_BYTES_MAX, &account->user))
            return false;
        VALUE_EACH (name, names) {
            if (name->type != VALUE_STR)
                return false;
            groups[account->group_count++] = name->str;
        }
        account->groups = groups;
        account->overrides_permissions = value_is_true(item, "overrides_permissions");
    }
    return true;
}

static bool read_paths(const struct value *list, struct arena *a, struct start_record *r)
{
    if (list == NULL || list->len > RECORD_PATHS_MAX)
        return false;
    struct record_path *all = arena_alloc(a, (list->len + 1) * sizeof *all);

    r->paths = all;
    VALUE_EACH (item, list) {
        struct record_path *p = &all[r->path_count++];

        if (!value_get_str(item, "path", PATH_MAX - 1, &p->path) || p->path[0] != '/' ||
            !value_get_u32(item, "use", &p->use) || !value_get_u32(item, "account", &p->account) ||
            p->account >= r->account_count)
            return false;
    }
    return true;
}

static bool read_ports(const struct value *list, struct arena *a, struct start_record *r)
{
    if (list->len > RECORD_PORTS_MAX)
        return false;
    struct record_port *all = arena_alloc(a, (list->len + 1) * sizeof *all);

    r->ports = all;
    VALUE_EACH (item, list) {
        struct record_port *p = &all[r->port_count++];
        uint32_t port;

        if (!value_get_str(item, "protocol", TEXT_BYTES_MAX, &p->protocol) ||
            !value_get_str(item, "address", TEXT_BYTES_MAX, &p->address) ||
            !value_get_u32(item, "port", &port) || port > UINT16_MAX)
            return false;
        p->port = (uint16_t)port;
    }
    return true;
}

bool start_record_read(const char *dir, uint64_t id, struct arena *a, struct start_record *ret)
{
    char *path = record_file(dir, id);
    [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
    struct start_record r = {0};
    const struct value *v;
    bool is_valid = file_load(path, O_NOFOLLOW | O_NONBLOCK, FILE_BYTES_MAX, &file) &&
                    file.len > 0 && msgpack_read(file.data, file.len, a, &v) == 0 &&
                    value_get_uint(v, "run", &r.run) &&
                    read_accounts(value_get_array(v, "accounts"), a, &r) &&
                    read_paths(value_get_array(v, "paths"), a, &r) &&
                    read_ports(value_array_or_empty(v, "ports"), a, &r);

    if (is_valid) {
        r.taken_ms = value_number(v, "taken_ms");
        r.started_ms = value_number(v, "started_ms");
        r.gap = value_text_or(v, "gap", TEXT_BYTES_MAX, "");
        *ret = r;
    }
    free(path);
    return is_valid;
}

/* ------------------------------------------------------------------- writing */

static void write_account(struct sink *s, const struct record_account *account)
{
    sink_map_begin(s);
    sink_kv_str(s, "user", account->user);
    sink_kv_array(s, "groups", account->group_count);
    for (unsigned i = 0; i < account->group_count; i++)
        sink_str(s, account->groups[i]);
    sink_kv_bool(s, "overrides_permissions", account->overrides_permissions);
    sink_end(s);
}

static void write_record(struct sink *s, const struct start_record *r)
{
    sink_kv_uint(s, "run", r->run);
    sink_kv_uint(s, "taken_ms", r->taken_ms);
    sink_kv_uint(s, "started_ms", r->started_ms);
    sink_kv_str(s, "gap", r->gap != NULL ? r->gap : "");
    sink_kv_array(s, "accounts", r->account_count);
    for (unsigned i = 0; i < r->account_count; i++)
        write_account(s, &r->accounts[i]);
    sink_kv_array(s, "paths", r->path_count);
    for (unsigned i = 0; i < r->path_count; i++) {
        sink_map_begin(s);
        sink_kv_str(s, "path", r->paths[i].path);
        sink_kv_uint(s, "use", r->paths[i].use);
        sink_kv_uint(s, "account", r->paths[i].account);
        sink_end(s);
    }
    sink_kv_array(s, "ports", r->port_count);
    for (unsigned i = 0; i < r->port_count; i++) {
        sink_map_begin(s);
        sink_kv_str(s, "protocol", r->ports[i].protocol);
        sink_kv_str(s, "address", r->ports[i].address);
        sink_kv_uint(s, "port", r->ports[i].port);
        sink_end(s);
    }
}

bool start_record_write(const char *dir, uint64_t id, const struct start_record *r)
{
    const struct file_options options = {
        .suffix = ".new", .flags = O_NOFOLLOW, .durability = FILE_SYNC_NOTHING};
    char *path = record_file(dir, id);
    struct message m;

    write_record(message_begin_map(&m), r);
    const struct bytes *encoded = message_bytes(&m);
    bool is_written = (mkdir(dir, 0700) == 0 || errno == EEXIST) &&
                      file_replace(path, encoded->data, encoded->len, options);
    int error = errno;

    message_release(&m);
    free(path);
    errno = error;
    return is_written;
}
