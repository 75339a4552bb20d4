# Acknowledged messages to one member.
quorumor_room(services/messages LINKS quorumor_services_events)
