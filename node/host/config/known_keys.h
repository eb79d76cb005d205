/* Lists the valid keys in the daemon's sections of the configuration file. Any thread. */
#ifndef HOLDFAST_NODE_HOST_CONFIG_KNOWN_KEYS_H
#define HOLDFAST_NODE_HOST_CONFIG_KNOWN_KEYS_H

bool config_has_key(const char *section, const char *name);
/* Get the key `name` of section [web] in the valid file at `path` (to free); NULL if it is not set.
 */
char *config_read_web_key(const char *path, const char *name);

#endif
