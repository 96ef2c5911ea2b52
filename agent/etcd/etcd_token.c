/* Chooses the auth token for each member. A simple token ends with a Raft log index, which each member computes when it
 * applies the login: 3.4 uses the index of that entry (it advances its consistent index first), and 3.5.33 and later
 * use the previous one. In a mixed cluster each version therefore rejects the other's tokens ("invalid auth token"), so
 * each member gets the token that it accepted before.
 *
 * A member does not reject a simple token whose index it has not reached: it waits for that index. A token of another
 * cluster therefore makes requests time out, so it is kept only for the address that issued it. */
#include <stdio.h>
#include <string.h>

#include "client_parts.h"

static struct held_token *find(const struct etcd_client *client, const char *address)
{
    for (size_t i = 0; i < client->held_count; i++)
        if (url_equals(client->held[i].address, address))
            return (struct held_token *)&client->held[i];
    return NULL;
}

const char *etcd_client_token(const struct etcd_client *client, const char *address)
{
    const struct held_token *held = find(client, address);
    return held != NULL && held->token[0] != '\0' ? held->token : client->login.token;
}

static struct held_token *find_or_add(struct etcd_client *client, const char *address)
{
    struct held_token *held = find(client, address);

    if (held != NULL)
        return held;
    held = &client->held[client->held_count < HELD_TOKENS_MAX ? client->held_count++
                                                              : client->held_next++ % HELD_TOKENS_MAX];
    snprintf(held->address, sizeof held->address, "%s", address);
    held->token[0] = '\0';
    return held;
}

void etcd_client_token_issued(struct etcd_client *client, const char *address, const char *token)
{
    memcpy(find_or_add(client, address)->token, token, TOKEN_BYTES);
}

void etcd_client_token_accepted(struct etcd_client *client, const char *address)
{
    if (client->login.token[0] != '\0' && etcd_client_token(client, address) == client->login.token)
        etcd_client_token_issued(client, address, client->login.token);
}

void etcd_client_voter_refused(struct etcd_client *client, const char *address)
{
    if (find(client, address) != NULL)
        return;
    (void)find_or_add(client, address);
    client->login.again_at_ms = 0;
}

void etcd_client_token_refused(struct etcd_client *client, const char *address)
{
    struct held_token *held = find(client, address);

    if (held != NULL)
        held->token[0] = '\0';
    client->login.is_wanted = true;
    snprintf(client->login.rejected_by, sizeof client->login.rejected_by, "%s", address);
}
