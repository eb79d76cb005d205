/* What the status says about a mirror: its guard, the states of its copies, and a forced start. */
#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/resources/data_places.h"
#include "node/status/views/disk_verdict.h"
#include "node/status/views/move_blockers.h"
#include "node/status/views/view_role.h"
#include "tests/unit/node/attention_stage.h"

static struct care t;
static struct arena arena;

static void set(const char *node, const char *name, const char *value)
{
    care_apply(&t, &(struct command){.kind = value != nullptr ? COMMAND_ATTRIBUTE_SET
                                                              : COMMAND_ATTRIBUTE_DELETE,
                                     .name = name,
                                     .attribute = {.node = node, .value = value}});
}

static void report(const char *node, const char *words)
{
    set(node, "copy-disk", arena_printf(&arena, "%s bytes=4096 key=c2VjcmV0=", words));
}

static void order(enum command_kind kind, const char *name)
{
    care_apply(&t, &(struct command){.kind = kind, .name = name});
}

static void create(const char *group, const char *name, const char *type, const char *property,
                   const char *text)
{
    const struct property p = {
        .name = (char *)property, .text = (char *)text, .text_len = strlen(text)};

    care_apply(
        &t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                              .name = name,
                              .settings = {.group = group, .type = type, .properties = {&p, 1}}});
}

static const struct resource *resource(const char *name)
{
    return cluster_resource_by_name(t.cluster, name);
}

/* The mirror `disk` is in sync on a and b. The group shop runs on a. */
static void setup(void)
{
    const struct property copies = {
        .name = (char *)"Copies", .type = PROPERTY_DWORD, .dword = UINT32_MAX};

    care_setup(&t);
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE,
                                     .name = "disks",
                                     .settings.properties = {&copies, 1}});
    create("disks", "disk", "Mirror", "Network", "10.0.0.0/24");
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_REMOVE_OWNER,
                                     .name = "disk",
                                     .possible_owner.node = "c"});
    order(COMMAND_GROUP_CREATE, "shop");
    create("shop", "primary", "Promotion", "Of", "disk");
    create("shop", "data", "File System", "Device", "/dev/drbd100");
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_DEPEND,
                                     .name = "data",
                                     .depend.provider = "primary"});
    set("a", "master-disk", "1000");
    order(COMMAND_GROUP_ONLINE, "disks");
    care_report_copies(&t, "disks", RESOURCE_ONLINE_PENDING, REPORT_ONLINE);
    order(COMMAND_GROUP_ONLINE, "shop");
    care_report(&t, "primary", REPORT_ONLINE, nullptr);
    care_report(&t, "data", REPORT_ONLINE, nullptr);
    set("b", "master-disk", "1000");
    report("a", "role=primary state=in-sync");
    report("b", "role=standby state=in-sync");
    t.facts.now_ms += 5000;
}

static void teardown(void)
{
    care_teardown(&t);
    arena_release(&arena);
}

TestSuite(attention_mirror, .init = setup, .fini = teardown);

static const char *text_of(const char *copy)
{
    return replication_text(t.cluster, resource(copy), &arena);
}

static const char *key_of(const char *member)
{
    return arena_printf(&arena, "copy-behind:%" PRIu64,
                        cluster_group_by_name(t.cluster, member)->id);
}

Test(attention_mirror, the_mirror_is_the_guard_on_both_nodes_and_raises_no_warning)
{
    struct disk_hosts hosts;

    care_expect_keys(&t, "");
    disk_find_possible_owners(t.cluster, nullptr, resource("data")->group, &hosts);
    for (unsigned i = 0; i < 2; i++) {
        const struct disk_verdict d = assess_disk_protection_on_node(&hosts, resource("data"), i);
        const struct disk_texts texts = describe_disk_protection(&d, d.node->name, &arena);

        cr_expect(d.is_mirrored && d.loss == LOSS_FAILS_OVER);
        cr_expect(texts.reason == nullptr && texts.remedy == nullptr);
    }
}

Test(attention_mirror, a_standby_can_take_over_only_while_it_is_in_sync)
{
    cr_expect_str_eq(text_of("disk@a"), "primary, in sync");
    cr_expect_str_eq(text_of("disk@b"), "standby, in sync, can take over");
    report("b", "role=standby state=alone");
    cr_expect_not(standby_can_be_promoted(resource("disk@b")));
    report("b", "role=standby state=disk-failed");
    cr_expect_str_eq(text_of("disk@b"), "standby, disk failed");
}

Test(attention_mirror, a_mirror_that_is_not_in_sync_has_one_warning)
{
    report("a", "role=primary state=syncing progress=43");
    report("b", "role=standby state=syncing progress=43");
    care_expect_keys(&t, key_of("disks@b"));
    care_expect(&t, key_of("disks@b"), "copy disk@b is not in sync (standby, syncing 43%)");
    care_node_lost(&t, B);
    report("a", "role=primary state=alone");
    care_expect(&t, key_of("disks@a"), "copy disk@a is not in sync (primary, alone)");
}

Test(attention_mirror, a_group_without_a_current_copy_names_the_consent)
{
    const struct group *shop = resource("data")->group;

    set("b", "outdated-disk", "behind");
    report("b", "role=standby state=outdated");
    cr_expect_null(explain_wait_for_data(t.cluster, shop, &arena));
    care_node_lost(&t, A);
    cr_expect_str_eq(explain_wait_for_data(t.cluster, shop, &arena),
                     "shop waits for the other copy of disk, since the one on b may lack writes. "
                     "If they are permanently lost, run `holdfast attribute set accept-loss-disk="
                     "yes --node b`");
}

Test(attention_mirror, data_that_stays_behind_has_the_command_that_mirrors_it)
{
    char *text = data_place_format(&(struct data_place){
        .path = "/srv/my wiki", .mount_point = "/", .type = "ext4", .source = "/dev/sda1"});

    care_group(&t, "wiki", nullptr, 0);
    care_report(&t, "wiki", REPORT_DATA_PLACE, text);
    free(text);
    const char *key = arena_printf(&arena, "data-stays-behind:%" PRIu64, resource("wiki")->id);

    cr_expect_not_null(
        strstr(care_expect(&t, key, "group wiki stays on a")->advice,
               "`holdfast mirror create wiki '/srv/my wiki' a:/dev/DISK b:/dev/DISK`"));
}
