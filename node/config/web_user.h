/* Finds the user of holdfast-web, whom the daemon lets act for web users. */
#ifndef HOLDFAST_NODE_CONFIG_WEB_USER_H
#define HOLDFAST_NODE_CONFIG_WEB_USER_H

struct config;

/* Set c->web_uid. A user that the file names and the machine lacks gets a warning in the log: the
 * console must not keep a node from starting. Asks the name service, so it may block: call it
 * before the loop runs. */
void web_user_find(struct config *c);

#endif
