#include "clients/web/login/recheck.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

/* The PAM configuration files. A later one overrides an earlier one of the same name, as in PAM. */
static const char SITE_FILES[] = "{/usr/etc,/usr/share,/usr/lib,/etc}/pam.d/*";
static const char *const counters[] = {"pam_faillock.so", "pam_tally2.so", "pam_tally.so"};

/* Get the text of a file, to be freed; NULL if it is empty or cannot be read. */
static char *read_text(const char *path)
{
    FILE *file = fopen(path, "re");
    char *text = NULL;
    size_t size = 0;

    if (file == NULL)
        return NULL;
    if (getdelim(&text, &size, '\0', file) < 0) {
        free(text);
        text = NULL;
    }
    fclose(file);
    return text;
}

/* `*text` is heap memory, and may be replaced. Returns whether it had a failure-counting module. */
static bool replace_faillock_modules(char **text)
{
    bool found = false;

    for (size_t i = 0; *text != NULL && i < sizeof counters / sizeof counters[0]; i++) {
        for (const char *at; (at = strstr(*text, counters[i])) != NULL; found = true) {
            char *changed = xasprintf("%.*spam_permit.so%s", (int)(at - *text), *text,
                                      at + strlen(counters[i]));

            free(*text);
            *text = changed;
        }
    }
    return found;
}

static bool has_faillock_module(const glob_t *files)
{
    bool found = false;

    for (size_t i = 0; !found && i < files->gl_pathc; i++) {
        char *text = read_text(files->gl_pathv[i]);

        found = replace_faillock_modules(&text);
        free(text);
    }
    return found;
}

static char *pam_config_copy_path(const char *directory, const char *path)
{
    return xasprintf("%s%s", directory, strrchr(path, '/'));
}

/* Write the PAM rules `text`, naming each included file by the full path of its copy, so that it
 * does not matter where this version of PAM looks for included files. */
static void write_pam_rules(FILE *file, const char *text, const char *directory)
{
    static const char site[] = "/etc/pam.d/";
    bool is_included = false;

    while (*text != '\0') {
        if (is_included && strncmp(text, site, strlen(site)) == 0)
            text += strlen(site);
        if (is_included && *text != '/')
            fprintf(file, "%s/", directory);
        size_t len = strcspn(text, *text == '#' ? "\n" : " \t\n\\#");
        char *word = xasprintf("%.*s", (int)len, text);

        is_included = strcasecmp(word, "include") == 0 || strcasecmp(word, "@include") == 0 ||
                      strcasecmp(word, "substack") == 0;
        free(word);
        len += strspn(text + len, " \t\n\\");
        fwrite(text, 1, len, file);
        text += len;
    }
}

static bool copy_pam_config_file(const char *path, const char *directory)
{
    char *text = read_text(path), *copy = pam_config_copy_path(directory, path);
    FILE *file = fopen(copy, "we");
    bool copied = false;

    replace_faillock_modules(&text);
    if (file != NULL) {
        write_pam_rules(file, text != NULL ? text : "", directory);
        copied = !ferror(file);
        copied &= fclose(file) == 0;
    }
    free(copy);
    free(text);
    return copied;
}

static void remove_pam_config_copies(const glob_t *files, const char *directory)
{
    for (size_t i = 0; i < files->gl_pathc; i++) {
        char *copy = pam_config_copy_path(directory, files->gl_pathv[i]);

        unlink(copy);
        free(copy);
    }
    rmdir(directory);
}

int start_pam_for_recheck(const char *service, const char *user,
                          const struct pam_conv *conversation, pam_handle_t **ret)
{
    char directory[] = "/run/holdfast-pam-XXXXXX"; /* /run is writable even with a full disk. */
    glob_t files = {0};
    int rc = PAM_SYSTEM_ERR;

    if (glob(SITE_FILES, GLOB_BRACE, NULL, &files) != 0 || !has_faillock_module(&files)) {
        rc = pam_start(service, user, conversation, ret);
    } else if (mkdtemp(directory) != NULL) {
        size_t copied = 0;

        while (copied < files.gl_pathc && copy_pam_config_file(files.gl_pathv[copied], directory))
            copied++;
        if (copied == files.gl_pathc) /* This call reads all files that PAM needs. */
            rc = pam_start_confdir(service, user, conversation, directory, ret);
        remove_pam_config_copies(&files, directory);
    }
    globfree(&files);
    return rc;
}
