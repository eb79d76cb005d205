#include "clients/cli/setup/enroll.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "clients/cli/output/output.h"
#include "clients/common/request.h"
#include "net/client/enroll.h"
#include "net/client/exactly_once.h"

enum { CALL_MS = 30000, PAUSE_MS = 200 };

bool cli_has_token(const struct cli *cli)
{
    bool has = cli_has(cli, OPTION_TOKEN_FILE);

    for (unsigned i = 0; i < cli->rest_count; i++)
        has |= strcmp(cli->rest[i], "-") == 0 || text_looks_like_join_token(cli->rest[i]);
    return has;
}

/* Read all of a file; from a terminal only one line, so that Enter ends the input. */
static const char *read_token_text(struct cli *cli, FILE *from)
{
    char *text = arena_alloc(&cli->arena, TOKEN_TEXT_BYTES_MAX + 2);

    if (!isatty(fileno(from))) {
        text[fread(text, 1, TOKEN_TEXT_BYTES_MAX + 1, from)] = '\0';
        return text;
    }
    fputs("Token: ", cli->io->err);
    return fgets(text, TOKEN_TEXT_BYTES_MAX + 2, from) != NULL ? text : "";
}

/* Parse the token in `text`, which may be the whole output of `invite`, also with --json. Returns
 * NULL, or an error message. */
static const char *find_token(struct arena *a, const char *text, struct token *ret)
{
    const char *fault = token_parse(text, ret);

    for (const char *at = text; fault != NULL && (at = strstr(at, "hf1-")) != NULL; at++)
        fault = token_parse(arena_strndup(a, at, strcspn(at, " \t\r\n'\"`")), ret);
    return fault;
}

int enrollment_read_token(struct enrollment *v, struct token *ret)
{
    struct cli *cli = v->cli;
    const char *path = cli->options[OPTION_TOKEN_FILE], *text = "";

    if (path != NULL && cli->rest_count > 0)
        return cli_usage(cli, "give either a token or --token-file, not both");
    if (path != NULL) {
        FILE *file = fopen(path, "re");
        if (file == NULL) {
            int error = errno;
            cli_report(cli, v->about, error_from_errno(error),
                       arena_printf(&cli->arena, "cannot read %s: %s",
                                    text_looks_like_join_token(path) ? "the --token-file" : path,
                                    strerror(error)),
                       "--token-file takes a file that holds the token");
            return CLI_FAILED;
        }
        text = read_token_text(cli, file);
        fclose(file);
    } else if (cli->rest_count == 1 && strcmp(cli->rest[0], "-") == 0) {
        text = cli->io->in != NULL ? read_token_text(cli, cli->io->in) : "";
    } else {
        for (unsigned i = 0; i < cli->rest_count; i++) /* A line break may split the token. */
            text = arena_printf(&cli->arena, "%s%s", text, cli->rest[i]);
    }
    const char *fault = find_token(&cli->arena, text, ret);
    return fault != NULL ? cli_usage(cli, "%s", fault) : enrollment_use_token(v, ret);
}

int enrollment_use_token(struct enrollment *v, const struct token *token)
{
    uint32_t code = proof_derive_keys(token->secret, sizeof token->secret, &v->credential.keys);

    if (code != 0) {
        cli_report(v->cli, v->about, code,
                   "this machine's GnuTLS forbids Ed25519, which invitation tokens need", NULL);
        return CLI_FAILED;
    }
    v->credential.kind = PROOF_TOKEN;
    v->members = token->members;
    return CLI_DONE;
}

struct attempt {
    uint32_t code;
    const char *why;
    bool is_authenticated; /* The member is authenticated, and the call was sent. */
};

static struct attempt call_one_member(struct enrollment *v, const struct call *call,
                                      struct arena *a, const struct value **ret)
{
    [[gnu::cleanup(bytes_release)]] struct bytes params = BYTES_INIT;
    struct attempt t = {.is_authenticated = true};
    struct msgpack_sink m;
    char *why = NULL;

