name: All tests

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    # .ci/run needs root on Debian. It mounts files and starts a container engine
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - name: Install what .ci/run expects
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl gcc git libc6-dev maven \
            openjdk-17-jdk-headless procps
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the releases are built from the history
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Java takes the home directory from the user database, and the scripts from the environment
      - run: |
          export HOME=/root
          git config --global --add safe.directory "$PWD"
          .ci/run all
        env:
          # A release and a manual run keep the fixed seeds
          LOCK_TEST_SEED: ${{ github.event_name == 'schedule' && github.run_number || '' }}
