#include "resources/schema/given_systemd.h"

#include <string.h>

enum { UNIT_NAME_BYTES_MAX = 255 };

const char *given_unit_name(const char *text, struct arena *a)
{
    static const char suffixes[] = " .service .socket .target .device .mount .automount .swap "
                                   ".timer .path .slice .scope ";
    const char *dot = strrchr(text, '.');

    if (dot != NULL && strstr(suffixes, arena_printf(a, " %s ", dot)) != NULL)
        return text;
    return arena_printf(a, "%s.service", text);
}

const char *given_check_unit_name(const char *text, struct arena *a)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789:-_.\\@";
    const char *name = given_unit_name(text, a), *suffix = strrchr(name, '.');
    size_t len = strspn(name, allowed);

    if (name[len] != '\0' || len > UNIT_NAME_BYTES_MAX || name[0] == '@' || suffix == name)
        return "give the name of one unit, without a directory: up to 255 letters, digits and "
               ":-_.\\@";
    if (strcmp(suffix, ".service") != 0 && strcmp(suffix, ".timer") != 0)
        return "the unit is not a service or timer: name the service behind it, or use the type "
               "File System for a mount";
    if (strchr(name, '@') == suffix - 1)
        return "the unit is a template: name an instance after the @";
    return NULL;
}
