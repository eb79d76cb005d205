#include "resources/types/postgresql/served/tls.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/served/handshake.h"
#include "resources/types/postgresql/served/trial_load.h"
#include "resources/types/postgresql/server.h"

/* File in DATA.holdfast with a server's start time, and a digest of the TLS that it began with. */
#define STARTED_FILE "tls-at-start"

enum {
    RETRY_MS = 10000,    /* A failure may heal without a change of the files, as of a passphrase. */
    RECHECK_MS = 300000, /* Certificates and revocation lists expire. */
};

/* The server names its TLS settings itself, so those of a later version count, too. */
static const char query[] =
    "SELECT name, setting, name ~ '_(file|dir)$' AND setting <> '' AS is_path, "
    "extract(epoch FROM pg_conf_load_time()) AS reloaded, "
    "extract(epoch FROM pg_postmaster_start_time()) AS started FROM pg_settings "
    "WHERE name ~ '^ssl(_|$)' AND context = 'sighup' ORDER BY name";

/* The settings in force. The texts are in the instance's arena, and paths are absolute. */
struct tls_settings {
    bool is_on, reloads_passphrase;
    const char *certificate, *key, *authorities, *list, *lists, *passphrase_command;
    const char *lines; /* All settings, for postgresql.conf. */
    const char *paths; /* All files and directories, one in each line. */
    const char *reloaded, *started;
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    uint64_t stamp; /* The settings and the times of their files at the last trial. */
    uint64_t tried_ms, looked_ms;
    bool is_tried; /* The last trial has reached a verdict. */
    bool needs_restart;
    char refusal[DRIVER_TEXT_BYTES]; /* PostgreSQL's error in the last trial. */
    uint64_t looked;                 /* The stamp and the time of the reload at the last look. */
    bool has_answered;
    unsigned stale_looks; /* Handshakes in a row that did not show what the files hold. */
    struct handshake handshake;
    uint64_t authorities;
    struct revocations revocations;
} tls;

static uint64_t digest_text(const char *text)
{
    return digest_bytes(text, strlen(text));
}

static const char *read_or_empty(struct instance *in, const char *path)
{
    const char *text = instance_read_file(in, path);

    return text != NULL ? text : "";
}

/* ------------------------------------------------------------ the settings */

static const char *setting_value(struct instance *in, const struct session *s, int row)
{
    const char *value = sql_text(s, row, "setting");

    return sql_is_true(s, row, "is_path") && value[0] != '/'
               ? instance_text(in, "%s/%s", in->data, value)
               : arena_strdup(&in->arena, value);
}

static const char *find_setting(struct instance *in, const struct session *s, const char *name)
{
    for (int row = 0; row < PQntuples(s->result); row++)
        if (strcmp(sql_text(s, row, "name"), name) == 0)
            return setting_value(in, s, row);
    return "";
}

static struct tls_settings read_settings(struct instance *in, const struct session *s)
{
    struct tls_settings t = {
        .is_on = strcmp(find_setting(in, s, "ssl"), "on") == 0,
        .reloads_passphrase =
            strcmp(find_setting(in, s, "ssl_passphrase_command_supports_reload"), "on") == 0,
        .certificate = find_setting(in, s, "ssl_cert_file"),
        .key = find_setting(in, s, "ssl_key_file"),
        .authorities = find_setting(in, s, "ssl_ca_file"),
        .list = find_setting(in, s, "ssl_crl_file"),
        .lists = find_setting(in, s, "ssl_crl_dir"),
        .passphrase_command = find_setting(in, s, "ssl_passphrase_command"),
        .lines = "",
        .paths = "",
        .reloaded = arena_strdup(&in->arena, sql_text(s, 0, "reloaded")),
        .started = arena_strdup(&in->arena, sql_text(s, 0, "started")),
    };

    for (int row = 0; row < PQntuples(s->result); row++) {
        const char *value = setting_value(in, s, row);

        t.lines = instance_text(in, "%s%s = %s\n", t.lines, sql_text(s, row, "name"),
                                given_quote(value, &in->arena));
        if (sql_is_true(s, row, "is_path"))
            t.paths = instance_text(in, "%s%s\n", t.paths, value);
    }
    return t;
}

/* Sum up `measure` over the files and directories that the settings name. */
static uint64_t digest_configuration(struct instance *in, const struct tls_settings *t,
                                     uint64_t (*measure)(struct instance *, const char *))
{
    char *rest = arena_strdup(&in->arena, t->is_on ? t->paths : "");
    uint64_t sum = digest_text(t->lines);

    for (const char *path = NULL; (path = strsep(&rest, "\n")) != NULL && path[0] != '\0';)
        sum += measure(in, path);
    return sum;
}

