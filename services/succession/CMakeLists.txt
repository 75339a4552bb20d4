# The root, and the change to a new authority by its order.
quorumor_room(services/succession LINKS quorumor_services_succession_order quorumor_services_joining
  quorumor_services_revocation quorumor_services_operations)
