#include <criterion/criterion.h>
#include <string.h>

#include "clients/cli/call/properties.h"
#include "resources/schema/types.h"
#include "tests/unit/cli/fake.h"

static void expect_setting(const char *text, const char *name, enum setting_kind kind,
                           uint32_t dword, const char *value)
{
    struct arena a = {0};
    struct setting s = {0};
    const char *fault = setting_parse(&a, text, &s);

    cr_assert_null(fault, "%s: %s", text, fault);
    cr_expect_str_eq(s.name, name, "%s", text);
    cr_expect_eq(s.kind, kind, "%s", text);
    if (kind == SETTING_DWORD)
        cr_expect_eq(s.dword, dword, "%s", text);
    cr_expect_str_eq(s.text, value, "%s", text);
    arena_release(&a);
}

Test(settings, numbers_are_told_from_text)
{
    expect_setting("p=2", "p", SETTING_DWORD, 2, "2");
    expect_setting("p=0", "p", SETTING_DWORD, 0, "0");
    expect_setting("p=0x1F", "p", SETTING_DWORD, 31, "0x1F");
    expect_setting("p=4294967295", "p", SETTING_DWORD, UINT32_MAX, "4294967295");
    expect_setting("p=4294967296", "p", SETTING_SZ, 0, "4294967296");
    expect_setting("p=007", "p", SETTING_SZ, 0, "007");
    expect_setting("p=-1", "p", SETTING_SZ, 0, "-1");
    expect_setting("p=0x", "p", SETTING_SZ, 0, "0x");
    expect_setting("p=2 ", "p", SETTING_SZ, 0, "2 ");
    expect_setting("p=", "p", SETTING_SZ, 0, "");
    expect_setting("p=a=b", "p", SETTING_SZ, 0, "a=b");
}

Test(settings, a_kind_can_be_forced)
{
    expect_setting("p:sz=2", "p", SETTING_SZ, 0, "2");
    expect_setting("p:dword=007", "p", SETTING_DWORD, 7, "007");
    expect_setting("p:DWORD=0x10", "p", SETTING_DWORD, 16, "0x10");
    expect_setting("p:multi=x", "p", SETTING_MULTI_SZ, 0, "x");
}

Test(settings, colons_belong_to_names)
{
    expect_setting("ocf:heartbeat:IPaddr2=1", "ocf:heartbeat:IPaddr2", SETTING_DWORD, 1, "1");
    expect_setting("ocf:heartbeat:IPaddr2:sz=1", "ocf:heartbeat:IPaddr2", SETTING_SZ, 0, "1");
}

Test(settings, faults_are_told)
{
    static const char *const wrong[] = {
        "p",          "",          "=v", ":sz=v", "p:dword=", "p:dword=x", "p:dword=4294967296",
        "p:dword=-1", "p:dword=1 "};
    struct arena a = {0};

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct setting s;
        cr_expect_not_null(setting_parse(&a, wrong[i], &s), "%s", wrong[i]);
    }
    arena_release(&a);
}

/* What a command line sent under `key`, in an arena. */
static const struct value *sent(struct arena *a, const char *method, const char *key,
                                const char *const words[])
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = run_words(f, words);
    const struct bytes *params = fake_seen(f, method, 0);
    const struct value *v;

    cr_assert_eq(r.status, 0, "%s", r.err);
    cr_assert_not_null(params);
    cr_assert_eq(msgpack_read(params->data, params->len, a, &v), 0);
    run_release(&r);
    fake_stop(f);
    return value_get(v, key);
}
#define SENT(a, method, key, ...) sent(a, method, key, (const char *const[]){__VA_ARGS__, NULL})

