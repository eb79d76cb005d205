#include "node/calls/validate/agreement.h"

#include <ctype.h>
#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/digest.h"
#include "base/file.h"
#include "net/auth/proof.h"
#include "node/calls/validate/verdict.h"
#include "node/host/config/config.h"
#include "node/host/config/known_keys.h"

#define SECRET_KEY "[cluster] secret"

enum { TEXT_BYTES_MAX = 16384, AUTHORITY_BYTES_MAX = 1 << 20 };

/* The CA file's checksum ignores whitespace, such as line endings. */
static void print_ca_checksum(const char *path, struct bytes *out)
{
    [[gnu::cleanup(bytes_release)]] struct bytes file = BYTES_INIT;
    size_t len = 0;

    if (path == NULL || !file_load(path, 0, AUTHORITY_BYTES_MAX, &file)) {
        bytes_printf(out, "\n[tls] authority=not set");
    } else {
        for (size_t i = 0; i < file.len; i++)
            if (!isspace(file.data[i]))
                file.data[len++] = file.data[i];
        bytes_printf(out, "\n[tls] authority=a file with checksum %08x",
                     (unsigned)digest_bytes(file.data, len));
    }
}

/* Show only two bytes of the cluster secret's public id: too few to test guesses against. */
static void print_secret_checksum(const char *path, struct bytes *out)
{
    struct proof_keys keys;
    char *why = NULL;

    if (path != NULL && proof_load_bootstrap_secret(path, &keys, &why) == 0)
        bytes_printf(out, "\n" SECRET_KEY "=a file with checksum %02x%02x", keys.id[0], keys.id[1]);
    explicit_bzero(&keys, sizeof keys);
    free(why);
}

