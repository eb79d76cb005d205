#include "tests/sim/switches.h"

#include <stdio.h>
#include <string.h>

#include "tests/sim/excuse.h"
#include "tests/sim/sim.h"

static unsigned cut_network;
static uint32_t cut_machines;

static bool all_know_all(void)
{
    char line[32];

    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        for (uint32_t other = 1; other <= sim.profile.machines; other++) {
            snprintf(line, sizeof line, " 10.1.0.%u\n", other);
            if (strstr(folder_text(&sim.machines[id], "addresses"), line) == NULL)
                return false;
        }
    return true;
}

void switch_cut(unsigned network, uint32_t machines)
{
    cut_network = network;
    cut_machines = machines != 0 && all_know_all() ? machines : 0;
}

void switch_repair_for_join(void)
{
    for (uint32_t id = 1; cut_network == 0 && cut_machines != 0 && id <= sim.profile.machines; id++)
        if (excuse(EXCUSE_JOIN_NEEDS_FIRST_NETWORK,
                   strstr(folder_text(&sim.machines[id], "addresses"), " 10.1.0.") == NULL))
            cut_machines = 0;
}

bool switch_passes(const struct address *address, uint32_t first, uint32_t second)
{
    unsigned network = strncmp(address->host, "10.1.", strlen("10.1.")) == 0;

    return first == second || network != cut_network ||
           (cut_machines & (1U << first | 1U << second)) == 0;
}

bool switch_isolates(unsigned network, uint32_t machine)
{
    return network == cut_network && cut_machines != 0 &&
           (sim.profile.machines == 2 || (cut_machines >> machine & 1) != 0);
}

bool switch_port_is_dead(unsigned network, uint32_t machine)
{
    return network == cut_network && (cut_machines >> machine & 1) != 0;
}
