#include "usher/client/etcd/etcd_wire.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/version.h"
#include "usher/util/json_fields.h"
#include "usher/util/typed_text.h"

/* An absent field is 0. A bare JSON number is rejected, because the parser cannot represent values above 2^63. */
static bool read_u64(const json_t *object, const char *key, uint64_t *out)
{
    const json_t *value = json_object_get(object, key);

    *out = 0;
    return value == NULL || typed_text_number(json_string_value(value), UINT64_MAX, out);
}

static bool read_text(const json_t *object, const char *key, char *out, size_t out_bytes)
{
    out[0] = '\0';
    return json_read_text(object, key, out, out_bytes);
}

static json_t *load(const char *text, size_t bytes, struct usher_error *err)
{
    json_error_t problem;
    json_t *root = json_loadb(text, bytes, JSON_REJECT_DUPLICATES, &problem);

    if (json_is_object(root))
        return root;
    usher_error_set(err, "invalid JSON response from etcd: %s", root == NULL ? problem.text : "not a JSON object");
    json_decref(root);
    return NULL;
}

static bool read_header(const json_t *root, struct etcd_header *out)
{
    const json_t *header = json_object_get(root, "header");

    return json_is_object(header) && read_u64(header, "cluster_id", &out->cluster.value) &&
           read_u64(header, "member_id", &out->member.value) && out->cluster.value != 0 && out->member.value != 0;
}

bool etcd_wire_read_header(const char *text, size_t bytes, struct etcd_header *out, struct usher_error *err)
{
    json_t *root = load(text, bytes, err);
    struct etcd_header header = {{0}, {0}};
    bool is_read = root != NULL && read_header(root, &header);

    if (is_read)
        *out = header;
    else if (root != NULL)
        usher_error_set(err, "etcd's response has no header with a cluster ID and a member ID");
    json_decref(root);
    return is_read;
}

bool etcd_wire_is_object(const char *text, size_t bytes)
{
    json_t *root = load(text, bytes, NULL);

    json_decref(root);
    return root != NULL;
}

/* etcd never returns such a URL (3.4 to 3.7 reject spaces and control characters in a member add), and in the start
 * plan it could inject another setting. */
static bool has_blank_or_control(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text <= ' ' || *text == 0x7f)
            return true;
    return false;
}

static bool read_urls(const json_t *object, const char *key, struct url_list *out)
{
    out->count = 0;
    if (!json_read_urls(object, key, MEMBER_URLS_MAX, out->url, &out->count))
        return false;
    for (size_t i = 0; i < out->count; i++)
        if (out->url[i][0] == '\0' || has_blank_or_control(out->url[i]))
            return false;
    return true;
}

static bool read_member(const json_t *value, struct member *out)
{
    return json_is_object(value) && read_u64(value, "ID", &out->id.value) && out->id.value != 0 &&
           read_text(value, "name", out->name, sizeof out->name) &&
           json_read_bool(value, "isLearner", &out->is_learner) && read_urls(value, "peerURLs", &out->peer_urls) &&
           read_urls(value, "clientURLs", &out->client_urls) && out->peer_urls.count > 0;
}

static bool is_among(const struct member *members, size_t count, struct member_id id)
{
    for (size_t i = 0; i < count; i++)
        if (member_id_equals(members[i].id, id))
            return true;
    return false;
}

/* Allocates only the members present, because a full struct member_list has 170 KiB. Returns NULL if the list is
 * invalid or memory is short. The caller frees the result. */
static struct member *read_members(const json_t *root, size_t *out_count)
{
    const json_t *array = json_object_get(root, "members"), *value;
    size_t count = json_array_size(array), i;
    struct member *members = count > 0 && count <= MEMBERS_MAX ? calloc(count, sizeof *members) : NULL;

    if (members == NULL)
        return NULL;
    json_array_foreach (array, i, value) {
        if (!read_member(value, &members[i]) || is_among(members, i, members[i].id)) {
            free(members);
            return NULL;
        }
    }
    *out_count = count;
    return members;
}

