# Kvorum as a replacement for etcd's image. It has no entry point and runs as root, because kubeadm's keys are readable only by root.
ARG IMAGE=kvorum
FROM ${IMAGE}

USER 0:0
RUN ln -s /usr/lib/kvorum/bin/kvorum /usr/local/bin/etcd
# The output of etcd-tools. Scripts parse what these programs print, and exec probes cannot wait for a JVM.
COPY . /usr/local
WORKDIR /var/lib/etcd
HEALTHCHECK NONE

ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]
