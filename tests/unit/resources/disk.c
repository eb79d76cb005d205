/* The replies of disks, and what a take does about refusals. disk_races.c has the concurrency. */
#include <criterion/criterion.h>
#include <string.h>

#include "resources/os/reservations/replies.h"
#include "resources/os/reservations/reservation.h"
#include "resources/os/reservations/transport.h"

/* A disk that obeys, but can neither persist nor abort. */
struct plain {
    struct disk_holder holder;
    uint64_t registrant;
    unsigned registrations;
    bool ignores, is_silent;
};

static enum disk_result on_send(struct disk *d, unsigned path, const struct disk_command *c)
{
    struct plain *p = d->data;

    if (p->is_silent || (d->multipath && path == 0 && c->action != DISK_REGISTER))
        return DISK_UNAVAILABLE;
    if (c->action == DISK_PREEMPT_ABORT || (c->action == DISK_REGISTER && d->persists))
        return DISK_UNSUPPORTED;
    p->registrations += c->action == DISK_REGISTER;
    if (c->holder != NULL)
        *c->holder = p->holder;
    if (c->keys != NULL && p->holder.key != 0)
        disk_keys_add(c->keys, p->holder.key);
    if (c->keys != NULL && p->registrant != 0)
        disk_keys_add(c->keys, p->registrant);
    if (c->action == DISK_PREEMPT && c->other == p->registrant)
        p->registrant = 0;
    else if ((c->action == DISK_RESERVE || c->action == DISK_PREEMPT) && !p->ignores)
        p->holder = (struct disk_holder){c->type, c->key};
    return DISK_OK;
}

static unsigned two_paths(struct disk *d)
{
    (void)d;
    return 2;
}

/* The first path of a multipath map is broken. */
static struct disk disk_of(struct plain *p, bool multipath)
{
    static const struct disk_transport transport = {two_paths, on_send};

    return (struct disk){.path = "/dev/x",
                         .multipath = multipath,
                         .persists = true,
                         .transport = &transport,
                         .data = p};
}

Test(disk, a_take_does_without_persistence_abort_and_a_path_and_registers_once)
{
    for (int multipath = 0; multipath <= 1; multipath++) {
        struct plain p = {.holder = {1, 4}};
        struct disk d = disk_of(&p, multipath);
        uint64_t former = 0;

        cr_assert(disk_take(&d, 5, &former) == DISK_OK && former == 4 && p.holder.key == 5);
        cr_assert(!d.persists && d.cannot_abort);
        cr_assert(disk_take(&d, 5, NULL) == DISK_OK && disk_verify_registration(&d, 5) == DISK_OK);
        cr_assert_eq(p.registrations, 1);
    }
}

