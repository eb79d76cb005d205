#include "resources/os/watchdog_list.h"

#include <errno.h>
#include <limits.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "resources/os/machine_kind.h"

enum { WATCHDOG_NUMBERS = 32 }; /* The kernel's limit of watchdogs. */
enum { IDENTITIES_BYTES = 512 };

#define TEST_FILE "%s/watchdog-tested"

/* One watchdog in /sys/class/watchdog. */
struct sysfs {
    const char *root;
    unsigned number; /* The N of watchdogN; WATCHDOG_NUMBERS if it is not in sysfs. */
    char value[64];
};

bool self_fence_parse(const char *name, enum self_fence *ret)
{
    static const char *const names[] = {"none", "watchdog", "reboot", "auto"};

    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(names[i], name) == 0) {
            *ret = (enum self_fence)i;
            return true;
        }
    return false;
}

const char *why_watchdog_options_unfit(unsigned long options)
{
    if ((options & WDIOF_ALARMONLY) != 0)
        return "only raises an alarm";
    if (options != 0 && (options & WDIOF_MAGICCLOSE) == 0)
        return "would stop counting if the monitor were killed";
    return NULL;
}

/* Read an attribute; "" if there is none. Valid until the next call. */
static const char *read_attribute(struct sysfs *s, const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/sys/class/watchdog/watchdog%u/%s", s->root, s->number, name);
    (void)file_read_line(path, s->value, sizeof s->value);
    return s->value;
}

static bool is_softdog(struct sysfs *s)
{
    return strcmp(read_attribute(s, "identity"), "Software Watchdog") == 0;
}

static const char *why_watchdog_is_unusable(struct sysfs *s, const char *path, bool is_held)
{
    if (access(path, W_OK) != 0)
        return "is missing or not writable";
    if (!is_held && strcmp(read_attribute(s, "state"), "active") == 0)
        return "is used by another program, such as systemd or sbd";
    if (strcmp(read_attribute(s, "nowayout"), "1") == 0)
        return "cannot be disarmed (nowayout)";
    return why_watchdog_options_unfit(strtoul(read_attribute(s, "options"), NULL, 0));
}

static void add_watchdog_if_usable(struct watchdog_list *l, struct sysfs *s, const char *path,
                                   const char *flaw)
{
    if (flaw != NULL) {
        snprintf(l->why, sizeof l->why, "the watchdog %s %s", path, flaw);
    } else if (l->count < WATCHDOGS_MAX) {
        snprintf(l->entries[l->count].path, WATCHDOG_PATH_BYTES, "%s", path);
        l->entries[l->count++].is_softdog = is_softdog(s);
    }
}

static bool first_line_equals(const char *root, const char *name, const char *line)
{
    char path[PATH_MAX], found[64];

    snprintf(path, sizeof path, "%s%s", root, name);
    return file_read_line(path, found, sizeof found) && strcmp(found, line) == 0;
}

/* ipmi_watchdog is /dev/watchdog without an entry in /sys/class/watchdog. */
static const char *why_ipmi_watchdog_is_unusable(const char *root)
{
    if (first_line_equals(root, "/sys/module/ipmi_watchdog/parameters/nowayout", "Y"))
        return "cannot be disarmed (ipmi_watchdog has nowayout)";
    if (first_line_equals(root, "/sys/module/ipmi_watchdog/parameters/action", "none"))
        return "resets nothing (ipmi_watchdog has action=none)";
    return NULL;
}

/* /dev/watchdog is another name of watchdog0. */
static void list_configured_device(struct watchdog_list *l, const char *root, const char *path,
                                   bool is_held)
{
    static const char stem[] = "/dev/watchdog";
    char real[PATH_MAX];
    const char *name = realpath(path, real) != NULL ? strstr(real, stem) : NULL;
    struct sysfs s = {.root = root, .number = WATCHDOG_NUMBERS};

    if (name != NULL)
        s.number = (unsigned)strtoul(name + strlen(stem), NULL, 10);
    const char *flaw = why_watchdog_is_unusable(&s, path, is_held);
    if (flaw == NULL && name != NULL && read_attribute(&s, "dev")[0] == '\0')
        flaw = why_ipmi_watchdog_is_unusable(root);
    add_watchdog_if_usable(l, &s, path, flaw);
}

