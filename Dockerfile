# The image contains the two static programs, and no shared library, shell or package manager. Any builder can build it
# (BuildKit is not needed), from a checkout or a git URL. `make image` builds it, and creates the base image from Debian
# packages if no registry is reachable.
ARG BASE=debian:bookworm-slim
FROM ${BASE} AS build
RUN apt-get update && apt-get install -y --no-install-recommends gcc make pkg-config dpkg-dev libc6-dev musl-tools libnghttp2-dev libjansson-dev \
    libssl-dev zlib1g-dev libcrypt-dev libprotobuf-c-dev protobuf-c-compiler ca-certificates && rm -rf /var/lib/apt/lists/*
# Build the libraries first, so that their layer is cached: they take longer than the agent, and change less often.
COPY Makefile /src/
COPY tests/tools/deps /src/tests/tools/
COPY packaging/static-libraries /src/packaging/
RUN make -C /src FLAVOUR=static build/static/libraries/packages
COPY agent /src/agent
COPY include /src/include
COPY packaging/image-root packaging/sbom /src/packaging/
# The timestamp of the files and the SBOM. Nothing else differs between two builds of one commit from the same packages.
ARG SOURCE_DATE_EPOCH
ARG REVISION=unknown
RUN make -C /src -j"$(nproc)" FLAVOUR=static CFLAGS='-g0 -pipe' COMMIT="$REVISION" all && /src/packaging/image-root /src/build/static /image

FROM scratch
ARG VERSION=0.4.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="etcd-usher" \
      org.opencontainers.image.description="Joins, promotes and removes etcd members beside their pods" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
COPY --from=build /image/ /
USER 65532:65532
EXPOSE 2383
ENTRYPOINT ["/usr/local/bin/etcd-usher"]
