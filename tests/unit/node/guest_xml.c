/* Tests how the daemon reads, completes and masks a guest's XML. */
#include <criterion/criterion.h>

#include "groupmgr/state/resources/held_guest.h"
#include "node/calls/guests/domain_xml.h"
#include "node/services/guest_secrets.h"

#define UUID "0123abcd-0000-4000-8000-00000000000f"
#define DOMAIN(body) "<domain><name>g</name><uuid>" UUID "</uuid>" body "</domain>"
#define DEVICES(body) DOMAIN("<devices>" body "</devices>")
#define NIC(mac, bridge) "<interface>" mac "<source bridge='" bridge "'/></interface>"
#define MAC(last) "<mac address='52:54:00:00:00:" last "'/>"

static struct arena arena;

static void release(void)
{
    arena_release(&arena);
}

TestSuite(guest_xml, .fini = release);

static struct guest_facts facts_of(const char *xml)
{
    struct guest_facts facts;
    const char *fault = domain_xml_read(xml, &arena, &facts);

    cr_assert_null(fault, "%s", fault);
    return facts;
}

/* Get the completed text, or the fault. */
static const char *complete(const char *xml, const char *former)
{
    const char *text = NULL, *fault = domain_xml_complete(xml, former, &arena, &text);

    return fault != NULL ? fault : text;
}

Test(guest_xml, other_spellings_of_an_identity_compare_equal)
{
    const struct guest_facts facts =
        facts_of("<domain><name>g</name><uuid> 0123ABCD0000 4000800000000000000F\n</uuid><devices>"
                 "<interface><mac address='52:54:0:A:bc:D'/></interface></devices></domain>");

    cr_expect_str_eq(facts.uuid, UUID);
    cr_expect_str_eq(facts.macs.items[0], "52:54:00:0a:bc:0d");
}

Test(guest_xml, memory_is_counted_as_libvirt_does)
{
    cr_expect_eq(facts_of(DOMAIN("<memory>524288</memory>")).memory_mib, 512);
    cr_expect_eq(facts_of(DOMAIN("<memory unit='G'>2</memory>")).memory_mib, 2048);
    cr_expect_eq(facts_of(DOMAIN("<memory unit='GB'>1</memory>")).memory_mib, 954);
    cr_expect_eq(facts_of(DOMAIN("<memory unit='bytes'>1048577</memory>")).memory_mib, 2);
    cr_expect_eq(facts_of(DOMAIN("<memory unit='EiB'>99</memory>")).memory_mib, UINT32_MAX);
    cr_expect_eq(facts_of(DOMAIN("<memory>1</memory><cpu><numa><cell memory='1' unit='GiB'/>"
                                 "<cell memory='1024'/></numa></cpu><devices><memory><target>"
                                 "<size unit='MiB'>128</size></target></memory></devices>"))
                     .memory_mib,
                 1153);
}

Test(guest_xml, what_is_missing_is_inserted_once_and_the_rest_stays)
{
    const char *given =
        "<domain>\n  <!-- note -->\n  <name>g</name>\n  <devices>\n    <interface>\n"
        "      <model/>\n    </interface>\n    <interface type='user'/>\n"
        "    <interface><mac type='static'/></interface><interface></interface>\n"
        "  </devices>\n</domain>";
    const char *first = complete(given, NULL);
    const struct guest_facts facts = facts_of(first);
    const char *const *macs = facts.macs.items;

    cr_assert_eq(facts.macs.count, 4);
    cr_expect_str_eq(
        first, arena_printf(
                   &arena,
                   "<domain>\n  <!-- note -->\n  <name>g</name>\n  <uuid>%s</uuid>\n  <devices>\n"
                   "    <interface>\n      <mac address='%s'/>\n      <model/>\n    </interface>\n"
                   "    <interface type='user'><mac address='%s'/></interface>\n"
                   "    <interface><mac address='%s' type='static'/></interface>"
                   "<interface><mac address='%s'/></interface>\n  </devices>\n</domain>",
                   facts.uuid, macs[0], macs[1], macs[2], macs[3]));
    cr_expect_str_eq(complete(given, first), first);
    cr_expect_str_neq(facts_of(complete(given, NULL)).uuid, facts.uuid);
    cr_expect_str_eq(complete("<domain><name>g</name><uuid/></domain>", DOMAIN("")), DOMAIN(""));
}

