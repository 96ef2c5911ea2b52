"""The goals that were calibrated with commit e1081cf. Each is a ratio to a reference in the same run (docs/performance.md#goals).

Where e1081cf meets a budget, the goal is that budget divided by the reference. Where it does not, the goal is not to fall behind e1081cf.
To measure another build: USHER_BUILD_DIR=DIRECTORY tests/bench/run.py --only=b,d,e,n
"""

# Against bare.c.
IDLE_CPU = 1.77  # e1081cf's own ratio; it exceeds the budget of 0.05 % of a core
IDLE_PSS = 1.22  # e1081cf's own ratio; it exceeds the budget of 8 MiB
IDLE_PRIVATE = 1.62  # 2.5 MiB / 1.54 MiB
IMAGE_IDLE_PSS = 0.7  # 5.5 MiB / 7.8 MiB
PSS_UNDER_LOAD = 1.76  # 8 MiB / 4.53 MiB

# Against `etcdctl member list`.
INIT = 0.9  # e1081cf's own ratio; it exceeds the budget of 15 ms
IMAGE_INIT = INIT * 10 / 15  # the image's budget is 10 ms

# Against `etcdctl endpoint health`: 100 ms / its 32 and 60 ms.
PROBE_UNDER_LOAD = {"slow": 3.1, "eager": 1.65}

# Against etcd's /livez, as with a quorum.
PROBE_WITHOUT_QUORUM = 1.0
