#include "resources/inspect/verdicts.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/array.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/places.h"

enum { NAMED_FILES_MAX = 3 };

/* One path on both nodes. */
struct pair {
    const struct described_path *subject;
    const struct path_facts *there, *here;
    bool is_settled; /* A finding has explained it, or it is not to be reported. */
};

struct comparison {
    const struct description *owners, *own;
    const char *owner;
    const struct acceptance *accepted;
    struct findings *out;
    struct pair *pairs, *end;
    bool has_other_software; /* A link leads to another version of a packaged program. */
};

static bool has_use(const struct pair *p, uint32_t use)
{
    return (p->subject->use & use) != 0;
}

static bool is_present(const struct path_facts *f)
{
    return f->kind == PATH_FILE || f->kind == PATH_DIRECTORY || f->kind == PATH_SPECIAL;
}

static bool is_accepted(const struct comparison *c, enum finding_kind kind, const char *path)
{
    return path_is_within_any(path, c->accepted->may_be_missing) ||
           (kind == FINDING_DIFFERS && path_is_within_any(path, c->accepted->may_differ));
}

#define NOTE(c, kind, path, cure, ...) \
    (void)(findings_note((c)->out, kind, path, __VA_ARGS__)->remedy = (cure))
#define REPORT(c, kind, path, ...) \
    (is_accepted(c, kind, path) ? (void)0 : NOTE(c, kind, path, __VA_ARGS__))
/* The remedy that is a command. Its words must be quoted for a shell. */
#define RUN(c, format, ...) \
    arena_printf((c)->out->a, "on the standby, run `" format "`" __VA_OPT__(, ) __VA_ARGS__)

/* tar keeps links, modes and the names of owners. The path passes through two shells. */
const char *verdicts_format_copying(const char *owner, const char *path, struct arena *a)
{
    return arena_printf(a, "on the standby, run `ssh %s tar cP %s | tar xP`",
                        shell_word(owner).text, shell_path(shell_path(path).text).text);
}

static const char *copy_from_owner(const struct comparison *c, const char *path)
{
    if (strcmp(path, "/etc/ssl/certs/ca-certificates.crt") == 0) /* An upgrade would undo a copy. */
        return "install the owner's certificate authorities, and run `update-ca-certificates`";
    return place_is_packaged(path)
               ? arena_printf(c->out->a, "install the same packages as on %s", c->owner)
               : verdicts_format_copying(c->owner, path, c->out->a);
}

static const char *copy_permissions(const struct comparison *c, const struct pair *p)
{
    const char *path = p->here->real;

    return RUN(c, "chown %s:%s %s && chmod %o %s", shell_word(p->there->user).text,
               shell_word(p->there->group).text, shell_path(path).text, p->there->mode,
               shell_path(path).text);
}

static enum finding_kind severity(const struct pair *p)
{
    return has_use(p, USE_UNSURE) ? FINDING_DIFFERS : FINDING_UNFIT;
}

static const char *noun(const struct pair *p)
{
    if (p->subject->role == ROLE_LINK)
        return "symbolic link";
    if (p->there->kind == PATH_SPECIAL)
        return "socket";
    return p->there->kind == PATH_DIRECTORY ? "directory" : "file";
}

static void settle_below(struct comparison *c, const char *directory)
{
    for (struct pair *p = c->pairs; p < c->end; p++)
        p->is_settled |=
            path_is_within(p->subject->path, directory) ||
            (p->subject->role == ROLE_LINK && path_is_within(p->there->real, directory));
}

/* ------------------------------------------------------------------ accounts */

/* Get the position of the user or group `name` among the owners of files, if this node has another
 * number for it; otherwise -1. */
static int find_misnumbered(const struct comparison *c, bool is_group, const char *name)
{
    for (uint32_t i = 0; i < c->owners->file_owner_count; i++) {
        const struct described_owner *there = &c->owners->file_owners[i];

        if (there->is_group == is_group && there->id != c->own->file_owners[i].id &&
            strcmp(there->name, name) == 0 &&
            !is_accepted(c, there->is_needed ? FINDING_UNFIT : FINDING_DIFFERS, there->storage))
            return (int)i;
    }
    return -1;
}

static bool has_warning_as_owner(const struct comparison *c, bool is_group, const char *name)
{
    int position = find_misnumbered(c, is_group, name);

    return position >= 0 && c->owners->file_owners[position].is_needed;
}

