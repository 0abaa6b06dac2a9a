# Adds client and peer TLS to compose.yaml. docs/operate/tls.md shows how to create the certificates. Requires a new cluster:
# 'docker compose down --volumes' removes the plaintext members and their data.
#
#   docker compose -f compose.yaml -f tls.yaml up -d
x-member: &member
  entrypoint:
    - kvorum
    - server
    - --listen-client-urls=https://0.0.0.0:2379
    - --listen-peer-urls=https://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381 # without TLS, because the health check and Prometheus have no certificate
    - --initial-cluster=n1=https://n1:2380,n2=https://n2:2380,n3=https://n3:2380
    - --auto-replace
    - --bootstrap-marker=/var/lib/kvorum-bootstrap/record
    - --cert-file=/certificates/member.crt
    - --key-file=/certificates/member.key
    - --trusted-ca-file=/certificates/ca.crt
    - --peer-cert-file=/certificates/member.crt
    - --peer-key-file=/certificates/member.key
    - --peer-trusted-ca-file=/certificates/ca.crt
    - --peer-cert-allowed-cn=member
  environment: # for `docker compose exec n1 kvorum ctl`
    ETCDCTL_CACERT: /certificates/ca.crt
    ETCDCTL_CERT: /certificates/member.crt
    ETCDCTL_KEY: /certificates/member.key
  volumes: ['./certificates:/certificates:ro']

services:
  n1:
    <<: *member
    command: [--name=n1, '--advertise-client-urls=https://n1:2379', '--initial-advertise-peer-urls=https://n1:2380']
  n2:
    <<: *member
    command: [--name=n2, '--advertise-client-urls=https://n2:2379', '--initial-advertise-peer-urls=https://n2:2380']
  n3:
    <<: *member
    command: [--name=n3, '--advertise-client-urls=https://n3:2379', '--initial-advertise-peer-urls=https://n3:2380']
