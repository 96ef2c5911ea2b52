#include "usher/world/port_holder.h"

#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "usher/util/listen_address.h"

enum { CALLERS_MAX = 32, CONNECTIONS_MAX = 32, IDLE_SECONDS = 5, CONNECTION_BYTES = 4096 };

struct port_holder {
    struct MHD_Daemon *daemon;
    struct MHD_Response *answer;
    pthread_mutex_t lock; /* protects the fields below */
    size_t caller_count;
    char callers[CALLERS_MAX][RESOLVED_ADDRESS_BYTES];
};

static void record_caller(struct port_holder *holder, const struct sockaddr *address)
{
    socklen_t bytes = address->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    char host[NI_MAXHOST];
    const char *plain;
    size_t at = 0;

    if (getnameinfo(address, bytes, host, sizeof host, NULL, 0, NI_NUMERICHOST) != 0)
        return;
    plain = strncmp(host, "::ffff:", 7) == 0 ? host + 7 : host;
    pthread_mutex_lock(&holder->lock);
    while (at < holder->caller_count && strcmp(holder->callers[at], plain) != 0)
        at++;
    if (at == holder->caller_count && at < CALLERS_MAX && strlen(plain) < RESOLVED_ADDRESS_BYTES)
        memcpy(holder->callers[holder->caller_count++], plain, strlen(plain) + 1);
    pthread_mutex_unlock(&holder->lock);
}

static enum MHD_Result on_request(void *self, struct MHD_Connection *connection, const char *url, const char *method,
                                  const char *http_version, const char *upload, size_t *upload_bytes,
                                  void **request_state)
{
    struct port_holder *holder = self;

    (void)url, (void)method, (void)http_version, (void)upload, (void)upload_bytes, (void)request_state;
    return MHD_queue_response(connection, MHD_HTTP_OK, holder->answer);
}

/* Any protocol counts: a gRPC connection from etcdctl proves reachability too. */
static void on_connection(void *self, struct MHD_Connection *connection, void **state,
                          enum MHD_ConnectionNotificationCode code)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);

    (void)state;
    if (code == MHD_CONNECTION_NOTIFY_STARTED && info != NULL && info->client_addr != NULL)
        record_caller(self, info->client_addr);
}

/* Returns the socket, or -1 with errno set. */
static int bind_at(const char *url, const struct resolved_url *resolved)
{
    struct listen_address address;
    char port[16];

    if (resolved->count == 1 && listen_address_parse(resolved->address[0], &address, NULL)) {
        int fd = listen_address_bind(&address);
        if (fd >= 0 || errno != EADDRNOTAVAIL)
            return fd;
    }
    snprintf(port, sizeof port, ":%d", url_split(url).port);
    errno = EINVAL;
    return listen_address_parse(port, &address, NULL) ? listen_address_bind(&address) : -1;
}

enum tri port_holder_await_connection(const char *url, const struct resolved_url *resolved, int wait_ms)
{
    struct pollfd port = {.fd = bind_at(url, resolved), .events = POLLIN};
    enum tri is_called;

    if (port.fd < 0)
        return TRI_UNKNOWN;
    is_called = poll(&port, 1, wait_ms) > 0 ? TRI_YES : TRI_NO;
    close(port.fd);
    return is_called;
}

bool port_holder_new(const char *url, const struct resolved_url *resolved, const char *answer,
                     struct port_holder **out_holder, bool *out_is_taken, struct usher_error *err)
{
    int fd = bind_at(url, resolved);
    struct port_holder *holder;

    *out_is_taken = fd < 0 && errno == EADDRINUSE;
    if (fd < 0)
        return usher_error_errno(err, errno, "cannot listen on the port of %s", url);
    holder = calloc(1, sizeof *holder);
    if (holder != NULL) {
        pthread_mutex_init(&holder->lock, NULL);
        holder->answer =
            MHD_create_response_from_buffer(strlen(answer), (void *)(uintptr_t)answer, MHD_RESPMEM_MUST_COPY);
    }
    if (holder != NULL && holder->answer != NULL)
        holder->daemon = MHD_start_daemon(MHD_USE_AUTO | MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, on_request,
                                          holder, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_NOTIFY_CONNECTION,
                                          on_connection, holder, MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX,
                                          MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_SECONDS,
                                          MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_BYTES, MHD_OPTION_END);
    if (holder == NULL || holder->daemon == NULL) {
        close(fd);
        port_holder_free(holder);
        return usher_error_set(err, "cannot start a temporary listener on the port of %s", url);
    }
    *out_holder = holder;
    return true;
}

void port_holder_free(struct port_holder *holder)
{
    if (holder == NULL)
        return;
    if (holder->daemon != NULL)
        MHD_stop_daemon(holder->daemon);
    if (holder->answer != NULL)
        MHD_destroy_response(holder->answer);
    pthread_mutex_destroy(&holder->lock);
    free(holder);
}

size_t port_holder_callers(struct port_holder *holder, char (*out_addresses)[RESOLVED_ADDRESS_BYTES], size_t max)
{
    size_t count;

    pthread_mutex_lock(&holder->lock);
    count = holder->caller_count < max ? holder->caller_count : max;
    memcpy(out_addresses, holder->callers, count * sizeof holder->callers[0]);
    holder->caller_count = 0;
    pthread_mutex_unlock(&holder->lock);
    return count;
}