/* The files that an account owns on the node's own disks must follow it to its new number. */
static const char *format_renumbering(const struct comparison *c, int position, bool has_group)
{
    const struct described_owner *there = &c->owners->file_owners[position];
    const struct shell_words name = shell_operand(there->name);
    const char *colon_word = there->is_group ? ":" : "";
    uint32_t id = c->own->file_owners[position].id;

    if (id != 0)
        return arena_printf(c->out->a, "%s %u %s && chown -hR --from=%s%u %s%u /etc /run /var",
                            there->is_group ? "groupmod -g" : "usermod -u", there->id, name.text,
                            colon_word, id, colon_word, there->id);
    return arena_printf(c->out->a, "%s %u%s%s %s", there->is_group ? "groupadd -g" : "useradd -u",
                        there->id, has_group ? " -g " : "",
                        has_group ? shell_word(there->name).text : "", name.text);
}

/* A user and the group of the same name make one finding. */
static void compare_file_owner(struct comparison *c, const char *name)
{
    int user = find_misnumbered(c, false, name), group = find_misnumbered(c, true, name);
    int first = user >= 0 ? user : group;

    if (first < 0)
        return;
    const struct described_owner *there = &c->owners->file_owners[first],
                                 *here = &c->own->file_owners[first];
    bool is_both = user >= 0 && group >= 0;
    const char *cure = RUN(c, "%s%s%s", is_both ? format_renumbering(c, group, false) : "",
                           is_both ? " && " : "", format_renumbering(c, first, is_both));
    const char *rival =
        here->rival == nullptr && is_both ? c->own->file_owners[group].rival : here->rival;

    if (rival != nullptr)
        cure = arena_printf(c->out->a, "give %s another number; then, %s", rival, cure);
    NOTE(c,
         has_warning_as_owner(c, false, name) || has_warning_as_owner(c, true, name)
             ? FINDING_UNFIT
             : FINDING_DIFFERS,
         "", cure, "the %s %s %s, but its files in %s have the %s %u",
         user >= 0 ? "user" : "user group", name,
         here->id == 0 ? "does not exist" : arena_printf(c->out->a, "has the number %u", here->id),
         there->storage, user >= 0 ? "UID" : "GID", there->id);
}

static void compare_groups(struct comparison *c, const struct described_account *there,
                           const struct described_account *here)
{
    for (const char *list = there->given_groups, *name; slash_list_next(&list, c->out->a, &name);)
        if (!slash_list_has(here->given_groups, name) && !has_warning_as_owner(c, true, name))
            NOTE(c, FINDING_UNFIT, "", RUN(c, "groupadd -r %s", shell_operand(name).text),
                 "the user group %s does not exist", name);
    for (const char *list = there->member_of, *name; slash_list_next(&list, c->out->a, &name);)
        if (!slash_list_has(here->member_of, name))
            REPORT(
                c, FINDING_DIFFERS, "/etc/group",
                RUN(c, "usermod -aG %s %s", shell_word(name).text, shell_operand(there->user).text),
                "the user %s is not in the group %s of /etc/group, unlike on %s", there->user, name,
                c->owner);
}

static void compare_accounts(struct comparison *c)
{
    for (uint32_t i = 0; i < c->owners->file_owner_count; i++)
        compare_file_owner(c, c->owners->file_owners[i].name);
    for (uint32_t i = 0; i < c->owners->account_count; i++) {
        const struct described_account *there = &c->owners->accounts[i],
                                       *here = &c->own->accounts[i];

        if (there->exists && !here->exists) {
            if (!has_warning_as_owner(c, false, there->user))
                NOTE(c, FINDING_UNFIT, "", RUN(c, "useradd -r %s", shell_operand(there->user).text),
                     "the user %s does not exist", there->user);
            continue;
        }
        if (there->login != here->login)
            REPORT(c, FINDING_DIFFERS, "/etc/passwd", "correct that with `usermod`",
                   "/etc/passwd has another home directory or shell for the user %s than on %s",
                   there->user, c->owner);
        compare_groups(c, there, here);
    }
}

/* ------------------------------------------------------------------ mounts */

static void judge_broken_mount(struct comparison *c, struct pair *p)
{
    if (p->here->kind != PATH_BROKEN)
        return;
    c->out->topic = "mounts";
    REPORT(c, FINDING_UNFIT, p->here->mount_point, "restore its server, or mount it again",
           "the file system at %s does not respond, or has an error", p->here->mount_point);
    p->is_settled = true;
}

