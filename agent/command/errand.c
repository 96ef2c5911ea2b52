/* `etcd-usher errand`: waits for a signal. It keeps a helper pod running, so that admin commands can be run at a
 * migration site that has no member yet. */
#include <signal.h>

#include "usher/command/commands.h"
#include "usher/command/help.h"

enum usher_exit command_errand(int argc, char *argv[])
{
    sigset_t signals;
    int number;

    (void)argv;
    if (argc > 1)
        return help_usage_error("errand");
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    sigwait(&signals, &number);
    return USHER_EXIT_DONE;
}
