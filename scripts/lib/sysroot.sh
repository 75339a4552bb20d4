# shellcheck shell=bash
# Sourced after build.sh: unpacks Debian packages of other releases and processors into build/sysroot. They come from
# this machine's apt mirror, and apt checks their signatures. Nothing is installed, so this needs no root.

sysroots=$PWD/build/sysroot

is_debian_12() { grep -qx VERSION_CODENAME=bookworm /etc/os-release; }

# need_debian_12 COMMAND
need_debian_12() {
  is_debian_12 && return
  echo "quorumor: $1 needs Debian 12; run it in a container or virtual machine of that release" >&2
  exit 1
}

# apt_sources SUITE: this machine's sources for Debian 12 and its security updates, changed to SUITE.
apt_sources() {
  # shellcheck disable=SC2016  # apt expands these
  {
    # Other publishers also name their suites "bookworm". apt knows the publisher only after `apt-get update`.
    apt-get indextargets --format '$(CODENAME) $(REPO_URI)' 'Origin: Debian'
    apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)'
  } | awk -v suite="$1" '
    $1 ~ /^bookworm(-security)?$/ && !seen[$1]++ {
      sub(/bookworm/, suite, $1)
      print "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]", $2, $1, "main"
    }'
}

# unpack_packages DIRECTORY SUITE ARCHITECTURE PACKAGE...: makes DIRECTORY hold the current versions of these packages,
# without their dependencies. DIRECTORY/status describes them in dpkg's format, and is rewritten only if they changed.
unpack_packages() {
  local target=$1 state=$sysroots/apt/$2-$3 wanted package
  local apt=(apt-get -qq -o "Dir::State=$state" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state"
    -o "Dir::Etc::sourcelist=$state/sources.list" -o "Dir::Etc::sourceparts=$state/empty"
    -o "APT::Architecture=$3" -o "APT::Architectures=$3" -o "APT::Sandbox::User=$(id -un)" -c "$state/apt.conf")
  mkdir -p "$state"/{lists/partial,empty}
  : >"$state/status"
  apt_sources "$2" >"$state/sources.list"
  grep -q -- " $2-security " "$state/sources.list" || {
    echo "quorumor: the bundled libraries would lack security updates; add bookworm-security to apt's sources" >&2
    exit 1
  }
  # The hooks and extra indexes of this machine's own apt do not apply here.
  printf '%s\n' '#clear APT::Update;' '#clear Acquire::IndexTargets::deb::DEP-11;' 'Acquire::Languages "none";' >"$state/apt.conf"
  "${apt[@]}" update --error-on=any || {
    echo "quorumor: cannot read Debian $2 for $3 from this machine's apt mirror; check the network and the mirror" >&2
    exit 1
  }
  wanted=$(cd "$state/empty" && "${apt[@]}" download --print-uris "${@:4}")
  if [ -e "$target/origin" ] && [ "$(<"$target/origin")" = "$wanted" ]; then return; fi

  rm -rf "$target"
  mkdir -p "$target"
  (cd "$target" && "${apt[@]}" download "${@:4}")
  for package in "$target"/*.deb; do
    # --touch: an updated library must be newer than the programs that contain its previous version.
    dpkg-deb --fsys-tarfile "$package" | tar -C "$target" --touch -x
    printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb --field "$package")" >>"$target/status"
    rm "$package"
  done
  echo "$2" >"$target/suite"
  echo "$wanted" >"$target/origin"
}

# unpack_cross_libraries ARCHITECTURE: what cmake/CrossToolchain.cmake needs. Header-only libraries are this machine's.
unpack_cross_libraries() {
  unpack_packages "$sysroots/$1/libraries" bookworm "$1" \
    lib{capnp,sodium,ssl,c-ares,re2,maxminddb,spdlog,fmt,zstd}-dev zlib1g-dev libspdlog1.10 libfmt9
}

# unpack_openssl ARCHITECTURE: Debian 13's OpenSSL 3.5, which has ML-KEM.
unpack_openssl() { unpack_packages "$sysroots/$1/openssl" trixie "$1" libssl-dev; }

# gnu_triplet ARCHITECTURE: such as aarch64-linux-gnu for arm64.
gnu_triplet() { dpkg-architecture "-A$1" -qDEB_TARGET_GNU_TYPE; }

# cross_libstdcxx ARCHITECTURE: prints the folder of GCC 16's libstdc++. conda-forge has none for 32-bit ARM, so that
# build takes Debian's.
cross_libstdcxx() {
  local -A platforms=([arm64]=aarch64 [amd64]=64)
  local prefix=$sysroots/$1/libstdcxx
  [ "$1" != armhf ] || return 0
  [ -d "$prefix/lib/gcc" ] || "${QUORUMOR_CONDA:-micromamba}" create -y -q -p "$prefix" --override-channels -c conda-forge \
    --no-deps "libstdcxx-devel_linux-${platforms[$1]}=16" >&2 || return
  echo "$prefix"/lib/gcc/*/16*
}

# configure_cross_build ARCHITECTURE CMAKE_ARGUMENT...
configure_cross_build() {
  local libstdcxx_folder
  scripts/prepare --with-clang "--with-cross-$1"
  unpack_cross_libraries "$1"
  libstdcxx_folder=$(cross_libstdcxx "$1")
  cmake -Wno-unused-cli --toolchain "$PWD/cmake/CrossToolchain.cmake" "-DQUORUMOR_TRIPLET=$(gnu_triplet "$1")" \
    "-DQUORUMOR_SYSROOT=$sysroots/$1/libraries" "-DQUORUMOR_LIBSTDCXX=$libstdcxx_folder" "${@:2}" >/dev/null
}
