/* 1640 to 1659: continuous backup. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_SHIPPING(X)
