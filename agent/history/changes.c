#include "usher/operate/admin.h"

const struct admin_ops admin_changes_ops = {0};
