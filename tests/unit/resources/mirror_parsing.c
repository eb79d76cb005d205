/* What a mirror reads from /proc/drbd, and from its properties. */
#include <criterion/criterion.h>
#include <string.h>

#include "resources/schema/given_mirror.h"
#include "resources/types/mirror/device.h"

#define VERSION "version: 8.4.11 (api:1/proto:86-101)\nsrcversion: 96ED19D4C144624490A9AB1 \n"
#define COUNTERS "    ns:0 nr:4 dw:4 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:18428\n"

static const char three_devices[] =
    VERSION "\n 1: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r-----\n" COUNTERS
            "\n10: cs:Unconfigured\n"
            "\n100: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----\n" COUNTERS
            "\t[========>...........] sync'ed: 43.8% (18428/32728)K\n"
            "\tfinish: 0:00:12 speed: 1,428 (1,428) K/sec\n";

static void expect_device(const char *text, unsigned minor, struct drbd_device expected)
{
    const struct drbd_device d = device_parse_state(text, minor);

    cr_expect(d.exists == expected.exists && d.link == expected.link && d.disk == expected.disk &&
                  d.peer_disk == expected.peer_disk && d.is_primary == expected.is_primary &&
                  d.peer_is_primary == expected.peer_is_primary &&
                  d.is_frozen == expected.is_frozen && d.synced_percent == expected.synced_percent,
              "minor %u is misread in\n%s", minor, text);
}
#define EXPECT_LINE(line, ...)                          \
    expect_device(VERSION " 0: " line "\n" COUNTERS, 0, \
                  (struct drbd_device){.exists = true, __VA_ARGS__})

Test(mirror_parsing, each_minor_gets_only_its_own_state)
{
    expect_device(three_devices, 1,
                  (struct drbd_device){.exists = true,
                                       .link = DRBD_CONNECTED,
                                       .disk = DRBD_UP_TO_DATE,
                                       .peer_disk = DRBD_UP_TO_DATE,
                                       .peer_is_primary = true});
    cr_expect(device_parse_state(three_devices, 1).has_unsent_blocks);
    cr_expect_not(device_parse_state(VERSION " 1: cs:Connected ro:Primary/Secondary "
                                             "ds:UpToDate/UpToDate C r-----\n wo:f oos:0\n",
                                     1)
                      .has_unsent_blocks);
    expect_device(three_devices, 10, (struct drbd_device){.exists = true});
    expect_device(three_devices, 100,
                  (struct drbd_device){.exists = true,
                                       .link = DRBD_SYNCING,
                                       .disk = DRBD_UP_TO_DATE,
                                       .peer_disk = DRBD_INCONSISTENT,
                                       .is_primary = true,
                                       .synced_percent = 43});
}

Test(mirror_parsing, a_minor_that_is_not_listed_does_not_exist)
{
    expect_device(three_devices, 0, (struct drbd_device){});
    expect_device(three_devices, 1000, (struct drbd_device){});
    expect_device(VERSION, 1, (struct drbd_device){});
    expect_device("", 1, (struct drbd_device){});
}

Test(mirror_parsing, a_freeze_is_seen_with_and_without_a_protocol)
{
    EXPECT_LINE("cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----",
                .link = DRBD_CONNECTING, .disk = DRBD_UP_TO_DATE, .is_primary = true,
                .is_frozen = true);
    EXPECT_LINE("cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----",
                .disk = DRBD_UP_TO_DATE, .is_primary = true, .is_frozen = true);
    EXPECT_LINE("cs:StandAlone ro:Secondary/Unknown ds:Consistent/DUnknown   r----s",
                .disk = DRBD_CONSISTENT);
}