static uint64_t digest_contents(struct instance *in, const char *path)
{
    return digest_text(read_or_empty(in, path));
}

/* ------------------------------------------------------ whether it can load */

/* A reload asks for no passphrase unless that is allowed, and the trial must not ask a terminal. */
static const char *lines_of_a_reload(struct instance *in, const struct tls_settings *t)
{
    const char *command = t->reloads_passphrase && t->passphrase_command[0] != '\0'
                              ? instance_text(in, "cd %s || exit; %s", shell_path(in->data).text,
                                              t->passphrase_command)
                              : "echo";

    return instance_text(in, "%sssl_passphrase_command = %s\n", t->lines,
                         given_quote(command, &in->arena));
}

/* A file remembers the answer, because a driver may be replaced while its server runs. */
static bool has_changed_since_start(struct instance *in, const struct tls_settings *t)
{
    const char *start = instance_text(in, "%s ", t->started);
    const char *now =
        instance_text(in, "%s%" PRIu64 "\n", start, digest_configuration(in, t, digest_contents));
    const char *then = read_or_empty(in, work_path(in, STARTED_FILE));

    if (text_starts_with(then, start))
        return strcmp(then, now) != 0;
    settings_write(in, STARTED_FILE, now, &(bool){false});
    return false;
}

/* Returns whether the server could now load something that it does not have. */
static bool try_configuration(struct instance *in, const struct tls_settings *t, uint64_t stamp)
{
    const char *verdict = t->is_on ? trial_load_tls(in, lines_of_a_reload(in, t)) : "";
    bool asks_only_at_start = t->passphrase_command[0] != '\0' && !t->reloads_passphrase;
    bool is_new = stamp != tls.stamp || tls.refusal[0] != '\0';

    tls.stamp = stamp;
    tls.tried_ms = clock_boot_ms();
    tls.is_tried = verdict != NULL;
    tls.needs_restart = false;
    if (verdict == NULL) /* The server keeps what it has if the reload fails. */
        return is_new;
    /* An encrypted key fails each reload, which is harmless while there is nothing new to load. */
    if (asks_only_at_start && strstr(verdict, "could not load private key") != NULL &&
        strstr(read_or_empty(in, t->key), "ENCRYPTED") != NULL) {
        tls.needs_restart = has_changed_since_start(in, t);
        tls.refusal[0] = '\0';
        return false;
    }
    if (verdict[0] == '\0')
        unlink(work_path(in, STARTED_FILE));
    snprintf(tls.refusal, sizeof tls.refusal, "%s", verdict);
    return t->is_on && is_new && verdict[0] == '\0';
}

/* ----------------------------------------------------------- what it serves */

/* OpenSSL finds a list in a directory only by the name that `openssl rehash` gives it. */
static const char *read_revocation_lists(struct instance *in, const struct tls_settings *t)
{
    const char *text = read_or_empty(in, t->list);
    glob_t found;

    if (t->lists[0] == '\0' ||
        glob(instance_text(in, "%s/????????.r[0-9]*", t->lists), 0, NULL, &found) != 0)
        return text;
    for (size_t i = 0; i < found.gl_pathc; i++)
        text = instance_text(in, "%s\n%s", text, read_or_empty(in, found.gl_pathv[i]));
    globfree(&found);
    return text;
}

static bool handshake_matches_files(struct instance *in, const struct tls_settings *t)
{
    const struct handshake *h = &tls.handshake;

    if (!t->is_on || !h->offers_tls)
        return t->is_on == h->offers_tls;
    uint64_t of_file = certificates_digest_first(read_or_empty(in, t->certificate));

    return h->asks_for_certificate == (t->authorities[0] != '\0') &&
           (of_file == 0 || of_file == h->certificate.digest);
}

static void look_at_server(struct instance *in, const struct tls_settings *t)
{
    tls.looked_ms = clock_boot_ms();
    tls.has_answered = handshake_make(in, &tls.handshake);
    tls.stale_looks = !tls.has_answered || handshake_matches_files(in, t) ? 0 : tls.stale_looks + 1;
    tls.authorities = certificates_digest_authorities(read_or_empty(in, t->authorities));
    tls.revocations = certificates_read_revocations(read_revocation_lists(in, t), time(NULL));
}

