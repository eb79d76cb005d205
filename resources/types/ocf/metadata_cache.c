/* Runs an agent's meta-data, and keeps the XML until the agent's file changes or the machine
 * reboots: metadata_load() of metadata.h. A cached file has the identity of the agent's file as its
 * first line. Without a cache everything works, only slower. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "resources/driver/program.h"
#include "resources/types/ocf/actions.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/metadata.h"

enum { STREAMS = 3 }; /* Standard input, output and error. */

static const char *file_identity(const char *path, struct arena *a)
{
    struct stat s = {0};

    stat(path, &s);
    return arena_printf(a, "%ju %ju %jd %jd.%09ld\n", (uintmax_t)s.st_dev, (uintmax_t)s.st_ino,
                        (intmax_t)s.st_size, (intmax_t)s.st_ctim.tv_sec, s.st_ctim.tv_nsec);
}

/* Run program `p` with size-limited memory files as its standard streams. Returns its standard
 * output; NULL with errno. */
static const char *run_and_capture_output(const struct program *p, struct arena *a,
                                          struct program_result *ret)
{
    int saved[STREAMS], count = 0, error;
    const char *output = NULL;
    struct rlimit before;

    for (; count < STREAMS; count++) {
        int file = memfd_create("meta-data", MFD_CLOEXEC);

        if (file < 0)
            break;
        saved[count] = fcntl(count, F_DUPFD_CLOEXEC, STREAMS);
        dup2(file, count);
        close(file);
    }
    if (count == STREAMS && getrlimit(RLIMIT_FSIZE, &before) == 0) {
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){FILE_BYTES_MAX, before.rlim_max});
        program_run(p, ret);
        setrlimit(RLIMIT_FSIZE, &before);
        output = file_read_fd(STDOUT_FILENO, a);
    }
    error = errno;
    while (count-- > 0) {
        dup2(saved[count], count);
        close(saved[count]);
    }
    errno = error;
    return output;
}

/* Get the XML from the agent. Returns NULL, or what is wrong; `*ret_lacks_action` then says whether
 * the agent does not know the action. */
static const char *run_meta_data(const struct agent *agent, struct arena *a, const char **ret_xml,
                                 bool *ret_lacks_action)
{
    const struct program p = {
        .argv = (const char *const[]){agent->path, "meta-data", NULL},
        .environment =
            (const char *const[]){
                arena_printf(a, "OCF_ROOT=%s", agent_root()),
                arena_printf(a, "OCF_RESOURCE_PROVIDER=%s", agent->provider),
                arena_printf(a, "OCF_RESOURCE_TYPE=%s", agent->name),
                "OCF_RESOURCE_INSTANCE=NAME", /* Agents build defaults from the instance name. */
                "OCF_RA_VERSION_MAJOR=1",
                "OCF_RA_VERSION_MINOR=1",
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                "LC_ALL=C",
                NULL,
            },
        .limit_ms = METADATA_LIMIT_MS,
    };
    struct program_result r;
    const char *xml = run_and_capture_output(&p, a, &r), *line;

    if (xml == NULL)
        return arena_printf(a, "cannot be read: %s", strerror(errno));
    if (r.status == 0) {
        *ret_xml = xml;
        return NULL;
    }
    *ret_lacks_action = r.status == OCF_ERR_ARGS || r.status == OCF_ERR_UNIMPLEMENTED;
    line = program_last_line(&r, "", a);
    return arena_printf(a, "%s%s%.200s", program_describe_result(&r, a),
                        line[0] != '\0' ? ": " : "", line);
}

/* Get cached metadata XML; NULL unless it is from the agent version `identity` ("": any). */
static const char *read_cached_xml(const char *path, const char *identity, struct arena *a)
{
    const char *text = file_read(path, a);

    if (text == NULL || strncmp(text, identity, strlen(identity)) != 0)
        return NULL;
    return strchr(text, '\n');
}

const char *metadata_load(const struct agent *agent, bool may_be_old, struct arena *a,
                          struct metadata *ret)
{
    const char *identity = file_identity(agent->path, a), *dir = make_run_dir("ocf-metadata", a);
    const char *path = NULL, *xml = NULL, *wrong;

    if (dir != NULL) {
        path = arena_printf(a, "%s/%s-%016" PRIx64, dir, agent->name,
                            digest_bytes(agent->path, strlen(agent->path)));
        xml = read_cached_xml(path, may_be_old ? "" : identity, a);
    }
    if (xml != NULL && metadata_parse(xml, strlen(xml), a, ret) == NULL)
        return NULL;
    xml = "";
    ret->is_absent = false;
    wrong = run_meta_data(agent, a, &xml, &ret->is_absent);
    if (wrong == NULL)
        wrong = metadata_parse(xml, strlen(xml), a, ret);
    if (wrong != NULL)
        return arena_printf(a, "the meta-data of %s %s", agent->path, wrong);
    if (path != NULL) {
        const char *entry = arena_printf(a, "%s%s", identity, xml);

        (void)file_replace(path, entry, strlen(entry), (struct file_options){0});
    }
    return NULL;
}
