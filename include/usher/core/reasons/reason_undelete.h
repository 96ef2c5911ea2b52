/* 1600 to 1619: bringing back keys, and listing changes. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_UNDELETE(X)