bool etcd_wire_read_list(const char *text, size_t bytes, struct etcd_header *out_header,
                         struct member_list *out_list_or_null, struct usher_error *err)
{
    json_t *root = load(text, bytes, err);
    struct etcd_header header = {{0}, {0}};
    size_t count = 0;
    struct member *members = root != NULL && read_header(root, &header) ? read_members(root, &count) : NULL;
    bool is_read = members != NULL;

    if (is_read)
        *out_header = header;
    else if (root != NULL)
        usher_error_set(err, "etcd's member list response has a missing or invalid field");
    if (is_read && out_list_or_null != NULL) {
        memcpy(out_list_or_null->members, members, count * sizeof members[0]);
        out_list_or_null->count = count;
    }
    json_decref(root);
    free(members);
    return is_read;
}

bool etcd_wire_is_proxy_list(const char *text, size_t bytes)
{
    json_t *root = load(text, bytes, NULL);
    const json_t *first = json_array_get(json_object_get(root, "members"), 0);
    bool is_proxy = json_is_array(json_object_get(first, "clientURLs")) && json_object_get(first, "ID") == NULL &&
                    json_object_get(first, "peerURLs") == NULL;

    json_decref(root);
    return is_proxy;
}

static void add_alarm(struct alarm_members *alarms, struct member_id member)
{
    if (alarms->count < ALARMS_MAX)
        alarms->members[alarms->count++] = member;
}

/* A status lists each alarm as an error: "memberID:1234 alarm:CORRUPT". Spacing varies by version; ID 0 is omitted. */
static void read_alarms(const json_t *root, struct etcd_status *out)
{
    const json_t *errors = json_object_get(root, "errors");

    for (size_t i = 0; i < json_array_size(errors); i++) {
        const char *text = json_string_value(json_array_get(errors, i));
        const char *about = text != NULL ? strstr(text, "memberID:") : NULL;
        struct member_id member = {about != NULL ? strtoull(about + strlen("memberID:"), NULL, 10) : 0};
        if (text == NULL)
            continue;
        if (strstr(text, "alarm:NOSPACE") != NULL)
            add_alarm(&out->no_space, member);
        if (strstr(text, "alarm:CORRUPT") == NULL)
            continue;
        add_alarm(&out->corrupt, member);
        out->is_corrupt = true;
        if (out->corrupt_member.value == 0)
            out->corrupt_member = member;
    }
}

/* Reported by 3.6 and later. An invalid value does not fail the status. */
static void read_downgrade(const json_t *root, struct etcd_status *out)
{
    const json_t *info = json_object_get(root, "downgradeInfo");

    if (json_is_true(json_object_get(info, "enabled")) &&
        !read_text(info, "targetVersion", out->downgrade_to, sizeof out->downgrade_to))
        out->downgrade_to[0] = '\0';
}

bool etcd_wire_read_status(const char *text, size_t bytes, struct etcd_status *out, struct usher_error *err)
{
    json_t *root = load(text, bytes, err);
    struct etcd_status status = {.db_size_bytes = -1};
    struct etcd_header header = {{0}, {0}};
    uint64_t db_size = 0, db_in_use = 0;
    bool is_read = root != NULL && read_header(root, &header) &&
                   read_text(root, "version", status.version, sizeof status.version) &&
                   read_u64(root, "leader", &status.leader.value) && read_u64(root, "raftTerm", &status.raft_term) &&
                   read_u64(root, "raftIndex", &status.raft_index) &&
                   read_u64(root, "raftAppliedIndex", &status.raft_applied_index) &&
                   read_u64(root, "dbSize", &db_size) && json_read_bool(root, "isLearner", &status.is_learner) &&
                   db_size <= INT64_MAX;

    if (is_read) {
        if (version_is_known(version_parse(status.version)) &&
            !etcd_has(version_parse(status.version), ETCD_REPORTS_APPLIED))
            status.raft_applied_index = status.raft_index;
        status.cluster = header.cluster;
        status.member = header.member;
        status.db_size_bytes = (int64_t)db_size;
        if (read_u64(root, "dbSizeInUse", &db_in_use) && db_in_use <= INT64_MAX)
            status.db_in_use_bytes = (int64_t)db_in_use; /* informational: an invalid value does not fail the status */
        (void)read_u64(json_object_get(root, "header"), "revision", &status.revision); /* used only by admin commands */
        read_alarms(root, &status);
        read_downgrade(root, &status);
        *out = status;
    } else if (root != NULL) {
        usher_error_set(err, "etcd's status response has a missing or invalid field");
    }
    json_decref(root);
    return is_read;
}

