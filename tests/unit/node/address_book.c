/* Which further addresses a node dials, and that it still knows them after a restart. */
#include "node/peers/paths/address_book.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <unistd.h>

#include "api/witness.h"
#include "node/host/small_file.h"
#include "tests/unit/node/attention_stage.h"

static struct care t;
static char dir[] = "/tmp/holdfast-book-XXXXXX";
static struct config config = {.data_dir = dir, .reached.host = "10.0.0.1"};
static struct address_book *book;

static void set_text(char **at, const char *text)
{
    free(*at);
    *at = xstrdup(text);
}

/* Of these networks, 10.2 is host-local, 10.3 is not chosen, and only one node has each other. */
static void add_machine(uint8_t id, const char *address)
{
    const struct interface_facts facts[] = {
        {.adapter = "eth1", .address = {4, 24, {10, 1, 0, id}}},
        {.adapter = "guests", .address = {4, 24, {10, 2, 0, 1}}},
        {.adapter = "eth2", .address = {4, 24, {10, 3, 0, id}}},
        {.adapter = "eth3", .address = {4, 24, {10, 4, id, 1}}}};

    set_text(&care_node(&t, id)->address, address);
    care_apply(&t,
               &(struct command){.kind = COMMAND_NODE_INTERFACES,
                                 .node_interfaces = {.node = id,
                                                     .incarnation = care_node(&t, id)->incarnation,
                                                     .list = {facts, 4}}});
}

static void setup(void)
{
    char name[] = "ClusterNetworks", subnets[] = "10.1.0.0/24\0"
                                                 "10.2.0.0/24\0"
                                                 "10.4.2.0/24\0";
    struct property chosen = {
        .name = name, .type = PROPERTY_MULTI_SZ, .text = subnets, .text_len = sizeof subnets - 1};

    cr_assert_not_null(mkdtemp(dir));
    care_setup(&t);
    care_apply(&t,
               &(struct command){.kind = COMMAND_CLUSTER_SET, .settings.properties = {&chosen, 1}});
    add_machine(A, "10.0.0.1:7400");
    add_machine(B, "10.0.0.2:7400");
    book = address_book_open(&config);
}

static void teardown(void)
{
    address_book_close(book);
    (void)small_file_remove(dir, "addresses");
    rmdir(dir);
    care_teardown(&t);
}

TestSuite(address_book, .init = setup, .fini = teardown);

Test(address_book, shared_and_chosen_networks_outlast_a_restart_with_an_older_state)
{
    struct node_addresses found;

    cr_assert(address_book_update(book, t.cluster, A));
    address_book_close(book);
    care_teardown(&t);
    care_setup(&t);
    book = address_book_open(&config);
    cr_assert_not(address_book_update(book, t.cluster, A));
    address_book_get(book, B, "10.0.0.2:7400", &found);
    cr_assert_eq(found.count, 2);
    cr_assert_str_eq(found.hosts[1], "10.1.0.2");

    strcpy(config.reached.host, "10.0.0.9");
    cr_assert_not(address_book_restore_own_address(book, &config, false));
    strcpy(config.reached.host, "10.1.0.1");
    cr_assert(address_book_restore_own_address(book, &config, false));
    cr_assert_str_eq(config.reached.host, "10.0.0.1");
}

Test(address_book, an_address_that_is_reported_gone_is_still_dialled)
{
    cr_assert(address_book_update(book, t.cluster, A));
    for (uint32_t id = B; id >= A; id--) {
        care_apply(
            &t, &(struct command){.kind = COMMAND_NODE_INTERFACES,
                                  .node_interfaces = {
                                      .node = id, .incarnation = care_node(&t, id)->incarnation}});
        cr_assert_not(address_book_update(book, t.cluster, A));
    }
}

Test(address_book, the_disk_witness_has_the_addresses_of_its_host)
{
    struct node *witness = care_node(&t, C);
    char name[] = WITNESS_NAME, *former = witness->name;
    struct node_addresses found;

    witness->name = name;
    set_text(&witness->address, "10.0.0.2:7402");
    address_book_update(book, t.cluster, A);
    witness->name = former;
    address_book_get(book, C, witness->address, &found);
    cr_assert_eq(found.port, 7402);
    cr_assert_str_eq(found.hosts[1], "10.1.0.2");
}
