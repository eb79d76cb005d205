/* The endpoints of the access list that do more than one call. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_ACCESS_H
#define HOLDFAST_CLIENTS_WEB_REST_ACCESS_H

struct rest;

/* Answer as access.list does. Each entry also gets `account`, this machine's name for a uid or gid,
 * and `yours`, whether it applies to the web user. `own_role` is what that user has without any. */
void rest_read_access(struct rest *r);
/* Do as rest_change() does, but also accept uid:NAME and gid:NAME. */
void rest_change_access(struct rest *r);
/* Invite a user, and answer with the token for `holdfast login`. */
void rest_invite_user(struct rest *r);

#endif
