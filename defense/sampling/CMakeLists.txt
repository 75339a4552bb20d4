# Whom a node talks to, and whether it has met enough of its cluster.
quorumor_room(defense/sampling LINKS quorumor_membership_parts)
