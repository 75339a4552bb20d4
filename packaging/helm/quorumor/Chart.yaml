apiVersion: v2
name: quorumor
description: Gossip membership that keeps working when some members lie
type: application
version: 0.8.0
kubeVersion: ">=1.28.0-0"
