# Authenticated connections between members, and the channels that services use on them.
quorumor_room(membership/streams LINKS quorumor_membership_intake)
