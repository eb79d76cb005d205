/* The limits and the snapshots of held guests. The scenarios guest-*.txt have the rules. */
#include "net/message.h"
#include "tests/lib/draft_guest.h"
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static void setup(struct world *w)
{
    world_setup(w, "A B; mail prefers A");
    check_code(world_apply(w, &(struct command){.kind = COMMAND_RESOURCE_CREATE,
                                                .name = "vm",
                                                .settings = {.group = "mail", .type = GUEST_TYPE}}),
               0);
}

/* Define a text of `len` times `letter`. */
static uint32_t define(struct world *w, char letter, size_t len)
{
    struct command cmd = {.kind = COMMAND_GUEST_DEFINE, .name = "vm"};
    char *xml = memset(xcalloc(1, len + 1), letter, len);
    struct guest_draft d;

    guest_draft_fill(&d, w->cluster, xml, &cmd);
    uint32_t code = world_apply(w, &cmd);

    free(xml);
    return code;
}

static const struct held_guest *held(const struct cluster *c)
{
    return resource_held_guest(cluster_resource_by_name(c, "vm"));
}

Test(held_guest, the_oldest_versions_are_dropped_by_number_and_by_size)
{
    struct world w;

    setup(&w);
    for (unsigned i = 0; i <= GUEST_VERSIONS_MAX; i++)
        check_code(define(&w, (char)('a' + i), 1), 0);
    cr_assert_null(held_guest_version(held(w.cluster), 1));
    check_text(held_guest_version(held(w.cluster), 2)->xml, "b");

    check_code(define(&w, 'x', GUEST_XML_BYTES_MAX + 1), ERROR_INVALID_PARAMETER);
    check_code(define(&w, 'x', GUEST_XML_BYTES_MAX), 0);
    cr_assert_eq(held(w.cluster)->version_count, GUEST_VERSIONS_MAX);
    check_code(define(&w, 'y', GUEST_XML_BYTES_MAX), 0);
    cr_assert_eq(held(w.cluster)->version_count, 2);
    check_text(w.reply.detail, "version 13");
    world_teardown(&w);
}

Test(held_guest, the_number_of_mac_addresses_is_limited)
{
    static struct guest_draft drafts[GUEST_MACS_MAX + 1];
    struct command cmd = {.kind = COMMAND_GUEST_DEFINE, .name = "vm"};
    const char *macs[GUEST_MACS_MAX + 1];
    struct world w;

    setup(&w);
    guest_draft_fill(&drafts[0], w.cluster, "text", &cmd);
    for (unsigned i = 0; i <= GUEST_MACS_MAX; i++) {
        guest_draft_set_mac(&drafts[i], i);
        macs[i] = drafts[i].mac;
    }
    cmd.guest.facts.macs = (struct name_list){macs, GUEST_MACS_MAX + 1};
    check_code(world_apply(&w, &cmd), ERROR_INVALID_PARAMETER);
    cmd.guest.facts.macs.count--;
    check_code(world_apply(&w, &cmd), 0);
    world_teardown(&w);
}

Test(held_guest, the_digest_covers_the_text_and_finds_a_flipped_bit)
{
    struct world one, other;

    setup(&one);
    setup(&other);
    define(&one, 'a', 10);
    define(&other, 'a', 10);
    cr_assert_eq(cluster_digest(one.cluster), cluster_digest(other.cluster));
    held(other.cluster)->versions[0].xml[5] ^= 2;
    for (unsigned i = 0; i < 4; i++)
        cluster_reread(other.cluster);
    cr_assert_neq(cluster_digest(one.cluster), cluster_digest(other.cluster));
    world_teardown(&one);
    world_teardown(&other);
}

Test(held_guest, a_copy_for_a_dry_run_has_the_facts_but_no_xml)
{
    struct cluster *copy;
    struct arena a = {0};
    struct message m;
    struct world w;

    setup(&w);
    define(&w, 'a', GUEST_XML_BYTES_MAX);
    cluster_write_for_dry_run(w.cluster, message_begin(&m));
    cr_assert_lt(message_bytes(&m)->len, GUEST_XML_BYTES_MAX / 10);
    check_code(cluster_read(message_to_value(&m, &a), &copy), 0);
    cr_assert_eq(held(copy)->memory_mib, 512);
    cluster_free(copy);
    arena_release(&a);
    world_teardown(&w);
}

/* A snapshot may be damaged in any way. */
Test(held_guest, a_snapshot_with_an_odd_value_is_refused_or_sound)
{
    static const struct value oddities[] = {{.type = VALUE_NIL},
                                            {.type = VALUE_UINT, .uint = 99},
                                            {.type = VALUE_STR, .str = ""},
                                            {.type = VALUE_ARRAY}};
    struct arena a = {0};
    unsigned refused = 0;
    struct world w;

    setup(&w);
    define(&w, 'a', 1);
    define(&w, 'b', 1);
    struct value *tree = tree_of_cluster(w.cluster, &a);
    struct value *guest = (struct value *)value_get(value_get(tree, "resources")->items, "guest");

    for (unsigned n = 0; n < tree_size(guest); n++) {
        struct value *node = tree_node(guest, n), sound = *node;

        for (size_t i = 0; i < sizeof oddities / sizeof oddities[0]; i++) {
            struct cluster *copy = NULL;

            *node = oddities[i];
            if (cluster_read(tree, &copy) != 0)
                refused++;
            else
                cluster_check(copy);
            cluster_free(copy);
        }
        *node = sound;
    }
    cr_assert_gt(refused, 0);
    arena_release(&a);
    world_teardown(&w);
}
