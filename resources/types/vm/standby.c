/* Checks whether this node could start the guest. Changes nothing, and opens no image: the guest
 * may run elsewhere. The check's input says which XML counts: resources/driver/standby_question.h.
 */
#include <stdio.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/standby_question.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/checks/actual.h"
#include "resources/types/vm/checks/dry_run.h"
#include "resources/types/vm/checks/free_memory.h"
#include "resources/types/vm/checks/prerequisites.h"
#include "resources/types/vm/checks/schema.h"
#include "resources/types/vm/describe.h"
#include "resources/types/vm/launch.h"

enum { CONNECT_MS = 3000 };

enum subject {
    SUBJECT_DEFINITION,
    SUBJECT_SAVED,
    SUBJECT_RUNNING,
};

static const char *input_text(const struct driver *d, const char *key)
{
    return value_text_or(d->question, key, SIZE_MAX, "");
}

static enum driver_outcome report_libvirtd_unreachable(const struct driver *d, const char *error)
{
    /* A start would hang, and keep the group on this node. */
    if (value_is_true(d->question, "before_move") && !driver_provider_may_create(d, NULL))
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_READY, "%s", error);
    if (!start_check_is_thorough(d->question))
        return DRIVER_DONE;
    return driver_fail(ERROR_NOT_READY, "%s%s",
                       driver_provider_may_create(d, NULL) ? STANDBY_UNSURE : STANDBY_UNCHECKED,
                       error);
}

/* Freezing QEMU does not stop a guest's watchdog. All q35 guests get an `itco`; few use it. */
static enum driver_outcome check_watchdogs(const struct driver *d, const struct xml *domain)
{
    for (const struct xml *e = xml_find(domain, "devices/watchdog"); e != NULL; e = xml_next(e))
        if (value_number(d->question, "suspend_ms") != 0 && !xml_is(e, "model", "itco") &&
            !xml_is(e, "action", "none"))
            return driver_fail(
                ERROR_TIMEOUT, STANDBY_CAVEAT
                "the guest's watchdog keeps counting during a suspension, and may fire "
                "when the guest resumes: keep its timeout above twice SuspendTimeout");
    return DRIVER_DONE;
}

/* libvirt refuses a guest whose name or UUID belongs to another of its domains. A held guest may
 * still be defined under its former name, which is the property Domain. */
static bool report_if_identity_taken(const struct guest *g, const struct xml *domain)
{
    const char *name = xml_text(xml_find(domain, "name")),
               *uuid = xml_text(xml_find(domain, "uuid"));
    virDomainPtr same_uuid =
        uuid[0] != '\0' ? virDomainLookupByUUIDString(g->connection, uuid) : NULL;
    virDomainPtr same_name = uuid[0] != '\0' ? virDomainLookupByName(g->connection, name) : NULL;
    const char *other = same_uuid != NULL ? virDomainGetName(same_uuid) : "";
    bool has_uuid = same_uuid != NULL && strcmp(other, name) != 0 &&
                    strcmp(other, driver_text(g->driver, "Domain")) != 0;
    bool has_name = same_name != NULL && strcmp(other, name) != 0;

    if (has_uuid)
        driver_set_answer(DRIVER_NOT_HERE, ERROR_ALREADY_EXISTS,
                          "libvirt's domain %s on this node has the same UUID as the guest", other);
    else if (has_name)
        driver_set_answer(DRIVER_NOT_HERE, ERROR_ALREADY_EXISTS,
                          "libvirt on this node has a domain %s with another UUID", name);
    if (same_uuid != NULL)
        virDomainFree(same_uuid);
    if (same_name != NULL)
        virDomainFree(same_name);
    return has_uuid || has_name;
}

/* libvirt boots a guest without the features that this node lacks, unless its `check` is "full". */
static bool report_if_cpu_unfit(const struct guest *g, const struct xml *domain,
                                enum subject subject, const char *command)
{
    if (subject == SUBJECT_DEFINITION && !(xml_is(xml_find(domain, "cpu"), "check", "full") &&
                                           start_check_is_thorough(g->driver->question)))
        return false;
    const char *missing = actual_find_missing_cpu_features(g, domain, command);

    if (missing[0] != '\0')
        driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_SUPPORTED,
                          "this node's CPU lacks features of the guest's CPU: %s", missing);
    return missing[0] != '\0';
}

/* Free memory depends on what runs here, so the routine check of a saved guest ignores it. */
static bool report_if_memory_short(const struct driver *d, const struct xml *domain,
                                   enum subject subject)
{
    bool counts = subject == SUBJECT_RUNNING ||
                  (subject == SUBJECT_SAVED && (start_check_is_thorough(d->question) ||
                                                value_is_true(d->question, "before_move")));
    const char *shortage = counts ? free_memory_find_shortage(domain) : NULL;