/* List only the alert programs that holdfast-web would run (docs/reference/attention.md). */
static void print_alert_programs(const struct config *file, struct bytes *out)
{
    char *set = config_read_web_key(file->path, "alert_folder");
    DIR *dir = opendir(set != NULL ? set : "/etc/holdfast/alert.d");
    struct stat st;

    for (const struct dirent *e; dir != NULL && (e = readdir(dir)) != NULL;)
        if (e->d_name[0] != '.' && e->d_name[strlen(e->d_name) - 1] != '~' &&
            strstr(e->d_name, ".dpkg-") == NULL && fstatat(dirfd(dir), e->d_name, &st, 0) == 0 &&
            S_ISREG(st.st_mode) && (st.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0 &&
            (st.st_mode & S_IWOTH) == 0)
            bytes_printf(out, "/%s", e->d_name);
    bytes_printf(out, "/");
    if (dir != NULL)
        closedir(dir);
    free(set);
}

static void write_and_free_text(struct sink *s, const char *key, struct bytes *text)
{
    bytes_append(text, "", 1);
    sink_kv_str(s, key, (const char *)text->data);
    bytes_release(text);
}

void write_settings_to_compare(const struct config *file, struct sink *s)
{
    const struct config_timing *t = &file->timing;
    struct bytes settings = BYTES_INIT, alerts = BYTES_INIT;

    bytes_printf(&settings,
                 "\n[timing] lease_ms=%u\n[timing] pulse_ms=%u\n[timing] election_ms=%u"
                 "\n[timing] heartbeat_ms=%u\n[timing] guard_ms=%u\n[cluster] voters=%s",
                 t->lease_ms, t->pulse_ms, t->election_ms, t->heartbeat_ms, t->guard_ms,
                 file->fixed_roles ? "fixed" : "automatic");
    if (t->direct_lease_ms == 0 || t->direct_lease_ms == t->lease_ms)
        bytes_printf(&settings, "\n[timing] direct_lease_ms=the same as lease_ms");
    else
        bytes_printf(&settings, "\n[timing] direct_lease_ms=%u", t->direct_lease_ms);
    print_ca_checksum(file->tls.authority, &settings);
    print_secret_checksum(file->secret, &settings);
    write_and_free_text(s, "settings", &settings);
    print_alert_programs(file, &alerts);
    write_and_free_text(s, "alerts", &alerts);
}

void read_settings_to_compare(struct agreement *to, const struct value *map, struct arena *a)
{
    const char *settings, *alerts;

    if (value_get_str(map, "settings", TEXT_BYTES_MAX, &settings) &&
        value_get_str(map, "alerts", TEXT_BYTES_MAX, &alerts))
        *to = (struct agreement){arena_printf(a, "%s", settings), arena_printf(a, "%s", alerts)};
}

static const char *get_node_config_value(const struct node_result *n, const char *key,
                                         struct arena *a)
{
    const char *all = n->agreement.settings, *start = arena_printf(a, "\n%s=", key);
    const char *at = all != NULL ? strstr(all, start) : NULL;

    if (at == NULL)
        return NULL;
    at += strlen(start);
    return arena_strndup(a, at, strcspn(at, "\n"));
}

static void compare_setting_across_nodes(struct validation *all, const char *key)
{
    struct arena *a = &all->findings.arena;
    const char *values[NODES_MAX];
    unsigned usual = 0, most = 0;

    for (unsigned i = 0; i < all->count; i++)
        values[i] = get_node_config_value(&all->nodes[i], key, a);
    for (unsigned i = 0; i < all->count; i++) {
        unsigned votes = 0;

        for (unsigned k = 0; values[i] != NULL && k < all->count; k++)
            votes += values[k] != NULL && strcmp(values[i], values[k]) == 0;
        usual = votes > most ? i : usual;
        most = votes > most ? votes : most;
    }
    for (unsigned i = 0; i < all->count; i++) {
        /* A differing cluster secret is only a notice: a node that has joined does not need it. */
        const struct validation_finding f = {
            "config-differs",
            strcmp(key, SECRET_KEY) == 0 ? SEVERITY_NOTICE : SEVERITY_WARNING,
            all->nodes[i].name,
            "setting",
            key,
            .fix = "Use the same value in the files of all nodes, and restart each node whose "
                   "daemon still uses another value."};

        if (values[i] != NULL && strcmp(values[i], values[usual]) != 0)
            findings_add(&all->findings, f, "%s is %s on %s, but %s on %s.", key, values[i], f.node,
                         values[usual], all->nodes[usual].name);
    }
}

/* Any node may have to send an alert, so each node needs all alert programs. */
static void compare_alert_programs(struct validation *all, const struct node_result *n)
{
    struct arena *a = &all->findings.arena;
    const char *seen = n->agreement.alerts;

    for (const struct node_result *o = all->nodes; o < all->nodes + all->count; o++) {
        char *rest = arena_printf(a, "%s", o->agreement.alerts != NULL ? o->agreement.alerts : "");

        for (const char *name; (name = strsep(&rest, "/")) != NULL;) {
            if (name[0] == '\0' || strstr(seen, arena_printf(a, "/%s/", name)) != NULL)
                continue;
            const struct validation_finding f = {
                "alert-missing",
                n->is_witness ? SEVERITY_NOTICE : SEVERITY_WARNING,
                n->name,
                "program",
                name,
                .fix =
                    arena_printf(a, "Copy it from %s to [web] alert_folder on %s, with mode 0755.",
                                 o->name, n->name)};

            seen = arena_printf(a, "%s%s/", seen, name);
            findings_add(&all->findings, f,
                         "Node %s has no executable alert program %s, but %s has it.", n->name,
                         name, o->name);
        }
    }
}

void compare_settings_of_all_nodes(struct validation *all)
{
    static const char *const keys[] = {
        "[timing] lease_ms",    "[timing] direct_lease_ms", "[timing] pulse_ms",
        "[timing] election_ms", "[timing] heartbeat_ms",    "[timing] guard_ms",
        "[cluster] voters",     "[tls] authority",          SECRET_KEY};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        compare_setting_across_nodes(all, keys[i]);
    for (unsigned i = 0; i < all->count; i++)
        if (all->nodes[i].agreement.alerts != NULL)
            compare_alert_programs(all, &all->nodes[i]);
}
