/* Verdicts on a standby, given both nodes' descriptions of the service's files. */
#include "resources/inspect/verdicts.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "base/array.h"

static struct arena arena;
static struct described_path there[8], here[8];
static struct described_account owners_user, own_user;
static uint32_t count;
static struct acceptance accepted;

static void set_up(void)
{
    owners_user = (struct described_account){.user = "shop",
                                             .exists = true,
                                             .uid = 100,
                                             .member_of = "shop/keys/",
                                             .given_groups = "",
                                             .unused = ""};
    own_user = owners_user;
}

static void tear_down(void)
{
    arena_release(&arena);
}

TestSuite(verdicts, .init = set_up, .fini = tear_down);

/* Returns the standby's facts, which are the owner's until the test changes them. */
static struct path_facts *both_have(const char *path, enum path_role role, uint32_t use)
{
    struct path_facts facts = path_facts_unknown();

    facts.kind = role == ROLE_OUTPUT_DIRECTORY ? PATH_DIRECTORY : PATH_FILE;
    facts.real = path;
    facts.allowed = role == ROLE_OUTPUT_DIRECTORY ? W_OK | X_OK : R_OK;
    facts.contents = role == ROLE_INPUT;
    facts.mount_point = "/";
    there[count] = here[count] = (struct described_path){path, role, use, 0, "", facts};
    return &here[count++].facts;
}

static struct description describe(struct described_path *paths, struct described_account *user)
{
    return (struct description){.gap = "",
                                .group = "",
                                .paths = paths,
                                .path_count = count,
                                .accounts = user,
                                .account_count = 1};
}

/* A warning begins with "!", and a notice with "~". */
static const char *verdicts(void)
{
    const struct description owners = describe(there, &owners_user),
                             own = describe(here, &own_user);
    struct findings found = {.a = &arena};
    const char *all = "";

    verdicts_find(&owners, &own, "n1", &accepted, &found);
    for (const struct finding *f = found.first; f != NULL; f = f->next)
        all = arena_printf(&arena, "%s%c%s", all, f->kind == FINDING_UNFIT ? '!' : '~', f->text);
    return all;
}

Test(verdicts, a_doubt_makes_a_notice_of_a_warning)
{
    both_have("/opt/a", ROLE_INPUT, 0)->kind = PATH_MISSING;
    both_have("/opt/b", ROLE_INPUT, USE_UNSURE)->kind = PATH_MISSING;
    both_have("/opt/c", ROLE_INPUT, 0)->kind = PATH_UNKNOWN;
    cr_expect_str_eq(verdicts(), "!the file /opt/a is missing~the file /opt/b is missing");
}

Test(verdicts, a_file_that_may_differ_must_still_exist)
{
    const struct value directory = {.type = VALUE_STR, .len = 4, .str = "/opt"};
    const struct value list = {.type = VALUE_ARRAY, .len = 1, .items = &directory};

    both_have("/opt/a", ROLE_INPUT, 0)->kind = PATH_MISSING;
    both_have("/opt/b", ROLE_INPUT, 0)->contents = 2;
    accepted.may_differ = &list;
    cr_expect_str_eq(verdicts(), "!the file /opt/a is missing");
    accepted = (struct acceptance){.may_be_missing = &list};
    cr_expect_str_eq(verdicts(), "");
}

Test(verdicts, an_upgrade_is_one_notice_and_comes_after_the_configuration)
{
    static const char *const files[] = {"/usr/a", "/usr/b", "/usr/lib/c", "/usr/lib/d", "/var/e"};

    for (unsigned i = 0; i < COUNT(files); i++)
        both_have(files[i], ROLE_INPUT, 0)->contents = 2;
    cr_expect_str_eq(verdicts(), "~the file /var/e has other contents than on n1"
                                 "~the files /usr/a, /usr/b, /usr/lib/c and 1 more below /usr "
                                 "have other contents than on n1");
}

