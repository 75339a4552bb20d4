quorumor_test(base LINKS quorumor_crypto)
