#include "resources/inspect/survey.h"

#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/format/sanitize.h"
#include "base/format/shell_quote.h"
#include "base/mount_options.h"
#include "base/text.h"
#include "net/message.h"
#include "resources/driver/standby_question.h"
#include "resources/inspect/specification.h"
#include "resources/inspect/storage_owners.h"
#include "resources/inspect/unobserved.h"
#include "resources/inspect/verdicts.h"
#include "resources/os/process_setup.h"

struct survey {
    const char *dir;
    const struct value *request; /* Of the present resource. */
    uint64_t id;
    struct inspector in;
    struct acceptance accepted;
    struct findings findings;
    struct sink *answer;
    /* Once it was needed: each path that a group provides, then that group, and at last "". */
    struct bytes provided;
};

static const char *own_file(const struct survey *s, const char *suffix)
{
    return arena_printf(s->in.a, "%s/%" PRIu64 ".%s", s->dir, s->id, suffix);
}

/* An operator may name a path through links, while descriptions have none. */
static const struct value *read_accepted(const struct survey *s, const char *key)
{
    const struct value *given = value_array_or_empty(s->request, key);
    struct value *all = arena_alloc(s->in.a, (2 * (size_t)given->len + 1) * sizeof *all);

    *all = (struct value){.type = VALUE_ARRAY, .items = all + 1};
    VALUE_EACH (path, given) {
        if (path->type != VALUE_STR || path->str[0] != '/')
            continue;
        const struct found_path *f = path_lookup(s->in.lookup, path->str);

        all[++all->len] = *path;
        if (f->kind == PATH_FILE || f->kind == PATH_DIRECTORY)
            all[++all->len] =
                (struct value){.type = VALUE_STR, .len = (uint32_t)strlen(f->path), .str = f->path};
    }
    return all;
}

static void write_extent(const struct survey *s, const struct description *d, uint64_t digest)
{
    unsigned files = 0, directories = 0, unknown = 0;
    const char *gap = d->gap, *file = "", *directory = "";

    for (const struct described_path *p = d->paths; p < d->paths + d->path_count; p++) {
        const char **last = p->role == ROLE_OUTPUT_DIRECTORY ? &directory : &file;

        if ((p->role != ROLE_INPUT && p->role != ROLE_OUTPUT_DIRECTORY) ||
            strcmp(*last, p->path) == 0)
            continue;
        *last = p->path;
        if (p->facts.kind == PATH_UNKNOWN)
            unknown++;
        else if (p->role == ROLE_OUTPUT_DIRECTORY)
            directories++;
        else
            files += p->facts.kind != PATH_DIRECTORY;
    }
    if (gap[0] == '\0' && unknown > 0)
        gap = arena_printf(s->in.a,
                           "%u of the paths are on file systems that are not mounted yet, "
                           "or that root may not read",
                           unknown);
    sink_kv_uint(s->answer, "digest", digest);
    sink_kv_uint(s->answer, "taken_ms", d->taken_ms);
    sink_kv_str(s->answer, "gap", sanitize_for_terminal(s->in.a, gap, strlen(gap)));
    sink_kv_uint(s->answer, "files", files);
    sink_kv_uint(s->answer, "directories", directories);
    sink_kv_uint(s->answer, "ports", d->port_count);
}

static uint64_t digest_specification(const struct bytes *encoded)
{
    return digest_bytes(encoded->data, encoded->len) | 1;
}

/* Packaged files are the first to go, because they are the least likely to differ. */
static void encode_within_limit(struct description *d, struct bytes *out)
{
    description_encode(d, out);
    while (out->len > SPECIFICATION_BYTES_MAX && d->path_count > 0) {
        uint32_t cut = d->path_count / 8 + 1, at = d->path_count;

        while (at > cut && strcmp(d->paths[at - 1].path, "/var") >= 0)
            at--;
        memmove(&d->paths[at - cut], &d->paths[at], (d->path_count - at) * sizeof *d->paths);
        d->path_count -= cut;
        d->gap = "the service uses too many files to compare them all";
        bytes_clear(out);
        description_encode(d, out);
    }
}

