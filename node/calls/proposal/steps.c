#include "node/calls/proposal/steps.h"

#include <assert.h>
#include <inttypes.h>

#include "base/format/shell_quote.h"

enum { ACCOUNTS_MAX = 10 }; /* Of the users, and of the groups. */

struct writer {
    const struct group_proposal *p;
    struct arena *a;
    struct steps *steps;
    const char *service_word; /* The service's name, quoted for a shell. */
};

static const char *quoted(const struct writer *w, const char *word)
{
    return arena_strdup(w->a, shell_path(word).text);
}

static struct step *add_step(const struct writer *w, const char *phase, enum step_place place,
                             const char *text)
{
    const char *where = place == STEP_HERE        ? w->p->node
                        : place == STEP_ON_OTHERS ? "the other nodes"
                                                  : "every node";

    assert(w->steps->count < STEPS_MAX);
    struct step *step = &w->steps->items[w->steps->count++];

    *step = (struct step){phase, place, arena_printf(w->a, "On %s, %s", where, text), {NULL}, 0};
    return step;
}

/* A step's commands are chained, so that nothing is copied after a failure. */
static void add_command(const struct writer *w, struct step *step, const char *command)
{
    assert(step->command_count < STEP_COMMANDS_MAX);
    if (step->command_count > 0) {
        const char **last = &step->commands[step->command_count - 1];

        *last = arena_printf(w->a, "%s &&", *last);
    }
    step->commands[step->command_count++] = command;
}

#define COMMAND(w, step, ...) add_command(w, step, arena_printf((w)->a, __VA_ARGS__))

/* ------------------------------------------------------------ the other nodes */

static void prepare_container_nodes(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    const char *text = arena_printf(w->a, "start the engine's API, and pull or load the image %s.",
                                    value_text(value_get(p->found, "properties"), "Image"));

    VALUE_EACH (volume, value_get(p->found, "volumes")) {
        const char *source = value_text(volume, "source");

        if (strcmp(proposal_volume_source(p, volume), source) != 0)
            continue;
        if (source[0] == '/')
            text = arena_printf(w->a, "%s Provide %s.", text, source);
        else if (!proposal_has_scratch_volumes(p))
            text =
                arena_printf(w->a, "%s Create the volume %s as `%s volume inspect` shows it on %s.",
                             text, source, p->type, p->node);
    }
    add_step(w, "prepare", STEP_ON_OTHERS, text);
}

static const struct account_kind {
    const char *field, *noun, *id_field, *id_noun, *database;
} account_kinds[] = {{"groups", "group", "gid", "GID", "group"},
                     {"accounts", "user", "uid", "UID", "passwd"}};

/* An account that exists is not changed, since files on that node have its id. A person's account
 * is not created, since it needs a password. */
static void align_account(const struct writer *w, struct step *step,
                          const struct account_kind *kind, const struct value *account)
{
    const char *name = value_text(account, "name");
    uint64_t id = value_number(account, kind->id_field);
    const char *need = arena_printf(w->a, "The %s %s needs the %s %" PRIu64 ".", kind->noun, name,
                                    kind->id_noun, id);

    if (value_text(account, "declaration")[0] != '\0')
        COMMAND(w, step, "systemd-sysusers --inline %s",
                quoted(w, value_text(account, "declaration")));
    COMMAND(w, step, "{ [ \"$(getent %s %s | cut -d: -f3)\" = %" PRIu64 " ] || echo %s; }",
            kind->database, quoted(w, name), id, quoted(w, need));
}

static void align_accounts(const struct writer *w)
{
    struct step *step = nullptr;

    for (size_t i = 0; i < sizeof account_kinds / sizeof account_kinds[0]; i++) {
        const struct value *accounts = value_array_or_empty(w->p->found, account_kinds[i].field);

        if (step == nullptr && accounts->len > 0)
            step = add_step(w, "prepare", STEP_ON_OTHERS,
                            "give the owners of the data the same ids as here, which packages do "
                            "not. These commands create missing system accounts, and name each "
                            "account that you must still create or change.");
        for (uint32_t n = 0; n < accounts->len && n < ACCOUNTS_MAX; n++)
            align_account(w, step, &account_kinds[i], &accounts->items[n]);
    }
}

static const char *list_software(const struct writer *w)
{
    const char *list = "";

    for (const struct service_part *part = w->p->parts; part < w->p->parts + w->p->part_count;
         part++) {
        const char *packages = value_text(part->found, "package");
        const char *item = packages[0] == '\0'
                               ? arena_printf(w->a, "the unit %s, ", part->name)
                               : arena_printf(w->a, "the package%s `%s`, ",
                                              strchr(packages, ' ') ? "s" : "", packages);

        if (!part->is_managed && strstr(list, item) == nullptr)
            list = arena_printf(w->a, "%s%s", list, item);
    }
    return list;
}

