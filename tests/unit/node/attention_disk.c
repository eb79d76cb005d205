/* Which file systems need attention because nothing guards them. */
#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/node/attention_stage.h"

#define KEY "disk-unguarded"

static struct care t;

static void setup(void)
{
    care_setup(&t);
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_CREATE, .name = "db"});
}

static void teardown(void)
{
    care_teardown(&t);
}

TestSuite(attention_disk, .init = setup, .fini = teardown);

static void set(const char *resource, const char *name, const char *text)
{
    const struct property p = {
        .name = (char *)name, .text = (char *)text, .text_len = strlen(text)};

    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_SET,
                                     .name = resource,
                                     .settings.properties = {&p, 1}});
}

static void switch_on(enum command_kind kind, const char *object, const char *name)
{
    const struct property p = {.name = (char *)name, .type = PROPERTY_DWORD, .dword = 1};

    care_apply(&t, &(struct command){.kind = kind, .name = object, .settings.properties = {&p, 1}});
}

static void create(const char *name, const char *type, const char *property)
{
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                     .name = name,
                                     .settings = {.group = "db", .type = type}});
    set(name, property, "/dev/sdx");
}

static void forbid(const char *resource, const char *node)
{
    care_apply(&t, &(struct command){.kind = COMMAND_RESOURCE_REMOVE_OWNER,
                                     .name = resource,
                                     .possible_owner.node = node});
}

Test(attention_disk, the_item_names_the_risk_and_the_command_that_ends_it)
{
    create("data", "File System", "Device");
    create("logs", "ocf:heartbeat:Filesystem", "device");
    create("other", "Dummy", "Device");
    const struct attention_item *item =
        care_expect(&t, KEY, "file systems data, logs can fail over without fencing");
    cr_expect_eq(item->severity, SEVERITY_WARNING);
    cr_expect_not_null(strstr(item->advice, "`holdfast cluster set FencingRequired=on`"));
    switch_on(COMMAND_CLUSTER_SET, NULL, "FencingRequired");
    cr_expect_null(care_find(&t, KEY));
}

Test(attention_disk, a_zfs_pool_counts_and_so_does_a_device_from_the_environment)
{
    create("data", "ocf:heartbeat:ZFS", "pool");
    create("logs", "ocf:heartbeat:Filesystem", "Environment");
    care_expect(&t, KEY, "file systems data, logs can fail over without fencing");
}

Test(attention_disk, only_writable_shared_storage_counts)
{
    static const struct {
        const char *kind, *options;
        bool counts;
    } cases[] = {
        {"ext4", "noatime", true}, {"nfs", "", true},        {"ext4", "errors=remount-ro", true},
        {"ext4", "ro,rw", true},   {"ext4", "rw,ro", false}, {"ext4", "noatime,ro", false},
        {"tmpfs", "", false},      {"", "bind", false},
    };

    create("data", "File System", "Device");
    create("logs", "ocf:heartbeat:Filesystem", "device");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        set("data", "Type", cases[i].kind);
        set("data", "Options", cases[i].options);
        set("logs", "fstype", cases[i].kind);
        set("logs", "options", cases[i].options);
        const struct attention_item *item = care_find(&t, KEY);
        cr_expect_eq(item != NULL ? item->names.count : 0, cases[i].counts ? 2 : 0, "case %zu", i);
    }
}

Test(attention_disk, a_mount_counts_until_read_only_is_in_force)
{
    create("data", "File System", "Device");
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_ONLINE, .name = "db"});
    care_report(&t, "data", REPORT_ONLINE, NULL);
    set("data", "Options", "ro");
    cr_expect_not_null(care_find(&t, KEY));
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_OFFLINE, .name = "db"});
    care_report(&t, "data", REPORT_OFFLINE, NULL);
    cr_expect_null(care_find(&t, KEY));
}

Test(attention_disk, a_group_with_one_possible_owner_cannot_fail_over)
{
    create("data", "File System", "Device");
    create("app", "Dummy", "Note");
    forbid("data", "b");
    cr_expect_not_null(care_find(&t, KEY));
    forbid("app", "c");
    cr_expect_null(care_find(&t, KEY));
}

Test(attention_disk, each_possible_owner_must_require_fencing)
{
    create("data", "File System", "Device");
    forbid("data", "c");
    switch_on(COMMAND_NODE_SET, "a", "FencingRequired");
    cr_expect_not_null(care_find(&t, KEY));
    switch_on(COMMAND_NODE_SET, "b", "FencingRequired");
    cr_expect_null(care_find(&t, KEY));
}

Test(attention_disk, a_watchdog_is_no_guard)
{
    create("data", "File System", "Device");
    switch_on(COMMAND_RESOURCE_SET, "data", "SelfFencing");
    cr_expect_not_null(care_find(&t, KEY));
}
