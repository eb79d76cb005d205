/* What makes two starts of a node certain to be of one machine. */
#include "node/host/machine_id.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"

/* A system's files below a directory of its own, and a data directory in it. */
static char *system_new(const char *firmware, const char *id, const char *card, const char *boot)
{
    char *root = xstrdup("/tmp/holdfast-machine-XXXXXX");
    const struct {
        const char *path, *text;
    } files[] = {{"/sys/class/dmi/id/product_uuid", firmware},
                 {"/etc/machine-id", id},
                 {"/sys/class/net/eth0/address", card},
                 {"/proc/sys/kernel/random/boot_id", boot},
                 {"/sys/class/net/veth1/address", "aa:aa"}, /* No hardware: another each time. */
                 {"/data/empty", ""}};

    cr_assert_not_null(mkdtemp(root));
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        char *path = xasprintf("%s%s", root, files[i].path);

        for (char *at = strchr(path + strlen(root) + 1, '/'); at != NULL;
             at = strchr(at + 1, '/')) {
            *at = '\0';
            mkdir(path, 0700);
            *at = '/';
        }
        FILE *f = files[i].text != NULL ? fopen(path, "w") : NULL;
        if (f != NULL) {
            fprintf(f, "%s\n", files[i].text);
            fclose(f);
        }
        free(path);
    }
    char *device = xasprintf("%s/sys/class/net/eth0/device", root);
    if (card != NULL)
        mkdir(device, 0700);
    free(device);
    return root;
}

static void system_free(char *root)
{
    char *command = xasprintf("rm -rf '%s'", root);

    cr_assert_eq(system(command), 0); /* NOLINT(cert-env33-c) */
    free(command);
    free(root);
}

/* Add a card with an address that the kernel has assigned in the way `type`. */
static void add_card(const char *root, const char *address, const char *type)
{
    char *command = xasprintf("mkdir -p %s/sys/class/net/eth1/device && cd %s/sys/class/net/eth1 &&"
                              " echo %s >address && echo %s >addr_assign_type",
                              root, root, address, type);

    cr_assert_eq(system(command), 0); /* NOLINT(cert-env33-c) */
    free(command);
}

static struct life_facts read_it(const char *root)
{
    char *data = xasprintf("%s/data", root);
    struct life_facts life;

    machine_id_read_under_root(root, data, &life);
    free(data);
    return life;
}

static uint64_t machine_of(const char *firmware, const char *id, const char *card)
{
    char *root = system_new(firmware, id, card, "boot");
    uint64_t machine = read_it(root).machine;

    system_free(root);
    return machine;
}

Test(machine_id, one_folder_of_one_kernel_is_one_place)
{
    char *root = system_new("f", "i", "c", "b");
    struct life_facts first = read_it(root), second = read_it(root);

    cr_assert(first.machine == second.machine && first.boot == second.boot &&
              first.folder == second.folder);
    cr_assert(first.machine != 0 && first.boot != 0 && first.folder != 0 && first.lease_ms == 0);
    system_free(root);
}

Test(machine_id, a_copy_of_the_folder_is_another_one)
{
    char *one = system_new("f", "i", "c", "b"), *two = system_new("f", "i", "c", "b");
    struct life_facts first = read_it(one), second = read_it(two);

    cr_assert_eq(first.machine, second.machine);
    cr_assert_eq(first.boot, second.boot);
    cr_assert_neq(first.folder, second.folder);
    system_free(one);
    system_free(two);
}

Test(machine_id, hardware_is_the_same_only_if_all_is)
{
    uint64_t machine = machine_of("f", "i", "c");

    cr_assert_eq(machine_of("f", "i", "c"), machine);
    cr_assert_neq(machine_of("g", "i", "c"), machine, "a copy of a virtual machine");
    cr_assert_neq(machine_of("f", "j", "c"), machine);
    cr_assert_neq(machine_of("f", "i", "d"), machine, "boards of a maker that numbers none");
    cr_assert_neq(machine_of(NULL, "i", "c"), 0, "the firmware's id is for root alone");
    cr_assert_eq(machine_of(NULL, "i", NULL), 0, "copies share a machine-id");
    cr_assert_eq(machine_of(NULL, NULL, NULL), 0);
}

Test(machine_id, a_card_with_a_random_address_does_not_count)
{
    char *root = system_new("f", "i", "c", "b");
    uint64_t machine = read_it(root).machine;

    add_card(root, "d", "1");
    cr_assert_eq(read_it(root).machine, machine);
    add_card(root, "d", "0");
    cr_assert_neq(read_it(root).machine, machine);
    system_free(root);
}

Test(machine_id, what_is_not_told_equals_nothing)
{
    char *root = system_new("f", "i", "c", NULL);
    struct life_facts first = read_it(root), second = read_it(root), lost;

    cr_assert_neq(first.boot, second.boot);
    machine_id_read_under_root(root, "/nonexistent/data", &lost);
    cr_assert_neq(lost.folder, 0);
    cr_assert_neq(lost.folder, first.folder);
    system_free(root);
}
