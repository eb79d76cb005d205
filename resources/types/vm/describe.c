#include "resources/types/vm/describe.h"

#include <libvirt/libvirt-qemu.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/format/json.h"
#include "base/format/xml.h"
#include "resources/types/vm/connection.h"

enum { CONNECT_STEP_MS = 100, PING_S = 2 };

/* Do not wait for a libvirtd that is not there. */
static virConnectPtr connect_if_present(void)
{
    char error[CONNECTION_ERROR_BYTES];

    for (unsigned waited_ms = 0; waited_ms < CONNECTION_WAIT_MS; waited_ms += CONNECT_STEP_MS) {
        virConnectPtr connection = connection_get(CONNECT_STEP_MS);

        if (connection != NULL || connection_get_error(error))
            return connection;
    }
    return NULL;
}

/* The images below the top one of a disk are only read. */
static void write_disk(const struct xml *disk, struct sink *out)
{
    for (const struct xml *image = disk; xml_find(image, "source") != NULL;
         image = xml_find(image, "backingStore")) {
        const struct xml *source = xml_find(image, "source");

        sink_map(out, 3);
        sink_kv_str(out, "name", xml_get(xml_find(disk, "target"), "dev"));
        sink_kv_str(out, "path", xml_get(source, xml_is(image, "type", "block") ? "dev" : "file"));
        sink_kv_bool(out, "writable", image == disk && xml_find(disk, "readonly") == NULL);
    }
}

static void write_guest(virDomainPtr domain, struct arena *a, struct sink *out)
{
    char *text = virDomainGetXMLDesc(domain, 0);
    char *pong = virDomainQemuAgentCommand(domain, "{\"execute\":\"guest-ping\"}", PING_S, 0);
    const struct xml *xml = text != NULL ? xml_parse(text, a, NULL) : NULL;
    int autostart = 0;

    virDomainGetAutostart(domain, &autostart);
    sink_kv_str(out, "name", virDomainGetName(domain));
    sink_kv_bool(out, "running", virDomainIsActive(domain) == 1);
    sink_kv_bool(out, "autostart", autostart != 0);
    sink_kv_bool(out, "agent_answers", pong != NULL);
    sink_kv_array_begin(out, "disks");
    for (const struct xml *disk = xml_find(xml, "devices/disk"); disk != NULL;
         disk = xml_next(disk))
        write_disk(disk, out);
    sink_end(out);
    free(pong);
    free(text);
}

void describe_foreign_guest(struct guest *g)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    struct json_sink json;

    g->connection = connect_if_present();
    if (g->connection == NULL)
        return;
    virDomainPtr domain = virDomainLookupByName(g->connection, driver_text(g->driver, "Domain"));

    json_sink_init(&json, &text);
    sink_map_begin(&json.sink);
    if (domain != NULL) {
        write_guest(domain, &g->driver->call, &json.sink);
        virDomainFree(domain);
    }
    sink_end(&json.sink);
    fwrite(text.data, 1, text.len, stdout);
}
