# Events and queries that gateways forward between pools.
quorumor_room(services/federation LINKS quorumor_services_messages quorumor_services_succession_order
  PRIVATE_LINKS quorumor_services_succession)
