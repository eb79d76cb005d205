/* Finds the Unix account of holdfast-web, which may make API calls on behalf of web users. */
#ifndef HOLDFAST_NODE_HOST_CONFIG_WEB_USER_H
#define HOLDFAST_NODE_HOST_CONFIG_WEB_USER_H

struct config;

/* Look up the uid of holdfast-web, and set c->web_uid. An unknown configured user only causes a
 * warning: the web console must not keep a node from starting. The name service may block, so call
 * this before the event loop runs. */
void web_user_find(struct config *c);

#endif
