quorumor_room(crypto LINKS quorumor_base PRIVATE_LINKS Sodium::sodium OpenSSL::Crypto)
