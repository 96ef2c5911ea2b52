/* ask_by_grpc URL TOKEN [PATH JSON]...: sends gRPC requests to etcd, as etcd-usher does without a gateway, and
 * prints the status and body of each response on a line. A TOKEN of `-` means none. */
#include <stdio.h>
#include <string.h>

#include "client/etcd/etcd_grpc.h"

enum { LONG_MS = 10 * 1000, REPLY_BYTES_MAX = 16 * 1024 * 1024 };

static bool take_no_json(const struct http_reply *reply, bool is_write)
{
    (void)reply, (void)is_write;
    return true;
}

static void print(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    (void)self, (void)batch;
    if (tag == NULL)
        return;
    /* For a stream, print only the first message. */
    if (reply->outcome == HTTP_ANSWERED)
        printf("%ld %.*s\n", reply->status, (int)strcspn(reply->body, "\n"), reply->body);
    else
        printf("0 %s\n", reply->problem);
}

static void ask(struct http_client *client, const char *base, const char *token, const char *path, const char *json,
                const struct http_grpc *call, void *tag)
{
    char url[HTTP_URL_BYTES];
    const struct http_request request = {
        .url = url, .body = json, .authorization = token, .grpc = call, .max_body_bytes = REPLY_BYTES_MAX, .tag = tag};
    struct http_batch *batch;

    snprintf(url, sizeof url, "%s%s", base, path);
    if (!http_batch_begin(client, deadline_in_ms(LONG_MS), print, NULL, &batch, NULL))
        return;
    http_batch_add(batch, &request);
    (void)http_batch_run(batch, false);
}

int main(int argc, char **argv)
{
    static const char first[] = "/v3/maintenance/status";
    struct http_client *client;
    struct http_grpc call = *etcd_grpc(first);
    const char *token;

    if (argc < 3 || !http_client_new(-1, &client, NULL))
        return 2;
    token = strcmp(argv[2], "-") == 0 ? NULL : argv[2];
    call.is_wanted = take_no_json; /* the client then remembers that this server needs gRPC */
    ask(client, argv[1], token, first, "{}", &call, NULL);
    for (int i = 3; i + 1 < argc; i += 2)
        ask(client, argv[1], token, argv[i], argv[i + 1], etcd_grpc(argv[i]), argv[i]);
    http_client_free(client);
    return 0;
}
