# Builds all packages for a tag, attests their provenance, and attaches them to a draft release with their checksums.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The runner's conda installs the toolchain.
      volumes: ["/usr/share/miniconda:/usr/share/miniconda"]
    env:
      QUORUMOR_CONDA: /usr/share/miniconda/bin/conda
    steps:
      # With git installed, the next step makes a clone, from which the packages take their version.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/install-toolchain /
      - run: scripts/package
      - run: ls build/packages/quorumor_"${GITHUB_REF_NAME#v}"+git*.deb # fails unless the tag is the version
      - run: scripts/package --static arm64
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: build/packages
          if-no-files-found: error
  # A job of its own, so that the build runs without the rights to sign and publish.
  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - run: sha256sum --check SHA256SUMS
      - uses: actions/attest-build-provenance@v2
        with:
          subject-path: "*"
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