static bool lacks_mount(const struct pair *p)
{
    return strcmp(p->there->mount_point, p->here->mount_point) != 0 &&
           path_is_within(p->there->mount_point, p->here->mount_point);
}

/* Nodes may be partitioned differently. That is harmless while the files are there. */
static void judge_missing_mount(struct comparison *c, struct pair *p)
{
    const char *point = p->there->mount_point;
    uint32_t lost = p->there->traits & ~p->here->traits,
             gained = p->here->traits & ~p->there->traits;
    bool is_written = p->subject->role == ROLE_OUTPUT_DIRECTORY;

    if (p->subject->role == ROLE_ABSENT || p->subject->role == ROLE_OUTPUT_FILE)
        return;
    c->out->topic = "mounts";
    if (!lacks_mount(p)) {
        if ((lost & TRAIT_SHARED) == 0 || strcmp(point, p->here->mount_point) != 0)
            return;
        REPORT(c, FINDING_UNFIT, point, "mount the shared one",
               "%s is a local file system, but a shared one on %s", point, c->owner);
    } else if ((gained & TRAIT_UNMOUNTED) != 0 || (lost & TRAIT_SHARED) != 0 ||
               (!place_is_standard_directory(point) &&
                (is_written ? strcmp(p->there->real, point) == 0 || p->here->kind == PATH_MISSING
                            : (gained & TRAIT_EMPTY) != 0))) {
        REPORT(c, FINDING_UNFIT, point, "mount it, or make it a `filesystem` resource of the group",
               "no file system is mounted at %s, unlike on %s", point, c->owner);
    } else {
        return;
    }
    settle_below(c, point);
}

static void judge_other_mount(struct comparison *c, struct pair *p)
{
    const char *point = p->there->mount_point, *there = strchr(p->there->export, '/'),
               *here = strchr(p->here->export, '/');

    if (p->subject->role == ROLE_OUTPUT_DIRECTORY && lacks_mount(p) &&
        !place_is_standard_directory(point))
        REPORT(c, FINDING_DIFFERS, p->subject->path, "mount the same file system",
               "the directory %s is on the file system at %s, but on %s on that at %s",
               p->subject->path, p->here->mount_point, c->owner, point);
    /* Nodes may know one server by different names, and one disk as different devices. */
    if (there != NULL && here != NULL && !text_starts_with(p->there->export, "/dev/") &&
        strcmp(point, p->here->mount_point) == 0 && strcmp(there, here) != 0)
        REPORT(c, FINDING_DIFFERS, point, "mount the same directory",
               "another directory of a server is mounted at %s than on %s", point, c->owner);
}

/* ------------------------------------------------------------------ presence */

/* FINDING_KIND_COUNT: the path is not missing, or need not exist. */
static enum finding_kind weigh_absence(const struct comparison *c, const struct pair *p)
{
    enum finding_kind kind = severity(p);

    if (p->is_settled || p->here->kind != PATH_MISSING || !is_present(p->there) ||
        p->subject->role == ROLE_OUTPUT_FILE)
        return FINDING_KIND_COUNT;
    if (has_use(p, USE_CREATED) && has_use(p, USE_UNSURE))
        return FINDING_KIND_COUNT;
    if (p->subject->role == ROLE_OUTPUT_DIRECTORY) {
        bool may_create = (p->here->allowed & W_OK) != 0;

        if (has_use(p, USE_PREPARED) || (has_use(p, USE_CREATED) && may_create))
            return FINDING_KIND_COUNT;
        kind = may_create && !has_use(p, USE_NAMED) ? FINDING_DIFFERS : kind;
    }
    if (c->has_other_software && place_is_packaged(p->subject->path))
        kind = FINDING_DIFFERS;
    return is_accepted(c, kind, p->subject->path) ? FINDING_KIND_COUNT : kind;
}

static const char *cure_absence(const struct comparison *c, const struct pair *p, const char *path)
{
    if (p->there->kind == PATH_SPECIAL)
        return "add the server of that socket to the group, or run it on every node";
    if (path_is_within(path, "/run"))
        return "let the start or tmpfiles.d create it";
    if (p->subject->role == ROLE_OUTPUT_DIRECTORY)
        return RUN(c, "install -d -o %s -g %s -m %o %s", shell_word(p->there->user).text,
                   shell_word(p->there->group).text, p->there->mode, shell_path(path).text);
    return copy_from_owner(c, path);
}