/* A stored specification that a crash has damaged gets another digest, and is then replaced. */
static void read_specification(const char *path, struct bytes *out)
{
    if (!file_load(path, O_NOFOLLOW | O_NOATIME, SPECIFICATION_BYTES_MAX, out))
        bytes_clear(out);
}

/* The result is empty if the file is missing or damaged. */
static struct description decode_stored(const char *path, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    struct description d = {};

    read_specification(path, &encoded);
    description_decode(encoded.data, encoded.len, a, &d);
    d.group = arena_strdup(a, d.group != nullptr ? d.group : "");
    return d;
}

static void store_specification(const struct survey *s, const uint8_t *given, size_t len)
{
    const char *path = own_file(s, "specification");
    [[gnu::cleanup(bytes_release)]] struct bytes stored = BYTES_INIT;

    read_specification(path, &stored);
    /* On a full disk the file is not replaced, and the old one must not pass for the new. */
    if ((len != stored.len || memcmp(given, stored.data, len) != 0) &&
        !file_replace(path, given, len,
                      (struct file_options){
                          .suffix = ".new", .flags = O_NOFOLLOW, .durability = FILE_SYNC_NOTHING}))
        unlink(path);
}

/* A container uses nothing of its host but its volumes, each SOURCE:TARGET[:OPTIONS]. */
static struct start_record record_from_volumes(const struct survey *s)
{
    static const struct record_account root = {.user = "root", .overrides_permissions = true};
    const struct value *volumes = value_array_or_empty(s->request, "volumes");
    struct record_path *paths = arena_alloc(s->in.a, (volumes->len + 1U) * sizeof *paths);
    struct start_record r = {.started_ms = value_number(s->request, "group_started_ms"),
                             .gap = "",
                             .accounts = &root,
                             .account_count = 1,
                             .paths = paths};

    VALUE_EACH (volume, volumes) {
        if (volume->type != VALUE_STR || volume->str[0] != '/')
            continue;
        const char *source = arena_strndup(s->in.a, volume->str, strcspn(volume->str, ":"));
        const char *options = strrchr(volume->str, ':');
        const struct found_path *f = path_lookup(s->in.lookup, source);
        bool is_read_only = options != NULL && mount_options_are_read_only(options + 1);
        struct record_path *p = &paths[r.path_count++];

        *p = (struct record_path){.path = source, .use = RECORD_READ};
        if (f->kind == PATH_DIRECTORY)
            p->use = is_read_only ? RECORD_WORKS_IN : RECORD_WRITE;
    }
    return r;
}

/* The files of SameFiles need not be readable for the service's account. */
static struct path_facts summarize_file(const struct survey *s, const char *path)
{
    const struct found_path *f = path_lookup(s->in.lookup, path);
    struct path_facts facts = path_facts_unknown();

    facts.kind = f->kind;
    facts.contents = f->kind == PATH_FILE ? summary_cache_get(s->in.cache, f).contents : 0;
    return facts;
}

static void describe_same_files(const struct survey *s, struct description *d)
{
    const struct value *files = value_array_or_empty(s->request, "same_files");
    struct described_path *all =
        arena_alloc(s->in.a, (d->path_count + files->len + 1) * sizeof *all);

    d->paths = memcpy(all, d->paths, d->path_count * sizeof *all);
    VALUE_EACH (file, files)
        if (file->type == VALUE_STR && file->str[0] == '/' && d->account_count > 0)
            d->paths[d->path_count++] =
                (struct described_path){.path = file->str,
                                        .role = ROLE_SAME,
                                        .suffixes = "",
                                        .facts = summarize_file(s, file->str)};
}

static void compare_same_file(struct survey *s, const struct described_path *there)
{
    const struct path_facts here = summarize_file(s, there->path);
    const char *owner = value_text(s->request, "owner"), *fault = nullptr;

    for (const struct finding *f = s->findings.first; f != nullptr; f = f->next)
        if (f->kind == FINDING_UNFIT && strcmp(f->path, there->path) == 0)
            return;
    if (here.kind == PATH_UNKNOWN || there->facts.kind == PATH_UNKNOWN)
        return;
    if (here.kind != PATH_FILE)
        fault = here.kind == PATH_MISSING ? "is missing" : "is not a readable file";
    else if (there->facts.kind != PATH_FILE)
        fault = arena_printf(s->in.a, "is missing on %s", owner);
    else if (here.contents != there->facts.contents && here.contents != 0 &&
             there->facts.contents != 0)
        fault = arena_printf(s->in.a, "differs from the file on %s", owner);
    s->findings.topic = "same";
    if (fault != nullptr)
        findings_note(&s->findings, FINDING_DIFFERS, there->path, "%s of resource %s %s",
                      there->path, value_text(s->request, "name"), fault)
            ->remedy = there->facts.kind == PATH_FILE
                           ? verdicts_format_copying(owner, there->path, s->in.a)
                           : "";
}