Test(guest_xml, an_interface_keeps_its_address_if_another_one_goes)
{
    const char *former = DEVICES(NIC(MAC("01"), "a") NIC(MAC("02"), "b"));

    cr_expect_str_eq(complete(DEVICES(NIC("", "b")), former), DEVICES(NIC(MAC("02"), "b")));
    cr_expect_str_eq(complete(DEVICES(NIC("", "c") NIC(MAC("01"), "b")), former),
                     DEVICES(NIC(MAC("02"), "c") NIC(MAC("01"), "b")));
}

Test(guest_xml, a_fault_names_its_place_or_its_limit)
{
    const char *interfaces = "";

    cr_expect_str_eq(complete("<domain>\n<name>", NULL),
                     "the definition is not valid XML: line 2: no element found");
    cr_expect(strstr(complete("<!DOCTYPE d [<!ENTITY a 'b'>]><domain/>", NULL), "DTD"));
    cr_expect(strstr(complete("<network/>", NULL), "<domain>"));
    cr_expect(strstr(complete("<domain/>", NULL), "<name>"));
    cr_expect(strstr(complete(DEVICES(NIC("<mac address=''/>", "a")), NULL), "line 1"));
    for (unsigned i = 0; i < GUEST_MACS_MAX; i++)
        interfaces = arena_printf(&arena, "%s<interface/>", interfaces);
    cr_expect_eq(
        facts_of(complete(arena_printf(&arena, DEVICES("%s"), interfaces), NULL)).macs.count,
        GUEST_MACS_MAX);
    cr_expect_str_eq(complete(arena_printf(&arena, DEVICES("%s<interface/>"), interfaces), NULL),
                     "the definition has 257 interfaces, and 256 is the limit");
}

/* ---------------------------------------------------------------- secrets */

#define DISPLAY(type, password) "<graphics title='a > b' type='" type "' passwd = " password "/>"
#define COOKIE(disk, value) \
    "<source name='" disk "'><cookies><cookie name='id'>" value "</cookie></cookies></source>"
#define MASK "'********'"

static const char *restore(const char *xml, const char *former)
{
    const char *fault = NULL, *text = guest_secrets_restore(xml, former, &arena, &fault);

    cr_assert((text == NULL) != (fault == NULL));
    return text != NULL ? text : "refused";
}

Test(guest_xml, masks_keep_the_secrets_of_their_own_places)
{
    const char *xml =
        DISPLAY("vnc", "\"it's\"") DISPLAY("spice", "'two'") COOKIE("/a", "x") COOKIE("/b", "y");
    const char *masked = guest_secrets_mask(xml, &arena);

    cr_expect_str_eq(masked, DISPLAY("vnc", MASK) DISPLAY("spice", MASK) COOKIE("/a", "********")
                                 COOKIE("/b", "********"));
    cr_expect_str_eq(restore(masked, xml), xml);
    cr_expect_str_eq(restore(COOKIE("/b", "********") DISPLAY("spice", MASK), xml),
                     COOKIE("/b", "y") DISPLAY("spice", "'two'"));
    cr_expect_str_eq(restore(DISPLAY("vnc", "'new'"), xml), DISPLAY("vnc", "'new'"));
}

Test(guest_xml, a_mask_that_could_mean_anything_is_refused)
{
    const char *twins = DISPLAY("vnc", "'one'") DISPLAY("vnc", "'two'");

    cr_expect_str_eq(restore(DISPLAY("vnc", MASK), ""), "refused");
    cr_expect_str_eq(restore(DISPLAY("vnc", MASK), twins), "refused");
    cr_expect_str_eq(restore(guest_secrets_mask(twins, &arena), twins), twins);
}

Test(guest_xml, the_search_for_secrets_stays_within_a_text_that_is_cut)
{
    const char *xml = DISPLAY("vnc", "'one'") COOKIE("/a", "x");

    for (size_t len = 0; len <= strlen(xml); len++) {
        char *cut = strndup(xml, len);

        cr_expect_null(strstr(guest_secrets_mask(cut, &arena), "'one'"));
        free(cut);
    }
}
