# Who is in which state, this node included: the only place where that changes.
quorumor_room(membership/state LINKS quorumor_membership_spread)