/* A port that the kernel may have chosen would be another one after a failover. */
static void write_client_ports(const struct survey *s, const struct start_record *record)
{
    sink_kv_array_begin(s->answer, "client_ports");
    for (const struct record_port *p = record->ports; p < record->ports + record->port_count; p++)
        if (strcmp(p->protocol, "tcp") == 0 && !text_starts_with(p->address, "127.") &&
            strcmp(p->address, "::1") != 0 && !port_is_ephemeral(p->port))
            sink_uint(s->answer, p->port);
    sink_end(s->answer);
}

static void describe_resource(struct survey *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    struct start_record record;

    if (value_get(s->request, "volumes") != NULL) {
        record = record_from_volumes(s);
    } else if (value_get(s->request, "unobserved") != NULL) {
        record = record_from_mentions(&s->in, s->request);
    } else if (!start_record_read(s->dir, s->id, s->in.a, &record)) {
        write_extent(s, &(struct description){.gap = "the start was not recorded"}, 0);
        return;
    }
    const struct service_view view = service_view_build(&s->in, s->dir, s->request, &record);
    const struct description previous = decode_stored(own_file(s, "specification"), s->in.a);
    struct description d = specification_build(&view, &previous);

    if (value_get(s->request, "volumes") == NULL) /* A container has accounts of its own. */
        storage_owners_describe(&view, s->dir, &d);
    describe_same_files(s, &d);
    encode_within_limit(&d, &encoded);
    uint64_t digest = digest_specification(&encoded);

    store_specification(s, encoded.data, encoded.len);
    write_extent(s, &d, digest);
    write_client_ports(s, &record);
    if (digest != value_number(s->request, "known_digest"))
        sink_kv_bin(s->answer, "specification", encoded.data, encoded.len);
}

static void load_specification(const struct survey *s, struct bytes *out)
{
    const uint8_t *given;
    size_t len;

    if (!value_get_bin(s->request, "specification", &given, &len) || len == 0 ||
        len > SPECIFICATION_BYTES_MAX) {
        read_specification(own_file(s, "specification"), out);
        return;
    }
    store_specification(s, given, len);
    bytes_append(out, given, len);
}

/* Get the group that provides `path` on whichever node it runs; NULL if there is none. */
static const char *find_provider(struct survey *s, const char *path)
{
    glob_t files;

    if (s->provided.len == 0 &&
        glob(arena_printf(s->in.a, "%s/*.specification", s->dir), 0, nullptr, &files) == 0) {
        for (size_t i = 0; i < files.gl_pathc; i++) {
            [[gnu::cleanup(arena_release)]] struct arena a = {};
            const struct description d = decode_stored(files.gl_pathv[i], &a);

            for (const struct needless_path *n = d.needless; n < d.needless + d.needless_count; n++)
                if (n->use == USE_PREPARED)
                    bytes_printf(&s->provided, "%s%c%s%c", n->path, 0, d.group, 0);
        }
        bytes_append(&s->provided, "", 1);
        globfree(&files);
    }
    for (const char *at = (char *)s->provided.data, *group; at != nullptr && *at != '\0';
         at = strchr(group, '\0') + 1) {
        group = strchr(at, '\0') + 1;
        if (path_is_within(path, at))
            return group;
    }
    return nullptr;
}

