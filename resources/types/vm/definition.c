#include "resources/types/vm/definition.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "resources/types/vm/file.h"

struct xml *definition_parse(char *text, struct arena *a)
{
    struct xml *tree = text != NULL ? xml_parse(text, a, NULL) : NULL;

    free(text);
    return tree;
}

const char *definition_read_text(const char *given, virDomainPtr domain, struct arena *a)
{
    if (given[0] == '/')
        return file_read(given, a);
    char *xml = virDomainIsPersistent(domain) == 1
                    ? virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE)
                    : NULL;
    const char *text = xml != NULL ? arena_printf(a, "%s", xml) : NULL;

    free(xml);
    return text;
}

struct xml *definition_read(const char *given, virDomainPtr domain, struct arena *a)
{
    const char *text = definition_read_text(given, domain, a);

    return text != NULL ? xml_parse(text, a, NULL) : NULL;
}

/* For a guest that has just stopped, libvirt returns the inactive XML, so check that it runs. */
struct xml *definition_read_live(virDomainPtr domain, struct arena *a)
{
    struct xml *live = definition_parse(virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_MIGRATABLE), a);

    return live != NULL && virDomainIsActive(domain) == 1 ? live : NULL;
}

struct xml *definition_read_detailed(virDomainPtr domain, struct arena *a)
{
    return definition_parse(virDomainGetXMLDesc(domain, 0), a);
}

const char *definition_location_id(const char *given, const char *state_path, const char *node)
{
    struct stat file, states;
    bool is_shared = given[0] == '/' && stat(given, &file) == 0 && stat(state_path, &states) == 0 &&
                     file.st_dev == states.st_dev;

    return is_shared ? given : node;
}
