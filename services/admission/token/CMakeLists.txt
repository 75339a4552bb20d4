# The invitation that a new node holds. The authority writes it, and needs no protocol core for that.
quorumor_room(services/admission/token LINKS quorumor_crypto)