/* If the absence of `p` has the kind `wanted`, report it with all that is missing for the same
 * reason. */
static void report_absence(struct comparison *c, struct pair *p, enum finding_kind wanted)
{
    const char *top = p->here->real;
    const struct pair *example = p;
    unsigned files = 0;

    if (weigh_absence(c, p) != wanted)
        return;
    for (struct pair *q = c->pairs; q < c->end; q++) {
        bool is_link_to_it = q->subject->role == ROLE_LINK && q->here->kind == PATH_MISSING &&
                             strcmp(q->there->real, p->subject->path) == 0;
        enum finding_kind kind = weigh_absence(c, q);

        if (kind == FINDING_KIND_COUNT || (strcmp(q->here->real, top) != 0 && !is_link_to_it))
            continue;
        q->is_settled = true;
        if (kind == wanted && q->subject->role == ROLE_INPUT && q->there->kind == PATH_FILE &&
            files++ == 0)
            example = q;
    }
    const char *path = example->subject->path;
    const char *cure = cure_absence(c, example, files > 1 ? top : path);

    if (files > 1 && strcmp(top, path) != 0)
        NOTE(c, wanted, top, cure, "the directory %s is missing, with %s and %u other file%s", top,
             path, files - 1, plural_s(files - 1));
    else if ((example->here->traits & TRAIT_DANGLING) != 0)
        NOTE(c, wanted, path, cure_absence(c, example, example->there->real),
             "the symbolic link %s leads to %s, which is missing", path, top);
    else if (!path_is_within(path, top))
        NOTE(c, wanted, path, cure, "%s is missing, which would stand for the %s %s of %s", top,
             noun(example), path, c->owner);
    else
        NOTE(c, wanted, path, cure, "the %s %s is missing", noun(example), path);
}

static void judge_needed_absence(struct comparison *c, struct pair *p)
{
    if (p->subject->role != ROLE_LINK)
        report_absence(c, p, FINDING_UNFIT);
}

static void judge_needed_link(struct comparison *c, struct pair *p)
{
    report_absence(c, p, FINDING_UNFIT);
}

static void judge_doubtful_absence(struct comparison *c, struct pair *p)
{
    report_absence(c, p, FINDING_DIFFERS);
}

static void judge_kind(struct comparison *c, struct pair *p)
{
    if (p->here->kind == PATH_UNREACHABLE && is_present(p->there))
        REPORT(c, severity(p), p->subject->path, "let Holdfast's user enter it",
               "the directory %s may not be entered", path_parent(p->here->real, c->out->a));
    else if (is_present(p->there) && is_present(p->here) && p->there->kind != p->here->kind &&
             p->subject->role != ROLE_LINK &&
             (p->subject->role != ROLE_OUTPUT_FILE || p->here->kind == PATH_DIRECTORY))
        REPORT(c, severity(p), p->subject->path,
               arena_printf(c->out->a, "remove it; then %s", cure_absence(c, p, p->subject->path)),
               "%s is not a %s, unlike on %s", p->subject->path, noun(p), c->owner);
    else
        return;
    settle_below(c, p->subject->path);
}

static bool has_finding_within(const struct comparison *c, const char *directory)
{
    for (const struct finding *f = c->out->first; f != NULL; f = f->next)
        if (f->path[0] != '\0' && path_is_within(f->path, directory))
            return true;
    return false;
}

static void judge_empty_directory(struct comparison *c, struct pair *p)
{
    if (p->here->kind != PATH_DIRECTORY || (p->here->traits & ~p->there->traits & TRAIT_EMPTY) == 0)
        return;
    if (!has_finding_within(c, p->subject->path))
        REPORT(
            c, FINDING_DIFFERS, p->subject->path,
            arena_printf(c->out->a,
                         "if clients change it, keep it on a file system of the group; if not, %s",
                         copy_from_owner(c, p->subject->path)),
            "the directory %s is empty, unlike on %s", p->subject->path, c->owner);
    for (struct pair *q = c->pairs; q < c->end; q++)
        q->is_settled |= q->here->kind == PATH_MISSING && has_use(q, USE_UNSURE) &&
                         path_is_within(q->subject->path, p->subject->path);
}

/* ------------------------------------------------------------------ access */

static const char *account_name(const struct comparison *c, const struct pair *p)
{
    const struct described_account *account = &c->owners->accounts[p->subject->account];

    return account->user[0] != '\0' ? arena_printf(c->out->a, "the user %s", account->user)
                                    : "the service's user";
}

