# Keeps the authority's renewed credentials, and brings each to its owner.
quorumor_room(services/renewal LINKS quorumor_services_joining)
