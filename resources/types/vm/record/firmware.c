#include "resources/types/vm/record/firmware.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/types/vm/file.h"

#define TPM_1_FILE "tpm-00.permall"
#define TPM_2_FILE "tpm2-00.permall"

const char *firmware_file_name(enum firmware_part part)
{
    return part == FIRMWARE_TPM ? KEPT_TPM : KEPT_NVRAM;
}

const char *firmware_label(enum firmware_part part)
{
    return part == FIRMWARE_TPM ? "TPM state" : "UEFI variables";
}

static struct xml *find_tpm_emulator(const struct xml *domain)
{
    for (const struct xml *tpm = xml_find(domain, "devices/tpm"); tpm != NULL; tpm = xml_next(tpm))
        if (xml_is(xml_find(tpm, "backend"), "type", "emulator"))
            return xml_find(tpm, "backend");
    return NULL;
}

static const char *canonical_uuid(const struct xml *domain)
{
    char *uuid = arena_alloc(domain->arena, GUEST_UUID_BYTES);
    size_t len = 0;

    for (const char *at = xml_text(xml_find(domain, "uuid")); *at != '\0'; at++) {
        if (len == 8 || len == 13 || len == 18 || len == 23)
            uuid[len++] = '-';
        if (isxdigit((unsigned char)*at) && len + 1 < GUEST_UUID_BYTES)
            uuid[len++] = (char)tolower((unsigned char)*at);
    }
    return uuid;
}

static const char *tpm_path(const struct xml *domain)
{
    const struct xml *emulator = find_tpm_emulator(domain), *source = xml_find(emulator, "source");
    bool is_old = xml_is(emulator, "version", "1.2");
    const char *file = is_old ? TPM_1_FILE : TPM_2_FILE;

    if (emulator == NULL || xml_find(domain, "uuid") == NULL)
        return "";
    if (xml_is(source, "type", "file"))
        return xml_get(source, "path");
    if (source != NULL)
        return arena_printf(domain->arena, "%s/%s", xml_get(source, "path"), file);
    return arena_printf(domain->arena, "/var/lib/libvirt/swtpm/%s/%s/%s", canonical_uuid(domain),
                        is_old ? "tpm1.2" : "tpm2", file);
}

const char *firmware_path(const struct xml *domain, enum firmware_part part)
{
    const struct xml *nvram = xml_find(domain, "os/nvram"), *source = xml_find(nvram, "source");

    if (part == FIRMWARE_TPM)
        return tpm_path(domain);
    if (nvram == nullptr) /* libvirt refuses a domain that has both elements. */
        return xml_get(xml_find(domain, "os/varstore"), "path");
    return source != NULL ? xml_get(source, "file") : xml_text(nvram);
}

const char *firmware_default_nvram_path(const struct xml *domain)
{
    const char *name = xml_text(xml_find(domain, "name"));

    if (firmware_path(domain, FIRMWARE_NVRAM)[0] != '\0')
        return "";
    if (xml_find(domain, "os/varstore") != nullptr)
        return arena_printf(domain->arena, "/var/lib/libvirt/qemu/varstore/%s.json", name);
    return xml_is(xml_find(domain, "os"), "firmware", "efi")
               ? arena_printf(domain->arena, "/var/lib/libvirt/qemu/nvram/%s_VARS.fd", name)
               : "";
}

void firmware_make_tpm_persistent(struct xml *domain, const struct xml *record)
{
    const char *last = basename(xml_get(record, KEPT_TPM));
    struct xml *emulator = find_tpm_emulator(domain);

    if (emulator == NULL)
        return;
    xml_set_attribute(emulator, "persistent_state", "yes");
    /* The default TPM version depends on the model, and on the version of libvirt. */
    if (xml_is(emulator, "version", "") && last[0] != '\0' &&
        !xml_is(xml_find(emulator, "source"), "type", "file"))
        xml_set_attribute(emulator, "version", strcmp(last, TPM_1_FILE) == 0 ? "1.2" : "2.0");
}

/* ------------------------------------------------------------------- copying */

static const char *last_run_marker_path(const char *path, struct arena *a)
{
    return arena_printf(a, "%s.holdfast", path);
}

/* STORED(0.5.0): a hand-back to libvirt counted as a run, and left a file in the directory. */
static const char *last_run_id(const char *kept, struct arena *a)
{
    const char *hand_back = file_read(arena_printf(a, "%s/" KEPT_HAND_BACK, kept), a);

    return arena_printf(a, "%s%s", basename(kept), hand_back != NULL ? hand_back : "");
}

static bool marker_matches_run(const char *path, const char *kept, struct arena *a)
{
    const char *stamp = file_read(last_run_marker_path(path, a), a);

    return stamp != NULL && strcmp(stamp, last_run_id(kept, a)) == 0;
}

/* A link or block device means that the administrator has put the file on shared storage. */
static bool is_not_regular_file(const char *path)
{
    struct stat s;

    return lstat(path, &s) == 0 && !S_ISREG(s.st_mode);
}

bool firmware_store(enum firmware_part part, const char *path, const char *kept, struct arena *a)
{
    if (is_not_regular_file(path))
        return true;
    return access(kept, F_OK) == 0 &&
           (marker_matches_run(path, kept, a) ||
            file_write(last_run_marker_path(path, a), last_run_id(kept, a))) &&
           file_copy(path, arena_printf(a, "%s/%s", kept, firmware_file_name(part)));
}

bool firmware_store_if_newest(enum firmware_part part, const char *path, const char *kept,
                              struct arena *a)
{
    bool has_copy = access(arena_printf(a, "%s/%s", kept, firmware_file_name(part)), F_OK) == 0;

    return access(path, F_OK) != 0 || (has_copy && !marker_matches_run(path, kept, a)) ||
           firmware_store(part, path, kept, a);
}

bool firmware_was_never_stored(const char *path, struct arena *a)
{
    return access(path, F_OK) == 0 && !is_not_regular_file(path) &&
           access(last_run_marker_path(path, a), F_OK) != 0;
}

/* libvirt gives the innermost directory to swtpm's user, who must be able to reach it. */
static void make_parent_directories(const char *path, struct arena *a)
{
    for (const char *at = path; (at = strchr(at + 1, '/')) != NULL;) {
        const char *parent = arena_strndup(a, path, (size_t)(at - path));

        if (mkdir(parent, 0711) == 0)
            chmod(parent, 0711);
    }
}

bool firmware_restore(enum firmware_part part, const char *path, const struct kept *kept,
                      struct arena *a)
{
    const char *copy = arena_printf(a, "%s/%s", kept->path, firmware_file_name(part));
    const char *replaced = arena_printf(a, "%s.replaced", path);
    bool exists = access(path, F_OK) == 0;

    if (is_not_regular_file(path) || (exists && kept->has_gap))
        return true;
    if (exists && marker_matches_run(path, kept->path, a)) {
        file_copy(path, copy); /* Update the stored copy, in case this start is interrupted. */
        return true;
    }
    if (access(copy, F_OK) != 0)
        return errno == ENOENT;
    make_parent_directories(path, a);
    /* Keep the first file that is replaced: it may be the only copy of that firmware state. */
    if (exists && access(replaced, F_OK) != 0 && rename(path, replaced) != 0)
        return false;
    return file_copy(copy, path);
}
