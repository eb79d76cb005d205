/* What the driver knows as rewind.h, kept_files.h and timelines.h. pg_rewind is in tool.c. */
#include "resources/types/postgresql/backups/timelines.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/repairs/kept_files.h"
#include "resources/types/postgresql/repairs/rewind.h"
#include "resources/types/postgresql/server.h"
#include "tests/sim/database/world.h"

enum { HALF_DONE_PER_MILLE = 300 };

const char *rewind_prepare(struct instance *in, const char *source)
{
    if (!postgres_accepts(world.current, conninfo_node(source), true))
        return "the primary does not answer";
    world.current->is_rewound = world.current->is_half_rewound = false;
    world.current->lacks_wal_to_rewind = false;
    return directory_set_marker(in, MARKER_REWINDING, true);
}

void rewind_start(struct instance *in, struct tool *t, const char *const *argv)
{
    tool_start(in, t, argv);
}

enum rewind_outcome rewind_examine(struct instance *in, bool has_succeeded)
{
    struct node *n = world.current;

    (void)in;
    process_hesitate();
    if (n->is_rewound)
        return REWIND_DONE;
    if (has_succeeded || n->lacks_wal_to_rewind)
        return REWIND_REFUSED;
    n->is_half_rewound |= !world.has_archive && chance(HALF_DONE_PER_MILLE);
    return n->is_half_rewound ? REWIND_HALF_DONE : REWIND_DISTURBED;
}

const char *kept_files_put_back(struct instance *in)
{
    if (world.current->is_half_rewound)
        fail("%s uses a directory that is half rewound", world.current->name);
    return directory_set_marker(in, MARKER_REWINDING, false);
}

bool server_log_shows_failed_recovery(struct instance *in)
{
    (void)in;
    return false;
}

/* No other server writes to the model's archive. */
uint64_t timelines_last_taken(struct instance *in)
{
    (void)in;
    return 0;
}

void timelines_skip(struct instance *in, uint64_t last, const char *history)
{
    (void)in;
    (void)last;
    (void)history;
}

void timelines_record_taken(struct instance *in, uint64_t timeline)
{
    (void)in;
    (void)timeline;
}

void timelines_offer_placeholder(struct instance *in, uint64_t timeline, bool offers)
{
    (void)in;
    (void)timeline;
    (void)offers;
}
