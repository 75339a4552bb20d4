# How much one member, address or channel may use of what all share.
quorumor_room(defense/quota LINKS quorumor_membership_parts)
