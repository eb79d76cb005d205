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