Test(settings, instructions_are_a_property_list_of_windows)
{
    static const uint8_t expected[60] = {
        1,   0, 0,   0, 3,   0, 4,   0, 0x20, 0, 0,   0, 'V', 0, 'i', 0, 'r', 0, 't', 0,
        'u', 0, 'a', 0, 'l', 0, ' ', 0, 'M',  0, 'a', 0, 'c', 0, 'h', 0, 'i', 0, 'n', 0,
        'e', 0, 0,   0, 2,   0, 1,   0, 4,    0, 0,   0, 2,   0, 0,   0, 0,   0, 0,   0};
    struct arena a = {0};
    const struct value *v = SENT(&a, "group.offline", "instructions", "group", "offline",
                                 "DemoGroup", "--set", "Virtual Machine=2");

    cr_assert_not_null(v);
    cr_assert_eq(v->type, VALUE_BIN);
    cr_assert_eq(v->len, sizeof expected);
    cr_expect_arr_eq(v->bin, expected, sizeof expected);
    arena_release(&a);
}

Test(settings, every_set_is_a_property_of_its_own)
{
    struct arena a = {0};
    const struct value *v = SENT(&a, "group.move", "instructions", "group", "move", "DemoGroup",
                                 "--set", "x=1", "--set=x:sz=1", "--to", "n2");

    cr_assert_not_null(v);
    cr_expect_eq(v->bin[0], 2, "two properties");
    cr_expect_eq(v->len, 4 + (8 + 4 + 8 + 4 + 4) + (8 + 4 + 8 + 4 + 4));
    arena_release(&a);
}

Test(settings, without_options_no_flags_and_no_instructions_are_sent)
{
    struct arena a = {0};

    cr_expect_null(SENT(&a, "group.offline", "instructions", "group", "offline", "g"));
    cr_expect_null(SENT(&a, "group.offline", "flags", "group", "offline", "g"));
    arena_release(&a);
}

Test(settings, ignore_locked_is_flag_1)
{
    struct arena a = {0};
    const struct value *v =
        SENT(&a, "group.offline", "flags", "--ignore-locked", "group", "offline", "g");

    cr_assert_not_null(v);
    cr_expect_eq(v->uint, 1);
    arena_release(&a);
}

Test(settings, properties_are_numbers_texts_and_lists)
{
    struct arena a = {0};
    uint64_t n = 0;
    const char *text = "";
    const struct value *p, *list;

    p = SENT(&a, "resource.create", "properties", "resource", "create", "g/r", "--type", "dummy",
             "OnlineMs=20", "Text=hello", "Hosts=a", "hosts=2", "One:multi=x", "None:multi=");
    cr_assert_not_null(p);
    cr_expect_eq(p->len, 5);
    cr_expect(value_get_uint(p, "OnlineMs", &n) && n == 20);
    cr_expect(value_get_str(p, "Text", 99, &text) && strcmp(text, "hello") == 0);
    list = value_get_array(p, "Hosts");
    cr_assert(list != NULL && list->len == 2);
    cr_expect(value_is_str(&list->items[0], "a"));
    cr_expect(value_is_str(&list->items[1], "2"), "in a list even a number is text");
    cr_expect(value_get_array(p, "One") != NULL && value_get_array(p, "One")->len == 1);
    cr_expect(value_get_array(p, "None") != NULL && value_get_array(p, "None")->len == 0);
    arena_release(&a);
}

static void expect_number(const char *method, const char *name, uint32_t number,
                          const char *const words[])
{
    struct arena a = {0};
    const struct value *p = sent(&a, method, "properties", words);
    uint32_t n = 7777;

    cr_expect(value_get_u32(p, name, &n) && n == number, "%s: %u", name, n);
    arena_release(&a);
}
#define EXPECT_NUMBER(method, name, number, ...) \
    expect_number(method, name, number, (const char *const[]){__VA_ARGS__, NULL})

