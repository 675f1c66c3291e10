# SPDX-License-Identifier: Apache-2.0
FROM docker.io/library/buildpack-deps:bookworm
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY toolchain /tmp/
RUN /tmp/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
RUN git config --system safe.directory '*'