/* List the hardware watchdogs, or softdog if `soft`. Returns whether the machine has any such. */
static bool list_hardware_or_softdog(struct watchdog_list *l, const char *root, bool soft,
                                     bool is_held)
{
    char path[WATCHDOG_PATH_BYTES];
    bool any = false;

    for (struct sysfs s = {.root = root}; s.number < WATCHDOG_NUMBERS; s.number++) {
        if (read_attribute(&s, "dev")[0] == '\0' || is_softdog(&s) != soft)
            continue;
        any = true;
        snprintf(path, sizeof path, "%s/dev/watchdog%u", root, s.number);
        /* Without CONFIG_WATCHDOG_SYSFS, `nowayout` is unknown. A watchdog that cannot be disarmed
         * would reset the machine after the protected disk is unmounted. */
        add_watchdog_if_usable(
            l, &s, path,
            read_attribute(&s, "nowayout")[0] == '\0'
                ? "does not show whether it can be disarmed; if it can, name it as "
                  "[fencing] watchdog"
                : why_watchdog_is_unusable(&s, path, is_held));
    }
    return any;
}

void watchdog_list(const char *root, enum self_fence how, const char *device, bool is_held,
                   struct watchdog_list *ret)
{
    *ret = (struct watchdog_list){.why = "the node has no watchdog"};
    if (how == SELF_FENCE_NONE || how == SELF_FENCE_REBOOT) {
        snprintf(ret->why, sizeof ret->why,
                 "the node uses no watchdog, since its monitor has [fencing] self = %s",
                 how == SELF_FENCE_NONE ? "none" : "reboot");
    } else if (how == SELF_FENCE_AUTO && machine_is_container(root)) {
        snprintf(ret->why, sizeof ret->why,
                 "the node uses no watchdog, since it runs in a container or without root");
    } else if (how == SELF_FENCE_WATCHDOG || device != NULL) {
        list_configured_device(ret, root, device != NULL ? device : "/dev/watchdog", is_held);
    } else {
        ret->has_hardware = list_hardware_or_softdog(ret, root, false, is_held);
        ret->softdog_helps = !list_hardware_or_softdog(ret, root, true, is_held);
    }
}

/* Describe the hardware watchdogs. softdog is left out, as it is loaded only on demand. */
static void identify_hardware_watchdogs(const char *root, char ret[IDENTITIES_BYTES])
{
    snprintf(ret, IDENTITIES_BYTES, "hardware:");
    for (struct sysfs s = {.root = root}; s.number < WATCHDOG_NUMBERS; s.number++)
        if (read_attribute(&s, "dev")[0] != '\0' && !is_softdog(&s))
            snprintf(ret + strlen(ret), IDENTITIES_BYTES - strlen(ret), " %s",
                     read_attribute(&s, "identity"));
}

bool watchdog_record_test(const char *root, const char *dir, bool passed)
{
    char path[PATH_MAX], identities[IDENTITIES_BYTES];

    snprintf(path, sizeof path, TEST_FILE, dir);
    identify_hardware_watchdogs(root, identities);
    if (!passed)
        return unlink(path) == 0 || errno == ENOENT;
    return file_replace(path, identities, strlen(identities), (struct file_options){0});
}

bool watchdog_is_tested(const char *root, const char *dir)
{
    char path[PATH_MAX], identities[IDENTITIES_BYTES], tested[IDENTITIES_BYTES + 1];

    snprintf(path, sizeof path, TEST_FILE, dir);
    identify_hardware_watchdogs(root, identities);
    return file_read_line(path, tested, sizeof tested) && strcmp(tested, identities) == 0;
}

/* systemd needs sleep.target for every kind of sleep, so masking it prevents them all. */
bool machine_may_sleep(const char *root)
{
    char path[PATH_MAX], text[PATH_MAX] = "";

    snprintf(path, sizeof path, "%s/etc/systemd/system/sleep.target", root);
    if (readlink(path, text, sizeof text - 1) > 0 && strcmp(text, "/dev/null") == 0)
        return false;
    snprintf(path, sizeof path, "%s/sys/power/state", root);
    return file_read_line(path, text, sizeof text) && text[0] != '\0' &&
           machine_kind(root) == MACHINE_PHYSICAL;
}
