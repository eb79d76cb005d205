#include "resources/types/disk/lvm_setup.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "resources/driver/disk_fencing/lvm.h"
#include "resources/driver/standby_question.h"
#include "resources/os/reservations/block.h"

enum { PV_NAME, PV_GROUP, PV_SIZE, DEVICE_SIZE };

/* Get the `pvs` row of device `node`; NULL if there is none. `*status` is as in lvm_report. */
static const struct lvm_row *find_pv(struct driver *d, const char *node, bool foreign, int *status)
{
    struct lvm_report all = lvm_report(d, "pvs", "pv_name,vg_name,pv_size,dev_size", foreign, NULL);

    *status = all.status;
    for (const struct lvm_row *r = all.rows; r < all.rows + all.count; r++)
        if (file_is_same(r->fields[PV_NAME], node))
            return r;
    return NULL;
}

/* Warn if thin, cache or RAID volumes are activated at boot: that may damage data, and makes the
 * node refuse to start the disk resource. */
static enum driver_outcome check_autoactivation(struct driver *d, const char *group)
{
    enum { GROUP, ATTRIBUTES, BY_VOLUME, BY_GROUP };
    struct lvm_report all =
        lvm_report(d, "lvs", "vg_name,lv_attr,lv_autoactivation,vg_autoactivation", true, NULL);
    bool activates = false;

    for (const struct lvm_row *r = all.rows; r < all.rows + all.count; r++)
        activates |= strcmp(r->fields[GROUP], group) == 0 && *r->fields[ATTRIBUTES] != '-' &&
                     *r->fields[BY_VOLUME] == '1' && *r->fields[BY_GROUP] == '1';
    if (!activates || LVM_RUN(d, "config", "activation/auto_activation_volume_list").status <= 0)
        return DRIVER_DONE;
    return driver_fail(ERROR_BUSY,
                       STANDBY_RISK "each boot activates the thin, snapshot, cache or RAID volumes "
                                    "of %s, which only the owner may do: run `vgchange "
                                    "--setautoactivation n %s` on the owner",
                       group, shell_word(group).text);
}

static enum driver_outcome check_physical_volume(struct driver *d, const char *node,
                                                 bool is_encrypted)
{
    bool thorough = start_check_is_thorough(d->question);
    int status;
    const struct lvm_row *own = find_pv(d, node, false, &status);
    const struct lvm_row *r = own == NULL && status == 0 ? find_pv(d, node, true, &status) : own;

    if (r != NULL && is_encrypted &&
        strtoull(r->fields[PV_SIZE], NULL, 10) > strtoull(r->fields[DEVICE_SIZE], NULL, 10))
        return driver_fail(ERROR_IO_DEVICE,
                           "%s was grown on another node: rescan its disk here, and run "
                           "`cryptsetup resize %s`",
                           node, shell_path(node).text);
    if (!thorough || status == TOOL_NOT_FOUND)
        return DRIVER_DONE;
    if (status != 0 && r == NULL)
        return driver_fail(ERROR_TIMEOUT, STANDBY_UNCHECKED "LVM's `pvs` has failed or timed out");
    /* Warn more mildly if the group has a VM: the LVM volumes may belong to its guest. */
    const char *severity = value_is_true(d->question, "has_guest") ? STANDBY_CAVEAT : STANDBY_RISK;
    if (r == NULL)
        return driver_fail(ERROR_NOT_FOUND,
                           "%sLVM ignores the physical volume %s, so its volumes cannot be "
                           "activated: add it to the devices file with `lvm lvmdevices --adddev "
                           "%s`, or correct the filter in lvm.conf",
                           severity, node, shell_path(node).text);
    if (own == NULL && !value_is_true(d->question, "activates_volumes"))
        return driver_fail(ERROR_ACCESS_DENIED,
                           "%sthe volume group %s has another node's system ID, so its volumes "
                           "cannot be activated: run `vgchange --systemid '' %s` on that node, or "
                           "let the agent LVM-activate move the ID",
                           severity, r->fields[PV_GROUP], shell_word(r->fields[PV_GROUP]).text);
    return check_autoactivation(d, r->fields[PV_GROUP]);
}

/* Unless thorough, check only the size of LUKS devices: a start has no key to resize them. */
enum driver_outcome lvm_setup_check(struct driver *d, const char *directory)
{
    struct arena *a = &d->call;

    for (const char **one = block_list_above(directory, a); *one != NULL; one++) {
        bool is_encrypted = block_has_dm_uuid_prefix(*one, "CRYPT-", a);

        if ((is_encrypted || start_check_is_thorough(d->question)) &&
            lvm_is_physical_volume(*one, a) &&
            check_physical_volume(d, block_device_path(*one, a), is_encrypted) != DRIVER_DONE)
            return DRIVER_NOT_HERE;
    }
    return DRIVER_DONE;
}
