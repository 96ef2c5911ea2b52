#include <stdio.h>

#include "usher/command/commands.h"
#include "usher/command/help.h"

enum usher_exit command_version(int argc, char *argv[])
{
    (void)argv;
    if (argc > 1)
        return help_usage_error("version");
    puts("etcd-usher " USHER_VERSION);
    return USHER_EXIT_DONE;
}
