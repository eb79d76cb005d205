#include "base/os/manual.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/os/process.h"
#include "base/text.h"

#define PAGE_PREFIX "docs/"
#define PAGE_SUFFIX ".md"
#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-/"

/* Get the directory that has `file`, of two that are relative to the program's directory. */
static bool find_directory(const char *installed, const char *built, const char *file,
                           char ret[PATH_MAX])
{
    const char *const places[] = {installed, built};
    char own[PATH_MAX];
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    bool found = false;

    if (!process_get_exe_directory(own))
        return false;
    for (size_t i = 0; !found && i < sizeof places / sizeof places[0]; i++) {
        const char *directory = arena_printf(&a, "%s/%s", own, places[i]);

        found = access(arena_printf(&a, "%s/%s", directory, file), F_OK) == 0 &&
                realpath(directory, ret) != NULL;
    }
    return found;
}

bool manual_find_site(char ret[PATH_MAX])
{
    /* The console serves this directory to anybody, so its name alone must not be enough. */
    return find_directory("../share/holdfast/manual", "../site", "search-index.js", ret);
}

/* Get the page's path in the site, as packaging/site/layout.py chooses it. */
static const char *address_in_site(struct arena *a, const char *page)
{
    const char *name = strrchr(page, '/') + 1, *path = page + strlen(PAGE_PREFIX);

    if (strcmp(name, "README" PAGE_SUFFIX) == 0)
        return arena_printf(a, "%.*sindex.html", (int)(name - path), path);
    return arena_printf(a, "%.*s.html", (int)(strlen(path) - strlen(PAGE_SUFFIX)), path);
}

static const char *locate_page(struct arena *a, const char *page)
{
    char directory[PATH_MAX];

    if (find_directory("../share/doc/holdfast", "../..", page, directory))
        return arena_printf(a, "%s/%s", directory, page);
    if (!manual_find_site(directory))
        return page;
    const char *file = arena_printf(a, "%s/%s", directory, address_in_site(a, page));
    return access(file, F_OK) == 0 ? file : page;
}

const char *manual_locate_pages(struct arena *a, const char *text)
{
    [[gnu::cleanup(bytes_release)]] struct bytes located = BYTES_INIT;

    while (*text != '\0') {
        size_t len = strspn(text, PATH_CHARACTERS);

        if (text_starts_with(text, PAGE_PREFIX) && text_starts_with(text + len, PAGE_SUFFIX)) {
            len += strlen(PAGE_SUFFIX);
            bytes_append_text(&located, locate_page(a, arena_strndup(a, text, len)));
        } else {
            len += len == 0;
            bytes_append(&located, text, len);
        }
        text += len;
    }
    bytes_append(&located, "", 1);
    return arena_strdup(a, (const char *)located.data);
}