static bool has_same_owner(const struct pair *p)
{
    return strcmp(p->there->user, p->here->user) == 0 &&
           strcmp(p->there->group, p->here->group) == 0;
}

static void judge_supplies(struct comparison *c, struct pair *p)
{
    const char *path = p->subject->path;
    bool is_space = p->here->space > p->there->space;
    uint32_t supply = is_space ? p->here->space : p->here->inodes;

    if ((p->here->traits & TRAIT_READ_ONLY) != 0 || is_accepted(c, FINDING_UNFIT, path) ||
        (!is_space && p->here->inodes <= p->there->inodes))
        return;
    for (const struct pair *q = c->pairs; q < p; q++)
        if (strcmp(q->here->mount_point, p->here->mount_point) == 0 &&
            (q->here->space > q->there->space || q->here->inodes > q->there->inodes) &&
            !q->is_settled && !is_accepted(c, FINDING_UNFIT, q->subject->path))
            return;
    NOTE(c, FINDING_UNFIT, path, "delete files there, or enlarge it",
         "the file system of %s has %s %s left", path, supply == SUPPLY_NONE ? "no" : "almost no",
         is_space ? "space" : "inodes");
}

static void judge_access(struct comparison *c, struct pair *p)
{
    uint32_t lost = p->there->allowed & ~p->here->allowed,
             gained = p->here->traits & ~p->there->traits;
    const char *path = p->subject->path, *closed = p->here->closed_directory;
    bool is_directory = p->there->kind == PATH_DIRECTORY;
    /* A doubt whether the path is needed is no doubt that the directory is unusable. */
    enum finding_kind kind =
        p->subject->role == ROLE_OUTPUT_DIRECTORY ? FINDING_UNFIT : severity(p);

    if (p->subject->role == ROLE_LINK || p->subject->role == ROLE_ABSENT ||
        (!is_present(p->here) && p->subject->role != ROLE_OUTPUT_DIRECTORY))
        return;
    if (has_use(p, USE_SPARED) || (has_use(p, USE_BY_SCRIPT) && (gained & TRAIT_READ_ONLY) == 0))
        kind = FINDING_DIFFERS; /* The script may also correct the permissions. */
    if ((gained & TRAIT_READ_ONLY) != 0 && ((lost & W_OK) != 0 || has_use(p, USE_PREPARED))) {
        if (p->subject->role != ROLE_OUTPUT_FILE)
            REPORT(c, kind, path, "mount it writable",
                   "unlike on %s, the %s %s is on a read-only file system", c->owner, noun(p),
                   path);
    } else if ((gained & TRAIT_NOEXEC) != 0 && has_use(p, USE_CODE)) {
        REPORT(c, kind, path, "mount it without that option",
               "unlike on %s, the file %s is on a file system with noexec", c->owner, path);
    } else if (lost == 0 || !is_present(p->here) ||
               (has_use(p, USE_PREPARED) && !has_use(p, USE_BY_SCRIPT))) {
        return;
    } else if (lost == p->there->allowed && closed[0] != '\0' &&
               strcmp(closed, p->there->closed_directory) != 0 && (p->here->mode & S_IROTH) != 0) {
        if (!is_accepted(c, kind, path))
            NOTE(c, kind, closed, RUN(c, "chmod o+x %s", shell_path(closed).text),
                 "unlike on %s, %s may not enter the directory %s", c->owner, account_name(c, p),
                 closed);
    } else {
        REPORT(c, kind, path,
               has_same_owner(p) && p->there->mode == p->here->mode
                   ? "correct its ACL, or the user's groups"
                   : copy_permissions(c, p),
               "unlike on %s, %s may not %s the %s %s", c->owner, account_name(c, p),
               (lost & X_OK) != 0   ? is_directory ? "enter" : "execute"
               : (lost & R_OK) != 0 ? "read"
                                    : "write to",
               noun(p), path);
    }
    if (kind == FINDING_UNFIT && is_directory && (lost & X_OK) != 0)
        settle_below(c, path);
    p->is_settled = true;
}

