#include "etcd_grpc.h"

#include <string.h>

#include "etcd_calls.pb-c.h"
#include "usher/client/etcd/client_parts.h"
#include "usher/cluster/etcd_answer.h"

static bool encode(const void *request_type, const char *json, struct bounded_text *out_message)
{
    return protobuf_from_json(request_type, json, out_message);
}

static bool decode(const void *response_type, const char *message, size_t bytes, struct bounded_text *out_json)
{
    return protobuf_to_json(response_type, message, bytes, out_json);
}

/* Decides whether to retry over gRPC. The gateway has not forwarded a call that it rejects in these ways. A gRPC-only
 * TLS port closes the connection on HTTP/1.1, as an exiting etcd does. Old gateways lack some calls (HashKV in 3.4, and
 * in 3.5 before 3.5.10), and return a 404 without JSON. A gateway with a server-only certificate presents it to its own
 * etcd, and is rejected permanently; that error does not show whether the call was sent, so a write is not retried. */
static bool needs_grpc(const struct http_reply *reply, bool is_write)
{
    char message[PROBLEM_BYTES];
    enum etcd_refusal refusal;

    if (reply->was_hung_up || access_of_reply(reply) == REASON_ACCESS_NO_GATEWAY)
        return true;
    if (reply->outcome != HTTP_ANSWERED || reply->status == 200)
        return false;
    refusal = etcd_reply_refusal(reply, message);
    return refusal == REFUSAL_CN_GATEWAY || (refusal == REFUSAL_GATEWAY && !is_write) ||
           (reply->status == 404 && !etcd_wire_is_object(reply->body, reply->body_bytes));
}

/* clang-format off */
#define TYPE(name) &etcdserverpb__##name##__descriptor
#define CALL(path, method, request, response, is_stream) \
    {path, {"/etcdserverpb." method, "token", is_stream, TYPE(request), TYPE(response), encode, decode, needs_grpc}}
/* clang-format on */

static const struct {
    const char *path;
    struct http_grpc call;
} table[] = {
    CALL("/v3/kv/range", "KV/Range", range_request, range_response, false),
    CALL("/v3/kv/txn", "KV/Txn", txn_request, txn_response, false),
    CALL("/v3/kv/compaction", "KV/Compact", compaction_request, header_response, false),
    {"/v3/watch", {"/etcdserverpb.Watch/Watch", "token", true, TYPE(watch_request), NULL, encode, NULL, needs_grpc}},
    CALL("/v3/lease/grant", "Lease/LeaseGrant", lease_grant_request, lease_grant_response, false),
    CALL("/v3/kv/lease/revoke", "Lease/LeaseRevoke", lease_request, header_response, false),
    CALL("/v3/kv/lease/timetolive", "Lease/LeaseTimeToLive", lease_request, lease_time_to_live_response, false),
    CALL("/v3/cluster/member/list", "Cluster/MemberList", member_list_request, member_list_response, false),
    CALL("/v3/cluster/member/add", "Cluster/MemberAdd", member_add_request, member_add_response, false),
    CALL("/v3/cluster/member/promote", "Cluster/MemberPromote", member_request, member_list_response, false),
    CALL("/v3/cluster/member/remove", "Cluster/MemberRemove", member_request, member_list_response, false),
    CALL("/v3/cluster/member/update", "Cluster/MemberUpdate", member_update_request, member_list_response, false),
    CALL("/v3/maintenance/status", "Maintenance/Status", empty_request, status_response, false),
    CALL("/v3/maintenance/alarm", "Maintenance/Alarm", alarm_request, header_response, false),
    CALL("/v3/maintenance/transfer-leadership", "Maintenance/MoveLeader", move_leader_request, header_response, false),
    CALL("/v3/maintenance/defragment", "Maintenance/Defragment", empty_request, header_response, false),
    CALL("/v3/maintenance/downgrade", "Maintenance/Downgrade", downgrade_request, header_response, false),
    CALL("/v3/maintenance/hashkv", "Maintenance/HashKV", hash_kvrequest, hash_kvresponse, false),
    CALL("/v3/maintenance/snapshot", "Maintenance/Snapshot", empty_request, snapshot_response, true),
    CALL("/v3/auth/authenticate", "Auth/Authenticate", authenticate_request, authenticate_response, false),
    CALL("/v3/auth/enable", "Auth/AuthEnable", empty_request, header_response, false),
    CALL("/v3/auth/user/add", "Auth/UserAdd", auth_user_add_request, header_response, false),
    CALL("/v3/auth/user/changepw", "Auth/UserChangePassword", auth_user_change_password_request, header_response,
         false),
    CALL("/v3/auth/user/grant", "Auth/UserGrantRole", auth_user_grant_role_request, header_response, false),
    CALL("/v3/auth/role/add", "Auth/RoleAdd", auth_role_add_request, header_response, false),
    CALL("/v3/auth/role/delete", "Auth/RoleDelete", auth_role_delete_request, header_response, false),
    CALL("/v3/auth/role/get", "Auth/RoleGet", auth_role_get_request, auth_role_get_response, false),
    CALL("/v3/auth/role/grant", "Auth/RoleGrantPermission", auth_role_grant_permission_request, header_response, false),
    CALL("/v3/auth/role/revoke", "Auth/RoleRevokePermission", auth_role_revoke_permission_request, header_response,
         false),
    CALL("/v3/auth/user/delete", "Auth/UserDelete", auth_user_delete_request, header_response, false),
    CALL("/v3/auth/role/list", "Auth/RoleList", empty_request, auth_role_list_response, false),
    CALL("/v3/auth/user/get", "Auth/UserGet", auth_user_get_request, auth_user_get_response, false),
};

const struct http_grpc *etcd_grpc(const char *path)
{
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (strcmp(table[i].path, path) == 0)
            return &table[i].call;
    return NULL;
}
