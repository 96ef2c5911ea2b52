/* Settings that follow from etcd's own variables. Entries that the agent cannot use, such as Unix sockets, are skipped:
 * they must not stop a member that runs with them. A NULL variable is unset. */
#pragma once

#include "usher/settings/settings.h"

/* Sets `local_endpoint` to a URL of ETCD_LISTEN_CLIENT_URLS, preferably on loopback, and sets `local_server_name`.
 * Without a usable URL it takes etcd's default. */
void settings_choose_local_endpoint(struct settings *settings, const char *listen_client_urls);

/* Adds the other members of ETCD_INITIAL_CLUSTER to `listed_peers`, as far as they fit. If the list has this member,
 * and `endpoints` names no other member, they are added there too. Call it after the name, the local URLs and the
 * endpoints' schemes are final. */
void settings_add_listed_members(struct settings *settings, const char *initial_cluster);
