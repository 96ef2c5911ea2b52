# The image: both programs, static, and nothing else: no library, no shell, no package manager. Any builder takes it (no BuildKit needed), from a checkout or the
# URL of a git repository. `make image` builds it and, where no registry can be reached, makes the base by its name from Debian's packages.
ARG BASE=debian:bookworm-slim
FROM ${BASE} AS build
RUN apt-get update && apt-get install -y --no-install-recommends gcc make pkg-config dpkg-dev libc6-dev musl-tools libnghttp2-dev libjansson-dev \
    libssl-dev zlib1g-dev libcrypt-dev libprotobuf-c-dev protobuf-c-compiler ca-certificates && rm -rf /var/lib/apt/lists/*
# The libraries first: they take longer than our own code, and change less often.
COPY Makefile /src/
COPY tests/tools/deps /src/tests/tools/
COPY packaging/static-libraries /src/packaging/
RUN make -C /src FLAVOUR=static build/static/libraries/packages
COPY agent /src/agent
COPY include /src/include
COPY packaging/image-root packaging/sbom /src/packaging/
# The date of the files and in the SBOM: nothing else differs between two builds of one commit from the same packages.
ARG SOURCE_DATE_EPOCH
RUN make -C /src -j"$(nproc)" FLAVOUR=static CFLAGS='-g0 -pipe' all && /src/packaging/image-root /src/build/static /image

FROM scratch
ARG VERSION=0.1.0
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
