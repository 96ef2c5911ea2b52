/* Detecting a connection to the port of an etcd that is not running yet. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <netinet/in.h>

#include "fake_server.h"
#include "usher/util/listen_address.h"
#include "usher/world/port_holder.h"

enum { GENEROUS_MS = 30 * 1000 };

/* Forks a process that retries until it can connect to the port. */
static pid_t connect_in_child(uint16_t port)
{
    struct sockaddr_in where = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    pid_t child = fork();

    while (child == 0) {
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (connect(fd, (const struct sockaddr *)&where, sizeof where) == 0)
            _exit(0);
        close(fd);
        usleep(1000);
    }
    return child;
}

static void an_incoming_connection_is_detected(void **state)
{
    struct listen_address address = {.host = "127.0.0.1", .port = (uint16_t)fake_refusing_port()};
    struct resolved_url resolved = {.count = 1};
    struct usher_error err;
    char url[URL_BYTES];
    uint16_t port;
    pid_t caller;
    int fd;

    (void)state;
    assert_true(listen_address_open(&address, &fd, &port, &err));
    snprintf(resolved.address[0], RESOLVED_ADDRESS_BYTES, "127.0.0.1:%u", (unsigned)port);
    snprintf(url, sizeof url, "http://%s", resolved.address[0]);
    assert_int_equal(port_holder_await_connection(url, &resolved, 10), TRI_UNKNOWN); /* the port is in use */
    close(fd);
    assert_int_equal(port_holder_await_connection(url, &resolved, 10), TRI_NO);
    caller = connect_in_child(port);
    assert_int_equal(port_holder_await_connection(url, &resolved, GENEROUS_MS), TRI_YES);
    assert_int_equal(waitpid(caller, NULL, 0), caller);
    assert_true(listen_address_open(&address, &fd, &port, &err)); /* free again for etcd */
    close(fd);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(an_incoming_connection_is_detected)};
    return cmocka_run_group_tests_name("port_holder", tests, NULL, NULL);
}