static void prepare_other_nodes(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    const char *text = arena_printf(w->a, "install %sand configure the service as on %s.",
                                    list_software(w), p->node);

    if (p->is_container) {
        prepare_container_nodes(w);
        return;
    }
    if (p->is_guest)
        text = "install libvirt and QEMU, and create the guest's networks.";
    if (p->home == DATA_REPLICATED)
        text = arena_printf(w->a, "install %sand set up the replication.", list_software(w));
    if (p->home == DATA_STORAGE || p->home == DATA_SHARED)
        align_accounts(w);
    VALUE_EACH (data, p->data) {
        if (value_is_true(data, "shared"))
            text =
                arena_printf(w->a, "%s Mount the storage of %s.", text, value_text(data, "path"));
        else if (p->home == DATA_EACH)
            text = arena_printf(w->a, "%s Copy %s there if they are to begin with its contents.",
                                text, value_text(data, "path"));
    }
    add_step(w, "prepare", STEP_ON_OTHERS, text);
}

/* ------------------------------------------------------------------- stopping */

static void stop_unit(const struct writer *w)
{
    const char *units_word = "";

    if (w->p->home == DATA_REPLICATED) /* A unit in a set on all nodes may stay enabled. */
        return;
    for (unsigned i = 0; i < w->p->part_count; i++) {
        VALUE_EACH (unit, value_get(w->p->parts[i].found, "starters")) {
            const char *word =
                unit->type == VALUE_STR ? arena_printf(w->a, " %s", quoted(w, unit->str)) : "";

            if (strstr(units_word, word) == nullptr)
                units_word = arena_printf(w->a, "%s%s", units_word, word);
        }
    }
    struct step *step =
        add_step(w, "prepare", STEP_ON_ALL,
                 "stop and disable the service. From now on the cluster decides where it runs.");

    /* `disable --now` succeeds without stopping a service that has only an init script. */
    COMMAND(w, step, "systemctl disable%s", units_word);
    COMMAND(w, step, "systemctl stop%s", units_word);
}

/* Podman cannot change a restart policy before its release 5.1. */
static void stop_container(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    struct step *step =
        add_step(w, "prepare", p->home == DATA_REPLICATED ? STEP_ON_ALL : STEP_HERE,
                 "stop the container. It keeps its files, and the cluster will create a new one.");

    if (value_is_true(p->found, "restarts") && strcmp(p->type, "docker") == 0)
        COMMAND(w, step, "docker update --restart=no %s", w->service_word);
    COMMAND(w, step, "%s stop %s", p->type, w->service_word);
}

static void stop_guest(const struct writer *w)
{
    const struct group_proposal *p = w->p;

    if (value_is_true(p->found, "autostart"))
        COMMAND(w,
                add_step(w, "prepare", STEP_HERE, "keep libvirt from starting the guest at boot."),
                "virsh autostart --disable %s", w->service_word);
    if (p->home == DATA_STORAGE && value_is_true(p->found, "running")) {
        struct step *step = add_step(w, "prepare", STEP_HERE, "shut the guest down.");

        COMMAND(w, step, "virsh shutdown %s", w->service_word);
        COMMAND(w, step, "until LC_ALL=C virsh domstate %s | grep -q 'shut off'; do sleep 1; done",
                w->service_word);
    }
    if (p->home != DATA_STORAGE && proposal_state_path(p) != NULL)
        COMMAND(w,
                add_step(w, "prepare", STEP_HERE, "create the directory for the guest's memory."),
                "mkdir -p %s", quoted(w, proposal_state_path(p)));
}

/* ----------------------------------------------------------------------- data */

static void copy_directory(const struct writer *w, struct step *step, const struct data_move *move,
                           const char *partial)
{
    const char *to = quoted(w, arena_printf(w->a, "%s/%s", partial, move->name));

    if (move->target == NULL) {
        COMMAND(w, step, "cp -aT %s %s", quoted(w, move->from), to);
        return;
    }
    const char *pipeline =
        arena_printf(w->a, "%s export %s | tar -xp --numeric-owner -C %s %s", w->p->type,
                     w->service_word, to, quoted(w, move->target + 1));

    COMMAND(w, step, "mkdir -p %s", to);
    COMMAND(w, step, "bash -o pipefail -c %s", quoted(w, pipeline));
}

