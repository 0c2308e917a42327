# Drydock for CI systems, from the archive for hosts: `npm run release -- archive && docker build -t drydock .`
ARG BASE=debian:bookworm-slim
FROM ${BASE} AS base

FROM base
ARG SOURCE_DATE_EPOCH=0
# git reads the revision that `drydock rehearse --baseline` compares with, in checkouts that CI systems make as another user.
# So that two builds are the same, logs and caches go to mounts that are discarded, and new files get a fixed time.
RUN --mount=type=bind,target=/mnt \
    --mount=type=bind,from=base,source=/var/log,target=/var/log,rw \
    --mount=type=bind,from=base,source=/var/cache,target=/var/cache,rw \
    --mount=type=bind,from=base,source=/var/lib/apt/lists,target=/var/lib/apt/lists,rw \
    touch /tmp/begun \
 && apt-get update \
 && apt-get install --yes --no-install-recommends git ca-certificates \
 && git config --system safe.directory '*' \
 && mkdir /opt/drydock /work \
 && tar -xzf /mnt/release/drydock-*-linux-*.tar.gz -C /opt/drydock --strip-components=1 \
 && ln -s /opt/drydock/bin/drydock /usr/local/bin/ \
 && install /mnt/packaging/entrypoint.sh /usr/local/bin/drydock-entrypoint \
 && find /etc /opt /usr /var /work -xdev -newer /tmp/begun -exec touch --no-dereference --date "@$SOURCE_DATE_EPOCH" {} + \
 && rm /tmp/begun \
 && touch --date "@$SOURCE_DATE_EPOCH" /tmp

LABEL org.opencontainers.image.title="Drydock" \
      org.opencontainers.image.description="Docker Swarm that you can rehearse" \
      org.opencontainers.image.licenses="Apache-2.0"
WORKDIR /work
ENTRYPOINT ["drydock-entrypoint"]
CMD ["--help"]
