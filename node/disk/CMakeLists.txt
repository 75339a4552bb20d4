# Disk apart from sockets: the offline commands need no more.
quorumor_room(node/disk
  SOURCES core_dumps.cpp file.cpp first_release.cpp generation_file.cpp host_port.cpp passphrase_source.cpp sealed_file.cpp secret_files.cpp
    seed_file.cpp state_directory.cpp suggest.cpp system_rng.cpp
  LINKS quorumor_node_core
  PRIVATE_LINKS Sodium::sodium)
