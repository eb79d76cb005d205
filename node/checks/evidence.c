#include "node/checks/evidence.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory.h"

enum { FAULTS_MAX = 3 * NODES_MAX, TEXT_BYTES_MAX = 2048 };

const char *evidence_topic_name(enum evidence_topic topic)
{
    static const char *const names[EVIDENCE_TOPIC_COUNT] = {[EVIDENCE_CONNECTIONS] = "connections",
                                                            [EVIDENCE_FENCING] = "fencing",
                                                            [EVIDENCE_MACHINE] = "machine",
                                                            [EVIDENCE_RESOURCES] = "resources"};

    return names[topic];
}

/* ------------------------------------------------------------------- one node */

void evidence_add_fault(struct node_evidence *e, enum evidence_topic topic, uint32_t about,
                        bool has_fallback, const char *text)
{
    if (e->fault_count == FAULTS_MAX || evidence_find_fault(e, topic, about) != NULL)
        return;
    e->faults = xrealloc(e->faults, (e->fault_count + 1) * sizeof *e->faults);
    e->faults[e->fault_count++] =
        (struct evidence_fault){topic, about, has_fallback, xstrdup(text)};
}

const struct evidence_fault *evidence_find_fault(const struct node_evidence *e,
                                                 enum evidence_topic topic, uint32_t about)
{
    for (unsigned i = 0; e != NULL && i < e->fault_count; i++)
        if (e->faults[i].topic == topic && e->faults[i].about == about)
            return &e->faults[i];
    return NULL;
}

static bool has_faults_of(const struct node_evidence *e, enum evidence_topic topic,
                          const struct node_evidence *of)
{
    for (unsigned i = 0; i < of->fault_count; i++) {
        const struct evidence_fault *f = &of->faults[i],
                                    *own = evidence_find_fault(e, topic, f->about);

        if (f->topic == topic && (own == NULL || own->has_fallback != f->has_fallback ||
                                  strcmp(own->text, f->text) != 0))
            return false;
    }
    return true;
}

bool evidence_replace_topic(struct node_evidence *e, enum evidence_topic topic,
                            const struct node_evidence *from)
{
    bool was_complete = e->checked_ms[topic] != 0;
    unsigned kept = 0;
    bool has_other_gaps = topic == EVIDENCE_RESOURCES && gaps_have_changed(&e->gaps, &from->gaps);

    e->checked_ms[topic] = from->checked_ms[topic];
    if (topic == EVIDENCE_RESOURCES)
        e->gaps = from->gaps;
    if (has_faults_of(e, topic, from) && has_faults_of(from, topic, e))
        return has_other_gaps || was_complete != (from->checked_ms[topic] != 0);
    for (unsigned i = 0; i < e->fault_count; i++) {
        if (e->faults[i].topic == topic)
            free(e->faults[i].text);
        else
            e->faults[kept++] = e->faults[i];
    }
    e->fault_count = kept;
    for (unsigned i = 0; i < from->fault_count; i++)
        if (from->faults[i].topic == topic)
            evidence_add_fault(e, topic, from->faults[i].about, from->faults[i].has_fallback,
                               from->faults[i].text);
    return true;
}

void evidence_release(struct node_evidence *e)
{
    for (unsigned i = 0; i < e->fault_count; i++)
        free(e->faults[i].text);
    free(e->faults);
    *e = (struct node_evidence){0};
}

void evidence_write_ages(const struct node_evidence *e, uint64_t now_ms, struct sink *s)
{
    sink_map(s, EVIDENCE_TOPIC_COUNT);
    for (enum evidence_topic topic = 0; topic < EVIDENCE_TOPIC_COUNT; topic++) {
        sink_str(s, evidence_topic_name(topic));
        if (e == NULL || e->checked_ms[topic] == 0)
            sink_nil(s);
        else
            sink_uint(s, now_ms > e->checked_ms[topic] ? now_ms - e->checked_ms[topic] : 0);
    }
}

void evidence_write(const struct node_evidence *e, uint64_t now_ms, struct sink *s)
{
    sink_kv_map(s, "evidence", 2 + e->gaps.is_reported);
    if (e->gaps.is_reported)
        gaps_write(&e->gaps, s);
    sink_str(s, "ages_ms");
    evidence_write_ages(e, now_ms, s);
    sink_kv_array(s, "faults", e->fault_count);
    for (unsigned i = 0; i < e->fault_count; i++) {
        sink_map(s, 4);
        sink_kv_uint(s, "topic", e->faults[i].topic);
        sink_kv_uint(s, "about", e->faults[i].about);
        sink_kv_bool(s, "has_fallback", e->faults[i].has_fallback);
        sink_kv_str(s, "text", e->faults[i].text);
    }
}

