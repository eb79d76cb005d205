#include "base/version.h"

#include <elf.h>
#include <link.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

enum { BUILD_BYTES = 4 };

struct build {
    uint8_t id[BUILD_BYTES];
    bool found;
};

static size_t align_to_4(size_t len)
{
    return (len + 3) & ~(size_t)3;
}

static bool find_build_id_in_notes(const uint8_t *at, size_t left, struct build *build)
{
    ElfW(Nhdr) note;

    while (left >= sizeof note) {
        memcpy(&note, at, sizeof note);
        size_t name = align_to_4(note.n_namesz),
               whole = sizeof note + name + align_to_4(note.n_descsz);
        if (whole > left)
            return false;
        if (note.n_type == NT_GNU_BUILD_ID && note.n_namesz == sizeof "GNU" &&
            note.n_descsz >= BUILD_BYTES && memcmp(at + sizeof note, "GNU", sizeof "GNU") == 0) {
            memcpy(build->id, at + sizeof note + name, BUILD_BYTES);
            return true;
        }
        at += whole;
        left -= whole;
    }
    return false;
}

/* Find the build id of the program itself, which dl_iterate_phdr() passes first. Return 1 to stop
 * the iteration before the libraries. */
static int program_find_build_id(struct dl_phdr_info *info, size_t, void *data)
{
    struct build *build = data;

    for (unsigned i = 0; i < info->dlpi_phnum && !build->found; i++) {
        const ElfW(Phdr) *part = &info->dlpi_phdr[i];
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): that is what the loader gives. */
        const uint8_t *at = (const uint8_t *)(uintptr_t)(info->dlpi_addr + part->p_vaddr);
        if (part->p_type == PT_NOTE)
            build->found = find_build_id_in_notes(at, part->p_memsz, build);
    }
    return 1;
}

void program_version(char ret[VERSION_BYTES_MAX + 1])
{
    struct build build = {.found = false};

    dl_iterate_phdr(program_find_build_id, &build);
    snprintf(ret, VERSION_BYTES_MAX + 1, HOLDFAST_VERSION);
    if (build.found)
        snprintf(ret, VERSION_BYTES_MAX + 1, HOLDFAST_VERSION " %02x%02x%02x%02x", build.id[0],
                 build.id[1], build.id[2], build.id[3]);
}
