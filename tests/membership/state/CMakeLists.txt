quorumor_test(membership_state MEMO HOT LINKS quorumor_test_labs)