static void judge_lost_ability(struct comparison *c, struct pair *p)
{
    const char *path = p->subject->path;
    char day[32];
    struct tm utc;

    if (p->here->kind != PATH_FILE || p->subject->role == ROLE_OUTPUT_FILE)
        return;
    if ((p->there->traits & ~p->here->traits & TRAIT_IN_LOADER_CACHE) != 0)
        REPORT(c, FINDING_UNFIT, path, RUN(c, "ldconfig"),
               "unlike on %s, the dynamic loader's cache lacks the library %s", c->owner, path);
    if (p->subject->role != ROLE_INPUT)
        return;
    if ((p->here->traits & ~p->there->traits & TRAIT_EXPIRED) != 0 && p->there->contents != 0 &&
        gmtime_r(&(time_t){(time_t)p->here->expiry}, &utc) != NULL &&
        strftime(day, sizeof day, "%Y-%m-%d", &utc) > 0)
        REPORT(c, severity(p), path, copy_from_owner(c, p->there->real),
               "unlike on %s, the certificate %s expired on %s", c->owner, p->here->real, day);
    else if (has_use(p, USE_CODE) && p->there->capabilities != 0 && p->here->capabilities == 0 &&
             p->here->contents != 0)
        REPORT(c, severity(p), path, "grant them with `setcap`",
               "the program %s lacks the file capabilities that it has on %s", path, c->owner);
    else if (has_use(p, USE_CODE) && (p->there->mode & ~p->here->mode & (S_ISUID | S_ISGID)) != 0)
        REPORT(c, severity(p), path, copy_permissions(c, p),
               "the program %s lacks the setuid or setgid bit that it has on %s", path, c->owner);
    else if (has_use(p, USE_CODE) && (p->here->traits & ~p->there->traits & TRAIT_EMPTY) != 0)
        REPORT(c, severity(p), path, copy_from_owner(c, path), "the file %s is empty, unlike on %s",
               path, c->owner);
    else
        return;
    p->is_settled = true;
}

/* ------------------------------------------------------------------ differences */

static bool has_other_contents(const struct pair *p)
{
    return p->there->contents != 0 && p->here->contents != 0 &&
           (p->there->contents != p->here->contents ||
            p->there->capabilities != p->here->capabilities);
}

static bool leads_elsewhere(const struct pair *p)
{
    return p->subject->role == ROLE_LINK && is_present(p->there) && is_present(p->here) &&
           strcmp(p->there->real, p->here->real) != 0 &&
           (p->there->kind != PATH_FILE || p->here->kind != PATH_FILE || has_other_contents(p));
}

/* The link of a packaged library follows its version, which judge_contents() reports. */
static void judge_link(struct comparison *c, struct pair *p)
{
    if (!leads_elsewhere(p) || strcmp(p->here->real, p->subject->path) == 0 ||
        (place_is_packaged(p->there->real) && strstr(p->subject->path, ".so") != NULL))
        return;
    REPORT(c, FINDING_DIFFERS, p->subject->path, copy_from_owner(c, p->subject->path),
           "the symbolic link %s leads to %s, but on %s to %s", p->subject->path, p->here->real,
           c->owner, p->there->real);
    if (!has_use(p, USE_UNSURE) || p->there->kind == PATH_DIRECTORY)
        for (struct pair *q = c->pairs; q < c->end; q++)
            q->is_settled |= path_is_within(q->subject->path, p->there->real) &&
                             strcmp(q->there->real, q->here->real) != 0;
}

/* Get what stands for the common cause of differences: the distribution's packages, or one
 * application's directory such as /opt/shop. */
static const char *cause_of(const struct comparison *c, const char *path)
{
    if (place_is_packaged(path))
        return "/usr";
    for (const char *up; !place_is_standard_directory(up = path_parent(path, c->out->a));)
        path = up;
    return path;
}

/* Settle the paths of the same cause as `first` for which `differs` holds. Returns a list of the
 * first few, or NULL if there are so few that each is better named alone. */
static const char *gather(struct comparison *c, struct pair *first,
                          bool (*differs)(const struct pair *))
{
    const char *cause = cause_of(c, first->subject->path), *list = "", *last = "";
    struct pair **members = arena_alloc(c->out->a, (size_t)(c->end - first) * sizeof(void *));
    unsigned count = 0, files = 0;

    for (struct pair *p = first; p < c->end; p++) {
        const char *path = p->subject->path;

        if (p->is_settled || !differs(p) || is_accepted(c, FINDING_DIFFERS, path) ||
            strcmp(cause_of(c, path), cause) != 0)
            continue;
        members[count++] = p;
        if (strcmp(path, last) != 0 && files++ < NAMED_FILES_MAX)
            list = arena_printf(c->out->a, "%s%s%s", list, files > 1 ? ", " : "", path);
        last = path;
    }
    /* Other files in a directory of settings may be meant to differ, so it is not copied whole. */
    if (files <= NAMED_FILES_MAX || path_is_within(cause, "/etc"))
        return NULL;
    for (unsigned i = 0; i < count; i++)
        members[i]->is_settled = true;
    return arena_printf(c->out->a, "%s and %u more below %s", list, files - NAMED_FILES_MAX, cause);
}

