# Rumors out: what waits to be told, and to whom it goes.
quorumor_room(membership/spread LINKS quorumor_membership_parts)
