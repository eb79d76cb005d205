/* What a guest writes to belongs to it alone. */
#include <criterion/criterion.h>

#include "base/error.h"
#include "node/checks/check_results.h"
#include "node/checks/holders.h"
#include "tests/lib/draft_guest.h"
#include "tests/unit/node/attention_stage.h"

#define DEVICES(body) "<devices>" body "</devices>"
#define DISK(source, rest) DEVICES("<disk><source " source "/>" rest "</disk>")
#define IMAGE(rest) DISK("file='/a'", rest)
#define BASE "<backingStore><source file='/a'/></backingStore>"
#define OVERLAY(file) \
    DISK("file='" file "'", "<backingStore><source file='/m'/>" BASE "</backingStore>")
#define REMOTE(protocol, hosts) \
    DEVICES("<disk><source protocol='" protocol "' name='p/i'>" hosts "</source></disk>")
#define HOST(name, port) "<host name='" name "' port='" port "'/>"
#define OS(body) "<os>" body "</os>"
#define TPM(type) DEVICES("<tpm><backend type='" type "'><source path='/t'/></backend></tpm>")
#define LUN DISK("dev='/dev/disk/by-label/lun'", "")

static struct care t;
static struct arena arena;
static struct reply reply;

static struct command creation(const char *name, const char *group, const char *type)
{
    static const struct property device = {
        .name = (char *)"Device", .type = PROPERTY_SZ, .text = (char *)"LABEL=lun", .text_len = 9};

    return (struct command){.kind = COMMAND_RESOURCE_CREATE,
                            .name = name,
                            .settings = {.group = group,
                                         .type = type,
                                         .properties = {&device, strcmp(type, GUEST_TYPE) != 0}}};
}

static void create(const char *name, const char *group, const char *type)
{
    const struct command cmd = creation(name, group, type);

    care_apply(&t, &cmd);
}

static void order(enum command_kind kind, const char *name)
{
    care_apply(&t, &(struct command){.kind = kind, .name = name});
}

static void setup(void)
{
    static const struct check_results no_summaries;

    care_setup(&t);
    t.facts.guests = &no_summaries;
    order(COMMAND_GROUP_CREATE, "one");
    order(COMMAND_GROUP_CREATE, "two");
    create("mail", "one", GUEST_TYPE);
    create("copy", "two", GUEST_TYPE);
}

static void teardown(void)
{
    care_teardown(&t);
    arena_release(&arena);
}

TestSuite(guest_paths, .init = setup, .fini = teardown);

static struct command definition(const char *name, const char *body)
{
    struct command cmd = {.kind = COMMAND_GUEST_DEFINE, .name = name};

    guest_draft_fill(arena_alloc(&arena, sizeof(struct guest_draft)), t.cluster,
                     arena_printf(&arena, "<domain><name>%s</name>%s</domain>", name, body), &cmd);
    cmd.guest.node = 0;
    return cmd;
}

/* Store a definition unchecked, as a former release did. */
static void store(const char *name, const char *body)
{
    const struct command cmd = definition(name, body);

    care_apply(&t, &cmd);
}

static bool is_refused(struct command cmd)
{
    return holders_check_command(t.cluster, &cmd, &reply) == ERROR_INVALID_PARAMETER;
}

static const char *obstacle_to_start(const char *name)
{
    return holders_find(holders_list(t.cluster, &arena), cluster_resource_by_name(t.cluster, name),
                        0, &arena);
}

