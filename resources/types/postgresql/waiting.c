#include "resources/types/postgresql/waiting.h"

#include <inttypes.h>

#include "base/format/shell_quote.h"
#include "resources/types/postgresql/cluster.h"

static const char *consent_command(struct instance *in)
{
    const char *consent = instance_text(in, CONSENT_PREFIX "%s=%" PRIu64, in->d->copy.instance,
                                        rules_data_loss_consent_value(&in->view));

    return instance_text(in, "`holdfast attribute set %s`",
                         shell_operand_with(consent, "--node", in->d->node).text);
}

static const char *describe_wal(struct instance *in, uint64_t position)
{
    const char *text = instance_text(in, "timeline %" PRIu64, in->database.timeline);

    return position == 0 ? text
                         : instance_text(in, "%s, WAL up to %" PRIX64 "/%" PRIX64, text,
                                         position >> 32, position & UINT32_MAX);
}

const char *explain_missing_primary(struct instance *in, uint64_t position)
{
    const struct view *v = &in->view;
    const char *awaited = format_nodes(v, rules_awaited_copies(v), &in->arena);

    if (v->record.version == 0 && awaited[0] != '\0')
        return instance_text(
            in,
            "the first promotion waits for the copies on %s, which may have "
            "data: start them, or do without each by `holdfast group offline SET@NODE`",
            awaited);
    if (in->database.system == 0 && v->record.version != 0)
        return instance_text(in,
                             "this copy has no data, and waits for the last primary, %s. If the "
                             "database is permanently gone, run %s",
                             v->copies[v->record.primary].node,
                             cluster_delete_command(in, RECORD_PREFIX));
    if (v->record.version == 0)
        return in->database.system == 0
                   ? NULL
                   : instance_text(in,
                                   "it is not clear which node has the newest database: to "
                                   "choose this one (%s), run %s",
                                   in->database.is_restored ? "a restored backup"
                                                            : describe_wal(in, position),
                                   consent_command(in));
    if (rules_record_is_outdated(v))
        return instance_text(in,
                             "the cluster was recovered by force, so the lost nodes may have later "
                             "commits than this copy (%s). To promote it, and go on without those, "
                             "run %s. The other nodes' data is then set aside",
                             describe_wal(in, position), consent_command(in));
    if (v->record.is_restoring != 0)
        return instance_text(in,
                             "the recovery of a backup on %s has not finished. To go on with this "
                             "copy instead (%s), run %s",
                             v->copies[v->record.primary].node, describe_wal(in, position),
                             consent_command(in));
    if (v->record.primary == v->self)
        return instance_text(in,
                             "the last primary ran here, but this is not the data that it left: "
                             "start the standbys. To go on without the later commits, run %s",
                             consent_command(in));
    return instance_text(in,
                         "no running copy is known to have every acknowledged commit: bring back "
                         "%s. To promote this copy, and lose the commits that only %s has, run %s",
                         awaited, awaited, consent_command(in));
}

const char *explain_restored_backup(struct instance *in)
{
    if (in->view.record.version == 0)
        return explain_missing_primary(in, 0);
    return instance_text(
        in,
        "%s is a restored backup, which is not recovered while the cluster has another database. "
        "To "
        "make this copy a standby, create the file standby.signal there, and restart the copy. To "
        "replace the database with it, and lose later commits, take the group set offline, run %s, "
        "and bring the set online",
        in->data, cluster_delete_command(in, RECORD_PREFIX));
}