Test(mirror_parsing, passing_states_are_not_in_sync)
{
    EXPECT_LINE("cs:WFBitMapT ro:Secondary/Secondary ds:Outdated/UpToDate C r-----",
                .link = DRBD_SYNCING, .disk = DRBD_OUTDATED, .peer_disk = DRBD_UP_TO_DATE);
    EXPECT_LINE("cs:WFSyncUUID ro:Secondary/Secondary ds:Outdated/UpToDate C r-----",
                .link = DRBD_SYNCING, .disk = DRBD_OUTDATED, .peer_disk = DRBD_UP_TO_DATE);
    EXPECT_LINE("cs:NetworkFailure ro:Secondary/Unknown ds:UpToDate/DUnknown C r-----",
                .link = DRBD_CONNECTING, .disk = DRBD_UP_TO_DATE);
    EXPECT_LINE("cs:Connected ro:Secondary/Secondary ds:Failed/Diskless C r-----",
                .link = DRBD_CONNECTED, .disk = DRBD_CHANGING);
}

Test(mirror_parsing, a_disk_is_a_node_and_a_path_that_may_have_colons)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    const struct mirror_disk disk = given_parse_mirror_disk("n1:/dev/disk/by-path/pci-0:1f.2", &a);

    cr_assert_str_eq(disk.node, "n1");
    cr_assert_str_eq(disk.path, "/dev/disk/by-path/pci-0:1f.2");
    cr_assert_null(given_check_mirror_disk("n1:/dev/sdb", &a));
    for (const char *const *bad = ARGUMENTS("", "n1", "n1:", "n1:sdb", "/dev/sdb", ":/dev/sdb");
         *bad != nullptr; bad++)
        cr_expect_not_null(given_check_mirror_disk(*bad, &a), "%s", *bad);
}

Test(mirror_parsing, the_name_of_a_seed_stays_within_the_data_directory)
{
    cr_assert_null(given_check_mirror_seed("shop=/var/lib/a=b", nullptr));
    for (const char *const *bad = ARGUMENTS("", "shop", "shop=", "shop=var", "=/var", "/var",
                                            "a/b=/var", "..=/var", ".=/var");
         *bad != nullptr; bad++)
        cr_expect_not_null(given_check_mirror_seed(*bad, nullptr), "%s", *bad);
}

static struct value text_value(const char *text)
{
    return (struct value){.type = VALUE_STR, .len = (uint32_t)strlen(text), .str = text};
}

static bool is_accepted(const char *const *disks, const char *seed, const char *seed_node)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {};
    struct value items[3], seed_item = text_value(seed);
    struct value_pair pairs[3] = {{text_value("Disks"), {.type = VALUE_ARRAY, .items = items}}};
    struct value map = {.type = VALUE_MAP, .len = 1, .pairs = pairs};

    for (; *disks != nullptr; disks++)
        items[pairs[0].value.len++] = text_value(*disks);
    if (seed[0] != '\0')
        pairs[map.len++] = (struct value_pair){
            text_value("Seed"), {.type = VALUE_ARRAY, .len = 1, .items = &seed_item}};
    if (seed_node[0] != '\0')
        pairs[map.len++] = (struct value_pair){text_value("SeedNode"), text_value(seed_node)};
    return given_check_mirror(type_find("mirror"), &map, &a) == nullptr;
}

Test(mirror_parsing, a_mirror_has_two_nodes_and_knows_which_has_the_seed)
{
    cr_expect(is_accepted(ARGUMENTS("n1:/a", "n2:/a"), "", ""));
    cr_expect(is_accepted(ARGUMENTS("n1:/a", "n2:/a"), "shop=/srv", "n2"));
    cr_expect_not(is_accepted(ARGUMENTS("n1:/a", "n2:/a"), "shop=/srv", ""));
    cr_expect_not(is_accepted(ARGUMENTS(), "", ""));
    cr_expect_not(is_accepted(ARGUMENTS("n1:/a"), "", ""));
    cr_expect_not(is_accepted(ARGUMENTS("n1:/a", "N1:/b"), "", ""));
    cr_expect_not(is_accepted(ARGUMENTS("n1:/a", "n2:/a", "n3:/a"), "", ""));
}
