#include "resources/os/selinux.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"

#define TOP "/sys/fs/selinux/"

enum { FLAG_PERMISSIVE = 1, PERMISSIONS_MAX = 32 };

bool selinux_is_enforcing(void)
{
    uint64_t enforces = 0;

    return file_read_number(TOP "enforce", &enforces) && enforces == 1;
}

/* selinuxfs answers on the descriptor that wrote the query, with six fields: the allowed
 * permissions first, and the flags last. */
static bool query_access(const char *question, uint64_t *ret_allowed, uint64_t *ret_flags)
{
    int fd = open(TOP "access", O_RDWR | O_APPEND | O_CLOEXEC);
    char answer[128] = "";

    if (fd < 0)
        return false;
    bool is_answered =
        write(fd, question, strlen(question)) > 0 && pread(fd, answer, sizeof answer - 1, 0) > 0;
    close(fd);
    answer[strcspn(answer, "\n")] = '\0';
    const char *last = strrchr(answer, ' ');
    if (!is_answered || last == NULL)
        return false;
    *ret_allowed = strtoull(answer, NULL, 16);
    *ret_flags = strtoull(last, NULL, 16);
    return true;
}

bool selinux_denies(const char *domain, const char *label, const char *class_name,
                    const char *permission)
{
    char class_path[128], bit_path[128], question[2 * SELINUX_LABEL_BYTES];
    uint64_t class_index = 0, bit = 0, allowed = 0, flags = 0;

    snprintf(class_path, sizeof class_path, TOP "class/%s/index", class_name);
    snprintf(bit_path, sizeof bit_path, TOP "class/%s/perms/%s", class_name, permission);
    if (!selinux_is_enforcing() || !file_read_number(class_path, &class_index) ||
        !file_read_number(bit_path, &bit) || bit == 0 || bit > PERMISSIONS_MAX)
        return false;
    snprintf(question, sizeof question, "system_u:system_r:%s:s0 %s %" PRIu64, domain, label,
             class_index);
    return query_access(question, &allowed, &flags) && (allowed >> (bit - 1) & 1) == 0 &&
           (flags & FLAG_PERMISSIVE) == 0;
}

bool selinux_blocks_drbd_handlers(void)
{
    char own[SELINUX_LABEL_BYTES] = "";

    if (!file_read_line("/proc/self/attr/current", own, sizeof own))
        snprintf(own, sizeof own, "system_u:system_r:unconfined_service_t:s0");
    return selinux_denies("drbd_t", own, "unix_stream_socket", "connectto");
}
