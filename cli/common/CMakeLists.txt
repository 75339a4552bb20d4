# The commands that work without a running agent, and what all commands share.
find_package(CLI11 REQUIRED)
quorumor_room(cli COLD NAME cli_offline FOLDERS authority common inspect node
  LINKS quorumor_pki quorumor_node_io_store CLI11::CLI11)
