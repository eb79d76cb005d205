/* The texts of refusals are part of the state. */
#include "groupmgr/state/level.h"
#include "tests/unit/groupmgr/world.h"

static void expect_refusal(uint32_t level, const char *detail)
{
    struct world w;

    world_setup_at_level(&w, level, "A; db: app");
    check_code(world_do(&w, "drop db"), ERROR_DIR_NOT_EMPTY);
    check_text(w.reply.detail, detail);
    world_teardown(&w);
}

Test(refuse, the_singular_comes_with_its_level)
{
    expect_refusal(SINGULAR_LEVEL - 1, "db has 1 resources");
    expect_refusal(SINGULAR_LEVEL, "db has 1 resource");
}
