#include "undelete_parts.h"

void undelete_remove_abandoned(const char *directory) { (void)directory; }

bool undelete_read_backup(struct undelete *run, const char *from, struct usher_error *err)
{
    (void)run;
    return usher_error_set(err, "cannot read the backup in %s: not supported", from);
}
