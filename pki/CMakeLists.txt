# The authority as a library: its ledger, admissions, orders and standbys. It needs no command line and no protocol core.
quorumor_room(pki COLD LINKS quorumor_pki_files quorumor_wire quorumor_json quorumor_services_views_chain
  quorumor_services_admission_token quorumor_services_succession_order quorumor_pki_token)
