# Admits the holders of invitations.
quorumor_room(services/admission LINKS quorumor_membership_streams quorumor_services_operations)
