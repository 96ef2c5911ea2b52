# A base image in which the main Dockerfile cross-compiles for arm64. Emulating the compiler would take ten times longer,
# and would need binfmt_misc on the host.
ARG BASE=debian:bookworm-slim
FROM ${BASE}
# libc6-dev:arm64 has Debian's security updates, which the cross compiler's own C library lacks.
RUN dpkg --add-architecture arm64 && apt-get update && apt-get install -y --no-install-recommends gcc-aarch64-linux-gnu qemu-user \
    libc6-dev:arm64 musl-dev:arm64 libnghttp2-dev:arm64 libjansson-dev:arm64 libssl-dev:arm64 zlib1g-dev:arm64 libcrypt-dev:arm64 \
    libprotobuf-c-dev:arm64 && rm -rf /var/lib/apt/lists/*
# host_alias is the environment's form of `configure --host`.
ENV CC=aarch64-linux-gnu-gcc \
    LAUNCHER_CC="aarch64-linux-gnu-gcc -specs=/usr/lib/aarch64-linux-musl/musl-gcc.specs" \
    STRIP=aarch64-linux-gnu-strip \
    EMULATOR=qemu-aarch64 \
    PKG_CONFIG_LIBDIR=/usr/lib/aarch64-linux-gnu/pkgconfig \
    host_alias=aarch64-linux-gnu
