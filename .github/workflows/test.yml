# Runs each stage of `scripts/test --ci` and the stage `sanitized` as a job, and `scripts/test --full` every night, on
# Debian 12. The container is privileged because the tests create network namespaces.
name: test
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(github.event_name == 'schedule' && '["--full"]' ||
          '["lint", "agents", "simulator", "unit", "more-agents", "wire-sanitized", "tidy", "newest-boost", "sanitized"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 60 }}
    container:
      image: debian:12
      options: --privileged --init
    steps:
      # With git installed, the next step makes a clone. The linters and the compatibility tests need one.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git libatomic1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Several stages take tools from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: scripts/install-toolchain /
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/quorumor
          key: test-${{ matrix.stage }}-${{ github.sha }}
          restore-keys: test-${{ matrix.stage }}-
      - run: rm -f tests/release_record.txt # so that --full skips nothing
      - run: scripts/test ${{ matrix.stage }}
