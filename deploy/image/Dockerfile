# Kvorum in a container. The build script in this directory passes an unpacked distribution as the context.
#
#   docker run -p 2379:2379 -v kvorum:/var/lib/kvorum kvorum
#   docker run … kvorum server --name n1 --listen-client-urls …      overrides the default flags below
#   docker exec … kvorum ctl endpoint status -w table
ARG BASE=debian:13-slim
FROM ${BASE}

COPY . /usr/lib/kvorum
RUN /usr/lib/kvorum/bin/kvorum train
# A volume inherits the owner of its mount point. The second directory is for one that holds the --bootstrap-marker.
RUN ln -s ../lib/kvorum/bin/kvorum /usr/bin/kvorum && install -d -o 2379 -g 2379 -m 700 /var/lib/kvorum /var/lib/kvorum-bootstrap

# Without --data-dir, data is stored under the working directory. Nothing is written elsewhere, so the container's root file system
# can be read-only.
USER 2379:2379
WORKDIR /var/lib/kvorum
VOLUME /var/lib/kvorum
EXPOSE 2379 2380

# Probes /health with bash, because starting 'kvorum ctl' for each probe is CPU-intensive. The probe has no certificate, so if the
# client port requires TLS, start the member with --listen-metrics-urls=http://127.0.0.1:2381.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["bash", "-c", "{ exec 3<>/dev/tcp/127.0.0.1/2381 || exec 3<>/dev/tcp/127.0.0.1/2379; } 2>/dev/null && printf 'GET /health HTTP/1.0\\r\\n\\r\\n' >&3 && read -r _ status _ <&3 && [[ $status == 200 ]]"]

ENTRYPOINT ["kvorum"]
CMD ["server", "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://localhost:2379"]
