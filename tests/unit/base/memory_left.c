#include "base/os/memory_left.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/memory.h"

static char root[] = "/tmp/holdfast-memory-XXXXXX";

static void make_root(void)
{
    cr_assert_not_null(mkdtemp(root));
}

static void remove_root(void)
{
    char *command = xasprintf("rm -r %s", root);

    cr_assert_eq(system(command), 0);
    free(command);
}

static void put(const char *path, const char *text)
{
    char *whole = xasprintf("%s/%s", root, path);

    for (char *at = whole + sizeof root; *at != '\0'; at++)
        if (*at == '/') {
            *at = '\0';
            mkdir(whole, 0755);
            *at = '/';
        }
    FILE *file = fopen(whole, "w");
    cr_assert_not_null(file);
    fputs(text, file);
    fclose(file);
    free(whole);
}

TestSuite(memory_left, .init = make_root, .fini = remove_root);

Test(memory_left, is_what_the_machine_has_without_limits)
{
    cr_assert_eq(memory_left(root), UINT64_MAX, "nothing can be read");
    put("proc/meminfo", "MemTotal:       24000000 kB\nMemFree: 5 kB\nMemAvailable:   4096 kB\n");
    put("proc/self/cgroup", "0::/a/b\n");
    put("sys/fs/cgroup/a/b/memory.max", "max\n");
    put("sys/fs/cgroup/a/b/memory.current", "1000\n");
    cr_assert_eq(memory_left(root), 4194304);
}

Test(memory_left, is_what_the_tightest_cgroup_lacks)
{
    put("proc/meminfo", "MemAvailable:   4096 kB\n");
    put("proc/self/cgroup", "0::/a/b\n");
    put("sys/fs/cgroup/a/b/memory.max", "3000000\n");
    put("sys/fs/cgroup/a/b/memory.current", "1000000\n");
    cr_assert_eq(memory_left(root), 2000000);
    put("sys/fs/cgroup/a/memory.high", "1500000\n");
    put("sys/fs/cgroup/a/memory.current", "1100000\n");
    cr_assert_eq(memory_left(root), 400000, "of a cgroup above");
    put("sys/fs/cgroup/memory.max", "5\n"); /* A container sees its own cgroup there. */
    put("sys/fs/cgroup/memory.current", "6\n");
    cr_assert_eq(memory_left(root), 0);
}

Test(memory_left, knows_the_first_version_of_cgroups)
{
    put("proc/self/cgroup", "5:cpu,cpuacct:/x\n4:memory:/a\n0::/\n");
    put("sys/fs/cgroup/memory/a/memory.limit_in_bytes", "700\n");
    put("sys/fs/cgroup/memory/a/memory.usage_in_bytes", "300\n");
    cr_assert_eq(memory_left(root), 400);
}

Test(memory_left, guests_get_the_machine_less_a_reserve)
{
    const uint64_t mib = 1 << 20;

    cr_assert_eq(memory_for_guests(root), UINT64_MAX, "nothing can be read");
    put("proc/meminfo", "MemTotal:       104857600 kB\nMemAvailable:   4096 kB\n");
    put("proc/self/cgroup", "0::/system.slice\n");
    put("sys/fs/cgroup/system.slice/memory.max", "5\n");
    cr_assert_eq(memory_for_guests(root), (102400 - 4096) * mib);
    put("sys/fs/cgroup/memory.max", "1048576000\n");
    cr_assert_eq(memory_for_guests(root), 900 * mib, "in a container");
    put("sys/fs/cgroup/machine.slice/memory.max", "524288000\n");
    cr_assert_eq(memory_for_guests(root), 500 * mib, "with a limit for libvirt's guests");
}