    if (shortage != NULL)
        driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_ENOUGH_MEMORY, "%s", shortage);
    return shortage != NULL;
}

static enum driver_outcome check_xml(const struct guest *g, const struct xml *domain,
                                     enum subject subject)
{
    static const char *const names[] = {[SUBJECT_DEFINITION] = "the guest's definition",
                                        [SUBJECT_SAVED] = "the guest as it was saved",
                                        [SUBJECT_RUNNING] = "the guest as it runs now"};
    const struct driver *d = g->driver;
    const char *emulator = xml_text(xml_find(domain, "devices/emulator"));
    bool runs_here = value_is_true(d->question, "runs_here");

    if (report_if_prerequisite_missing(g, domain))
        return DRIVER_NOT_HERE;
    /* Another resource provides the emulator, and libvirt can judge nothing without it. */
    if (emulator[0] == '/' && access(emulator, F_OK) != 0)
        return DRIVER_DONE;
    const struct dry_run run = dry_run_guest(g->connection, domain);

    if (run.result == DRY_RUN_UNANSWERED)
        return report_libvirtd_unreachable(d, run.text);
    if (run.result == DRY_RUN_LACKS && driver_provider_may_create(d, NULL))
        return DRIVER_DONE;
    if (run.result != DRY_RUN_PASSED)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_INVALID_DATA, "libvirt rejects %s: %s", names[subject],
            run.result == DRY_RUN_REJECTED ? quote_private(run.text, domain->arena) : run.text);
    return report_if_cpu_unfit(g, domain, subject, run.text) ||
                   (!runs_here && (report_if_identity_taken(g, domain) ||
                                   report_if_memory_short(d, domain, subject)))
               ? DRIVER_NOT_HERE
               : DRIVER_DONE;
}

/* A guest starts although its XML violates the schema, so that refuses only a proposed definition.
 */
static enum driver_outcome check_schema(const struct driver *d, const struct xml *definition)
{
    bool is_proposed = value_is_true(d->question, "proposed");
    bool may_warn = start_check_is_thorough(d->question) && !value_is_true(d->question, "probe");
    const struct xml *e = is_proposed || may_warn ? schema_find_violation(definition) : NULL;

    if (e == NULL)
        return DRIVER_DONE;
    return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA,
                             "%s<%s> in line %u of the guest's definition violates libvirt's "
                             "schema; libvirt would ignore what is misspelt or unknown to it",
                             is_proposed ? "" : STANDBY_RISK, e->name, e->line);
}

static enum driver_outcome parse_input_xml(struct driver *d, const char *key, struct xml **ret)
{
    const char *error = "it has no <domain>";

    *ret = xml_parse(input_text(d, key), &d->call, &error);
    return *ret != NULL ? DRIVER_DONE
                        : driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA,
                                            "the guest's XML is malformed: %s", error);
}

/* `written` is the definition as an administrator has written it; NULL if it is libvirt's output.
 */
static enum driver_outcome check_next_start(struct guest *g, const struct xml *next_boot,
                                            const struct xml *written)
{
    struct driver *d = g->driver;
    bool is_proposed = value_is_true(d->question, "proposed");
    struct xml *running;

    if (input_text(d, "running_xml")[0] != '\0')
        return parse_input_xml(d, "running_xml", &running) != DRIVER_DONE
                   ? DRIVER_NOT_HERE
                   : check_xml(g, running, SUBJECT_RUNNING);
    const struct xml *saved =
        is_proposed || value_is_true(d->question, "runs_here") ? NULL : actual_read_saved(g);
    enum driver_outcome outcome = saved != NULL ? check_xml(g, saved, SUBJECT_SAVED) : DRIVER_DONE;

    if (outcome == DRIVER_DONE && next_boot != NULL)
        outcome = check_xml(g, next_boot, SUBJECT_DEFINITION);
    if (outcome == DRIVER_DONE && written != NULL)
        outcome = check_schema(d, written);
    return outcome == DRIVER_DONE ? check_watchdogs(d, next_boot) : outcome;
}

/* An old copy of the XML names the image that a snapshot has since made a backing file. */
static enum driver_outcome check_keeps_overlays(const struct launch *l)
{
    const char *overlay = devices_find_lost_overlay(&l->devices);

    if (overlay == NULL)
        return DRIVER_DONE;
    return driver_fail(ERROR_INVALID_DATA,
                       STANDBY_RISK "the next boot will lack the data in %s, because this version "
                                    "names that overlay's backing file instead",
                       overlay);
}

