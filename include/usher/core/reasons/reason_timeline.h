/* 1620 to 1639: restoring to a revision or time. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_TIMELINE(X)