static bool is_other_input(const struct pair *p)
{
    return p->subject->role == ROLE_INPUT && has_other_contents(p);
}

static void judge_contents(struct comparison *c, struct pair *p)
{
    const char *path = p->subject->path;

    if (!is_other_input(p) || is_accepted(c, FINDING_DIFFERS, path))
        return;
    const char *list = gather(c, p, is_other_input);

    if (list != NULL)
        NOTE(c, FINDING_DIFFERS, path, copy_from_owner(c, cause_of(c, path)),
             "the files %s have other contents than on %s", list, c->owner);
    else
        NOTE(c, FINDING_DIFFERS, path, copy_from_owner(c, path),
             "the file %s has other contents than on %s", path, c->owner);
}

static void judge_own_contents(struct comparison *c, struct pair *p)
{
    const char *path = p->subject->path;

    if ((p->here->traits & ~p->there->traits & TRAIT_OUTDATED) != 0)
        REPORT(c, FINDING_DIFFERS, path, "compile it again",
               "the file %s is older than its source, unlike on %s", path, c->owner);
    if (!place_is_packaged(path))
        judge_contents(c, p);
}

static void judge_additions(struct comparison *c, struct pair *p)
{
    const char *path = p->subject->path;

    if (p->subject->role == ROLE_ABSENT && p->here->kind == PATH_FILE &&
        p->there->kind == PATH_MISSING)
        REPORT(c, FINDING_DIFFERS, path, RUN(c, "rm %s", shell_path(path).text),
               "the file %s exists, unlike on %s", path, c->owner);
    if (!has_use(p, USE_INCLUDES) || (p->there->allowed & R_OK) == 0)
        return;
    for (const char *list = p->here->entries, *name; slash_list_next(&list, c->out->a, &name);) {
        const char *file = arena_printf(c->out->a, "%s/%s", path, name);

        if (!slash_list_has(p->there->entries, name) &&
            slash_list_has(p->subject->suffixes, path_suffix(name)) != has_use(p, USE_ANY_SUFFIX))
            REPORT(c, FINDING_DIFFERS, file, RUN(c, "rm %s", shell_path(file).text),
                   "the file %s exists, unlike on %s", file, c->owner);
    }
}

/* Servers refuse keys that others can read, and data directories that others can enter. A group's
 * write bit often only follows the umask of whoever has copied the file. */
static bool has_other_permissions(const struct pair *p)
{
    uint32_t changed = p->there->mode ^ p->here->mode;

    if (!is_present(p->there) || p->there->kind != p->here->kind || p->subject->role == ROLE_LINK ||
        p->subject->role == ROLE_OUTPUT_FILE || has_use(p, USE_PREPARED | USE_PRESENCE_ONLY))
        return false;
    return (changed &
            ~(uint32_t)(S_IWUSR | (place_is_configuration(p->subject->path) ? 0 : S_IWGRP))) != 0 ||
           !has_same_owner(p);
}

static void judge_permissions(struct comparison *c, struct pair *p)
{
    const char *path = p->subject->path, *closed = p->here->closed_directory;

    if (has_use(p, USE_NAMED) && closed[0] != '\0' && is_present(p->there) &&
        p->there->closed_directory[0] == '\0' && !has_finding_within(c, closed))
        REPORT(c, FINDING_DIFFERS, closed, RUN(c, "chmod o+x %s", shell_path(closed).text),
               "other users may not enter the directory %s, unlike on %s", closed, c->owner);
    if (!has_other_permissions(p) || is_accepted(c, FINDING_DIFFERS, path))
        return;
    const char *list = gather(c, p, has_other_permissions);

    if (list != NULL)
        NOTE(c, FINDING_DIFFERS, path, copy_from_owner(c, cause_of(c, path)),
             "%s have other owners or modes than on %s", list, c->owner);
    else
        NOTE(c, FINDING_DIFFERS, path, copy_permissions(c, p),
             "the %s %s has the owner %s:%s and mode %04o, but on %s %s:%s and %04o", noun(p), path,
             p->here->user, p->here->group, p->here->mode, c->owner, p->there->user,
             p->there->group, p->there->mode);
}