Test(settings, words_and_times_are_sent_as_the_numbers_that_they_mean)
{
    EXPECT_NUMBER("resource.set", "RestartAction", 2, "resource", "set", "db",
                  "RestartAction=failover");
    EXPECT_NUMBER("resource.set", "PendingTimeout", 180000, "resource", "set", "db",
                  "PendingTimeout=3min");
    EXPECT_NUMBER("resource.set", "StopTimeout", 30000, "resource", "set", "web",
                  "StopTimeout=30s");
    EXPECT_NUMBER("resource.create", "StopTimeout", 30000, "resource", "create", "g/r", "--type",
                  "process", "StopTimeout=30 s");
    EXPECT_NUMBER("group.create", "Priority", 3000, "group", "create", "g", "Priority=high");
    EXPECT_NUMBER("group.set", "FailbackWindowStart", UINT32_MAX, "group", "set", "g",
                  "FailbackWindowStart=none");
    EXPECT_NUMBER("node.set", "FencingRequired", 1, "node", "set", "n1", "FencingRequired=on");
    EXPECT_NUMBER("resource.set", "StopTimeout", 10000, "resource", "set", "web",
                  "StopTimeout=default");
    EXPECT_NUMBER("cluster.set", "QuarantineThreshold", 3, "cluster", "set",
                  "QuarantineThreshold=default");
    EXPECT_NUMBER("cluster.set", "QuarantineDuration", 7200, "cluster", "set",
                  "QuarantineDuration=7200 s (2 h)");
}

Test(settings, a_list_is_taken_as_get_prints_it)
{
    struct arena a = {0};
    const struct value *p = SENT(&a, "group.set", "properties", "group", "set", "g",
                                 "Needs=memory=4096\ncpu=2\n", "Description=a\nb");
    const struct value *list = value_get_array(p, "Needs");

    cr_assert(list != NULL && list->len == 2);
    cr_expect(value_is_str(&list->items[0], "memory=4096"));
    cr_expect(value_is_str(&list->items[1], "cpu=2"));
    cr_expect(value_is_str(value_get(p, "Description"), "a\nb"));
    /* A variable may have several lines. */
    p = SENT(&a, "resource.set", "properties", "resource", "set", "web", "Environment=A=1\nB=2");
    cr_expect(value_is_str(value_get(p, "Environment"), "A=1\nB=2"));
    arena_release(&a);
}

Test(settings, every_number_can_be_set_as_it_is_shown)
{
    static const char *const nouns[] = {"cluster", "node", "group", "resource", "fence"};
    static const char *const types[] = {"process", "dummy"};
    struct property_info info;
    struct arena a = {0};

    for (size_t n = 0; n < sizeof nouns / sizeof nouns[0]; n++)
        for (size_t t = 0; t < sizeof types / sizeof types[0]; t++)
            for (unsigned i = 0; get_property_by_index(nouns[n], type_find(types[t]), i, &info);
                 i++)
                for (uint64_t number = info.min; number <= UINT32_MAX; number = 3 * number + 1) {
                    const char *shown = measure_format_value(&a, &info.measure, (int64_t)number);
                    int64_t read = -1;

                    cr_expect(measure_parse_value(&info.measure, shown, &read) &&
                                  read == (int64_t)number,
                              "%s=%s", info.name, shown);
                }
    arena_release(&a);
}

Test(settings, what_only_looks_like_a_time_is_text)
{
    struct arena a = {0};
    const struct value *p =
        SENT(&a, "resource.set", "properties", "resource", "set", "db", "Description=30s",
             "StopTimeout=30s", "RestartDelay=-5", "RestartPeriod:sz=3min");

    cr_expect(value_is_str(value_get(p, "Description"), "30s"));
    cr_expect(value_is_str(value_get(p, "StopTimeout"), "30s"), "a dummy has none");
    cr_expect(value_is_str(value_get(p, "RestartDelay"), "-5"), "the cluster judges numbers");
    cr_expect(value_is_str(value_get(p, "RestartPeriod"), "3min"));
    p = SENT(&a, "cluster.set", "properties", "cluster", "set", "UtcOffset=-1h");
    cr_expect(value_is_str(value_get(p, "UtcOffset"), "-60"));
    arena_release(&a);
}

