/* A fuzz target for the configuration file. A file is taken or refused, and a refusal says why. */
#include "node/host/config/config.h"

#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct config config;
    char *said = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&said, &len);

    fuzz_quiet();
    fuzz_folder();
    if (config_load(fuzz_file("holdfast.conf", data, size), out, &config) == 0) {
        MUST(config_self(&config) != NULL);
        config_print(&config, out);
        config_release(&config);
    }
    MUST(fclose(out) == 0 && len > 0);
    free(said);
    return 0;
}
