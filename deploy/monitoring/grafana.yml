# Provisions Grafana's data source and dashboard. Grafana reads them from two directories, so this file is mounted into both.
apiVersion: 1
datasources:
  - name: Prometheus
    type: prometheus
    url: http://prometheus:9090
    isDefault: true
    jsonData: {timeInterval: 15s}
providers:
  - name: Kvorum
    type: file
    options: {path: /etc/grafana/dashboards}
