/* Runs the passes of the Pacemaker import, and limits their time and memory. */
#include <stdlib.h>

#include "clients/definition/import/private.h"

enum { WORK_MAX = 300000000, MEMORY_BYTES_MAX = 512 << 20 };

void import_refuse(struct import *im, const struct xml *e, const char *cause)
{
    im->error->line = e != NULL ? e->line : 0;
    im->error->cause = cause;
    longjmp(im->refused, 1);
}

void import_count_work(struct import *im, uint64_t steps)
{
    im->work += steps;
    if (im->work <= WORK_MAX && im->arena->bytes - im->bytes_before <= MEMORY_BYTES_MAX)
        return;
    im->error->remedy = "split the configuration, and import each part";
    import_refuse(im, NULL, "the CIB is too large once its references and sets are expanded");
}

void list_add(struct import *im, struct list *list, void *item)
{
    import_count_work(im, 1);
    list->items = tree_grow_array(im->arena, list->items, list->count, sizeof *list->items);
    list->items[list->count++] = item;
}

const char *make_unique_name(struct import *im, struct value *taken, const char *desired)
{
    const char *name = desired;

    import_count_work(im, taken->len);
    for (unsigned n = 2; tree_find(taken, name).type != VALUE_NIL; n++) {
        import_count_work(im, taken->len);
        name = TEXT(im, "%s-%u", desired, n);
    }
    tree_put(im->arena, taken, name, tree_bool(true));
    return name;
}

void add_unique(struct import *im, struct value *texts, const char *text)
{
    import_count_work(im, texts->len);
    texts->type = VALUE_ARRAY;
    if (!value_has_str(texts, text))
        tree_append(im->arena, texts, tree_text(text));
}

void table_put(struct import *im, struct value *table, const char *key, struct value v)
{
    struct value *present = (struct value *)value_get(table, key);

    import_count_work(im, table->len + v.len);
    if (present != NULL)
        *present = v;
    else
        tree_put(im->arena, table, key, v);
}

void table_set(struct import *im, struct value *table, const char *key, const char *text)
{
    table_put(im, table, key, tree_text(text));
}

static void index_ids(struct import *im, struct xml *e)
{
    if (e->id[0] != '\0')
        list_add(im, &im->ids, e);
    for (struct xml *child = e->children; child != NULL; child = child->next)
        index_ids(im, child);
}

static int compare_ids(const void *a, const void *b)
{
    const struct xml *x = *(void *const *)a, *y = *(void *const *)b;
    int order = strcmp(x->id, y->id);

    return order != 0 ? order : (int)x->line - (int)y->line;
}

struct xml *element_find(struct import *im, const char *names, const char *id)
{
    unsigned low = 0;

    for (unsigned high = im->ids.count; low < high;) {
        unsigned middle = (low + high) / 2;

        if (strcmp(((struct xml *)im->ids.items[middle])->id, id) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < im->ids.count; low++) {
        struct xml *e = im->ids.items[low];

        import_count_work(im, 20);
        if (strcmp(e->id, id) != 0)
            break;
        if (word_in(e->name, names))
            return e;
    }
    return NULL;
}

struct xml *element_resolve_id_ref(struct import *im, struct xml *e)
{
    const char *id = xml_value(e, "id-ref", NULL);
    struct xml *target = id != NULL ? element_find(im, e->name, id) : e;

    import_count_work(im, 20);
    if (id != NULL && (target == NULL || xml_value(target, "id-ref", NULL) != NULL)) {
        report(im, e, FATE_DROPPED, "it refers to %s, which the CIB does not define", id);
        return NULL;
    }
    return target;
}

static void find_sections(struct import *im, struct xml *root)
{
    bool is_cib = strcmp(root->name, "cib") == 0;

    im->configuration =
        is_cib ? xml_child(root, "configuration") : xml_find_sibling(root, "configuration");
    im->status = is_cib ? xml_child(root, "status") : NULL;
    if (!is_cib && xml_child(im->configuration, "resources") == NULL)
        import_refuse(im, root,
                      TEXT(im, "this is not a CIB: it begins with <%.60s>, not <cib>", root->name));
    if (im->configuration == NULL)
        import_refuse(im, root, "the CIB has no <configuration>");
    index_ids(im, im->configuration);
    if (im->ids.count > 0)
        qsort(im->ids.items, im->ids.count, sizeof *im->ids.items, compare_ids);
}

static bool run_import_passes(struct import *im, struct xml *root)
{
    if (setjmp(im->refused) != 0)
        return false;
    find_sections(im, root);
    read_cluster_options(im);
    read_cib_nodes(im);
    resources_read(im);
    fencing_read(im);
    propose_witness(im);
    constraints_read(im);
    status_read(im);
    locations_read(im);
    groups_merge(im);
    translate_dependencies(im);
    keep_failed_services_stopped(im);
    replace_route_and_dns_agents(im);
    guests_translate(im);
    apply_sbd_as_self_fencing(im);
    translate_affinities(im);
    translate_remaining_options(im);
    definition_write(im);
    translate_acls(im);
    build_adoption_data(im);
    report_finish(im);
    return true;
}

bool import_pacemaker(struct arena *a, const char *text, size_t len, bool with_secrets,
                      struct imported *ret, struct import_error *error)
{
    struct import im = {.arena = a,
                        .result = {.definition = TREE_MAP,
                                   .report = TREE_ARRAY,
                                   .stopped = TREE_ARRAY,
                                   .adoption = TREE_NIL},
                        .calls = TREE_ARRAY,
                        .error = error,
                        .bytes_before = a->bytes,
                        .with_secrets = with_secrets,
                        .cluster = TREE_MAP,
                        .fences = TREE_MAP};

    *error = (struct import_error){.remedy = "save the CIB with `cibadmin --query >cib.xml`"};
    if (len > IMPORT_BYTES_MAX) {
        error->cause =
            arena_printf(a, "the file is too large: over %d MiB", IMPORT_BYTES_MAX >> 20);
        error->remedy = "omit the status: `cibadmin --query --scope configuration >cib.xml`";
        return false;
    }
    if (len >= 3 && (memcmp(text, "BZh", 3) == 0 || memcmp(text, "\x1f\x8b", 2) == 0)) {
        error->cause = "the file is compressed";
        error->remedy = text[0] == 'B' ? "unpack it with bunzip2" : "unpack it with gunzip";
        return false;
    }
    struct xml *root = xml_load(a, text, len, error);
    if (root == NULL || !run_import_passes(&im, root))
        return false;
    *ret = im.result;
    return true;
}
