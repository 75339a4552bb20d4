# Paths to members behind NAT, closed ports and narrow links.
quorumor_room(membership/paths LINKS quorumor_membership_detect quorumor_membership_streams)
