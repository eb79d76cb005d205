/* How `holdfast token create --client-file` learns where each holdfast-web listens, and its key.
 *
 * The command asks by writing a random value WEB_SERVERS_QUESTION below WEB_SERVERS_KEY. Each
 * running holdfast-web then keeps the value with its node's name up to date, as a MessagePack map:
 *
 *   question   The bytes of the question that it has seen last.
 *   listen     HOST:PORT of `[web] listen`.
 *   key        The key of its certificate, as key_id_text() writes it.
 *   name       A host name of the server that the certificate is valid for, or nil.
 *   issued     The certificate is that of `[web] certificate`, whose key a renewal may replace.
 *
 * So the keys come by the cluster's own log and not over an unchecked connection, and an answer to
 * the present question shows that its server runs. A cluster that nobody has asked stores nothing.
 */
#ifndef HOLDFAST_CLIENTS_COMMON_WEB_SERVERS_H
#define HOLDFAST_CLIENTS_COMMON_WEB_SERVERS_H

#define WEB_SERVERS_KEY "Holdfast\\Web\\Servers"
#define WEB_SERVERS_QUESTION "" /* A registry value name that no node can have. */

#endif
