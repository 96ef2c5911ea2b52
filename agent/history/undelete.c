#include "usher/operate/admin.h"

const struct admin_ops admin_undelete_ops = {0};