Test(disk, a_refused_take_registers_nothing_and_names_the_remedy)
{
    struct {
        struct plain disk;
        uint64_t token;
        enum disk_result result;
        const char *advice;
    } cases[] = {
        {{.holder = {1, disk_key(2, 6)}}, 5, DISK_SUPERSEDED, "disk release /dev/x"},
        {{.holder = {1, disk_key(1, 4)}}, 5, DISK_FOREIGN, "disk release /dev/x"},
        {{.holder = {7, 0}}, 5, DISK_FOREIGN, "reserved by another"},
        {{.registrant = disk_key(1, 4)}, 5, DISK_FOREIGN, "registered by another"},
        {{.holder = {1, disk_key(DISK_TAG_WITNESS, 4)}}, 5, DISK_FOREIGN, "witness --remove"},
        {{.holder = {0}}, UINT64_C(1) << DISK_TOKEN_BITS, DISK_INVALID, "does not fit"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct disk d = disk_of(&cases[i].disk, true);

        cr_assert_eq(disk_take(&d, disk_key(2, cases[i].token), NULL), cases[i].result, "%zu", i);
        cr_assert(strstr(d.error, cases[i].advice) != NULL, "%s", d.error);
        cr_assert_eq(cases[i].disk.registrations, 0);
    }
}

Test(disk, a_foreign_registrant_keeps_a_single_path_exclusive)
{
    for (uint16_t tag = 1; tag <= 2; tag++) {
        struct plain p = {.registrant = disk_key(tag, 4)};
        struct disk d = disk_of(&p, false);

        d.offers_registrants = true;
        cr_assert_eq(disk_take(&d, disk_key(2, 5), NULL), DISK_OK);
        cr_assert_eq(p.holder.type, tag == 2 ? DISK_TYPE_REGISTRANTS : DISK_TYPE_EXCLUSIVE);
        cr_assert_eq(p.registrant, tag == 2 ? 0 : disk_key(tag, 4));
    }
}

Test(disk, a_disk_that_only_acknowledges_is_not_taken)
{
    struct plain p = {.ignores = true};
    struct disk d = disk_of(&p, false);

    cr_assert_eq(disk_take(&d, 5, NULL), DISK_CONFLICT);
}

Test(disk, a_check_removes_former_owners_and_distinguishes_loss_from_silence)
{
    struct plain p = {.holder = {DISK_TYPE_REGISTRANTS, 5}, .registrant = 4};
    struct disk d = disk_of(&p, true);

    cr_assert(disk_check_reservation(&d, 5) == DISK_OK && p.registrant == 0);
    p.registrant = 6;
    cr_assert(disk_check_reservation(&d, 5) == DISK_OK && p.registrant == 6);
    p.is_silent = true;
    cr_assert_eq(disk_verify_registration(&d, 5), DISK_UNAVAILABLE);
    p = (struct plain){0};
    cr_assert(disk_verify_registration(&d, 5) == DISK_CONFLICT && p.registrations == 0 &&
              p.holder.type == 0);
}

Test(disk, a_truncated_reply_is_never_read_as_a_free_disk)
{
    const uint8_t scsi[24] = {[7] = 16, [15] = 9, [21] = 5};
    const uint8_t nvme[48] = {[4] = 1, 1, [26] = 1, [40] = 9};
    struct disk_holder holder;
    struct disk_keys keys;

    for (size_t len = 0; len < 22; len++)
        cr_assert(!scsi_decode_holder(scsi, len, &holder) && !scsi_decode_keys(scsi, len, &keys));
    cr_assert(scsi_decode_holder(scsi, 24, &holder) && holder.key == 9 && holder.type == 5);
    cr_assert_not(nvme_decode_report(nvme, 47, false, &holder, &keys));
    cr_assert(nvme_decode_report(nvme, 48, false, &holder, &keys) && holder.key == 9 &&
              holder.type == 1);
}

Test(disk, too_many_keys_are_refused)
{
    uint8_t reply[8 + 8 * (DISK_KEYS_MAX + 1)] = {[6] = (sizeof reply - 8) >> 8};
    struct disk_keys keys;

    for (unsigned i = 0; i <= DISK_KEYS_MAX; i++)
        reply[8 + 8 * i] = (uint8_t)i;
    cr_assert_not(scsi_decode_keys(reply, sizeof reply, &keys));
    reply[8] = 1;
    cr_assert(scsi_decode_keys(reply, sizeof reply, &keys) && keys.count == DISK_KEYS_MAX);
}

Test(disk, the_wwid_names_the_unit_and_not_the_port)
{
    const uint8_t page[] = "\0\x83\0\x14"
                           "\2\1\0\3abc"
                           "\1\x13\0\3xyz"
                           "\1\3\0\2\x60\x01";
    char id[DISK_ID_BYTES];

    cr_assert(scsi_decode_id(page, sizeof page, id));
    cr_assert_str_eq(id, "naa.6001");
}

Test(disk, the_last_of_two_equal_designators_is_the_wwid)
{
    const uint8_t page[] = "\0\x83\0\x0c"
                           "\1\3\0\2\x60\x01"
                           "\1\3\0\2\x60\x02";
    char id[DISK_ID_BYTES];

    cr_assert(scsi_decode_id(page, sizeof page, id));
    cr_assert_str_eq(id, "naa.6002");
}

Test(disk, sense_data_has_two_formats)
{
    struct scsi_sense s;

    cr_assert(scsi_decode_sense((uint8_t[18]){0xf0, 0, 6, [12] = 0x2a, 5}, 18, &s));
    cr_assert(s.key == 6 && s.code == 0x2a && s.qualifier == 5);
    cr_assert(scsi_decode_sense((uint8_t[8]){0x72, 5, 0x24, 1}, 8, &s));
    cr_assert(s.key == 5 && s.code == 0x24 && s.qualifier == 1);
}
