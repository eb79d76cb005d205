#include "node/quorum/witness/pair/stores/bucket/endpoint.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "node/quorum/witness/pair/stores/program.h"

#define UNRESERVED "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"

static void escape_path(const char *path, struct endpoint *e)
{
    size_t len = 0;

    for (const char *c = path; *c != '\0'; c++) {
        if (*c == '/' && (c[1] == '/' || c[1] == '\0'))
            continue;
        if (strchr(UNRESERVED "/", *c) != NULL)
            e->path[len++] = *c;
        else
            len +=
                (size_t)snprintf(e->path + len, sizeof e->path - len, "%%%02X", (unsigned char)*c);
    }
}

/* Providers name their hosts [BUCKET.]s3.REGION.DOMAIN.TLD, and AWS also has s3-REGION and
 * s3.dualstack.REGION. A wrong guess costs one more round trip: see s3.c. */
static void guess_region(char *host, struct endpoint *e)
{
    const char *region = "us-east-1", *previous = "";

    for (const char *label; (label = strsep(&host, ".")) != NULL && host != NULL;
         previous = label) {
        if (strchr(host, '.') == NULL)
            break;
        if (name_is_in_list(previous, "s3 s3-fips dualstack") && strchr(label, '-') != NULL)
            region = label;
        else if (text_starts_with(label, "s3-") && text_starts_with(host, "amazonaws."))
            region = label + strlen("s3-");
    }
    (void)snprintf(e->region, sizeof e->region, "%s", region);
}

static bool is_loopback(const char *host)
{
    struct in_addr v4;

    return name_is_in_list(host, "localhost [::1]") ||
           (inet_pton(AF_INET, host, &v4) == 1 &&
            ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET);
}

void endpoint_parse(const char *url, struct endpoint *ret)
{
    CURLU *parts = curl_url();
    char *host, *port, *path, *user;

    *ret = (struct endpoint){.uses_tls = strncasecmp(url, "https://", strlen("https://")) == 0};
    if ((!ret->uses_tls && strncasecmp(url, "http://", strlen("http://")) != 0) ||
        strpbrk(url, "?#") != NULL || curl_url_set(parts, CURLUPART_URL, url, 0) != CURLUE_OK ||
        curl_url_get(parts, CURLUPART_USER, &user, 0) == CURLUE_OK ||
        curl_url_get(parts, CURLUPART_HOST, &host, 0) != CURLUE_OK ||
        curl_url_get(parts, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) != CURLUE_OK ||
        curl_url_get(parts, CURLUPART_PATH, &path, CURLU_URLDECODE) != CURLUE_OK)
        fail("the bucket's URL must be https://HOST/BUCKET or https://BUCKET.HOST, optionally "
             "followed by a path");
    ret->port = strtol(port, NULL, 10);
    bool has_usual_port = ret->port == (ret->uses_tls ? 443 : 80);
    (void)snprintf(ret->authority, sizeof ret->authority, "%s%s%s", host, has_usual_port ? "" : ":",
                   has_usual_port ? "" : port);
    ret->is_loopback = is_loopback(host);
    escape_path(path, ret);
    guess_region(host, ret);
    curl_free(host);
    curl_free(port);
    curl_free(path);
    curl_url_cleanup(parts);
}
