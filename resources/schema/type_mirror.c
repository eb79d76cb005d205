/* Describes the type "Mirror". */
#include "base/mirror_defaults.h"
#include "resources/schema/describe.h"
#include "resources/schema/given_mirror.h"

/* NUMBER() makes a text of its default, so a macro must be expanded first. */
#define NUMBER_WITH_MACRO(...) NUMBER(__VA_ARGS__)

static const struct type_property properties[] = {
    TEXTS("Disks", "the two nodes and their disks, each NODE:/PATH", .required = true,
          .fault = given_check_mirror_disk, NO_FILE),
    TEXT("SeedNode", "", "node of the first promotion; empty: the first of Disks", NO_FILE),
    TEXTS("Seed", "directories that the first promotion copies to data/NAME, each NAME=/PATH",
          .assignments = true, .fault = given_check_mirror_seed, NO_FILE),
    TEXT("Network", "", "subnet that carries the replication; empty: that of the cluster", NO_FILE),
    SWITCH("Encryption", 1, "replicate through WireGuard"),
    NUMBER_WITH_MACRO("Port", MIRROR_DEFAULT_PORT, 65535,
                      "port of the replication: UDP with Encryption, and else TCP", .min = 1),
    NUMBER_WITH_MACRO("Minor", MIRROR_DEFAULT_MINOR, 4095, "number of the device, /dev/drbdMINOR"),
    CHECKS,
};

const struct type mirror_type = {
    .name = "Mirror",
    .alias = "mirror",
    .description = "a file system mirrored between two nodes' disks, as the copies of a group set",
    .level = 8,
    .looks_alive_ms = 10000,
    .is_alive_ms = 60000,
    .properties = properties,
    .property_count = COUNT(properties),
    .fault = given_check_mirror,
    .driver = "mirror",
    .suspension = type_always_suspends,
    .suspends_promoted = true,
    .takes_data_over = true,
};
