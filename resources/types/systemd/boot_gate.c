#include "resources/types/systemd/boot_gate.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/os/process.h"
#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/types/systemd/gate.h"
#include "resources/types/systemd/refusal.h"
#include "resources/types/systemd/runtime_file.h"
#include "resources/types/systemd/steps/step_gate.h"

#define FIRST_LINE "# The Holdfast node in %s manages "

constexpr uint32_t RELOAD_MS = 15000;

void boot_gate_write(struct driver *d, const char *unit)
{
    struct arena *a = &d->call;
    const char *dir = arena_printf(a, "/etc/systemd/system/%s.d", unit);
    char drivers[PATH_MAX]; /* Not from argv[0]: systemd ignores a path that has "..". */

    if (!process_get_exe_directory(drivers))
        return;
    const char *text = arena_printf(
        a, FIRST_LINE "%s\n# It removes this file when the resource is deleted.\n%s", d->dir,
        driver_text(d, "ServiceName"),
        unit_may_start_at_boot(d) ? ""
                                  : arena_printf(a,
                                                 "[Unit]\nAssertPathExists=|" PERMITS "/%%n.start\n"
                                                 "AssertPathExists=|!%s/systemd\n",
                                                 drivers));

    if ((mkdir(dir, 0755) != 0 && errno != EEXIST) ||
        !runtime_file_write(arena_printf(a, "%s/" BOOT_GATE_FILE, dir), text, a))
        driver_log("cannot keep %s from starting at boot: %s: %s", unit, dir, strerror(errno));
}

/* Remove the drop-ins in /run that `pattern` matches, and that contain `text`. */
static void remove_drop_ins(const char *pattern, const char *text, struct arena *a)
{
    char content[2048];
    glob_t found;

    if (glob(arena_printf(a, RUNTIME_UNITS "/%s", pattern), GLOB_NOESCAPE, nullptr, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (file_read_prefix(found.gl_pathv[i], content, sizeof content) > 0 &&
            strstr(content, text) != nullptr)
            unlink(found.gl_pathv[i]);
    globfree(&found);
}

/* Remove the gates of the unit whose drop-in in /etc is `path`, with those of its timer and steps.
 * Returns false if a driver has the unit, as for a new resource. */
static bool remove_gates(char *path, const char *service_name, struct arena *a)
{
    const char *dir = dirname(arena_strdup(a, path)), *name = strrchr(dir, '/') + 1;
    const char *unit = arena_strndup(a, name, strlen(name) - strlen(".d"));
    int lock = open(arena_printf(a, PERMITS "/%s.lock", unit), O_RDONLY | O_CLOEXEC);
    bool is_free = lock < 0 || flock(lock, LOCK_SH | LOCK_NB) == 0;

    if (is_free) {
        remove_drop_ins(arena_printf(a, "%s.d/zz-holdfast*.conf", unit), "", a);
        remove_drop_ins(arena_printf(a, "%s.d/zz-holdfast-timer.conf", service_name), "", a);
        remove_drop_ins("*.d/" STEP_DROP_IN, arena_printf(a, ADMIT "%s\n", unit), a);
        unlink(unit_pam_path(unit, a));
        unlink(path);
        rmdir(dir);
    }
    if (lock >= 0)
        close(lock);
    return is_free;
}

int boot_gates_remove_main(void)
{
    static struct manager manager;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *input = standby_read_check_input(&a);
    const char *own = arena_printf(&a, FIRST_LINE, value_text(input, "dir"));
    bool has_removed = false, is_done = true;
    char line[2 * HOLD_PATH_BYTES];
    glob_t found;

    if (input == nullptr || glob(BOOT_GATE_FILES, 0, nullptr, &found) != 0)
        return input == nullptr;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        bool stays =
            !file_read_line(found.gl_pathv[i], line, sizeof line) || !text_starts_with(line, own);

        VALUE_EACH (unit, value_get(input, "units"))
            stays = stays || value_is_str(unit, line + strlen(own));
        if (!stays && remove_gates(found.gl_pathv[i], line + strlen(own), &a))
            has_removed = true;
        else
            is_done &= stays;
    }
    globfree(&found);
    manager_set_timeout(&manager, RELOAD_MS);
    return (has_removed && manager_invoke(&manager, "Reload", "") < 0) || !is_done;
}
