# Three members, Prometheus and Grafana on one machine. deploy/image/build creates the image.
#
#   docker compose -f deploy/compose/compose.yaml up --wait
#   docker compose -f deploy/compose/compose.yaml exec n1 kvorum ctl endpoint status --cluster -w table
#
# Clients on this machine: 127.0.0.1:2379, :22379, :32379. Prometheus: http://127.0.0.1:9090. Grafana: http://127.0.0.1:3000/d/kvorum
x-member: &member
  image: kvorum:0.1.0
  restart: unless-stopped
  read_only: true
  entrypoint: # flags shared by all members; `command` adds per-member flags
    - kvorum
    - server
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --listen-metrics-urls=http://0.0.0.0:2381
    - --initial-cluster=n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
    - --auto-replace # a member that has lost its volume replaces itself
    - --bootstrap-marker=/var/lib/kvorum-bootstrap/record # if all have lost theirs, they do not form an empty cluster
    # For continuous backups, add '/mnt/backups:/var/backups/kvorum' to each member's volumes. It must be writable by UID 2379.
    # For a bucket, use s3://BUCKET/PREFIX instead, and pass the AWS_… variables with `env_file`. See docs/operate/backup.md.
    # - --archive=/var/backups/kvorum

services:
  n1:
    <<: *member
    command: [--name=n1, '--advertise-client-urls=http://n1:2379', '--initial-advertise-peer-urls=http://n1:2380']
    ports: ['127.0.0.1:2379:2379']
    volumes: ['n1:/var/lib/kvorum', 'bootstrap:/var/lib/kvorum-bootstrap']
  n2:
    <<: *member
    command: [--name=n2, '--advertise-client-urls=http://n2:2379', '--initial-advertise-peer-urls=http://n2:2380']
    ports: ['127.0.0.1:22379:2379']
    volumes: ['n2:/var/lib/kvorum', 'bootstrap:/var/lib/kvorum-bootstrap']
  n3:
    <<: *member
    command: [--name=n3, '--advertise-client-urls=http://n3:2379', '--initial-advertise-peer-urls=http://n3:2380']
    ports: ['127.0.0.1:32379:2379']
    volumes: ['n3:/var/lib/kvorum', 'bootstrap:/var/lib/kvorum-bootstrap']

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ../monitoring/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    environment: {GF_AUTH_ANONYMOUS_ENABLED: 'true'}
    ports: ['127.0.0.1:3000:3000']
    volumes:
      - ../monitoring/grafana.yml:/etc/grafana/provisioning/datasources/kvorum.yml:ro
      - ../monitoring/grafana.yml:/etc/grafana/provisioning/dashboards/kvorum.yml:ro
      - ../monitoring/dashboard.json:/etc/grafana/dashboards/kvorum.json:ro

volumes: {n1: , n2: , n3: , bootstrap: , prometheus: }
