#include "node/quorum/witness/pair/stores/bucket/key.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/secret.h"
#include "node/quorum/witness/pair/stores/program.h"

void key_load(const char *setting, struct access_key *ret)
{
    const char *path = secret_path(setting);
    char source[160] = "the key";
    [[gnu::cleanup(bytes_release)]] struct bytes text = {0};

    if (path == NULL) {
        bytes_append_text(&text, setting);
    } else {
        (void)snprintf(source, sizeof source, "the key file %s", path);
        if (!file_load(path, O_NONBLOCK | O_NOCTTY, ACCESS_KEY_TEXT_BYTES_MAX, &text))
            fail("cannot read %s (%s): holdfastd needs it on both nodes", source, strerror(errno));
    }
    const char *fault = access_key_parse(&text, ret);
    if (fault != NULL)
        fail("%s %s", source, fault);
}
