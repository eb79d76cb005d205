/* Stacks of block devices, in a directory that is laid out like sysfs. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "resources/driver/disk_fencing/device_use.h"
#include "resources/os/reservations/block.h"

static char top[] = "/tmp/holdfast-sysfs-XXXXXX";
static struct arena a;

/* Run lines such as `part sda/sda1`, `on md0 sda sdb` and `map NAME UUID BELOW...`. */
static void given(const char *script)
{
    static const char functions[] =
        "part() { mkdir -p $1; echo 1 >$1/partition; };"
        "on() { t=$1; shift; for b; do mkdir -p $t/slaves $b/holders;"
        "  ln -s $PWD/$b $t/slaves; ln -s $PWD/$t $b/holders; done; };"
        "map() { t=$1; mkdir -p $t/dm; echo $t >$t/dm/name; echo $2 >$t/dm/uuid;"
        "  shift 2; on $t $*; };";

    cr_assert_eq(system(arena_printf(&a, "set -e; cd %s; %s %s", top, functions, script)), 0);
}

static void set_up(void)
{
    cr_assert_not_null(mkdtemp(top));
}

static void tear_down(void)
{
    given(arena_printf(&a, "rm -r %s", top));
    arena_release(&a);
}

TestSuite(block_stacks, .init = set_up, .fini = tear_down);

static const char *at(const char *name)
{
    return arena_printf(&a, "%s/%s", top, name);
}

static const char *disks_of(const char *name)
{
    const char *names = "";

    for (const char **one = block_underlying_disks(at(name), &a); *one != NULL; one++)
        names = arena_printf(&a, "%s%s", names, strrchr(*one, '/'));
    return names;
}

Test(block_stacks, a_volume_lies_on_each_disk_below_it)
{
    given("part sda/sda1; part sda/sda2; on md0 sda/sda1 sdb; mkdir md0/md; echo 1 >md0/md/level;"
          "map san mpath-1 sdc sdd; map lv LVM-1 md0 san sda/sda2; map luks CRYPT-LUKS2-1 lv");
    cr_expect_str_eq(disks_of("luks"), "/sda/sdb/san");
}

Test(block_stacks, the_disk_below_drbd_is_not_the_shared_one)
{
    given("on drbd0 sda; map lv LVM-1 drbd0");
    cr_expect_str_eq(disks_of("lv"), "/drbd0");
}

Test(block_stacks, only_a_sole_partition_fills_its_disk)
{
    given("part sda/sda1; map lv LVM-1 sda/sda1; map luks CRYPT-1 sdb;"
          "map san mpath-1 sdc sdd; map san1 part1-mpath-1 san");
    cr_expect(block_is_sole_user_of_disk(at("sda/sda1"), &a) &&
              block_is_sole_user_of_disk(at("san1"), &a));
    cr_expect(!block_is_sole_user_of_disk(at("lv"), &a) &&
              !block_is_sole_user_of_disk(at("luks"), &a));
    given("part sda/sda2; map san2 part2-mpath-1 san");
    cr_expect(!block_is_sole_user_of_disk(at("sda/sda1"), &a) &&
              !block_is_sole_user_of_disk(at("san1"), &a));
    cr_expect(block_is_sole_user_of_disk(at("sda"), &a) &&
              block_is_sole_user_of_disk(at("san"), &a));
}

Test(block_stacks, arrays_and_pools_use_a_disk_but_idle_volumes_do_not)
{
    given("part sda/sda1; map luks CRYPT-LUKS2-1-luks sda/sda1; map vg-lv LVM-1 luks;"
          "part sdb/sdb1; on md0 sdb/sdb1; map vg-p_tmeta LVM-2-tmeta sdc;"
          "map vg-r_rimage_0 LVM-3 sdd");
    cr_expect_null(describe_active_raid_or_pool(at("sda"), &a));
    cr_expect_not_null(describe_active_raid_or_pool(at("sdb"), &a));
    cr_expect_not_null(describe_active_raid_or_pool(at("sdc"), &a));
    cr_expect_not_null(describe_active_raid_or_pool(at("sdd"), &a));
}

Test(block_stacks, bcache_and_drbd_are_stacked_but_a_multipath_map_is_not)
{
    given("on bcache0 sda sdb; mkdir drbd0; echo 147:0 >drbd0/dev; map san mpath-1 sdc sdd");
    cr_expect(block_is_stacked(at("bcache0"), &a) && block_is_stacked(at("drbd0"), &a));
    cr_expect(!block_is_stacked(at("san"), &a) && !block_is_stacked(at("sda"), &a));
}

Test(block_stacks, a_wwid_matches_its_scsi_name_string)
{
    given("mkdir -p sda/device; echo naa.60AB >sda/device/wwid");
    cr_expect(block_may_have_id(at("sda"), "naa.60ab", &a));
    cr_expect_not(block_may_have_id(at("sda"), "naa.60ac", &a));
}