    if (v->client == NULL)
        t.code =
            enroll_connect(&v->members.items[v->asked], v->key, &v->credential, &v->client, &why);
    if (t.code != 0) {
        t = (struct attempt){t.code, arena_printf(a, "%s", why), false};
        v->client = NULL;
        free(why);
        return t;
    }
    msgpack_sink_init(&m, &params);
    sink_map(&m.sink, call->params.count + PROOF_PAIRS);
    bytes_append(&params, call->params.bytes.data, call->params.bytes.len);
    proof_write_response(&v->credential, client_get_tls_peer(v->client), &m.sink);
    t.code = client_call(v->client, call->method, &params, CALL_MS, a, ret, &t.why);
    if (t.why == NULL || t.why[0] == '\0')
        t.why = error_text(t.code);
    return t;
}

static bool enroll_error_is_retryable(uint32_t code)
{
    return code == RPC_S_CALL_FAILED || code == ERROR_TIMEOUT || code == RPC_S_SERVER_TOO_BUSY ||
           error_code_is_transient(code);
}

static int report_enroll_error(const struct enrollment *v, uint32_t code, const char *why)
{
    struct arena *a = &v->cli->arena;

    why = sanitize_for_terminal(a, why, strlen(why));
    if (code != RPC_S_SERVER_UNAVAILABLE) {
        cli_report(v->cli, v->about, code, why,
                   code == ERROR_ACCESS_DENIED ? "on a member: holdfast access list --invitations"
                                               : NULL);
        return CLI_FAILED;
    }
    cli_report(v->cli, v->about, code, arena_printf(a, "no member answers: %s", why),
               v->credential.kind == PROOF_TOKEN
                   ? "check that the cluster has quorum; if this machine reaches the nodes at "
                     "other addresses, put these after the @ of the token"
                   : "give the HOST:PORT of a node that is up and has quorum");
    return CLI_NO_CLUSTER;
}

/* Call each cluster member in turn. Only an authenticated member's refusal is final at once: an
 * address in the token may belong to another cluster by now. */
static int call_members_until_success(struct enrollment *v, const struct call *call,
                                      struct arena *a, const struct value **ret)
{
    struct cli *cli = v->cli;
    uint64_t until_ms =
        cli->deadline_ms != 0 ? cli->deadline_ms : clock_boot_ms() + cli->timeout_ms;
    bool was_sent = false;

    for (;;) {
        const char *silent = "", *refusal = NULL;

        for (unsigned i = 0; i < v->members.count; i++) {
            struct attempt t = call_one_member(v, call, a, ret);
            if (t.code == 0)
                return CLI_DONE;
            if (t.is_authenticated && !enroll_error_is_retryable(t.code))
                return report_enroll_error(v, t.code, t.why);
            was_sent |= t.is_authenticated;
            refusal = t.code == ERROR_ACCESS_DENIED ? t.why : refusal;
            silent = arena_printf(a, "%s%s%s", silent, i > 0 ? "; " : "", t.why);
            client_close(v->client);
            v->client = NULL;
            v->asked = (v->asked + 1) % v->members.count;
        }
        if (refusal != NULL)
            return report_enroll_error(v, ERROR_ACCESS_DENIED, refusal);
        if (!was_sent || clock_boot_ms() + PAUSE_MS >= until_ms)
            return report_enroll_error(v, RPC_S_SERVER_UNAVAILABLE, silent);
        sleep_ms(PAUSE_MS);
    }
}

int enrollment_call(struct enrollment *v, struct call *call, struct arena *a,
                    const struct value **ret)
{
    uint32_t code = v->key == NULL ? tls_key_make("guest", "holdfast", &v->key) : 0;
    int status = code == 0 ? call_members_until_success(v, call, a, ret)
                           : report_enroll_error(v, code, "cannot generate a key");

    call_release(call);
    return status;
}

void enrollment_release(struct enrollment *v)
{
    client_close(v->client);
    tls_key_unref(v->key);
    v->client = NULL;
    v->key = NULL;
}
