# SPDX-License-Identifier: Apache-2.0
FROM docker.io/library/node:22-bookworm
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN git config --system safe.directory '*'
