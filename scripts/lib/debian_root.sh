# shellcheck shell=bash
# Sourced after build.sh: a minimal Debian system with this machine's release and apt mirror, cached in build/package-test.

isolated() { unshare --mount --pid --fork --kill-child "$@"; }

# make_debian_root EMPTY_DIRECTORY
make_debian_root() {
  local root=$1 suite base mirror
  suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
  export http_proxy
  base=build/package-test/$suite.tar
  if [ ! -e "$base" ]; then
    say "debootstrap $suite"
    # shellcheck disable=SC2016  # apt expands these
    mirror=$(apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
      awk -v suite="$suite" '$1 == suite && !found++ { print $2 }')
    mkdir -p build/package-test
    isolated debootstrap --variant=minbase "$suite" "$root" "${mirror:?apt has no source for $suite}" >"$base.log" 2>&1 || {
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
