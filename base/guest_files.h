/* The cluster's record of a virtual machine's files in StatePath. The numbers are stored. */
#ifndef HOLDFAST_BASE_GUEST_FILES_H
#define HOLDFAST_BASE_GUEST_FILES_H

#include <stdint.h>

/* The name of a guest's directory begins with this. */
#define GUEST_DIRECTORY_PREFIX "resource-"

enum guest_files : uint32_t {
    GUEST_FILES_UNKNOWN,
    GUEST_FILES_DIRECTORY, /* The guest's directory exists. */
    GUEST_FILES_SAVED,     /* The directory has the guest's memory, which its next start resumes. */
};

#endif