/* No change to a standby gives it the socket or the file system of a group. */
static void blame_providers(struct survey *s)
{
    for (struct finding **link = &s->findings.first, *f; (f = *link) != nullptr;) {
        const char *group = f->path[0] != '\0' ? find_provider(s, f->path) : nullptr;

        if (group != nullptr && strcmp(group, value_text(s->request, "group")) == 0) {
            *link = f->next;
            continue;
        }
        link = &f->next;
        if (group == nullptr)
            continue;
        f->path = "";
        f->remedy = arena_printf(
            s->in.a,
            "group %s provides it, so run `holdfast resource move %s`; delete a group that this "
            "empties",
            group, shell_operand_with(value_text(s->request, "name"), "--to", group).text);
    }
}

static void compare_resource(struct survey *s)
{
    [[gnu::cleanup(bytes_release)]] struct bytes encoded = BYTES_INIT;
    struct description owners;

    load_specification(s, &encoded);
    if (description_decode(encoded.data, encoded.len, s->in.a, &owners)) {
        struct description own = inspect_standby(&s->in, &owners);

        verdicts_find(&owners, &own, value_text_or(s->request, "owner", 255, "the owner"),
                      &s->accepted, &s->findings);
        blame_providers(s);
        for (uint32_t i = 0; i < owners.path_count; i++)
            if (owners.paths[i].role == ROLE_SAME)
                compare_same_file(s, &owners.paths[i]);
        write_extent(s, &own, digest_specification(&encoded));
    } else {
        write_extent(s, &(struct description){.gap = "the owner has not described the service"}, 0);
    }
}

static void remove_unwanted_files(const char *dir, const struct value *keep)
{
    DIR *directory = keep != NULL ? opendir(dir) : NULL;

    for (const struct dirent *e; directory != NULL && (e = readdir(directory)) != NULL;) {
        char *rest;
        uint64_t id = strtoull(e->d_name, &rest, 10);
        bool is_wanted = rest == e->d_name || *rest != '.';

        VALUE_EACH (kept, keep)
            is_wanted |= kept->type == VALUE_UINT && kept->uint == id;
        if (!is_wanted)
            unlinkat(dirfd(directory), e->d_name, 0);
    }
    if (directory != NULL)
        closedir(directory);
}

static void answer_request(struct survey *s, uint64_t key, void (*survey)(struct survey *))
{
    struct summary_cache cache;
    struct message answer;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    s->id = value_number(s->request, "id");
    s->in.a = &a;
    s->in.cache = &cache;
    s->findings = (struct findings){.a = &a};
    s->answer = message_begin_map(&answer);
    path_lookup_set_storage(s->in.lookup, value_get_array(s->request, "mounts"));
    s->accepted =
        (struct acceptance){read_accepted(s, "may_differ"), read_accepted(s, "may_be_missing")};
    summary_cache_open(&cache, own_file(s, "hashes"), key);
    sink_kv_uint(s->answer, "id", s->id);
    survey(s);
    sink_str(s->answer, "findings");
    findings_write_answer(&s->findings, s->answer);
    summary_cache_close(&cache);
    const struct bytes *encoded = message_bytes(&answer);

    (void)file_write_all(STDOUT_FILENO, encoded->data, encoded->len);
    message_release(&answer);
    s->in.a = NULL;
    s->in.cache = NULL;
    s->findings.a = NULL;
    s->answer = NULL;
}

static int survey_all(void (*survey)(struct survey *))
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *input = standby_read_check_input(&a);
    struct local_ports ports = {0};
    struct survey s = {.dir = value_text(input, "dir"), .in.ports = &ports};

    if (s.dir[0] == '\0')
        return 2;
    self_offer_to_oom_killer();
    (void)mkdir(s.dir, 0700);
    char *dir = realpath(s.dir, NULL);

    s.dir = dir != NULL ? dir : s.dir;
    remove_unwanted_files(s.dir, value_get_array(input, "keep"));
    s.in.lookup = path_lookup_new(s.dir);
    VALUE_EACH (request, value_get(input, "resources")) {
        s.request = request;
        answer_request(&s, value_number(input, "key"), survey);
    }
    path_lookup_free(s.in.lookup);
    bytes_release(&s.in.loader_cache);
    bytes_release(&s.provided);
    local_ports_release(&ports);
    free(dir);
    return 0;
}

int describe_files_main(void)
{
    return survey_all(describe_resource);
}

int compare_files_main(void)
{
    return survey_all(compare_resource);
}
