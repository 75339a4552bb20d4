quorumor_test(cli LINKS quorumor_cli)
