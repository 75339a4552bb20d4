# Packages the finished files in quorumor_files. scripts/package defines that macro and quorumor_version.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8
%global _binary_payload w6.gzdio

Name: quorumor-static
Version: %{quorumor_version}
Release: 1
Summary: Byzantine-hardened gossip membership: statically linked agent
License: Apache-2.0 AND BSD-2-Clause AND BSD-3-Clause AND BSL-1.0 AND ISC AND MIT AND Zlib AND LGPL-2.1-or-later AND GPL-3.0-or-later WITH GCC-exception-3.1
AutoReqProv: no
OrderWithRequires: systemd

%description
quorumor tells every node of a cluster which other nodes are alive, which have
failed and which have left. It keeps working when some nodes are compromised.

This package contains the agent with its command-line tool and systemd unit.
It needs no shared library, and cannot use keys in PKCS#11 tokens.

%install
mkdir -p "%{buildroot}/etc/quorumor/agent.d"
cd "%{buildroot}"
cp -r "%{quorumor_files}" usr
cp usr/share/quorumor/agent.toml etc/quorumor/
sed -i 's|/usr/local/bin/|/usr/bin/|' usr/lib/systemd/system/quorumor.service

# The scripts use rpm's own Lua, so that the package also installs where there is no shell. Their arg[2] is the number
# of versions that remain installed. Installing starts nothing, and an upgrade restarts a running agent.
%post -p <lua>
-- The configuration is a ghost file, because rpm would replace an unedited one at an upgrade and so change settings.
if not posix.stat("/etc/quorumor/agent.toml") then
  local template = assert(io.open("/usr/share/quorumor/agent.toml"))
  local configuration = assert(io.open("/etc/quorumor/agent.toml", "w"))
  assert(configuration:write(template:read("*a")))
  assert(configuration:close())
  template:close()
  posix.chmod("/etc/quorumor/agent.toml", "rw-r--r--")
end
if posix.access("/usr/bin/systemd-sysusers", "x") then
  os.execute("systemd-sysusers quorumor.conf")
  -- This directory holds the node's identity, so the package does not own it.
  os.execute("test -e /var/lib/quorumor || install -d -o quorumor -g quorumor -m 700 /var/lib/quorumor")
else
  print("quorumor: systemd-sysusers is missing; create the user quorumor and its directory /var/lib/quorumor")
end
if posix.access("/run/systemd/system") then os.execute("systemctl daemon-reload") end

%preun -p <lua>
if tonumber(arg[2]) == 0 and posix.access("/run/systemd/system") then
  os.execute("systemctl disable --now quorumor.service")
end

%postun -p <lua>
if posix.access("/run/systemd/system") then
  os.execute(tonumber(arg[2]) == 0 and "systemctl daemon-reload" or "systemctl try-restart quorumor.service")
end

%files
%dir /etc/quorumor
%dir /etc/quorumor/agent.d
%ghost %config(noreplace) /etc/quorumor/agent.toml
/usr/bin/quorumor
/usr/lib/systemd/system/quorumor.service
/usr/lib/sysusers.d/quorumor.conf
/usr/share/bash-completion/completions/quorumor
/usr/share/fish/vendor_completions.d/quorumor.fish
/usr/share/zsh/site-functions/_quorumor
/usr/share/man/man1/*
/usr/share/quorumor
%dir /usr/share/doc/quorumor
%doc /usr/share/doc/quorumor/README.md
%license /usr/share/doc/quorumor/LICENSE
%license /usr/share/doc/quorumor/NOTICE