Test(settings, a_word_that_a_property_has_not_is_refused_with_those_that_it_has)
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = RUN(f, "resource", "set", "db", "RestartAction=fallover");

    cr_expect_eq(r.status, CLI_USAGE);
    cr_expect(strstr(r.err, "`RestartAction=fallover`: must be none, restart, failover, or a "
                            "number"),
              "%s", r.err);
    cr_expect_null(fake_seen(f, "resource.set", 0));
    run_release(&r);
    r = RUN(f, "resource", "set", "db", "RestartThreshold=30s");
    cr_expect_eq(r.status, CLI_USAGE);
    cr_expect(strstr(r.err, "must be a number"), "%s", r.err);
    run_release(&r);
    fake_stop(f);
}

Test(settings, instructions_have_words_where_their_type_has)
{
    struct arena a = {0};
    const struct value *word =
        SENT(&a, "group.offline", "instructions", "group", "offline", "g", "--set", "process=kill");
    const struct value *number =
        SENT(&a, "group.offline", "instructions", "group", "offline", "g", "--set", "process=0");

    cr_assert(word != NULL && number != NULL && word->len == number->len);
    cr_expect_arr_eq(word->bin, number->bin, word->len);
    arena_release(&a);
}

Test(settings, preferred_nodes_are_a_list)
{
    struct arena a = {0};
    const struct value *v =
        SENT(&a, "group.create", "preferred", "group", "create", "g", "--preferred", "n1, n2,,n3");

    cr_assert(v != NULL && v->type == VALUE_ARRAY && v->len == 3);
    cr_expect(value_is_str(&v->items[1], "n2"));
    v = SENT(&a, "group.set", "preferred", "group", "set", "g", "--preferred", "");
    cr_assert(v != NULL && v->type == VALUE_ARRAY && v->len == 0);
    cr_expect_null(SENT(&a, "group.create", "preferred", "group", "create", "g"));
    arena_release(&a);
}

/* Accounts may be on other nodes only, so this is no refusal. */
Test(settings, a_user_that_this_machine_does_not_have_is_taken_and_told)
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = RUN(f, "resource", "set", "db", "user=no-such-user");

    cr_expect_eq(r.status, 0);
    cr_expect_not_null(strstr(r.err, "no user no-such-user"), "%s", r.err);
    run_release(&r);
    r = RUN(f, "resource", "create", "DemoGroup/new", "--type", "process", "CommandLine=true",
            "User=no-such-user");
    cr_expect_eq(r.status, 0);
    cr_expect_not_null(strstr(r.err, "no user no-such-user"), "%s", r.err);
    run_release(&r);
    r = RUN(f, "resource", "set", "db", "User=root");
    cr_expect_str_eq(r.err, "");
    run_release(&r);
    r = RUN(f, "resource", "set", "db", "User=");
    cr_expect_str_eq(r.err, "");
    run_release(&r);
    fake_stop(f);
}

/* Not refused: resources pass over what is not for them. */
Test(settings, an_instruction_to_a_type_that_does_not_exist_is_told)
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = RUN(f, "group", "offline", "g", "--set", "proces=kill");

    cr_expect(strstr(r.err, "unknown resource type; did you mean `process`?"), "%s", r.err);
    cr_expect_not_null(fake_seen(f, "group.offline", 0));
    run_release(&r);
    r = RUN(f, "group", "offline", "g", "--set", "process=kill");
    cr_expect_null(strstr(r.err, "unknown resource type"), "%s", r.err);
    run_release(&r);
    fake_stop(f);
}

Test(settings, a_small_number_is_said_not_to_be_seconds)
{
    static const struct {
        const char *word, *said;
    } cases[] = {
        {"PendingTimeout=5", "! PendingTimeout=5 is 5 ms: for seconds write PendingTimeout=5s\n"},
        {"PendingTimeout=5s", ""},
        {"PendingTimeout=5000", ""},
        {"PendingTimeout=0", ""},
        {"RestartThreshold=5", ""},
    };
    struct fake *f = fake_start(NULL, NULL);

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct run r = RUN(f, "resource", "set", "db", cases[i].word);
        cr_expect_eq(r.status, 0);
        cr_expect_str_eq(r.err, cases[i].said, "%s", cases[i].word);
        run_release(&r);
    }
    fake_stop(f);
}
