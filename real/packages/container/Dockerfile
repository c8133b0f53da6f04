# fencepost with Redis, PostgreSQL and MariaDB. Build it in the folder that has the release archives:
#
#   docker build --tag localhost/fencepost .
#
# BASE may name any image that is based on Debian or Ubuntu, such as `node:26-slim` or your service's own.
ARG BASE=python:3.15-slim
FROM ${BASE}

USER root
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        mariadb-server postgresql redis-server \
    && rm -rf /var/lib/apt/lists/*

RUN --mount=type=bind,target=/packages \
    mkdir /opt/fencepost \
    && tar -xzf "/packages/fencepost-{{version}}-$(uname -m)-linux.tar.gz" -C /opt/fencepost --strip-components=1 \
    && ln -s /opt/fencepost/fencepost /usr/local/bin/fencepost \
    && useradd --create-home tester \
    && install -d -o tester -g tester /app

# Root would need the capability SYS_PTRACE to trace PostgreSQL. An ordinary user needs none.
USER tester
WORKDIR /app
ENTRYPOINT []
CMD ["fencepost", "try"]
