/* Invitations as the command makes and reads them. Whole clusters: tests/system/security. */
#include <criterion/criterion.h>
#include <string.h>

#include "clients/cli/cli.h"
#include "net/auth/join_token.h"
#include "net/auth/proof.h"
#include "tests/unit/cli/fake.h"

static void three_nodes(const struct fake_request *request, struct fake_answer *answer, void *data)
{
    cluster_answers(request, answer, data);
    if (strcmp(request->method, "node.list") == 0)
        answer->json = "[{\"name\":\"n1\",\"state\":\"Down\",\"address\":\"10.0.0.1:7400\"},"
                       "{\"name\":\"n2\",\"state\":\"Up\",\"address\":\"[fd00::2]:7400\"},"
                       "{\"name\":\"n3\",\"state\":\"Up\",\"address\":\"10.0.0.3:7400\","
                       "\"client_address\":\"public:7403\"}]";
    else if (strcmp(request->method, "invitation.create") == 0)
        answer->json = "{}";
}

static bool has(const struct bytes *b, const void *part, size_t len)
{
    return memmem(b->data, b->len, part, len) != NULL;
}

Test(invite, the_cluster_gets_nothing_that_admits_a_guest)
{
    struct fake *f = fake_start(three_nodes, NULL);
    struct run r = RUN(f, "--json", "user", "invite", "ops", "--full");
    json_t *told = json_loads(r.out, 0, NULL);
    const struct bytes *sent = fake_seen(f, "invitation.create", 0);
    const char *text = json_string_value(json_object_get(told, "token"));
    struct proof_keys keys;
    struct token token;

    cr_assert(r.status == CLI_DONE && text != NULL, "%s", r.err);
    cr_assert_null(token_parse(text, &token));
    cr_assert_eq(proof_derive_keys(token.secret, sizeof token.secret, &keys), 0);
    cr_expect(has(sent, keys.guest_digest, sizeof keys.guest_digest) && has(sent, "full", 4));
    cr_expect_not(has(sent, token.secret, sizeof token.secret) || has(sent, "hf1-", 4) ||
                  has(sent, keys.client_seed, sizeof keys.client_seed));
    cr_expect_str_eq(strchr(text, '@'), "@[fd00::2]:7400,public:7403,10.0.0.1:7400");
    json_decref(told);
    run_release(&r);
    fake_stop(f);
}

Test(invite, the_name_of_a_member_gets_the_command_that_replaces_it)
{
    struct fake *f = fake_start(three_nodes, NULL);
    struct run r = RUN(f, "node", "invite", "N1");

    cr_expect(strstr(r.out, "\n  holdfast node join 'hf1-"), "%s%s", r.out, r.err);
    cr_expect(strstr(r.out, "@[fd00::2]:7400,10.0.0.3:7400' --replace --wait\n"), "%s", r.out);
    run_release(&r);
    fake_stop(f);
}

Test(invite, wrong_command_lines_ask_nobody)
{
    static const char *const lines[][6] = {{"user", "invite", "ops", "--read", "--full"},
                                           {"node", "invite", "n4", "--valid", "31d"},
                                           {"login"},
                                           {"login", "n1:7400"},
                                           {"login", "-", "--token-file", "x"},
                                           {"login", "hf1-0123456789abcdefghjk@n1:7400"}};

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct run r = run_words(NULL, lines[i]);
        cr_expect_eq(r.status, CLI_USAGE, "%s", r.err);
        cr_expect_null(strstr(r.err, "0123456789"), "%s", r.err);
        run_release(&r);
    }
}