bool etcd_wire_read_added(const char *text, size_t bytes, struct etcd_header *out_header, struct member_id *out_added,
                          struct usher_error *err)
{
    json_t *root = load(text, bytes, err);
    struct etcd_header header = {{0}, {0}};
    uint64_t added = 0;
    bool is_read = root != NULL && read_header(root, &header) &&
                   read_u64(json_object_get(root, "member"), "ID", &added) && added != 0;

    if (is_read) {
        *out_header = header;
        out_added->value = added;
    } else if (root != NULL) {
        usher_error_set(err, "etcd's member add response contains no member ID");
    }
    json_decref(root);
    return is_read;
}

bool etcd_wire_read_token(const char *text, size_t bytes, char *out_token, size_t token_bytes, struct usher_error *err)
{
    json_t *root = load(text, bytes, err);
    const char *token = json_get_text(root, "token");
    bool is_read = token != NULL && token[0] != '\0' && strlen(token) < token_bytes;

    if (is_read)
        memcpy(out_token, token, strlen(token) + 1);
    else if (root != NULL)
        usher_error_set(err, "etcd's authenticate response contains no token");
    json_decref(root);
    return is_read;
}

bool etcd_wire_read_key_hash(const char *text, size_t bytes, struct key_hash *out)
{
    json_t *root = load(text, bytes, NULL);
    const json_t *hash = json_object_get(root, "hash"); /* 32 bits, so a JSON number; omitted when 0 */
    const char *history = json_get_text(root, "compact_revision");
    bool was_never_compacted = history != NULL && strcmp(history, "-1") == 0;
    struct etcd_header header = {{0}, {0}};
    uint64_t compacted = 0, newest = 0;
    bool is_read = root != NULL && read_header(root, &header) &&
                   read_u64(json_object_get(root, "header"), "revision", &newest) &&
                   (hash == NULL || json_is_integer(hash)) && json_integer_value(hash) >= 0 &&
                   json_integer_value(hash) <= UINT32_MAX &&
                   (was_never_compacted || read_u64(root, "compact_revision", &compacted));

    if (is_read)
        *out = (struct key_hash){.answer = KEYS_HASHED,
                                 .hash = (uint32_t)json_integer_value(hash),
                                 .compacted = compacted,
                                 .newest = newest};
    json_decref(root);
    return is_read;
}

enum tri etcd_wire_has_role(const char *text, size_t bytes, const char *role)
{
    json_t *root = load(text, bytes, NULL);
    struct etcd_header header = {{0}, {0}};
    enum tri has_role = root != NULL && read_header(root, &header) ? TRI_NO : TRI_UNKNOWN;
    const json_t *value;
    size_t i;

    json_array_foreach (json_object_get(root, "roles"), i, value) {
        if (has_role == TRI_NO && json_is_string(value) && strcmp(json_string_value(value), role) == 0)
            has_role = TRI_YES;
    }
    json_decref(root);
    return has_role;
}

void etcd_wire_write_urls(struct bounded_text *out, const char *prefix, const struct url_list *urls, const char *suffix)
{
    json_t *array = json_array();
    char *dump;

    for (size_t i = 0; i < urls->count; i++)
        json_array_append_new(array, json_string(urls->url[i]));
    dump = json_dumps(array, JSON_COMPACT);
    bounded_text_printf(out, "%s%s%s", prefix, dump != NULL ? dump : "[]", suffix);
    free(dump);
    json_decref(array);
}