/* Only some readers of the status may see PostgreSQL's error, but all may see the file's name. */
static const char *find_refused_path(struct instance *in, const struct tls_settings *t)
{
    char *rest = arena_strdup(&in->arena, t->paths);

    for (const char *path = NULL; (path = strsep(&rest, "\n")) != NULL && path[0] != '\0';)
        if (strstr(tls.refusal, instance_text(in, "\"%s\"", path)) != NULL)
            return instance_text(in, "the file %s", path);
    return "them";
}

static const char *find_fault(struct instance *in, const struct tls_settings *t,
                              bool checks_clients)
{
    const struct served_certificate *c = &tls.handshake.certificate;
    time_t now = time(NULL);

    if (tls.refusal[0] != '\0')
        return instance_text(in,
                             "the server cannot load its TLS files or settings, and would not "
                             "start again. Correct %s, and Holdfast reloads the server. "
                             "PostgreSQL says: %s",
                             find_refused_path(in, t), tls.refusal);
    if (tls.needs_restart ||
        (tls.stale_looks > 1 && t->passphrase_command[0] != '\0' && !t->reloads_passphrase))
        return "the server cannot load its changed TLS files or settings, because a reload may not "
               "ask for the key's passphrase: set ssl_passphrase_command_supports_reload=on, or "
               "restart the copy";
    if (tls.stale_looks > 1)
        return "the server does not serve the TLS that its settings and files ask for, although it "
               "has reloaded them: see its log";
    if (c->digest != 0 && (now < c->valid_from || now > c->valid_until))
        return instance_text(
            in,
            "the server's TLS certificate or one of its CAs %s: replace the file of ssl_cert_file",
            now < c->valid_from ? "is not valid yet" : "has expired");
    if (!t->is_on || !checks_clients)
        return NULL;
    if (t->authorities[0] == '\0')
        return "a rule of pg_hba.conf demands client certificates, but the server has no CA to "
               "verify them with: set ssl_ca_file";
    if (t->lists[0] != '\0' && t->list[0] == '\0' && tls.revocations.lists == 0)
        return "the server refuses all client certificates, because it finds no revocation list in "
               "ssl_crl_dir: put the lists there, and run `openssl rehash` on that directory";
    if (tls.revocations.is_expired)
        return "the server refuses client certificates, because a revocation list in ssl_crl_file "
               "or "
               "ssl_crl_dir has expired: replace it";
    return NULL;
}

static void add_traits(struct profile *p, bool checks_clients)
{
    const struct handshake *h = &tls.handshake;
    const struct {
        const char *key;
        uint64_t value;
        bool counts;
    } traits[] = {
        {TLS_OFFERED, h->offers_tls, true},
        {TLS_VERSION, h->version, h->offers_tls},
        {TLS_ISSUER, h->certificate.issuer, h->offers_tls},
        {TLS_FLOATING_IP, h->certificate.names, h->offers_tls},
        {TLS_CLIENT_CAS, tls.authorities, h->offers_tls && checks_clients},
        {TLS_REVOKED, tls.revocations.digest, h->offers_tls && checks_clients},
    };

    for (size_t i = 0; i < COUNT(traits); i++)
        if (traits[i].counts)
            profile_add(p, TRAIT_TLS, traits[i].key,
                        arena_printf(p->arena, "%" PRIu64, traits[i].value));
}

struct finding tls_observe(struct instance *in, struct profile *p, bool checks_clients)
{
    const struct session *s = server_query(in, query);
    struct finding f = {0};

    if (s == NULL)
        return f;
    const struct tls_settings t = read_settings(in, s);
    uint64_t stamp = digest_configuration(in, &t, node_files_stamp);
    uint64_t looked = stamp + digest_text(t.reloaded) + digest_text(in->view.floating);

    if (stamp != tls.stamp ||
        ((!tls.is_tried || tls.refusal[0] != '\0') && elapsed_ms(tls.tried_ms) >= RETRY_MS))
        f.needs_reload = try_configuration(in, &t, stamp);
    if (f.needs_reload) { /* The next call sees the result. */
        tls.looked = tls.stale_looks = 0;
        return f;
    }
    if (looked != tls.looked || tls.stale_looks == 1 ||
        elapsed_ms(tls.looked_ms) >=
            (tls.has_answered && tls.stale_looks == 0 ? RECHECK_MS : RETRY_MS)) {
        look_at_server(in, &t);
        f.needs_reload = tls.stale_looks == 1 && tls.refusal[0] == '\0';
    }
    tls.looked = looked;
    f.fault = find_fault(in, &t, checks_clients);
    f.is_known = tls.has_answered && tls.stale_looks == 0;
    add_traits(p, checks_clients);
    return f;
}

void tls_reset(void)
{
    memset(&tls, 0, sizeof tls);
}
