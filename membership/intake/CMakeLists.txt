# Rumors in.
quorumor_room(membership/intake LINKS quorumor_membership_state)
