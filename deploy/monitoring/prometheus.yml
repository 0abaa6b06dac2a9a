# The targets are the members in deploy/compose; replace them with your own. A member serves metrics on its client port and on
# --listen-metrics-urls.
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: kvorum
    static_configs:
      - targets: ['n1:2381', 'n2:2381', 'n3:2381']
