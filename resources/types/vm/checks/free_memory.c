#include "resources/types/vm/checks/free_memory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"

enum { MEMINFO_BYTES = 8192 };

static uint64_t number(const char *text)
{
    return strtoull(text, NULL, 10);
}

/* Returns 0 if the field is missing. */
static uint64_t read_meminfo_kib(const char *field)
{
    char text[MEMINFO_BYTES];
    const char *at =
        file_read_prefix("/proc/meminfo", text, sizeof text) > 0 ? strstr(text, field) : NULL;

    return at != NULL ? number(at + strlen(field)) : 0;
}

static uint64_t count_pages(uint64_t page_kib, const char *kind, struct arena *a)
{
    const char *path = arena_printf(
        a, "/sys/kernel/mm/hugepages/hugepages-%" PRIu64 "kB/%s_hugepages", page_kib, kind);
    char text[32];

    return file_read_prefix(path, text, sizeof text) > 0 ? number(text) : 0;
}

static uint64_t free_huge_kib(uint64_t page_kib, struct arena *a)
{
    uint64_t possible =
        count_pages(page_kib, "free", a) + count_pages(page_kib, "nr_overcommit", a);
    uint64_t taken = count_pages(page_kib, "resv", a) + count_pages(page_kib, "surplus", a);

    return (possible - MIN(possible, taken)) * page_kib;
}

/* libvirt prints a set as "0-2,5". */
static bool set_has(const char *set, uint64_t id)
{
    for (char *end; *set != '\0'; set = end + (*end != '\0')) {
        uint64_t first = strtoull(set, &end, 10);
        uint64_t last = *end == '-' ? strtoull(end + 1, &end, 10) : first;

        if (first <= id && id <= last)
            return true;
    }
    return false;
}

/* Get the size of the huge pages of a NUMA cell of the guest; 0: it has ordinary pages. */
static uint64_t page_kib_of_cell(const struct xml *domain, uint64_t cell)
{
    const struct xml *huge = xml_find(domain, "memoryBacking/hugepages");
    uint64_t kib = huge != NULL && huge->children == NULL ? read_meminfo_kib("Hugepagesize:") : 0;

    for (const struct xml *e = xml_find(huge, "page"); e != NULL; e = xml_next(e)) {
        if (set_has(xml_get(e, "nodeset"), cell)) {
            kib = number(xml_get(e, "size"));
            break;
        }
        if (xml_is(e, "nodeset", ""))
            kib = number(xml_get(e, "size"));
    }
    return kib > (uint64_t)getpagesize() / 1024 ? kib : 0;
}

static uint64_t needed_kib(const struct xml *domain, uint64_t page_kib)
{
    const struct xml *cell = xml_find(domain, "cpu/numa/cell");
    uint64_t kib = 0;

    if (cell == NULL && page_kib_of_cell(domain, 0) == page_kib)
        kib = number(xml_text(xml_find(domain, "memory")));
    for (; cell != NULL; cell = xml_next(cell))
        if (page_kib_of_cell(domain, number(xml_get(cell, "id"))) == page_kib)
            kib += number(xml_get(cell, "memory"));
    /* What the balloon has taken from the guest needs no ordinary pages. */
    return page_kib == 0 ? MIN(kib, number(xml_text(xml_find(domain, "currentMemory")))) : kib;
}

static const char *find_shortage_of(const struct xml *domain, uint64_t page_kib)
{
    struct arena *a = domain->arena;
    uint64_t needed = needed_kib(domain, page_kib);
    uint64_t available =
        page_kib == 0 ? read_meminfo_kib("MemAvailable:") : free_huge_kib(page_kib, a);

    if (needed <= available || (page_kib == 0 && available == 0))
        return NULL;
    return arena_printf(
        a, "the guest needs %" PRIu64 " MiB %s, and only %" PRIu64 " MiB are free",
        (needed + 1023) / 1024,
        page_kib == 0 ? "of memory" : arena_printf(a, "in huge pages of %" PRIu64 " KiB", page_kib),
        available / 1024);
}

const char *free_memory_find_shortage(const struct xml *domain)
{
    const struct xml *cell = xml_find(domain, "cpu/numa/cell");
    const char *shortage =
        cell == NULL ? find_shortage_of(domain, page_kib_of_cell(domain, 0)) : NULL;

    for (; cell != NULL && shortage == NULL; cell = xml_next(cell))
        shortage = find_shortage_of(domain, page_kib_of_cell(domain, number(xml_get(cell, "id"))));
    return shortage;
}
