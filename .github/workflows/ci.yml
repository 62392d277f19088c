name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: [v*]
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
      # The linters ask git which files are new.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: .ci/run

  packages:
    name: Wheel on a bare system, and manual
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: ./bootstrap wheel
      - run: sudo env HOME="$HOME" tests/wheel/run build/tests/wheel/systems sysroot
      - run: ./bootstrap docs
      - uses: actions/upload-artifact@v6
        with:
          name: manual
          path: build/manual
          if-no-files-found: error

  wheels:
    name: Wheel for PyTorch ${{ matrix.torch }}
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # The releases in SUPPORTED_TORCH of cmake/pip_backend.py.
        torch: [2.10.0, 2.11.0, 2.12.0, 2.12.1, 2.13.0, 2.14.0, 2.14.1, 2.15.0, 2.16.0]
    steps:
      - uses: actions/checkout@v5
      - run: ./bootstrap wheel ${{ matrix.torch }}
      - uses: actions/upload-artifact@v6
        with:
          name: wheel-torch${{ matrix.torch }}
          path: dist/*.whl
          if-no-files-found: error
