/* Identifies the build of the running program. Any thread. */
#ifndef HOLDFAST_BASE_VERSION_H
#define HOLDFAST_BASE_VERSION_H

#define HOLDFAST_VERSION "0.6.0"

enum { VERSION_BYTES_MAX = 63 };

/* Get the version, followed by the first 8 digits of the build id if the linker gave the program
 * one: "0.5.0 3f2a91bc". The text is equal on two machines if they run the same build. */
void program_version(char ret[VERSION_BYTES_MAX + 1]);

#endif