/* ------------------------------------------------------------------ ports and hosts */

/* Each node's copy of a file may name that node's own address. */
static bool file_is_equal(const struct comparison *c, const char *path)
{
    for (const struct pair *p = c->pairs; p < c->end; p++)
        if (p->subject->role == ROLE_INPUT && strcmp(p->subject->path, path) == 0)
            return p->there->contents != 0 && p->there->contents == p->here->contents;
    return path[0] == '\0';
}

static void compare_ports(struct comparison *c)
{
    for (const struct described_port *p = c->own->ports; p < c->own->ports + c->own->port_count;
         p++)
        if (p->state == LISTEN_PORT_TAKEN)
            NOTE(c, FINDING_UNFIT, "",
                 arena_printf(c->out->a, "stop the program that `ss -lp%c sport = %u` names",
                              p->is_udp ? 'u' : 't', p->number),
                 "another program uses %s port %u", p->is_udp ? "UDP" : "TCP", p->number);
        else if (p->state == LISTEN_NO_ADDRESS && file_is_equal(c, p->named_in) &&
                 (p->named_in[0] == '\0' || !is_accepted(c, FINDING_UNFIT, p->named_in)))
            NOTE(c, FINDING_UNFIT, p->named_in,
                 "let it listen on a floating IP, or on all addresses",
                 "the service listens on the address %s, which this node does not have",
                 p->address);
}

/* DNS may know a name that /etc/hosts lacks, so this is only a notice. */
static void compare_hosts(struct comparison *c)
{
    for (uint32_t i = 0; i < c->owners->host_count; i++) {
        const struct described_host *there = &c->owners->hosts[i], *here = &c->own->hosts[i];

        if (there->addresses != here->addresses)
            REPORT(c, FINDING_DIFFERS, "/etc/hosts", "copy that line of the owner's file",
                   "/etc/hosts has %s address for %s, unlike on %s",
                   here->addresses == 0 ? "no" : "another", there->name, c->owner);
    }
}

/* ------------------------------------------------------------------ the whole */

static void pair_paths(struct comparison *c)
{
    c->pairs = arena_alloc(c->out->a, (c->owners->path_count + 1U) * sizeof *c->pairs);
    c->end = c->pairs + c->owners->path_count;
    for (uint32_t i = 0; i < c->owners->path_count; i++) {
        const struct described_path *subject = &c->owners->paths[i];
        struct pair *p = &c->pairs[i];

        *p = (struct pair){subject, &subject->facts, &c->own->paths[i].facts, false};
        p->is_settled = subject->role >= ROLE_COUNT || p->here->kind == PATH_UNKNOWN ||
                        (!is_present(p->there) && p->there->kind != PATH_MISSING) ||
                        is_accepted(c, FINDING_UNFIT, subject->path);
        c->has_other_software |= leads_elsewhere(p) && place_is_packaged(p->there->real) &&
                                 place_is_packaged(subject->path) &&
                                 strstr(subject->path, "/bin/") != NULL;
    }
}

void verdicts_find(const struct description *owners, const struct description *own,
                   const char *owner, const struct acceptance *accepted, struct findings *out)
{
    /* A cause comes before its symptoms, which it settles. */
    static void (*const judges[])(struct comparison *, struct pair *) = {
        judge_broken_mount, judge_missing_mount,    judge_kind,        judge_needed_absence,
        judge_needed_link,  judge_access,           judge_supplies,    judge_lost_ability,
        judge_link,         judge_own_contents,     judge_additions,   judge_empty_directory,
        judge_other_mount,  judge_doubtful_absence, judge_permissions, judge_contents,
    };
    struct comparison c = {
        .owners = owners, .own = own, .owner = owner, .accepted = accepted, .out = out};

    pair_paths(&c);
    compare_accounts(&c);
    compare_hosts(&c);
    for (unsigned i = 0; i < COUNT(judges); i++) {
        for (struct pair *p = c.pairs; p < c.end; p++) {
            out->topic = p->subject->role == ROLE_OUTPUT_DIRECTORY ? "writes" : "files";
            if (!p->is_settled)
                judges[i](&c, p);
        }
    }
    out->topic = "ports";
    compare_ports(&c);
}