Test(guest_paths, only_readers_and_shareable_disks_go_together)
{
    static const struct {
        const char *one, *other, *shared;
    } cases[] = {
        {IMAGE(""), IMAGE(""), "/a"},
        {IMAGE(""), IMAGE("<readonly/>"), "/a"},
        {IMAGE(""), IMAGE("<shareable/>"), "/a"},
        {IMAGE(""), OVERLAY("/x"), "/a"},
        {IMAGE("<shareable/>"), OVERLAY("/x"), "/a"},
        {IMAGE(""),
         DEVICES("<disk><source file='/x'><dataStore><source file='/a'/></dataStore>"
                 "</source></disk>"),
         "/a"},
        {IMAGE("<shareable/>"), IMAGE("<shareable/>"), nullptr},
        {IMAGE("<shareable/>"), IMAGE("<readonly/>"), nullptr},
        {IMAGE("<transient/>"), IMAGE("<transient/>"), nullptr},
        {IMAGE("<readonly/>"), OVERLAY("/x"), nullptr},
        {OVERLAY("/x"), OVERLAY("/y"), nullptr},
        {DEVICES("<disk device='cdrom'><source file='/a'/></disk>"), IMAGE("<readonly/>"), nullptr},
        {DISK("pool='p' volume='v'", ""), DISK("pool='p' volume='v'", ""), "volume p/v"},
        {DISK("pool='p' volume='v'", ""), DISK("pool='q' volume='v'", ""), nullptr},
        {REMOTE("rbd", HOST("x", "") HOST("y", "6789")), REMOTE("rbd", HOST("y", "")),
         "rbd://y/p/i"},
        {REMOTE("rbd", ""), REMOTE("rbd", ""), "rbd:///p/i"},
        {REMOTE("rbd", ""), REMOTE("rbd", "<snapshot name='s'/>"), nullptr},
        {REMOTE("iscsi", HOST("x", "")), REMOTE("iscsi", HOST("y", "")), nullptr},
        {REMOTE("nbd", HOST("x", "10809")), REMOTE("nbd", HOST("x", "")), "nbd://x/p/i"},
        {REMOTE("nbd", HOST("x", "1")), REMOTE("nbd", HOST("x", "2")), nullptr},
        {OS("<nvram>/v</nvram>"), OS("<nvram><source file='/v'/></nvram>"), "/v"},
        {OS("<varstore path='/v'/>"), OS("<varstore path='/v'/>"), "/v"},
        {"<os firmware='efi'/>", OS("<nvram>/var/lib/libvirt/qemu/nvram/mail_VARS.fd</nvram>"),
         "/var/lib/libvirt/qemu/nvram/mail_VARS.fd"},
        {"<os firmware='efi'/>", "<os firmware='efi'/>", nullptr},
        {OS("<loader readonly='no'>/l</loader>"), OS("<loader readonly='no'>/l</loader>"), "/l"},
        {OS("<loader readonly='yes'>/l</loader>"), OS("<loader>/l</loader>"), nullptr},
        {DISK("type='unix' path='/s'", ""), DISK("type='unix' path='/s'", ""), "/s"},
        {IMAGE(""), DEVICES("<memory><source><path>/a</path></source></memory>"), "/a"},
        {IMAGE(""), DEVICES("<pstore><path>/a</path></pstore>"), "/a"},
        {TPM("emulator"), TPM("emulator"), "/t"},
        {TPM("external"), TPM("external"), nullptr},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *shared = cases[i].shared;

        store("copy", "");
        store("mail", cases[i].one);
        cr_assert_eq(is_refused(definition("copy", cases[i].other)), shared != nullptr, "%zu", i);
        if (shared != nullptr)
            cr_expect(
                strstr(reply.detail, arena_printf(&arena, "copy and mail both use %s,", shared)),
                "%zu: %s", i, reply.detail);
        store("copy", cases[i].other);
        cr_expect_eq(care_find(&t, "guests-collide") != nullptr, shared != nullptr, "%zu", i);
        store("mail", "");
        cr_expect_eq(is_refused(definition("mail", cases[i].one)), shared != nullptr, "%zu", i);
    }
}

Test(guest_paths, guests_of_one_group_conflict_too)
{
    create("twin", "one", GUEST_TYPE);
    store("mail", IMAGE(""));
    cr_expect(is_refused(definition("twin", IMAGE(""))));
}

