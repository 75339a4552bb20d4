# Events and queries that gateways forward between pools.
quorumor_room(services/federation LINKS quorumor_services_messages)
