/* Keeps unit tests from reading certificates. Criterion starts a process for each test and uses
 * libgit2 to show differences; libgit2 gets ready for HTTPS in each of them, and parses all
 * certificates of the system. These take the place of mbedTLS's functions for that: a fifth of the
 * tests' time. */

__attribute__((visibility("default"))) int mbedtls_x509_crt_parse_file(void *chain,
                                                                       const char *path);
__attribute__((visibility("default"))) int mbedtls_x509_crt_parse_path(void *chain,
                                                                       const char *path);

int mbedtls_x509_crt_parse_file(void *chain, const char *path)
{
    (void)chain;
    (void)path;
    return 0;
}

int mbedtls_x509_crt_parse_path(void *chain, const char *path)
{
    (void)chain;
    (void)path;
    return 0;
}
