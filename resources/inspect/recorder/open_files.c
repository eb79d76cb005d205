#include "resources/inspect/recorder/open_files.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/local_ports.h"
#include "resources/inspect/recorder/file_events.h"

enum { DESCRIPTORS_MAX = 512, MAPPINGS_MAX = 4096, SOCKET_ROWS_MAX = 8192 };

/* ----------------------------------------------------------------- a process */

static void visit_descriptor(int dir, const char *name, struct open_files_visit *v)
{
    char path[PATH_MAX] = "";
    struct stat link;
    bool is_deleted;

    if (!read_file_link(dir, name, path, &is_deleted)) {
        if (!text_starts_with(path, "socket:["))
            return;
        bytes_append(&v->sockets, &(uint64_t){strtoull(path + strlen("socket:["), NULL, 10)},
                     sizeof(uint64_t));
        v->has_own_socket |= strtol(name, NULL, 10) > STDERR_FILENO;
        return;
    }
    /* The link's own mode says how the file was opened. */
    if (is_deleted || fstatat(dir, name, &link, AT_SYMLINK_NOFOLLOW) != 0)
        return;
    if ((link.st_mode & S_IWUSR) != 0)
        v->on_path(path, RECORD_WRITE, v->data);
    else if (v->is_thorough && (link.st_mode & S_IRUSR) != 0)
        v->on_path(path, RECORD_READ, v->data);
}

static void visit_mappings(pid_t pid, struct open_files_visit *v)
{
    char name[32], line[PATH_MAX + 128];

    snprintf(name, sizeof name, "/proc/%d/maps", (int)pid);
    FILE *file = fopen(name, "re");

    if (file == NULL)
        return;
    for (unsigned i = 0; i < MAPPINGS_MAX && fgets(line, sizeof line, file) != NULL; i++) {
        char *path = strchr(line, '/');

        if (path == NULL || strstr(path, " (deleted)\n") != NULL)
            continue;
        path[strcspn(path, "\n")] = '\0';
        if (strlen(path) >= PATH_MAX)
            continue;
        if (v->is_thorough && strstr(line, " r-xp ") != NULL)
            v->on_path(path, RECORD_READ | RECORD_RUN, v->data);
        else if (v->sees_written_mappings && strstr(line, " rw-s ") != NULL)
            v->on_path(path, RECORD_WRITE, v->data);
    }
    fclose(file);
}

void open_files_visit(pid_t pid, struct open_files_visit *v)
{
    char name[32], path[PATH_MAX];
    const struct dirent *entry;
    bool is_deleted;

    snprintf(name, sizeof name, "/proc/%d/cwd", (int)pid);
    if (read_file_link(AT_FDCWD, name, path, &is_deleted) && !is_deleted && path[1] != '\0')
        v->on_path(path, RECORD_WORKS_IN, v->data);
    if (v->is_thorough || v->sees_written_mappings)
        visit_mappings(pid, v);
    snprintf(name, sizeof name, "/proc/%d/fd", (int)pid);
    DIR *dir = opendir(name);

    if (dir == NULL)
        return;
    for (unsigned i = 0; i < DESCRIPTORS_MAX && (entry = readdir(dir)) != NULL; i++)
        if (entry->d_name[0] != '.')
            visit_descriptor(dirfd(dir), entry->d_name, v);
    closedir(dir);
}

/* ----------------------------------------------------------------- listeners */

struct listener {
    uint64_t inode;
    struct noted_port port;
};

/* The kernel prints an address as words of 32 bits, in the machine's byte order. */
static void format_address(const char *hex, char ret[INET6_ADDRSTRLEN])
{
    uint32_t words[4] = {0};
    size_t count = strlen(hex) / 8;

    for (size_t i = 0; i < count; i++) {
        char word[9] = "";

        memcpy(word, hex + 8 * i, 8);
        words[i] = (uint32_t)strtoul(word, NULL, 16);
    }
    inet_ntop(count == 1 ? AF_INET : AF_INET6, words, ret, INET6_ADDRSTRLEN);
}

static void read_socket_table(struct listeners *l, const char *path, bool is_udp)
{
    enum { LOCAL = 1, STATE = 3, INODE = 9, FIELDS };
    FILE *file = fopen(path, "re");
    char line[512];

    if (file == NULL)
        return;
    for (unsigned row = 0; row < SOCKET_ROWS_MAX && fgets(line, sizeof line, file) != NULL; row++) {
        char *fields[FIELDS], *rest = NULL, *port;
        unsigned count = 0;

        while (count < FIELDS &&
               (fields[count] = strtok_r(count == 0 ? line : NULL, " ", &rest)) != NULL)
            count++;
        if (count < FIELDS || (port = strchr(fields[LOCAL], ':')) == NULL ||
            port - fields[LOCAL] > 32)
            continue;
        unsigned long state = strtoul(fields[STATE], NULL, 16);

        if (!is_udp && state != TCP_LISTEN) /* Listeners come first; connections may be many. */
            break;
        if (is_udp && state != TCP_CLOSE)
            continue;
        *port++ = '\0';
        struct listener found = {strtoull(fields[INODE], NULL, 10),
                                 {.is_udp = is_udp, .port = (uint16_t)strtoul(port, NULL, 16)}};

        format_address(fields[LOCAL], found.port.address);
        bytes_append(&l->all, &found, sizeof found);
    }
    fclose(file);
}

unsigned listeners_select(struct listeners *l, struct bytes *sockets, struct noted_port *ret,
                          unsigned max)
{
    size_t inodes = sockets->len / sizeof(uint64_t);
    unsigned count = 0;

    if (inodes == 0)
        return 0;
    if (!l->is_read) {
        read_socket_table(l, "/proc/net/tcp", false);
        read_socket_table(l, "/proc/net/tcp6", false);
        read_socket_table(l, "/proc/net/udp", true);
        read_socket_table(l, "/proc/net/udp6", true);
        l->is_read = true;
    }
    const struct listener *all = (const struct listener *)(void *)l->all.data;

    qsort(sockets->data, inodes, sizeof(uint64_t), compare_u64);
    for (size_t i = 0; i < l->all.len / sizeof *all && count < max; i++)
        if (bsearch(&all[i].inode, sockets->data, inodes, sizeof(uint64_t), compare_u64) != NULL &&
            !(all[i].port.is_udp && port_is_ephemeral(all[i].port.port)))
            ret[count++] = all[i].port;
    return count;
}

void listeners_release(struct listeners *l)
{
    bytes_release(&l->all);
    l->is_read = false;
}
