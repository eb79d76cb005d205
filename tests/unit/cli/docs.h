/* For tests that write pages of docs/ from the product's tables. */
#ifndef HOLDFAST_TESTS_UNIT_CLI_DOCS_H
#define HOLDFAST_TESTS_UNIT_CLI_DOCS_H

#include "base/bytes.h"
#include "clients/cli/call/properties.h"

const char *docs_read(struct arena *a, const char *path);
/* Get the values of a number: "0 `none`, 1 `restart`", and what other numbers it may be. */
const char *docs_numbers(struct arena *a, const struct property_info *info);
/* Expect that the file `path` has this text. With ACCEPT set, write it first. */
void docs_expect(struct arena *a, const char *path, const struct bytes *page);

#endif
