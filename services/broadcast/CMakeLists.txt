# The broadcast tree that carries events and changes of member state.
quorumor_room(services/broadcast LINKS quorumor_membership_state)
