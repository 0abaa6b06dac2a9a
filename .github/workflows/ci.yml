name: CI

on:
  push:
    branches: [main]
  pull_request:
  # Scheduled and manual runs add the soak tier and a coverage report.
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 90 || 360 }}
    env:
      PROFILES: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 'ci' || 'soak,coverage' }}
      CI_BASE: ${{ github.event.pull_request.base.sha }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-go@v6
        with:
          go-version-file: e2e/etcd/go.mod
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - uses: actions/setup-node@v6
        with:
          node-version: 22
      # Root is required to install packages and to mount the file systems of the fault tests.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "$PROFILES"
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: reports
          path: |
            ./**/target/surefire-reports
            ./**/target/failsafe-reports
            kvserver/console/target/playwright-reports
            e2e/consumers/target/build/projects/build.log
            target/coverage
