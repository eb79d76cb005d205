/* Resources that an earlier release has stored with faults. tests/system/cluster/test_startable.py
 * has the refusals of new faults. */
#include "node/status/warnings/startable.h"

#include <criterion/criterion.h>
#include <string.h>

#include "base/error.h"
#include "node/status/warnings/settings_warnings.h"
#include "tests/unit/node/attention_stage.h"

static struct care t;
static struct arena a;

static struct command setting(const char *name, const char *text)
{
    struct property *p = arena_alloc(&a, sizeof *p);

    *p = (struct property){
        .name = (char *)name, .type = PROPERTY_SZ, .text = (char *)text, .text_len = strlen(text)};
    return (struct command){
        .kind = COMMAND_RESOURCE_SET, .name = "r", .settings.properties = {p, 1}};
}

static void store(const char *name, const char *text)
{
    const struct command cmd = setting(name, text);

    care_apply(&t, &cmd);
}

static uint32_t call(const char *name, const char *text)
{
    const struct command cmd = setting(name, text);
    struct reply reply = {0};

    if (check_resource_can_start(t.cluster, &cmd, &reply) == 0)
        care_apply(&t, &cmd);
    return reply.code;
}

static void create(const char *type)
{
    care_setup(&t);
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "g"});
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                     .name = "r",
                                     .settings = {.group = "g", .type = type}});
}

static const char *fault(void)
{
    const char *text = explain_unstartable_settings(cluster_resource_by_name(t.cluster, "r"), &a);

    return text != NULL ? text : "";
}

static void teardown(void)
{
    care_teardown(&t);
    arena_release(&a);
}

Test(startable, stored_faults_are_reported_and_corrected_one_by_one, .fini = teardown)
{
    create("Generic Application");
    store("CommandLine", "true");
    store("ReadyTcp", "http");
    store("Limits", "nofiles=1");
    store("SelfFencing", "1");

    const struct command other = setting("Description", "shop");
    cr_expect_not_null(strstr(get_warning_for_resource_settings(t.cluster, &other, &a), "Limits"));
    cr_expect_eq(call("Description", "shop"), 0u);
    cr_expect_eq(call("ReadyTcp", "http"), 0u, "a program writes back what it has read");
    cr_expect_eq(call("ReadyTcp", "https"), ERROR_INVALID_PARAMETER);
    cr_expect_not_null(strstr(fault(), "Limits"));
    cr_expect_eq(call("Limits", ""), 0u);
    cr_expect_not_null(strstr(fault(), "ReadyTcp"));
    cr_expect_eq(call("ReadyTcp", "80"), 0u);
    cr_expect_not_null(strstr(fault(), "TerminateBudget"));
    cr_expect_eq(call("TerminateBudget", "500"), 0u);
    cr_expect_str_empty(fault());
    cr_expect_eq(call("TerminateBudget", "499"), ERROR_INVALID_PARAMETER);
}

Test(startable, values_that_do_not_fit_together_are_corrected_one_by_one, .fini = teardown)
{
    create("IP Address");
    store("Address", "192.0.2.300");
    store("SubnetMask", "255.0.255.0");
    cr_expect_eq(call("Address", "192.0.2.30"), 0u);
    cr_expect_eq(call("SubnetMask", "24"), 0u);
    cr_expect_str_empty(fault());
    cr_expect_eq(call("Address", "192.0.2.30/25"), ERROR_INVALID_PARAMETER);
}
