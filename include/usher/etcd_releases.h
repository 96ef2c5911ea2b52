/* The newest patch release of each supported etcd version, defined only here. The tests build these releases and
 * messages recommend them. tests/lint reports charts, manifests and docs that name another one, and newer releases. */
#pragma once

#define ETCD_3_2 "3.2.32"
#define ETCD_3_3 "3.3.27"
#define ETCD_3_4 "3.4.45"
#define ETCD_3_5 "3.5.37"
#define ETCD_3_6 "3.6.18"
#define ETCD_3_7 "3.7.5"