Test(verdicts, a_missing_directory_is_as_serious_as_the_service_is_unable_to_create_it)
{
    struct path_facts *logs = both_have("/var/log/shop", ROLE_OUTPUT_DIRECTORY, 0);

    logs->kind = PATH_MISSING;
    cr_expect_eq(verdicts()[0], '~');
    there[0].use = USE_CREATED;
    cr_expect_str_eq(verdicts(), "");
    logs->allowed = X_OK;
    cr_expect_eq(verdicts()[0], '!');
    there[0].use = USE_PREPARED;
    cr_expect_str_eq(verdicts(), "");
}

Test(verdicts, another_partitioning_is_no_fault_but_a_lost_share_is)
{
    struct path_facts *data = both_have("/var/lib/shop", ROLE_OUTPUT_DIRECTORY, 0);

    there[0].facts.mount_point = "/var";
    cr_expect_str_eq(verdicts(), "");
    data->traits = TRAIT_UNMOUNTED;
    cr_expect_str_eq(verdicts(), "!no file system is mounted at /var, unlike on n1");
    data->traits = 0;
    there[0].facts.traits = TRAIT_SHARED;
    cr_expect_str_eq(verdicts(), "!no file system is mounted at /var, unlike on n1");
}

Test(verdicts, a_shortage_counts_once_and_only_if_the_owner_is_better_off)
{
    both_have("/var/lib/shop", ROLE_OUTPUT_DIRECTORY, 0)->space = SUPPLY_LOW;
    both_have("/var/log/shop", ROLE_OUTPUT_DIRECTORY, 0)->space = SUPPLY_LOW;
    cr_expect_str_eq(verdicts(), "!the file system of /var/lib/shop has almost no space left");
    there[0].facts.space = there[1].facts.space = SUPPLY_LOW;
    cr_expect_str_eq(verdicts(), "");
}

Test(verdicts, a_lost_ability_warns)
{
    struct path_facts *program = both_have("/opt/server", ROLE_INPUT, USE_CODE);

    there[0].facts.capabilities = 1;
    cr_expect_str_eq(verdicts(),
                     "!the program /opt/server lacks the file capabilities that it has on n1");
    program->capabilities = 1;
    program->traits = TRAIT_NOEXEC;
    cr_expect_str_eq(verdicts(),
                     "!unlike on n1, the file /opt/server is on a file system with noexec");
    program->traits = TRAIT_EXPIRED;
    cr_expect_str_eq(verdicts(),
                     "!unlike on n1, the certificate /opt/server expired on 1970-01-01");
    there[0].facts.traits = TRAIT_EXPIRED;
    cr_expect_str_eq(verdicts(), "");
}

Test(verdicts, a_uid_counts_only_for_an_owner_of_files_but_a_membership_always)
{
    own_user.uid = 101;
    own_user.member_of = "shop/";
    cr_expect_str_eq(verdicts(),
                     "~the user shop is not in the group keys of /etc/group, unlike on n1");
}

Test(verdicts, a_specification_survives_its_encoding_and_any_damage)
{
    struct bytes first = BYTES_INIT, second = BYTES_INIT;
    struct description d;

    both_have("/opt/\xff", ROLE_INPUT, USE_CODE);
    both_have("/var/lib/shop", ROLE_OUTPUT_DIRECTORY, 0);
    d = describe(there, &owners_user);
    description_encode(&d, &first);
    cr_assert(description_decode(first.data, first.len, &arena, &d));
    description_encode(&d, &second);
    cr_expect(first.len == second.len && memcmp(first.data, second.data, first.len) == 0);
    for (size_t bit = 0; bit < first.len * 8; bit++) {
        first.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
        if (description_decode(first.data, first.len, &arena, &d))
            verdicts_find(&d, &d, "n1", &accepted, &(struct findings){.a = &arena});
        first.data[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    bytes_release(&first);
    bytes_release(&second);
}