/* blkid exits with 2 if it finds no signature. Without a terminal, mkfs.ext4 would not ask. */
static void format_if_empty(const struct writer *w)
{
    const struct value *storage = value_get(w->p->found, "storage");

    if (!value_is_str(value_get(storage, "kind"), "device") ||
        value_text(storage, "filesystem")[0] != '\0')
        return;
    struct step *step = add_step(w, "prepare", STEP_HERE,
                                 "format the disk if it still has no file system. This erases it.");

    COMMAND(w, step, "{ blkid --probe %s; [ $? = 2 ]; }", quoted(w, w->p->storage));
    COMMAND(w, step, "mkfs.ext4 -q %s", quoted(w, w->p->storage));
}

/* Once the service is handed over, any node may have mounted its storage. */
static struct step *add_storage_step(const struct writer *w, const char *text)
{
    const struct group_proposal *p = w->p;
    const char *noun = p->existing != nullptr ? "resource" : "group";
    struct step *step =
        add_step(w, "prepare", STEP_HERE,
                 arena_printf(w->a, "%s Once the %s exists, this step does nothing.", text, noun));

    COMMAND(w, step, "holdfast %s show %s 2>&1 | grep -q %s_NOT_FOUND", noun,
            shell_operand(p->existing != nullptr ? p->parts[0].resource : p->group).text,
            p->existing != nullptr ? "RESOURCE" : "GROUP");
    return step;
}

/* The copies get their final name at once, and only when all are whole. mv refuses to replace a
 * directory that has files, which may be newer. Their parent is private, as that of the originals
 * may have been; the service reaches them through mounts. */
static struct step *copy_data(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    const char *directory = quoted(w, p->directory);
    const char *partial = arena_printf(w->a, "%s.partial", p->copies);
    struct step *step = add_storage_step(
        w, arena_printf(w->a,
                        "copy the data to %s.%s The old files stay on %s, and are no longer used. "
                        "To repeat a failed copy, first remove %s%s.",
                        p->storage, p->mounts_storage ? " No other node may have it mounted." : "",
                        p->node, strrchr(partial, '/') + 1,
                        p->mounts_storage ? ", and unmount the storage" : ""));

    COMMAND(w, step, "%s %s", p->shares_disk ? "mountpoint -q" : "mkdir -p", directory);
    if (p->mounts_storage)
        COMMAND(w, step, "mount %s %s", quoted(w, p->storage), directory);
    COMMAND(w, step, "mkdir -m 700 %s", quoted(w, partial));
    for (unsigned i = 0; i < p->move_count; i++)
        copy_directory(w, step, &p->moves[i], partial);
    COMMAND(w, step, "sync -f %s", directory);
    COMMAND(w, step, "mv -T %s %s", shell_path(partial).text, shell_path(p->copies).text);
    return step;
}

static void move_data(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    struct step *step =
        p->move_count > 0
            ? copy_data(w)
            : add_storage_step(w, "unmount the disk, which has the data already. Also remove it "
                                  "from /etc/fstab on every node.");

    if (p->is_guest)
        COMMAND(w, step, "mkdir -p %s", quoted(w, proposal_state_path(p)));
    COMMAND(w, step, "%s %s", p->mounts_storage ? "umount" : "sync -f", quoted(w, p->directory));
}

static const char *export_directory(const struct writer *w)
{
    return arena_printf(w->a, "%s.exported", w->p->directory);
}

/* The dry run precedes the export of a container's own layer, and so leaves that out. */
static void add_mirror_command(const struct writer *w, struct step *step, bool is_dry_run)
{
    const struct group_proposal *p = w->p;
    const char *copies_word = "";

    for (const struct data_move *m = p->moves; m < p->moves + p->move_count; m++) {
        if (is_dry_run && m->target != nullptr)
            continue;
        const char *from = m->target != nullptr
                               ? arena_printf(w->a, "%s/%s", export_directory(w), m->name)
                               : m->from;

        copies_word = arena_printf(w->a, "%s %s=%s", copies_word, m->name, quoted(w, from));
    }
    COMMAND(w, step, "holdfast mirror create %s%s %s %s --node %s %s%s", shell_path(p->group).text,
            copies_word, shell_path(p->mirror_disks[0]).text, shell_path(p->mirror_disks[1]).text,
            shell_word(p->node).text, proposal_binds_directories(p) ? "" : "--no-bind ",
            is_dry_run ? "--dry-run >/dev/null" : "--yes");
}

static void check_mirror(const struct writer *w)
{
    add_mirror_command(w,
                       add_step(w, "prepare", STEP_HERE,
                                "check both nodes of the mirror. They need the packages "
                                "`drbd-utils` and `wireguard-tools`."),
                       true);
}

