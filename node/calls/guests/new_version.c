#include "node/calls/guests/new_version.h"

#include "base/error.h"
#include "groupmgr/state/resources/alternatives.h"
#include "node/calls/guests/domain_xml.h"
#include "node/checks/standby_check.h"
#include "node/services/guest_secrets.h"
#include "resources/driver/protocol.h"

enum { CHECK_MS = DRIVER_SILENCE_MS + 2000 };

static bool repeats_newest_version(const struct guest_call *call, const struct resource *r)
{
    const struct held_guest *h = resource_held_guest(r);

    return h != NULL && strcmp(held_guest_newest(h)->xml, call->cmd.guest.xml) == 0;
}

static void submit_or_only_answer(struct guest_call *call, const struct resource *r)
{
    struct message result;

    if (!value_is_true(call->params, "check_only")) {
        guest_call_submit(call);
        return;
    }
    struct sink *s = message_begin_map(&result);

    sink_kv_uint(s, "version", resource_definition_version(r) + !repeats_newest_version(call, r));
    sink_kv_str(s, "xml", guest_secrets_mask(call->cmd.guest.xml, call->arena));
    guest_call_write_warnings(call, s);
    guest_call_answer(call, &result);
}

/* ------------------------------------------------------ the nodes' verdicts */

/* Get why a node rejects the definition; NULL if it accepts it, perhaps with a warning. */
static const char *judge_answer(struct guest_call *call, const struct node_answer *answer)
{
    const char *lack = guest_call_line(call, answer->output);
    size_t word = strcspn(lack, " =");

    if (lack[word] == '=')
        guest_call_warn(call, "%s: %s", answer->name, lack + word + 1);
    else if (standby_answer_kind(lack) > RESULT_CANNOT_START)
        guest_call_warn(call, "%s: %s", answer->name, lack);
    else if (lack[0] != '\0')
        return lack;
    return NULL;
}

struct verdict {
    unsigned accepted, rejected;
    const char *causes; /* "n1, n2: cause; n3: cause". */
};

static struct verdict collect_verdict(struct guest_call *call)
{
    struct verdict v = {.causes = ""};
    const char *nodes = NULL, *last = NULL, *earlier = "";

    for (const struct node_answer *answer = call->answers.items;
         answer < call->answers.items + call->answers.count; answer++) {
        if (answer->output == NULL) {
            guest_call_warn(call, "%s has not checked the definition: %s", answer->name,
                            answer->failure);
            continue;
        }
        const char *cause = judge_answer(call, answer);

        v.accepted += cause == NULL;
        if (cause == NULL)
            continue;
        bool is_same = last != NULL && strcmp(cause, last) == 0;

        if (last != NULL && !is_same)
            earlier = arena_printf(call->arena, "%s; ", v.causes);
        nodes = is_same ? arena_printf(call->arena, "%s, %s", nodes, answer->name) : answer->name;
        v.causes = arena_printf(call->arena, "%s%s: %s", earlier, nodes, cause);
        v.rejected++;
        last = cause;
    }
    return v;
}

static void on_checked(struct guest_call *call, const struct resource *r)
{
    const struct verdict v = collect_verdict(call);
    bool is_forced = value_is_true(call->params, "force");

    if (v.rejected > 0 && (v.accepted == 0 || !is_forced)) {
        guest_call_refuse(call, ERROR_INVALID_DATA, "the guest could not start on %s%s", v.causes,
                          v.accepted > 0 ? ". --force stores the definition anyway" : "");
    } else if (v.accepted == 0 && !is_forced) {
        guest_call_refuse(call, ERROR_HOST_NODE_NOT_AVAILABLE,
                          "no possible owner of %s could check the definition%s%s. --force stores "
                          "it unchecked",
                          r->name, call->warning_count > 0 ? ": " : "",
                          call->warning_count > 0 ? call->warnings[call->warning_count - 1] : "");
    } else {
        if (v.rejected > 0)
            guest_call_warn(call, "the guest could not start on %s", v.causes);
        submit_or_only_answer(call, r);
    }
}

static void check_on_possible_owners(struct guest_call *call, const struct resource *r)
{
    const struct cluster *c = api_cluster(call->api);
    const struct guest_question question = {.resource = r->id, .definition = call->cmd.guest.xml};

    call->answers.count = 0;
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (!n->witness && node_has_type_of(n, r) && group_is_allowed_on(r->group, n))
            node_answers_add(&call->answers, n, call->arena);
    guest_call_ask(call, &question, CHECK_MS, on_checked);
}

/* ---------------------------------------------------------------- the text */

void guest_call_store_version(struct guest_call *call, const struct resource *r, const char *xml)
{
    const struct held_guest *h = resource_held_guest(r);
    struct command *cmd = &call->cmd;
    const char *fault = domain_xml_complete(xml, h != NULL ? held_guest_newest(h)->xml : NULL,
                                            call->arena, &cmd->guest.xml);

    if (fault == NULL)
        fault = domain_xml_read(cmd->guest.xml, call->arena, &cmd->guest.facts);
    if (fault != NULL) {
        guest_call_refuse(call, ERROR_INVALID_PARAMETER, "%s", fault);
        return;
    }
    /* The text now has parts of this version, so it must not replace a later one. */
    cmd->guest.base = resource_definition_version(r);
    if (guest_call_refuse_if_invalid(call))
        return;
    if (repeats_newest_version(call, r))
        submit_or_only_answer(call, r);
    else
        check_on_possible_owners(call, r);
}
