#include <criterion/criterion.h>
#include <stdlib.h>

#include "node/quorum/membership/rejoin_advice.h"

static void expect(char *(*tell)(const char *, const struct config *), const char *path,
                   const char *message, const char *expected)
{
    struct config config = {.path = (char *)(uintptr_t)path, .node = "n2"};
    char *text = tell(message, &config);

    cr_expect_str_eq(text, expected);
    free(text);
}

Test(rejoin_advice, works_as_typed_wherever_the_file_is)
{
    const char *message = "evicted: `holdfast node join --replace`, then look";

    expect(adapt_advice_to_this_node, "/etc/holdfast/holdfast.conf", message, message);
    expect(adapt_advice_to_this_node, "/srv/n1.conf", message,
           "evicted: `holdfast node join --replace --config /srv/n1.conf`, then look");
    expect(adapt_advice_to_this_node, "/srv/my node's.conf", message,
           "evicted: `holdfast node join --replace --config '/srv/my node'\\''s.conf'`, then look");
    expect(adapt_advice_to_this_node, "/srv/n1.conf", "the disk is full", "the disk is full");
    expect(adapt_advice_to_this_node, "/srv/n1.conf",
           "lost: `holdfast node join --replace HOST`, or `holdfast cluster create`",
           "lost: `holdfast node join --replace --config /srv/n1.conf HOST`, or "
           "`holdfast cluster create --config /srv/n1.conf`");
    expect(adapt_advice_to_this_node, "/run/holdfast/holdfast.conf", message,
           "evicted: `scripts/compose run --rm --no-deps n2 holdfast node join --replace`, then "
           "look");
}

Test(rejoin_advice, is_told_once_for_lost_data)
{
    expect(add_advice_for_lost_data, "/n.conf", "x is damaged",
           "x is damaged. The other nodes have the data: reset and rejoin this node with "
           "`holdfast node join --replace --config /n.conf`");
    expect(add_advice_for_lost_data, "/n.conf", "gone: `holdfast node join --replace`",
           "gone: `holdfast node join --replace --config /n.conf`");
    expect(add_advice_for_lost_data, "/n.conf", "another disk: `holdfast node join n1:7400`",
           "another disk: `holdfast node join n1:7400`");
}
