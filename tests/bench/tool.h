/* What the programs that call a node have in common. */
#ifndef HOLDFAST_TESTS_BENCH_TOOL_H
#define HOLDFAST_TESTS_BENCH_TOOL_H

#include "net/tls/tls.h"

/* Print a line after the program's name, and exit with 1. */
void die(const char *format, ...) __attribute__((format(printf, 1, 2), noreturn));
/* Read key.pem and cert.pem of `folder`, such as a login's; dies if it cannot. */
struct tls_key *key_in(const char *folder);

#endif
