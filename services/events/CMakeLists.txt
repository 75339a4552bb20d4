# What applications tell each other.
quorumor_room(services/events LINKS quorumor_services_payloads quorumor_defense_quorum quorumor_services_operations)