/* A mirror copies directories, so the files of a container's own layer are first exported. */
static void create_mirror(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    struct step *step = add_step(
        w, "prepare", STEP_HERE,
        arena_printf(w->a,
                     "create the group with its mirror, and copy the data. The old files stay "
                     "on %s, and are no longer used. Repeat this step if it is interrupted.",
                     p->node));

    for (const struct data_move *m = p->moves; m < p->moves + p->move_count; m++)
        if (m->target != nullptr)
            copy_directory(w, step, m, export_directory(w));
    add_mirror_command(w, step, false);
    if (p->is_guest)
        COMMAND(w, step, "mkdir -p %s", quoted(w, proposal_state_path(p)));
}

/* ------------------------------------------------------------------ the whole */

static void complete_definition(const struct writer *w)
{
    add_step(w, "prepare", STEP_HERE,
             arena_printf(w->a,
                          "edit the lines of %s that begin with " PROPOSAL_INCOMPLETE
                          ", and remove that word. Replace each " DISCOVERY_WITHHELD
                          " by the value that `%s inspect` shows. Move passwords to Secrets "
                          "instead: see docs/how-to/secrets.md.",
                          w->p->file, w->p->type));
}

/* A missing copy would fail an existing group, and so interrupt the services that it has. */
static void apply_definition(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    const char *pipe = "", *file = quoted(w, p->file);

    if (proposal_extends_group(p)) {
        pipe = arena_printf(w->a, "holdfast export %s | cat - %s | ", shell_operand(p->group).text,
                            shell_path(p->file).text);
        file = "-";
    }
    COMMAND(w, add_step(w, "apply", STEP_HERE, "see what the definition would change."),
            "%sholdfast plan %s", pipe, file);
    struct step *step = add_step(w, "apply", STEP_HERE,
                                 proposal_extends_group(p) ? "add the service to the group."
                                                           : "create and start the group.");

    if (p->shares_disk)
        COMMAND(w, step, "test -d %s", quoted(w, p->copies));
    COMMAND(w, step, "%sholdfast apply %s --wait", pipe, file);
}

static void order_existing_parts(const struct writer *w)
{
    struct step *step = nullptr;

    for (const struct service_part *part = w->p->parts; part < w->p->parts + w->p->part_count;
         part++) {
        VALUE_EACH (name, part->is_managed ? value_get(part->found, "needs") : nullptr) {
            const struct service_part *needed = proposal_find_part(w->p, name);

            if (needed == nullptr || needed->is_managed)
                continue;
            if (step == nullptr)
                step = add_step(w, "check", STEP_HERE, "let the service start before its clients.");
            if (step->command_count < STEP_COMMANDS_MAX)
                COMMAND(w, step, "holdfast resource depend %s",
                        shell_operand_with(part->resource, "--on", needed->resource).text);
        }
    }
}

/* A set has no owner that it could leave. */
static void prove_failover(const struct writer *w)
{
    const struct group_proposal *p = w->p;
    struct step *step = add_step(
        w, "check", STEP_HERE,
        p->mounts_storage
            ? "prove the failover. The drill fails if the plan has said that the disk waits for "
              "fencing: follow docs/how-to/fencing.md first."
            : "prove the failover.");

    if (p->home == DATA_REPLICATED)
        COMMAND(w, step, "holdfast cluster drill %s", shell_operand(p->node).text);
    else
        COMMAND(w, step, "holdfast group drill %s", shell_operand(p->group).text);
}

const struct steps *proposal_list_steps(const struct group_proposal *p)
{
    struct writer w = {.p = p, .a = p->a, .steps = arena_alloc(p->a, sizeof *w.steps)};

    w.service_word = quoted(&w, p->service);
    if (p->is_incomplete)
        complete_definition(&w);
    prepare_other_nodes(&w);
    format_if_empty(&w);
    if (p->mirror_disks[0] != nullptr)
        check_mirror(&w);
    if (p->is_guest)
        stop_guest(&w);
    else if (p->is_container)
        stop_container(&w);
    else
        stop_unit(&w);
    if (p->mirror_disks[0] != nullptr)
        create_mirror(&w);
    else if (p->home == DATA_STORAGE)
        move_data(&w);
    apply_definition(&w);
    order_existing_parts(&w);
    if (p->is_guest)
        COMMAND(&w,
                add_step(&w, "check", STEP_HERE,
                         "let the cluster hold the guest's definition, for the other nodes."),
                "holdfast guest adopt %s", shell_operand(p->parts[0].resource).text);
    prove_failover(&w);
    return w.steps;
}