void evidence_read(struct node_evidence *e, uint32_t id, const struct value *map, uint64_t now_ms)
{
    const struct value *given = value_get(map, "evidence");
    const char *text;
    uint64_t age_ms;

    evidence_release(e);
    e->node = id;
    e->gaps = gaps_read(given);
    for (enum evidence_topic topic = 0; topic < EVIDENCE_TOPIC_COUNT; topic++)
        if (value_get_uint(value_get(given, "ages_ms"), evidence_topic_name(topic), &age_ms))
            e->checked_ms[topic] = age_ms < now_ms ? now_ms - age_ms : 1;
    VALUE_EACH (item, value_get(given, "faults"))
        if (value_number(item, "topic") < EVIDENCE_TOPIC_COUNT &&
            value_get_str(item, "text", TEXT_BYTES_MAX, &text))
            evidence_add_fault(e, (enum evidence_topic)value_number(item, "topic"),
                               (uint32_t)value_number(item, "about"),
                               value_is_true(item, "has_fallback"), text);
}

/* ------------------------------------------------------------------ all nodes */

const struct node_evidence *evidence_of(const struct evidence *all, uint32_t node)
{
    for (unsigned i = 0; all != NULL && i <= NODES_MAX; i++)
        if (all->nodes[i].node == node)
            return &all->nodes[i];
    return NULL;
}

/* Get the evidence of `n` if that node would survive the loss of `lost`. */
static const struct node_evidence *evidence_of_survivor(const struct evidence *all,
                                                        const struct node *n, uint32_t lost)
{
    return n->id != lost && n->state != NODE_DOWN ? evidence_of(all, n->id) : NULL;
}

struct fault_report evidence_against_election(const struct evidence *all, const struct cluster *c,
                                              uint32_t lost)
{
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        const struct node_evidence *e = evidence_of_survivor(all, n, lost);

        for (unsigned i = 0; e != NULL && i < e->fault_count; i++) {
            const struct node *to = cluster_node(c, e->faults[i].about);

            if (e->faults[i].topic == EVIDENCE_CONNECTIONS && to != NULL && to->id != lost &&
                to->state != NODE_DOWN)
                return (struct fault_report){&e->faults[i], n, e->checked_ms[EVIDENCE_CONNECTIONS]};
        }
    }
    return (struct fault_report){0};
}

/* A node that has not tested the devices lists a fault with an empty text, since it must count
 * neither way. */
enum fencing_outlook evidence_on_fencing(const struct evidence *all, const struct cluster *c,
                                         uint32_t target, struct fault_report *ret)
{
    bool some_pass = false, some_can = false;

    *ret = (struct fault_report){0};
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        const struct node_evidence *e = evidence_of_survivor(all, n, target);
        const struct evidence_fault *f = evidence_find_fault(e, EVIDENCE_FENCING, target);

        if (f == NULL) {
            some_pass |= e != NULL && (e->checked_ms[EVIDENCE_FENCING] != 0 || e->fault_count > 0);
        } else if (f->text[0] != '\0') {
            some_can |= f->has_fallback;
            if (ret->fault == NULL || (ret->fault->has_fallback && !f->has_fallback))
                *ret = (struct fault_report){f, n, e->checked_ms[EVIDENCE_FENCING]};
        }
    }
    if (ret->fault == NULL)
        return FENCING_OUTLOOK_WORKS;
    if (some_pass)
        return FENCING_OUTLOOK_SOME_NODES;
    return some_can ? FENCING_OUTLOOK_FALLBACK : FENCING_OUTLOOK_FAILS;
}

const struct node *evidence_find_gap(const struct evidence *all, const struct cluster *c,
                                     enum evidence_topic *ret_topic)
{
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        const struct node_evidence *e = evidence_of(all, n->id);

        for (*ret_topic = 0; n->state != NODE_DOWN && *ret_topic < EVIDENCE_TOPIC_COUNT;
             ++*ret_topic)
            if (e == NULL || e->checked_ms[*ret_topic] == 0)
                return n;
    }
    return NULL;
}
