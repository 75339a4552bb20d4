# The authority's word at work in a node.
quorumor_room(services/revocation LINKS quorumor_membership_state quorumor_defense_proof)
