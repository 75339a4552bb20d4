# shellcheck shell=bash
# Sourced after build.sh: minimal Debian systems from this machine's apt mirror, cached in build/package-test.

own_suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
export http_proxy

isolated() { unshare --mount --pid --fork --kill-child "$@"; }

# need_root COMMAND
need_root() {
  [ "$(id -u)" -eq 0 ] && return
  echo "quorumor: $1 needs root for debootstrap and chroot; run it with sudo" >&2
  exit 1
}

# make_debian_root EMPTY_DIRECTORY [SUITE]: SUITE is a code name such as trixie, by default this machine's.
make_debian_root() {
  local root=$1 suite=${2:-$own_suite} base mirror
  base=build/package-test/$suite.tar
  if [ ! -e "$base" ]; then
    say "debootstrap $suite"
    # shellcheck disable=SC2016  # apt expands these
    mirror=$(apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
      awk -v suite="$own_suite" '$1 == suite && !found++ { print $2 }')
    mkdir -p build/package-test
    isolated debootstrap --variant=minbase "$suite" "$root" "${mirror:?apt has no source for $own_suite}" >"$base.log" 2>&1 || {
      tail "$base.log" >&2
      exit 1
    }
    rm -f "$root"/var/cache/apt/archives/*.deb
    tar -C "$root" -cf "$base.new" .
    mv "$base.new" "$base"
  else
    tar -C "$root" -xf "$base"
  fi
  chmod 755 "$root"
}

# make_apt_root EMPTY_DIRECTORY [SUITE]: the same, ready to install packages. They do not start their services.
make_apt_root() {
  make_debian_root "$@"
  cp /etc/hosts /etc/resolv.conf "$1/etc/"
  echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/throwaway"
  install -m 755 <(printf '#!/bin/sh\nexit 101\n') "$1/usr/sbin/policy-rc.d"
}

# in_root [--offline] ROOT COMMAND...: runs the command in /src if that exists. --offline leaves only a loopback of its own.
in_root() {
  local network=() folder=/
  if [ "$1" = --offline ]; then
    # shellcheck disable=SC2016  # the inner shell expands it
    network=(--net sh -c 'ip link set lo up && exec "$@"' sh)
    shift
  fi
  [ ! -d "$1/src" ] || folder=/src
  isolated --mount-proc="$1/proc" "${network[@]}" chroot "$1" env -i -C "$folder" PATH=/usr/local/bin:/usr/sbin:/usr/bin \
    HOME=/root DEBIAN_FRONTEND=noninteractive http_proxy="${http_proxy:-}" "${@:2}"
}

# make_build_root DIRECTORY SUITE: a system with this repository's HEAD in /src. It is kept, so later builds are incremental.
make_build_root() {
  if [ ! -d "$1/src" ]; then
    rm -rf "$1"
    mkdir -p "$1"
    make_apt_root "$1" "$2"
    git init --quiet "$1/src"
  fi
  scripts/install-toolchain "$1"
  git -C "$1/src" fetch --quiet --depth 1 "file://$PWD" HEAD
  git -C "$1/src" checkout --quiet --force --detach FETCH_HEAD
}
