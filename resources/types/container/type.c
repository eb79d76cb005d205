/* Describes the types "docker" and "podman". Both engines speak the same API, so the types differ
 * in little but their socket. */
#include "resources/schema/describe.h"
#include "resources/types/container/given.h"

static const struct measure_word kill_or_stop[] = {{"kill", 0}, {"stop", 1}, {NULL, 0}};
static const struct measure_word pulls[] = {{"never", 0}, {"missing", 1}, {"always", 2}, {NULL, 0}};

#define PROPERTIES(socket_)                                                                        \
    TEXT("Image", "", "image to run, such as docker.io/library/nginx:1.27", .required = true,      \
         .fault = given_image_fault),                                                              \
        TEXT("Command", "",                                                                        \
             "words to run, with quotes as in a shell but no expansion; empty: the image's own",   \
             .fault = given_command_fault),                                                        \
        TEXTS("Environment", "more environment, each NAME=VALUE", .assignments = true),            \
        CREDENTIALS,                                                                               \
        TEXTS("Volumes", "each SOURCE:TARGET[:OPTIONS]; SOURCE is a path or the name of a volume", \
              .fault = given_volume_fault),                                                        \
        SWITCH("ScratchVolumes", 0,                                                                \
               "its volumes may start empty: create missing ones, and do not warn", .level = 4),   \
        TEXTS("Ports", "ports or ranges to publish, each [ADDRESS:]OUTSIDE:INSIDE[/udp]",          \
              .fault = given_ports_fault),                                                         \
        TEXT("Network", "", "host, none, or the name of a network; empty: the engine's default"),  \
        TEXT("User", "", "USER[:GROUP] in the container; empty: the image's own"),                 \
        NUMBER("MemoryLimit", 0, UINT32_MAX, "MiB of memory that it may use; 0: no limit"),        \
        TEXT("Options", "", "JSON object that is merged into the request to create a container",   \
             .fault = given_container_options_fault),                                              \
        TEXT("ContainerName", "", "name in the engine; empty: holdfast- and the resource's name",  \
             .fault = given_container_name_fault),                                                 \
        NUMBER("Pull", 1, 2, "when to fetch the image from its registry",                          \
               .measure = {.words = pulls}),                                                       \
        TEXT("RegistryLogin", "", "USER:PASSWORD for the registry", .secret = true),               \
        NUMBER("PullTimeout", 600000, UINT32_MAX, "time to fetch the image", MS, .min = 1),        \
        SWITCH("WaitUntilHealthy", 0, "1: online only once its health check has succeeded"),       \
        NUMBER("StartTimeout", 60000, UINT32_MAX,                                                  \
               "time for each answer of the engine during the start, and to become healthy", MS,   \
               .min = 1),                                                                          \
        NUMBER("StopTimeout", 10000, UINT32_MAX,                                                   \
               "time that it has after its stop signal, then it is killed", MS),                   \
        TEXT("Socket", socket_, "Unix socket of the engine's API", .fault = given_socket_fault)

#define COMMON(properties_)                                                       \
    .looks_alive_ms = 5000, .is_alive_ms = 60000, .properties = (properties_),    \
    .property_count = COUNT(properties_), .instruction_max = 1,                   \
    .instruction = {.words = kill_or_stop}, .ready_property = "WaitUntilHealthy", \
    .driver = "container", .level = 3

static const struct type_property docker_properties[] = {PROPERTIES("/run/docker.sock")};
static const struct type_property podman_properties[] = {PROPERTIES("/run/podman/podman.sock")};

const struct type docker_type = {
    .name = "Docker Container",
    .alias = "docker",
    .description = "runs a container through Docker's engine",
    .fault = given_docker_fault,
    COMMON(docker_properties),
};

const struct type podman_type = {
    .name = "Podman Container",
    .alias = "podman",
    .description = "runs a container through Podman's API service",
    COMMON(podman_properties),
};
