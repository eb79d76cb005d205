/* Answers guest.define. */
#include <inttypes.h>

#include "base/error.h"
#include "node/calls/guests/new_version.h"
#include "node/calls/handlers.h"
#include "node/services/guest_secrets.h"

enum { SYNC_MS = 10000 };

static void answer_define(struct guest_call *call, const struct resource *)
{
    struct message result;
    struct sink *s = message_begin_map(&result);

    sink_kv_uint(s, "version", guest_call_new_version(call));
    sink_kv_uint(s, "index", call->reply.index);
    guest_call_write_warnings(call, s);
    guest_call_answer(call, &result);
}

static void restore_secrets_and_store(struct guest_call *call, const struct resource *r)
{
    const struct held_guest *h = resource_held_guest(r);
    const char *xml = value_text(call->params, "xml"), *fault = NULL;
    uint64_t newest = resource_definition_version(r), base = newest;

    value_get_uint(call->params, "base", &base);
    if (base != newest) {
        guest_call_refuse(call, ERROR_REVISION_MISMATCH,
                          "the definition of %s has changed: its newest version is %" PRIu64
                          ", not %" PRIu64,
                          r->name, newest, base);
        return;
    }
    if (strlen(xml) <= GUEST_XML_BYTES_MAX) /* A longer text is refused in the next step. */
        xml = guest_secrets_restore(xml, h != NULL ? held_guest_newest(h)->xml : "", call->arena,
                                    &fault);
    if (xml == NULL)
        guest_call_refuse(call, ERROR_INVALID_PARAMETER, "%s", fault);
    else
        guest_call_store_version(call, r, xml);
}

/* A new version is also the cure for an edit that cannot be handed in, so go on in any case. */
static void on_synced(struct guest_call *call, const struct resource *r)
{
    const char *fault = guest_call_task_fault(call);

    if (fault != NULL)
        guest_call_warn(call, "this version replaces any edit that libvirt on %s still has: %s",
                        call->answers.items[0].name, fault);
    restore_secrets_and_store(call, r);
}

static void begin_define(struct guest_call *call, const struct resource *r)
{
    const struct held_guest *h = resource_held_guest(r);

    if (h != NULL && h->defined_on != 0)
        guest_call_run_task(call, h->defined_on, GUEST_TASK_SYNC, SYNC_MS, on_synced);
    else
        restore_secrets_and_store(call, r);
}

void serve_guest_define(const struct request *r)
{
    guest_call_begin(r, &(struct guest_call_plan){.first = begin_define,
                                                  .kind = COMMAND_GUEST_DEFINE,
                                                  .after_reply = answer_define});
}
