#include "node/checks/coverage.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/memory.h"
#include "groupmgr/groupmgr.h"

struct covered_resource {
    uint64_t id;
    struct coverage_entry entries[COVERAGE_TOPIC_COUNT]; /* `text` is NULL without a note. */
    UT_hash_handle hh;
};

struct coverage {
    struct covered_resource *resources; /* Hash table, keyed by resource id. */
};

const char *coverage_topic_name(enum coverage_topic topic)
{
    static const char *const names[COVERAGE_TOPIC_COUNT] = {
        [COVERAGE_PREREQUISITES] = "prerequisites",
        [COVERAGE_FILES] = "files",
        [COVERAGE_WRITES] = "writes",
        [COVERAGE_PORTS] = "ports",
        [COVERAGE_CONFIGURATION] = "configuration",
        [COVERAGE_FIREWALL] = "firewall",
        [COVERAGE_PROBE] = "probe"};

    return names[topic];
}

const char *coverage_outcome_name(enum coverage_outcome outcome)
{
    static const char *const names[COVERAGE_OUTCOME_COUNT] = {[COVERAGE_PASSED] = "passed",
                                                              [COVERAGE_FAULT] = "fault",
                                                              [COVERAGE_NOT_POSSIBLE] =
                                                                  "not-possible",
                                                              [COVERAGE_NOT_NEEDED] = "not-needed"};

    return names[outcome];
}

struct coverage *coverage_new(void)
{
    return xcalloc(1, sizeof(struct coverage));
}

static void delete_resource(struct coverage *c, struct covered_resource *r)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's links. */
    HASH_DEL(c->resources, r);
    for (enum coverage_topic topic = 0; topic < COVERAGE_TOPIC_COUNT; topic++)
        free(r->entries[topic].text);
    free(r);
}

void coverage_free(struct coverage *c)
{
    while (c != NULL && c->resources != NULL)
        delete_resource(c, c->resources);
    free(c);
}

static struct covered_resource *find_resource(const struct coverage *c, uint64_t id)
{
    struct covered_resource *r = NULL;

    if (c != NULL)
        HASH_FIND(hh, c->resources, &id, sizeof id, r);
    return r;
}

/* Copy `text` up to its limit. The cut splits no UTF-8 character. */
static char *copy_text(const char *text)
{
    size_t len = strnlen(text, COVERAGE_TEXT_BYTES_MAX);

    while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80)
        len--;
    return memcpy(xcalloc(1, len + 1), text, len);
}

void coverage_note(struct coverage *c, uint64_t resource, enum coverage_topic topic,
                   enum coverage_outcome outcome, const char *text)
{
    struct covered_resource *r = find_resource(c, resource);

    if (c == NULL)
        return;
    if (r == NULL) {
        r = xcalloc(1, sizeof *r);
        r->id = resource;
        HASH_ADD(hh, c->resources, id, sizeof r->id, r);
    }
    char *copy = copy_text(text != NULL ? text : "");

    free(r->entries[topic].text);
    r->entries[topic] = (struct coverage_entry){outcome, clock_boot_ms(), copy};
}

const struct coverage_entry *coverage_find(const struct coverage *c, uint64_t resource,
                                           enum coverage_topic topic)
{
    const struct covered_resource *r = find_resource(c, resource);

    return r != NULL && r->entries[topic].text != NULL ? &r->entries[topic] : NULL;
}

void coverage_forget(struct coverage *c, uint64_t resource, enum coverage_topic topic)
{
    struct covered_resource *r = find_resource(c, resource);

    if (r == NULL)
        return;
    free(r->entries[topic].text);
    r->entries[topic].text = NULL;
}

void coverage_forget_deleted(struct coverage *c, const struct cluster *cluster)
{
    for (struct covered_resource *r = c != NULL ? c->resources : NULL, *next; r != NULL; r = next) {
        next = r->hh.next;
        if (cluster_resource(cluster, r->id) == NULL)
            delete_resource(c, r);
    }
}
