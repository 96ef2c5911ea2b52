# The development container. Its build context is the root of the repository.
# Not the slim image: that one discards man pages, which the tests of the Debian package look for.
ARG BASE=debian:bookworm
ARG GO_IMAGE=golang:1.27-bookworm
FROM ${GO_IMAGE} AS go

FROM ${BASE}
# Debian's own Go is too old to build the kubectl plugin and etcd 3.5 to 3.7.
COPY --from=go /usr/local/go /usr/local/go
ENV PATH=/usr/local/go/bin:$PATH LANG=C.UTF-8
COPY tests/tools/deps /tmp/deps
RUN /tmp/deps build demo test lint charts package && rm -rf /tmp/deps /var/lib/apt/lists/*
# The container runs as root, and git refuses a mounted checkout that another user owns.
RUN printf '[safe]\n    directory = *\n' >>/etc/gitconfig