Test(guest_paths, nodes_have_their_own_files_but_not_their_own_network_disks)
{
    static const char *const names[] = {"mail", "copy"}, *const nodes[] = {"a", "b"};

    for (unsigned i = 0; i < 2; i++) {
        care_apply(&t, &(struct command){.kind = COMMAND_GROUP_MOVE,
                                         .name = i ? "two" : "one",
                                         .operate.target = nodes[i]});
        care_apply(&t,
                   &(struct command){.kind = COMMAND_RESOURCE_SET,
                                     .name = names[i],
                                     .settings = {.has_owners = true, .owners = {&nodes[i], 1}}});
        cr_expect_not(is_refused(definition(names[i], IMAGE(""))));
        store(names[i], IMAGE(""));
    }
    cr_expect_null(care_find(&t, "guests-collide"));
    store("mail", REMOTE("rbd", ""));
    cr_expect(is_refused(definition("copy", REMOTE("rbd", ""))));
}

Test(guest_paths, only_a_disk_that_is_there_for_the_guest_may_have_its_device)
{
    store("mail", LUN);
    cr_expect(is_refused(creation("data", "one", "File System")));
    cr_expect(is_refused(creation("data", "two", "Physical Disk")));
    cr_expect_not(is_refused(creation("data", "one", "Physical Disk")));
    care_apply(&t, &(struct command){.kind = COMMAND_GROUP_DEPEND,
                                     .name = "one",
                                     .depend = {"two", GROUP_DEPENDENCY_SAME_NODE}});
    cr_expect_not(is_refused(creation("data", "two", "Physical Disk")));

    store("mail", "");
    create("data", "two", "File System");
    cr_expect(is_refused(definition("mail", LUN)));
    cr_expect(
        strstr(reply.detail, "mail uses /dev/disk/by-label/lun, which a resource of group two"));
}

static void report_storage(const char *xml)
{
    const struct resource *r = cluster_resource_by_name(t.cluster, "mail");

    care_apply(&t, &(struct command){
                       .kind = COMMAND_GUEST_CLAIM,
                       .guest = {.resource = r->id, .node = r->group->owner, .storage = xml}});
}

Test(guest_paths, a_removed_disk_is_claimed_until_the_guest_has_let_go_of_it)
{
    store("mail", IMAGE(""));
    order(COMMAND_GROUP_ONLINE, "one");
    report_storage("<domain>" IMAGE("") "</domain>");
    care_report(&t, "mail", REPORT_ONLINE, nullptr);
    store("mail", "");
    cr_expect(is_refused(definition("copy", IMAGE(""))));
    store("copy", IMAGE(""));
    order(COMMAND_GROUP_ONLINE, "two");
    cr_assert_not_null(obstacle_to_start("copy"));
    cr_expect(strstr(obstacle_to_start("copy"), "guest mail has /a open"));
    report_storage("<domain/>");
    cr_expect_null(obstacle_to_start("copy"));

    report_storage("<domain>" IMAGE("") "</domain>");
    order(COMMAND_GROUP_OFFLINE, "one");
    cr_expect_not_null(obstacle_to_start("copy"));
    care_report(&t, "mail", REPORT_OFFLINE, nullptr);
    order(COMMAND_GROUP_ONLINE, "one");
    cr_expect_null(obstacle_to_start("mail"));
}

Test(guest_paths, stored_duplicates_can_be_edited_and_start_one_at_a_time)
{
    store("mail", IMAGE(""));
    store("copy", IMAGE(""));
    care_expect(&t, "guests-collide", "guests mail and copy both use /a");
    cr_expect_not(is_refused(definition("copy", OVERLAY("/x"))));
    order(COMMAND_GROUP_ONLINE, "one");
    order(COMMAND_GROUP_ONLINE, "two");
    cr_expect_null(obstacle_to_start("mail"));
    cr_expect(strstr(obstacle_to_start("copy"), "guests copy and mail both use /a"));
    store("copy", DISK("file='/b'", ""));
    cr_expect_null(obstacle_to_start("copy"));
}
