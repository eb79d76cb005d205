# Runs .ci/run on Debian 12 with GCC 16, as root. This file passes actionlint, but it has never run
# on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    # The container below is privileged, so the runner must be a machine that is discarded.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The linters and the upgrade tests read the history.
          persist-credentials: false

      # The sanitizers of Debian 12 can crash at their start if addresses have more random bits.
      - name: Prepare the kernel
        run: sudo sysctl vm.mmap_rnd_bits=28

      # --privileged      Test machines need namespaces, mounts, loop devices and FUSE.
      # --cgroupns=host   The top of a private hierarchy would hold the container's processes, and
      #                   so could not pass its controllers on to the machines.
      # --init            Tests wait until killed processes are gone, so orphans must be reaped.
      # --volume /tmp     The nodes' data directories get a real file system instead of an overlay.
      - name: Start Debian 12
        run: |
          docker run --detach --name ci --privileged --cgroupns=host --init --volume /tmp \
            --shm-size 2g --sysctl net.ipv6.conf.all.disable_ipv6=0 debian:12 sleep infinity
          docker exec ci apt-get update
          docker exec ci apt-get install --yes --no-install-recommends git make

      # Debian 12 has none of these in the version that Holdfast needs. The runner has conda. The
      # paths are those of the commands that scripts/deps names.
      - name: Install GCC 16, MinGW and Node.js 26
        run: |
          take() {
            sudo "$CONDA/bin/conda" create --yes --quiet --copy --override-channels \
              --channel conda-forge --prefix "$@"
            sudo docker cp "$1" ci:/opt/
          }
          take /opt/gcc-16 gcc_impl_linux-64=16 gxx_impl_linux-64=16
          take /opt/holdfast-mingw gcc_impl_win-64
          take /opt/node-26 nodejs=26
          docker exec --interactive ci sh -e <<'END'
          rm /opt/gcc-16/lib/gcc/*/*/specs # It would give every program an rpath into /opt.
          for name in cc gcc c++ g++; do
            printf '#!/bin/sh\nexec /opt/gcc-16/bin/x86_64-conda-linux-gnu-%s --sysroot=/ "$@"\n' $name \
              >/usr/local/bin/$name
            chmod 755 /usr/local/bin/$name
          done
          ln -s /opt/node-26/bin/node /opt/node-26/bin/npm /usr/local/bin/
          # The sanitizers and C++ programs need this compiler's own libraries.
          echo /opt/gcc-16/lib >/etc/ld.so.conf.d/00-gcc-16.conf
          ldconfig
          END

      # Test machines boot from an overlay of the root file system, which would not show a mounted
      # checkout. The copy must belong to root, or git would refuse it (safe.directory).
      - name: Copy the checkout
        run: |
          docker cp . ci:/holdfast
          docker exec ci chown -hR root: /holdfast

      - name: Run .ci/run
        run: docker exec --workdir /holdfast ci .ci/run
