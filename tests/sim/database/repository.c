/* The archive's repository, which is away at times, the archiver of a primary, and the operator who
 * decides when the disks fill.
 *
 * In each third history the command has two destinations, and most outages hit only the second. The
 * command then stores its file in the first, where restore_command finds it, and fails. Such a file
 * has STATUS_READY, and one that is in all destinations has STATUS_DONE. */
#include "base/memory.h"
#include "tests/sim/database/wal.h"

#define CONSENT_WORDS "`holdfast attribute set accept-archive-gap-db=yes`"

enum { PATIENCE_MS = 200000 };
/* Answers are lost for this long after the healing. A command that went on losing them, and refused
 * each second try, would stop a server without a cluster, too. */
enum { LOSING_MS = 60000 };

static struct files archived;
static bool is_away, stays_away, has_two_destinations;
static unsigned outage_count;
/* How often in a thousand a driver's command fails after its work, as when its connection breaks.
 * The file is then a duplicate. */
static unsigned lost_answers;
static uint64_t change_ms, faulty_ms;
static unsigned readiness; /* How often in a thousand ticks the operator answers a question. */

bool repository_stays_away(void)
{
    return is_away && stays_away;
}

void repository_choose(void)
{
    bool are_alike = chance(300);

    stays_away = chance(250);
    world.has_restore_command = stays_away || chance(600);
    world.refuses_duplicates = stays_away || chance(500);
    lost_answers = world.has_restore_command && chance(stays_away ? 700 : 300) ? 300 : 0;
    has_two_destinations = world.seed % 3 == 1;
    world.load = stays_away ? 100 : (unsigned)between(10, 60);
    readiness = chance(300) ? (unsigned)between(1, 5) : 0;
    change_ms = world.now_ms + between(stays_away ? 15000 : 2000, 20000);
    EACH_NODE (n) {
        disk_of(n)->capacity =
            are_alike && n->id > 0 ? disk_of(world.nodes)->capacity : (unsigned)between(40, 120);
        disk_of(n)->fills_to_the_brim = chance(300);
        trace(n, "the disk holds %u segments", disk_of(n)->capacity);
    }
    trace(NULL, "archive_command has %s and %s duplicates, and there is %s restore_command",
          has_two_destinations ? "two destinations" : "one destination",
          world.refuses_duplicates ? "refuses" : "compares",
          world.has_restore_command ? "a" : "no");
}

static void act_as_operator(void)
{
    EACH_NODE (n) {
        if (strstr(n->archive_warning, CONSENT_WORDS) != NULL && chance(readiness))
            cluster_accept_archive_gap();
    }
}

static bool first_is_away(void)
{
    return is_away && (!has_two_destinations || outage_count % 3 == 0);
}

void repository_tick(void)
{
    if (!world.has_archive)
        return;
    if (world.is_healed ? is_away : is_due(change_ms) && !(is_away && stays_away)) {
        is_away = !is_away;
        outage_count += is_away;
        change_ms = world.now_ms + between(500, is_away && chance(700) ? 150000 : 15000);
        trace(NULL, "the repository is %s",
              first_is_away() ? "away"
              : is_away       ? "half away"
                              : "back");
    }
    if (!world.is_healed)
        faulty_ms = world.now_ms;
    /* Only the operator can free a disk of files that the archive has, and refuses. */
    if (world.refuses_duplicates && !world.has_restore_command && !lasts(faulty_ms + PATIENCE_MS))
        readiness = 1;
    else if (world.is_healed)
        readiness = 0;
    EACH_NODE (n) {
        if (lasts(faulty_ms + PATIENCE_MS) || disk_has_room(n, CLONE_SEGMENTS) ||
            !oracle_lets_operator_add_space(n))
            continue;
        disk_of(n)->capacity += 2 * CLONE_SEGMENTS;
        trace(n, "the operator adds space");
    }
    if (readiness > 0)
        act_as_operator();
}

const struct inode *repository_peek(struct file_name name)
{
    return files_open(&archived, name);
}

bool repository_has_everywhere(struct file_name name, struct contents contents)
{
    const struct file *f = files_find(&archived, name);

    return f != nullptr && f->status == STATUS_DONE && contents_equal(f->inode->contents, contents);
}

const struct inode *repository_fetch(struct file_name name)
{
    return first_is_away() || !world.has_restore_command ? NULL : repository_peek(name);
}

bool repository_store(const struct node *n, struct file_name name, struct contents contents,
                      bool is_driver)
{
    struct file *f = files_find(&archived, name);

    if (first_is_away() || (f != nullptr && !contents_equal(f->inode->contents, contents)))
        return false;
    if (f != nullptr && f->status == STATUS_DONE)
        return !is_away && !world.refuses_duplicates;
    if (f == nullptr) {
        trace(n, "the archive gets %s from the %s", file_name_text(name),
              is_driver ? "driver" : "server");
        oracle_on_archiving(n, name, contents, is_driver);
        f = files_link(&archived, name, xcalloc(1, sizeof(struct inode)));
        f->inode->contents = contents;
    }
    f->status = is_away ? STATUS_READY : STATUS_DONE;
    return !is_away && !(is_driver && chance(lost_answers) && lasts(faulty_ms + LOSING_MS));
}

/* History files come first. */
static bool comes_before(struct file_name a, struct file_name b)
{
    if ((a.segment == 0) != (b.segment == 0))
        return a.segment == 0;
    return a.timeline != b.timeline ? a.timeline < b.timeline : a.segment < b.segment;
}

/* The command and the new status are one step here. A crash between them would block a command that
 * refuses duplicates, with or without a cluster. */
void repository_run_archiver(struct node *n)
{
    struct files *pg_wal = &disk_of(n)->pg_wal;
    struct file *first = NULL;

    if (!world.has_archive || first_is_away() || n->role.wal.holds_archive ||
        n->server.session.role.wal.holds_archive || !chance(100))
        return;
    EACH_FILE(f, pg_wal)
    if (f->status == STATUS_READY && (first == NULL || comes_before(f->name, first->name)))
        first = f;
    if (first != NULL && first->inode == NULL)
        file_remove(n, pg_wal, first);
    else if (first != NULL && repository_store(n, first->name, first->inode->contents, false))
        file_set_status(first, STATUS_DONE);
}
