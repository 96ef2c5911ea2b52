/* A TCP server for tests. Each connection has a thread that runs the test's handler, which has full control of the
 * socket. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "fake_clock.h"

enum { FAKE_CONNECTIONS_MAX = 64, FAKE_REQUEST_BYTES = 16384 };

struct fake_server;
/* The server closes the connection when the handler returns. */
typedef void (*fake_handler)(struct fake_server *server, int connection);

struct fake_server {
    fake_handler handler;
    void *self; /* the test's context */
    char url[64];
    int listener, reservation;
    /* Connections accepted, requests read, calls of fake_reply() finished, calls of fake_stay_silent() begun, and
     * connections closed. */
    atomic_int connections, requests, replies, silences, closed;
    atomic_bool is_stopping;
    pthread_t acceptor;
    pthread_mutex_t lock, listener_lock;
    struct fake_connection {
        struct fake_server *server;
        pthread_t thread;
        int fd;
    } open[FAKE_CONNECTIONS_MAX];
    char last_request[FAKE_REQUEST_BYTES]; /* protected by `lock` while connections are open */
};

void fake_server_start(struct fake_server *server, fake_handler handler, void *self);
void fake_server_stop(struct fake_server *server); /* interrupts handlers that block in fake_*() calls */
void fake_server_stop_listening(struct fake_server *server);

/* Reads one complete request, with its body. Returns false when the connection is closed. */
bool fake_read(struct fake_server *server, int connection, char request[FAKE_REQUEST_BYTES]);
bool fake_send(int connection, const char *text);
/* Sends a response with a status line, Content-Length and the body. */
bool fake_reply(int connection, int status, const char *body);
/* Makes close() send a TCP reset. */
void fake_reset(int connection);
/* These two return false if the server is stopping. The first waits until `*counter` reaches `count`. The second
 * delays a response: it advances the simulated clock while the client waits, and lets the client react to that. */
bool fake_wait_for(struct fake_server *server, const atomic_int *counter, int count);
bool fake_delay(struct fake_server *server, int milliseconds);
/* Reads requests without responding, until the peer closes or the server stops. */
void fake_stay_silent(struct fake_server *server, int connection);

/* Returns a listening socket whose accept queue is full, so that a SYN gets no response. The connections in
 * `out_fillers` keep it full. */
enum { BLACK_HOLE_FILLERS = 8 };
int fake_black_hole(char url[64], int out_fillers[BLACK_HOLE_FILLERS]);
/* Returns a port of 127.0.0.1 that has no listener. The kernel assigns it to no other process until this one
 * exits, but a socket with SO_REUSEADDR can listen on it. */
int fake_refusing_port(void);
