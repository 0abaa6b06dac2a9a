# Build the site with docs/build.
site_name: Kvorum
site_description: A distributed key-value store that implements the etcd v3 API
site_dir: target/site
use_directory_urls: false
hooks: [docs/hooks.py]
extra_css: [assets/site.css]

exclude_docs: |
  /build
  /hooks.py
  /requirements.txt

validation:
  omitted_files: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false
  logo: assets/logo.svg  # added by docs/hooks.py
  favicon: assets/logo.svg
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: white
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: black
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - navigation.tabs

markdown_extensions:
  - admonition
  - def_list
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}

nav:
  - Get started:
      - Introduction: index.md
      - get-started/quickstart.md
      - get-started/trust.md
  - Develop:
      - develop/etcd-clients.md
      - develop/java-client.md
      - develop/spring.md
      - develop/spring-cluster.md
      - develop/coming-from.md
      - develop/transactions.md
      - develop/watches.md
      - develop/leases.md
      - develop/locks.md
      - develop/json-gateway.md
      - develop/testing.md
      - develop/embedding.md
  - Operate:
      - operate/install.md
      - operate/sizing.md
      - operate/clusters.md
      - operate/kubernetes.md
      - operate/tls.md
      - Authentication: operate/auth.md
      - operate/backup.md
      - Migration: operate/migration.md
      - operate/switch-in-place.md
      - operate/control-plane.md
      - Standby: operate/standby.md
      - operate/maintenance.md
      - operate/monitoring.md
      - operate/console.md
      - operate/upgrades.md
  - Incidents:
      - Start here: operate/incidents.md
      - operate/runbooks.md
  - Reference:
      - reference/etcd.md
      - reference/compatibility.md
      - reference/flags.md
      - reference/metrics.md
      - reference/cli.md
      - reference/limits.md
      - reference/performance.md
      - CHANGELOG.md
      - Specifications:
          - Overview: spec/README.md
          - Client API: spec/api.md
          - Admin API: spec/admin.md
          - Server and tools: spec/operations.md
          - Changes since etcd 3.4: spec/api-3.4-differences.md
          - Backup format: spec/snapshot-file.md
          - Archive format: spec/archive.md
          - Raft: spec/raft.md
          - MVCC store: spec/mvcc.md
          - Code rules: spec/code.md
  - Internals:
      - ARCHITECTURE.md
      - internals/raft.md
      - Design decisions:
          - Overview: decisions/index.md
          - decisions/structure.md
          - decisions/consensus.md
          - decisions/storage.md
          - decisions/large-stores.md
          - decisions/clients.md
          - Overload: decisions/0013-overload.md
          - decisions/recovery.md
          - decisions/settings.md
          - decisions/backups.md
          - decisions/admin.md
          - decisions/migration.md
          - The distribution: decisions/0021-distribution.md
          - The warm-up: decisions/0036-warm-up.md
          - decisions/java.md
          - decisions/testing.md
      - CONTRIBUTING.md
      - RELEASING.md
      - Testing:
          - Overview: internals/testing.md
          - internals/simulators.md
          - internals/faults.md
