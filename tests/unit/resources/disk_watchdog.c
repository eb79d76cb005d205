/* Which machines and watchdogs may guard a disk. A directory stands for the machine, and plain
 * files for its devices: a feed writes a NUL, and disarming writes a V. */
#include <criterion/criterion.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/disk_guard.h"
#include "base/error.h"
#include "base/memory.h"
#include "resources/monitor/lease.h"
#include "resources/monitor/mark_writer.h"
#include "resources/monitor/self_fencing.h"
#include "resources/os/machine_kind.h"

enum { LEASE_MS = 600000, TOO_SLOW_S = 3600 };

static char root[] = "/tmp/holdfast-machine-XXXXXX", message[400];
static uv_loop_t loop;
static struct lease *lease;
static struct mark_writer *marks;
static struct self_fencing fencing;
static uint32_t flags;
static int hardware_s = 5;
static unsigned hardware_options = WDIOF_MAGICCLOSE;

static void sh(const char *script)
{
    char *line = xasprintf(
        "set -e; cd %s; put() { mkdir -p ${1%%/*}; printf \"$2\" >$1; }\n"
        "dog() { d=sys/class/watchdog/watchdog$1; put $d/dev 1:1; put $d/identity \"$2\"\n"
        "    put $d/state ${3:-inactive}; put $d/nowayout ${4:-0}; put dev/watchdog$1 ''; }\n%s",
        root, script);

    cr_assert_eq(system(line), 0, "%s", script);
    free(line);
}

static void make_server(void)
{
    sh("rm -rf proc sys dev; mkdir -p proc/1 proc/self/ns; ln -s ../.. proc/1/root\n"
       "ln -s 'pid:[4026531836]' proc/self/ns/pid; put sys/class/dmi/id/sys_vendor 'Dell Inc.'\n"
       "put proc/cpuinfo 'flags: fpu vmx\\naddress sizes: 48 bits virtual'");
}

static int fake_control(int fd, unsigned long request, void *argument)
{
    bool is_hardware = strstr(fencing.watchdog.device, "watchdog1") != NULL;

    (void)fd;
    if (request == WDIOC_GETSUPPORT)
        ((struct watchdog_info *)argument)->options =
            is_hardware ? hardware_options : WDIOF_MAGICCLOSE;
    else
        *(int *)argument = is_hardware ? hardware_s : 5;
    return 0;
}

static void setup(void)
{
    struct watchdog watchdog;

    cr_assert_not_null(mkdtemp(root));
    make_server();
    uv_loop_init(&loop);
    cr_assert_eq(lease_open(&loop, NULL, NULL, NULL, &lease), 0);
    lease_set(lease, 1, clock_boot_ms(), clock_boot_ms() + LEASE_MS);
    watchdog_init(&watchdog, SELF_FENCE_AUTO, NULL, "/nonexistent");
    watchdog.device = "/nonexistent"; /* Not even a bug may reach this machine's watchdog. */
    watchdog.root = root;
    watchdog.control = fake_control;
    marks = mark_writer_open(root, -1);
    self_fencing_init(&fencing, &loop, &watchdog, lease, marks, NULL, NULL);
}

static void unmount(void)
{
    self_fencing_update(&fencing, &(struct self_fencing_facts){0});
    while (mark_writer_set_or_clear(marks, false) == ERROR_IO_PENDING)
        continue;
}

static void teardown(void)
{
    unmount();
    self_fencing_close(&fencing);
    lease_close(lease);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    mark_writer_close(marks);
    sh("rm -rf proc sys dev etc; rmdir \"$PWD\"");
}

static uint32_t admit(void)
{
    uint32_t rc;

    do
        rc = self_fencing_admit_disk(&fencing, DISK_WATCHDOG_BUDGET_MS, &flags, message,
                                     sizeof message);
    while (rc == ERROR_RETRY);
    if (rc == 0)
        self_fencing_update(&fencing, &(struct self_fencing_facts){
                                          .guarded = true, .budget_ms = DISK_WATCHDOG_BUDGET_MS});
    return rc;
}

TestSuite(disk_watchdog, .init = setup, .fini = teardown);

#define TREE "rm -r sys; t=sys/firmware/devicetree/base; put $t/model 'Raspberry Pi 4'; "

Test(disk_watchdog, one_trace_of_a_hypervisor_or_container_is_enough)
{
    static const struct {
        const char *change;
        enum machine_kind kind;
    } cases[] = {
        {":", MACHINE_PHYSICAL},
        {"mkdir -p sys/bus/virtio/devices sys/hypervisor", MACHINE_PHYSICAL},
        {TREE "put $t/psci/method smc", MACHINE_PHYSICAL},
        {"rm -r sys", MACHINE_UNKNOWN},
        {"put proc/cpuinfo 'flags: fpu hypervisor'", MACHINE_VIRTUAL},
        {"put sys/class/dmi/id/product_name VMware20,1", MACHINE_VIRTUAL},
        {"put sys/firmware/dmi/entries/0-0/raw '\\0\\030%17s\\020'", MACHINE_VIRTUAL},
        {"mkdir -p sys/bus/virtio/devices/virtio0", MACHINE_VIRTUAL},
        {"put sys/hypervisor/type xen", MACHINE_VIRTUAL},
        {"put proc/sysinfo LPAR", MACHINE_VIRTUAL},
        {TREE "put $t/psci/method hvc", MACHINE_VIRTUAL},
        {TREE "put $t/compatible 'board\\0riscv-virtio\\0'", MACHINE_VIRTUAL},
        {TREE "put $t/ibm,partition-name a", MACHINE_VIRTUAL},
        {"ln -sf 'pid:[4026532000]' proc/self/ns/pid", MACHINE_CONTAINER},
        {"ln -sf 'user:[4026532000]' proc/self/ns/user", MACHINE_CONTAINER},
        {"ln -sfn .. proc/1/root", MACHINE_CONTAINER},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        make_server();
        sh(cases[i].change);
        cr_expect_eq(machine_kind(root), cases[i].kind, "%s", cases[i].change);
    }
}

