quorumor_room(node/core LINKS quorumor_services_keys_keymaster quorumor_services_joining quorumor_defense_certificate
  quorumor_defense_quota quorumor_defense_sampling
  quorumor_services_renewal quorumor_services_revocation quorumor_membership_paths)
# An object of its own, so that a test can link another list.
set_source_files_properties(service_list.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
