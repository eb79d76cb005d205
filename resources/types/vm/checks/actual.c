#include "resources/types/vm/checks/actual.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/driver/standby_question.h"
#include "resources/types/vm/checks/cpu_trial.h"
#include "resources/types/vm/checks/dry_run.h"
#include "resources/types/vm/definition.h"
#include "resources/types/vm/resumption.h"

/* This child of <metadata> lists the features that the guest's CPU has where it runs. */
#define FEATURES "holdfast:cpu-features"

enum { SAVED_XML_BYTES_MAX = 16 << 20 };

static bool is_x86(const struct xml *domain)
{
    const struct xml *type = xml_find(domain, "os/type");

    return xml_is(type, "arch", "x86_64") || xml_is(type, "arch", "i686");
}

/* libvirt's migratable XML has the CPU that was asked for, and not the one that QEMU has made. */
static void replace_cpu(struct xml *domain, const struct xml *cpu)
{
    if (cpu == NULL)
        return;
    xml_remove_all(domain, "cpu");
    xml_copy(domain, cpu);
}

static void add_cpu_features(const struct guest *g, struct xml *domain)
{
    const struct dry_run run = dry_run_guest(g->connection, domain);
    struct cpu_features features;

    if (run.result != DRY_RUN_PASSED || !is_x86(domain) ||
        !cpu_trial_run(g, run.text, false, &features))
        return;
    struct xml *list = xml_add(xml_add(domain, "metadata"), FEATURES);

    xml_set_attribute(list, "xmlns:holdfast", "urn:holdfast:cpu");
    list->text = features.enabled;
}

struct xml *actual_read_running(const struct guest *g)
{
    struct arena *a = &g->driver->call;
    const struct xml *detailed = g->domain != NULL ? definition_read_detailed(g->domain, a) : NULL;
    struct xml *domain = detailed != NULL ? definition_read_live(g->domain, a) : NULL;

    if (domain == NULL)
        return NULL;
    replace_cpu(domain, xml_find(detailed, "cpu"));
    xml_remove_all(domain, "metadata");
    add_cpu_features(g, domain);
    return domain;
}

/* No call of libvirt returns the cookie of a saved state, which has the actual CPU. */
struct save_header {
    char magic[16];
    uint32_t version, data_bytes, was_running, format, cookie_offset, unused[14];
};

static struct xml *read_saved_xml(int fd, struct arena *a)
{
    struct save_header h;

    if (read(fd, &h, sizeof h) != sizeof h || memcmp(h.magic, "LibvirtQemudSave", 16) != 0 ||
        h.data_bytes > SAVED_XML_BYTES_MAX || h.cookie_offset > h.data_bytes)
        return NULL;
    char *data = arena_alloc(a, h.data_bytes + 1);

    data[h.data_bytes] = '\0';
    struct xml *domain =
        read(fd, data, h.data_bytes) == h.data_bytes ? xml_parse(data, a, NULL) : NULL;

    if (domain != NULL && h.cookie_offset != 0)
        replace_cpu(domain, xml_find(xml_parse(data + h.cookie_offset, a, NULL), "cpu"));
    return domain;
}

struct xml *actual_read_saved(struct guest *g)
{
    struct resumption from;

    if (!resumption_read(g, nullptr, &from) || from.files.newest[STATE_SAVED].path == NULL)
        return NULL;
    int fd = open(from.files.newest[STATE_SAVED].path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return NULL;
    struct xml *domain = read_saved_xml(fd, &g->driver->call);

    close(fd);
    return domain;
}

static const char *add_name(const char *list, const char *name, struct arena *a)
{
    return name[0] == '\0' || name_is_in_list(name, list) ? list
                                                          : arena_printf(a, "%s %s", list, name);
}

static bool is_awaited(const struct value *question)
{
    return value_is_true(question, "before_move") ||
           (start_check_is_thorough(question) && !value_is_true(question, "periodic"));
}

const char *actual_find_missing_cpu_features(const struct guest *g, const struct xml *domain,
                                             const char *command)
{
    struct arena *a = domain->arena;
    const struct xml *cpu = xml_find(domain, "cpu");
    /* A named model is the same in each QEMU, even if an older one has no name for a feature. */
    bool follows_host = xml_is(cpu, "mode", "host-passthrough") || xml_is(cpu, "mode", "maximum");
    char *had = arena_strdup(a, xml_text(xml_find(domain, "metadata/" FEATURES)));
    const char *missing = "", *name;
    struct cpu_features here;

    if (!is_x86(domain) || !cpu_trial_run(g, command, is_awaited(g->driver->question), &here))
        return "";
    if (xml_is(cpu, "check", "full"))
        missing = here.unavailable;
    while ((name = strsep(&had, " ")) != NULL)
        if (follows_host ? !name_is_in_list(name, here.enabled)
                         : name_is_in_list(name, here.disabled))
            missing = add_name(missing, name, a);
    for (const struct xml *e = xml_find(cpu, "feature"); e != NULL; e = xml_next(e))
        if (xml_is(e, "policy", "require") && name_is_in_list(xml_get(e, "name"), here.disabled))
            missing = add_name(missing, xml_get(e, "name"), a);
    return missing + strspn(missing, " ");
}
