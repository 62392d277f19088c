name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  debian:
    name: Tests on a bare Debian
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # The tests create network namespaces, and wait for orphans to be reaped.
      options: --init --privileged --shm-size=2g
    steps:
      - uses: actions/checkout@v5
      - run: .ci/run

  packages:
    name: Wheel and manual
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: ./bootstrap wheel
      - run: sudo env HOME="$HOME" tests/wheel/run build/tests/wheel/systems sysroot
      - uses: actions/upload-artifact@v6
        with:
          name: wheel
          path: dist/*.whl
          if-no-files-found: error
      - run: ./bootstrap docs
      - uses: actions/upload-artifact@v6
        with:
          name: manual
          path: build/manual
          if-no-files-found: error
