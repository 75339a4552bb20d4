# What works without a running agent: the authority's commands and a node's own directory.
find_package(CLI11 REQUIRED)
quorumor_room(node/tool COLD
  SOURCES admission.cpp authority_admit.cpp authority_commands.cpp authority_decisions.cpp
    authority_directory.cpp authority_formats.cpp authority_key.cpp authority_learn.cpp authority_log.cpp
    authority_orders.cpp authority_record.cpp authority_standby.cpp
    authority_views.cpp certificate_view.cpp decode_command.cpp decoded_files.cpp
    decoded_messages.cpp decoded_records.cpp handover.cpp ledger.cpp mistakes.cpp node_commands.cpp node_key_commands.cpp own_request.cpp
    pem_identity.cpp report.cpp shared_secret.cpp shared_secret_command.cpp table.cpp times.cpp verify_command.cpp weak_passphrase.cpp
  LINKS quorumor_node_disk quorumor_json CLI11::CLI11 OpenSSL::Crypto)
