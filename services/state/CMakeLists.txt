# Keys and values that only their member writes.
quorumor_room(services/state LINKS quorumor_services_broadcast quorumor_membership_streams
  quorumor_services_operations)
