name: CI

on:
  push:
    branches: [main]
  pull_request:
  # Scheduled and manual runs add the full tier.
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Lists the arguments of .ci/run, one for each job.
  plan:
    runs-on: ubuntu-24.04
    outputs:
      tiers: ${{ steps.list.outputs.tiers }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: |
          case $GITHUB_EVENT_NAME in
            push | pull_request) echo 'tiers=[""]' ;;
            *) echo "tiers=$(.ci/run parts | jq -Rcn '[""] + [inputs | "full " + .]')" ;;
          esac >>"$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.tier || 'gate' }}
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 160
    strategy:
      fail-fast: false
      matrix:
        tier: ${{ fromJSON(needs.plan.outputs.tiers) }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The part "upgrade" builds the released commits, so it needs the whole history.
          fetch-depth: ${{ matrix.tier == 'full upgrade' && '0' || '1' }}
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
          python-version-file: .python-version
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # .ci/tools.sh installs some programs from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Root is required to install packages and to mount the file systems of the fault tests.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run ${{ matrix.tier }}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: reports-${{ strategy.job-index }}
          path: |
            ./**/target/surefire-reports
            ./**/target/failsafe-reports
            features/admin/console/target/playwright-reports
            e2e/consumers/target/build/projects/build.log
            target/ci/*.tsv
