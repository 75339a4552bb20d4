quorumor_test(pki LINKS quorumor_pki LABELS slow)
