# Probes at others, and what follows from them.
quorumor_room(membership/detect LINKS quorumor_membership_intake)