Test(disk_watchdog, hardware_comes_first_and_serves_all_disks_until_the_last_is_gone)
{
    sh("dog 0 'Software Watchdog'; dog 1 hpwdt");
    cr_assert_eq(admit(), 0, "%s", message);
    sh("put sys/class/watchdog/watchdog1/state active");
    cr_assert_eq(admit(), 0, "%s", message);
    cr_assert_eq(flags, 0);
    sh("test -L monitor.reset; test -s dev/watchdog1; ! grep -q V dev/watchdog1");
    unmount();
    sh("test ! -s dev/watchdog0; grep -q V dev/watchdog1");
}

static void expect_softdog_instead(const char *why)
{
    cr_assert_eq(admit(), ERROR_NOT_FOUND);
    cr_assert_not_null(strstr(message, why), "%s", message);
    sh("dog 2 'Software Watchdog'");
    cr_assert_eq(admit(), 0, "%s", message);
    cr_assert_eq(flags, DISK_FLAG_SOFTDOG);
    sh("test -s dev/watchdog2; test -L monitor.reset");
}

Test(disk_watchdog, a_device_of_another_program_is_not_touched)
{
    sh("dog 1 hpwdt active");
    expect_softdog_instead("another program");
    sh("test ! -s dev/watchdog1");
}

Test(disk_watchdog, a_device_that_cannot_be_disarmed_is_not_touched)
{
    sh("dog 0 old; rm sys/class/watchdog/watchdog0/nowayout; dog 1 hpwdt inactive 1");
    expect_softdog_instead("nowayout");
    sh("test ! -s dev/watchdog0; test ! -s dev/watchdog1");
}

Test(disk_watchdog, a_slow_device_is_disarmed_again)
{
    hardware_s = TOO_SLOW_S;
    sh("dog 1 hpwdt");
    expect_softdog_instead("needs at least");
    sh("grep -q V dev/watchdog1");
}

Test(disk_watchdog, a_device_that_stops_with_the_monitor_is_disarmed_again)
{
    hardware_options = WDIOF_SETTIMEOUT;
    sh("dog 1 hpwdt");
    expect_softdog_instead("would stop counting");
    sh("grep -q V dev/watchdog1");
}

Test(disk_watchdog, a_container_opens_none_even_for_a_test)
{
    unsigned timeout_s;
    uint32_t lasts_ms;

    sh("dog 1 hpwdt; ln -sf 'pid:[4026532000]' proc/self/ns/pid");
    cr_assert_eq(admit(), ERROR_NOT_SUPPORTED);
    cr_assert_neq(self_fencing_try(&fencing, &timeout_s, &lasts_ms, message, sizeof message), 0);
    sh("test ! -s dev/watchdog1");
}

Test(disk_watchdog, the_setting_none_opens_none)
{
    sh("dog 1 hpwdt");
    fencing.watchdog.how = SELF_FENCE_NONE;
    cr_assert_eq(admit(), ERROR_NOT_SUPPORTED);
    cr_assert_not_null(strstr(message, "self = none"));
    sh("test ! -s dev/watchdog1");
}

Test(disk_watchdog, without_a_disk_auto_behaves_like_none)
{
    sh("dog 1 hpwdt");
    cr_assert_eq(self_fencing_admit(&fencing, 5000, message, sizeof message),
                 ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR);
    self_fencing_update(&fencing, &(struct self_fencing_facts){.overdue = true});
    cr_assert_not(loop_timer_is_pending(&fencing.overdue));
    sh("test ! -s dev/watchdog1");
}

Test(disk_watchdog, ipmi_watchdog_shows_its_flaws_only_as_a_module)
{
    char *device = xasprintf("%s/dev/watchdog", root);
    struct watchdog_list list;

    sh("put dev/watchdog ''; put sys/module/ipmi_watchdog/parameters/nowayout 'N\\n'");
    watchdog_list(root, SELF_FENCE_WATCHDOG, device, false, &list);
    cr_expect_eq(list.count, 1);
    sh("put sys/module/ipmi_watchdog/parameters/nowayout 'Y\\n'");
    watchdog_list(root, SELF_FENCE_WATCHDOG, device, false, &list);
    cr_expect(list.count == 0 && strstr(list.why, "nowayout") != NULL, "%s", list.why);
    free(device);
}

Test(disk_watchdog, a_pass_counts_until_a_failure_or_other_hardware)
{
    sh("dog 1 hpwdt");
    cr_assert_not(watchdog_is_tested(root, root));
    cr_assert(watchdog_record_test(root, root, true) && watchdog_is_tested(root, root));
    sh("dog 2 'Software Watchdog'");
    cr_assert(watchdog_is_tested(root, root));
    sh("dog 1 iTCO_wdt");
    cr_assert_not(watchdog_is_tested(root, root));
    cr_assert(watchdog_record_test(root, root, true) && watchdog_record_test(root, root, false));
    cr_assert_not(watchdog_is_tested(root, root));
}

Test(disk_watchdog, a_machine_may_sleep_until_that_is_masked)
{
    cr_assert_not(machine_may_sleep(root));
    sh("put sys/power/state 'freeze mem'");
    cr_assert(machine_may_sleep(root));
    sh("mkdir -p etc/systemd/system; ln -s /dev/null etc/systemd/system/sleep.target");
    cr_assert_not(machine_may_sleep(root));
}
