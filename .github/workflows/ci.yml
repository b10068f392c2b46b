name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The checks install Debian's packages, make network namespaces, and load br_netfilter.
    container:
      image: node:22-bookworm
      options: --privileged --init --volume /lib/modules:/lib/modules:ro
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD"
      - run: apt-get update -qq && apt-get install -y -qq kmod && modprobe br_netfilter
      - run: .ci/run
