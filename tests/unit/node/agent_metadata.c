/* What is taken from the metadata of fence agents, in the form that those of ClusterLabs print. */
#include "node/quorum/fencing/agent_metadata.h"

#include <criterion/criterion.h>

#define WAIT(name, type, preset)                                    \
    "\t<parameter name=\"" name "\" unique=\"0\" required=\"0\">\n" \
    "\t\t<getopt mixed=\"--" name "=[seconds]\" />\n"               \
    "\t\t<content type=\"" type "\" default=\"" preset "\"  />\n\t</parameter>\n"
#define AGENT(power_timeout, on)                                                            \
    "<?xml version=\"1.0\" ?>\n<resource-agent name=\"fence_x\">\n<parameters>\n"           \
    "\t<parameter name=\"plug\" unique=\"0\" required=\"1\" obsoletes=\"port\">\n"          \
    "\t\t<content type=\"string\"  />\n\t</parameter>\n" WAIT("delay", "second", "0")       \
        WAIT("login_timeout", "second", "5") WAIT("power_timeout", "second", power_timeout) \
            WAIT("power_wait", "second", "2") WAIT("shell_timeout", "string", "3")          \
                WAIT("retry_on", "integer", "1") "</parameters>\n<actions>\n"               \
                                                 "\t<action name=\"on\"" on "/>\n"          \
                                                 "\t<action name=\"off\" />\n</actions>\n"  \
                                                 "</resource-agent>\n"

static unsigned call_ms(const struct fence_metadata *m, const char *action)
{
    return compute_fence_agent_timeout_ms(&m->times, action, NULL, 0, 20000);
}

Test(agent_metadata, a_call_has_the_time_that_the_agent_says)
{
    struct fence_metadata m;

    fence_metadata_read(AGENT("150", " automatic=\"0\""), &m);
    cr_assert_not(m.on_target);
    cr_assert_eq(call_ms(&m, "off"), 171000, "5 to start, login, 3 times the shell's, wait, power");
    cr_assert_eq(call_ms(&m, "on"), 323000, "which is tried once more");
    cr_assert_eq(call_ms(&m, "status"), 20000);
}

Test(agent_metadata, parameters_of_the_device_come_before_its_defaults)
{
    const struct fence_parameter parameters[] = {
        {"power_timeout", "300"}, {"delay", "10"}, {"port", "7"}};
    struct fence_metadata m;

    fence_metadata_read(AGENT("20", ""), &m);
    cr_assert_eq(compute_fence_agent_timeout_ms(&m.times, "off", parameters, 3, 20000), 331000);
    fence_metadata_read("", &m);
    cr_assert_eq(compute_fence_agent_timeout_ms(&m.times, "off", parameters, 3, 20000), 315000);
}

Test(agent_metadata, what_says_nothing_leaves_the_preset)
{
    static const char *const texts[] = {"",
                                        "<resource-agent name=\"fake_agent\"/>",
                                        "<parameter name=\"power_timeout",
                                        "<parameter ",
                                        "<parameter name=\"power_timeout\"></parameter>",
                                        "<action on_target=",
                                        "no XML at all",
                                        "<action "};

    for (unsigned i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct fence_metadata m;

        fence_metadata_read(texts[i], &m);
        cr_assert_not(m.on_target, "%s", texts[i]);
        cr_assert_eq(call_ms(&m, "off"), 20000, "%s", texts[i]);
    }
}

Test(agent_metadata, metadata_that_is_not_well_formed_is_read)
{
    static const char *const texts[] = {
        "warning: no locale\n" AGENT("150", " on_target=\"1\"") "done",
        "<![CDATA[ a < b & \xf6" AGENT("150", " on_target=\"1\""),
        AGENT("150\" example=\"<seconds>", " on_target=\"1\""),
        AGENT("150\" default=\"1", " automatic=1 on_target=\"1\""),
    };

    for (unsigned i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct fence_metadata m;

        fence_metadata_read(texts[i], &m);
        cr_assert(m.on_target, "%s", texts[i]);
        cr_assert_eq(call_ms(&m, "off"), 171000, "%s", texts[i]);
    }
}

Test(agent_metadata, an_agent_that_acts_on_its_target_is_known)
{
    struct fence_metadata m;

    fence_metadata_read(AGENT("20", " on_target=\"1\" automatic=\"1\""), &m);
    cr_assert(m.on_target);
    fence_metadata_read(AGENT("20", " on_target='0'"), &m);
    cr_assert_not(m.on_target);
}