/* A resource of the group may mount StatePath only before the start. */
static bool report_if_directory_unseen(const struct launch *l, const struct resumption *from)
{
    if (!launch_lacks_directory(l, from) ||
        (l->kept.stray == nullptr && driver_provider_may_create(l->guest->driver, from->unseen)))
        return false;
    launch_refuse_unseen_directory(l, from);
    return true;
}

/* This node's libvirt need not know the guest. */
static enum driver_outcome check_given_definition(struct guest *g)
{
    struct resumption from;
    struct xml *definition;

    if (parse_input_xml(g->driver, "definition", &definition) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    g->name = arena_strdup(&g->driver->arena, xml_text(xml_find(definition, "name")));
    guest_set_held(g, UINT64_MAX, input_text(g->driver, "definition"));
    resumption_read(g, nullptr, &from);
    const struct launch l = launch_read_definition(&from);
    bool is_proposed = value_is_true(g->driver->question, "proposed");

    if (!is_proposed && report_if_directory_unseen(&l, &from))
        return DRIVER_NOT_HERE;
    enum driver_outcome outcome = check_next_start(g, definition, definition);

    return outcome == DRIVER_DONE && is_proposed ? check_keeps_overlays(&l) : outcome;
}

static enum driver_outcome check_own_definition(struct guest *g)
{
    struct resumption from;
    const char *given = driver_text(g->driver, "Domain");
    char error[CONNECTION_ERROR_BYTES];

    if (g->is_from_file && access(given, F_OK) != 0 && driver_provider_may_create(g->driver, given))
        return input_text(g->driver, "running_xml")[0] != '\0' ? check_next_start(g, NULL, NULL)
                                                               : DRIVER_DONE;
    if (guest_resolve_name(g) != DRIVER_DONE)
        return DRIVER_NOT_HERE;
    if (!guest_look_up(g, error))
        return report_libvirtd_unreachable(g->driver, error);
    if (g->domain == NULL && !g->is_from_file)
        return driver_provider_may_create(g->driver, NULL) ? DRIVER_DONE : guest_fail_undefined(g);
    resumption_read(g, nullptr, &from);
    const struct launch l = launch_read_definition(&from);

    if (report_if_directory_unseen(&l, &from))
        return DRIVER_NOT_HERE;
    return check_next_start(g, launch_compose_definition(&l, NULL),
                            g->is_from_file ? l.devices.definition : NULL);
}

static void print_running_xml(struct guest *g)
{
    char error[CONNECTION_ERROR_BYTES];

    g->connection = connection_get(CONNECT_MS);
    if (g->connection != NULL && guest_resolve_name(g) == DRIVER_DONE && guest_look_up(g, error))
        fputs(xml_print(actual_read_running(g)), stdout);
}

enum driver_outcome guest_could_start(struct guest *g)
{
    struct driver *d = g->driver;
    char error[CONNECTION_ERROR_BYTES];

    if (g->uri == NULL)
        return DRIVER_DONE;
    if (strcmp(input_text(d, "task"), "running-xml") == 0) {
        print_running_xml(g);
        return DRIVER_DONE;
    }
    if (strcmp(input_text(d, "task"), STANDBY_TASK_DESCRIBE) == 0) {
        describe_foreign_guest(g);
        return DRIVER_DONE;
    }
    if (report_if_file_missing(d, "StatePath", driver_text(d, "StatePath"), W_OK))
        return DRIVER_NOT_HERE;
    g->connection = connection_get(CONNECT_MS);
    if (g->connection == NULL && connection_get_error(error) &&
        !driver_provider_may_create(d, NULL))
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_SERVICE_NOT_ACTIVE, "%s; start libvirtd",
                                 error);
    if (g->connection == NULL)
        return report_libvirtd_unreachable(d, error);
    return input_text(d, "definition")[0] != '\0' ? check_given_definition(g)
                                                  : check_own_definition(g);
}

enum driver_outcome guest_probe(struct guest *g, enum presence *ret)
{
    char error[CONNECTION_ERROR_BYTES];

    if (g->uri == NULL)
        return driver_fail(ERROR_INVALID_PARAMETER, "Uri is not the node's own libvirt");
    if (guest_resolve_name(g) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (!guest_look_up(g, error))
        return driver_fail(ERROR_NOT_READY, "%s", error);
    int state = guest_state(g, NULL);
    if (state == VIR_DOMAIN_NOSTATE)
        return driver_fail(ERROR_NOT_READY, "libvirt does not report the state of %s", g->name);
    *ret = state == VIR_DOMAIN_SHUTOFF ? PRESENCE_STOPPED : PRESENCE_RUNNING;
    if (state == VIR_DOMAIN_PAUSED || state == VIR_DOMAIN_CRASHED)
        return driver_fail(ERROR_INVALID_STATE,
                           "the guest is paused or has crashed, and would be destroyed: resume it");
    return guest_could_start(g);
}
