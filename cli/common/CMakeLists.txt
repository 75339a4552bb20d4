# The commands that never ask a running agent, and what all commands share.
find_package(CLI11 REQUIRED)
quorumor_room(cli COLD NAME cli_offline FOLDERS common inspect node
  LINKS quorumor_pki quorumor_node_io_store quorumor_services_views quorumor_services_succession_order
  CLI11::CLI11)
