/* Describes the types "docker" and "podman". Both engines speak the same API, so the types differ
 * in little but their socket. */
#include "base/mount_options.h"
#include "resources/schema/describe.h"
#include "resources/schema/given_container.h"

static const struct measure_word pulls[] = {{"never", 0}, {"missing", 1}, {"always", 2}, {NULL, 0}};

#define PROPERTIES(socket_)                                                                        \
    TEXT("Image", "", "image to run, such as docker.io/library/nginx:1.27", .required = true,      \
         .fault = given_check_image, NO_FILE),                                                     \
        TEXT("Command", "",                                                                        \
             "command to run, with shell quoting but no expansion; empty: the image's default",    \
             .fault = given_check_command, NO_FILE),                                               \
        TEXTS("Environment", "extra environment variables, each NAME=VALUE", .assignments = true,  \
              NO_FILE),                                                                            \
        CREDENTIALS,                                                                               \
        TEXTS("Volumes", "mounts, each SOURCE:TARGET[:OPTIONS]; SOURCE is a path or volume name",  \
              .fault = given_check_volume, ROOT_USES(VOLUME)),                                     \
        SWITCH(                                                                                    \
            "ScratchVolumes", 0,                                                                   \
            "the volumes hold only scratch data: create missing ones, and delete unmapped ones"),  \
        TEXTS("Ports", "ports or ranges to publish, each [ADDRESS:]OUTSIDE:INSIDE[/udp]",          \
              .fault = given_check_ports, NO_FILE),                                                \
        TEXT("Network", "", "host, none, or the name of a network; empty: the engine's default",   \
             NO_FILE),                                                                             \
        TEXT("User", "", "USER[:GROUP] in the container; empty: the image's default", NO_FILE),    \
        NUMBER("MemoryLimit", 0, UINT32_MAX, "memory limit of the container in MiB; 0: no limit"), \
        TEXT("Options", "", "JSON object that is merged into the request to create a container",   \
             .fault = given_check_container_options, NO_FILE),                                     \
        TEXT("ContainerName", "", "container name; empty: holdfast- and the resource's name",      \
             .fault = given_check_container_name, NO_FILE),                                        \
        NUMBER("Pull", 1, 2, "when to pull the image from its registry",                           \
               .measure = {.words = pulls}),                                                       \
        TEXT("RegistryLogin", "", "USER:PASSWORD for the registry", .secret = true, NO_FILE),      \
        NUMBER("PullTimeout", 600000, UINT32_MAX, "timeout for pulling the image", MS, .min = 1),  \
        SWITCH("WaitUntilHealthy", 0,                                                              \
               "1: online only once the container's health check has succeeded"),                  \
        NUMBER("StartTimeout", 60000, UINT32_MAX,                                                  \
               "timeout for each engine request during the start, and for becoming healthy", MS,   \
               .min = 1),                                                                          \
        NUMBER("StopTimeout", 10000, UINT32_MAX,                                                   \
               "time between the stop signal and killing the container", MS),                      \
        TEXT("Socket", socket_, "Unix socket of the engine's API", .fault = given_check_socket,    \
             ROOT_USES(CONTEXT)),                                                                  \
        CHECKS, SERVICE_FENCING(), HOST_NAME()

/* The kernel still answers for the IP address of a frozen container. On a macvlan or similar
 * network, the container's replacement on another node has the same address. */
static struct suspendability get_suspendability(const struct type *t, const struct value *set,
                                                uint32_t budget_ms)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *network = type_get_text(t, set, "Network", &a);
    bool is_private = (network[0] == '\0' || list_has("host,none,bridge,podman", network)) &&
                      strcasestr(type_get_text(t, set, "Options", &a), "\"Network") == NULL;

    if (!is_private)
        return (struct suspendability){
            SUSPEND_ON_REQUEST, "the frozen container would keep its address on a custom network"};
    return type_suspends_unless_budget_set(t, set, budget_ms);
}

#define COMMON(properties_)                                                       \
    .looks_alive_ms = 5000, .is_alive_ms = 60000, .properties = (properties_),    \
    .property_count = COUNT(properties_), .instruction_max = 1,                   \
    .instruction = {.words = kill_or_stop}, .ready_property = "WaitUntilHealthy", \
    .suspension = get_suspendability, .is_container = true, .driver = "container"

static const struct type_property docker_properties[] = {PROPERTIES("/run/docker.sock")};
static const struct type_property podman_properties[] = {PROPERTIES("/run/podman/podman.sock")};

const struct type docker_type = {
    .name = "Docker Container",
    .alias = "docker",
    .description = "runs a container through Docker's engine",
    .fault = given_check_docker,
    COMMON(docker_properties),
};

const struct type podman_type = {
    .name = "Podman Container",
    .alias = "podman",
    .description = "runs a container through Podman's API service",
    COMMON(podman_properties),
};
