rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      # A node that is well in its first twenty minutes, and then loses what each alert is about.
      - {series: 'quorumor_joined{instance="n1"}', values: '1x20 0x20'}
      - {series: 'quorumor_quorum{instance="n1"}', values: '1x20 0x20'}
      - {series: 'quorumor_agreed_views{instance="n1"}', values: '1x40'}
      - {series: 'quorumor_agreed_view_in_touch{instance="n1"}', values: '1x20 0x20'}
      - {series: 'quorumor_keymasters_alive{instance="n1"}', values: '1x20 0x20'}
      - {series: 'quorumor_epoch_age_seconds{instance="n1"}', values: '0+60x40'}
      - {series: 'quorumor_rotate_interval_seconds{instance="keymaster"}', values: '600x5 stale'}
      # A node of a cluster without views and without automatic rotation raises no alert.
      - {series: 'quorumor_epoch_age_seconds{job="other",instance="n2"}', values: '0+60x40'}
      - {series: 'quorumor_rotate_interval_seconds{job="other",instance="n2"}', values: '0x40'}
      - {series: 'quorumor_agreed_views{instance="n2"}', values: '0x40'}
      - {series: 'quorumor_agreed_view_in_touch{instance="n2"}', values: '0x40'}
      - {series: 'quorumor_open_bans{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_eclipsed{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_members{instance="n1",state="dead"}', values: '0x20 1x20'}
      - {series: 'quorumor_members{instance="n1",state="suspect"}', values: '0x20 1x20'}
      - {series: 'quorumor_health{instance="n1"}', values: '0x20 7x20'}
      - {series: 'quorumor_credential_expiry_seconds{instance="n1"}', values: '9999999x20 600000x20'}
      - {series: 'quorumor_earliest_expiry_seconds{instance="n1"}', values: '9999999x20 1200000x20'}
      - {series: 'quorumor_invitations_nearly_used_up{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_invitations_expiring{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_disk_failing{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_foreign_chains{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_address_conflicts{instance="n1"}', values: '0x20 1x20'}
      - {series: 'quorumor_driver_datagrams_lost_total{instance="n1"}', values: '0x20 0+600x20'}
      - {series: 'quorumor_handler_events_dropped_total{instance="n1"}', values: '0x20 5x20'}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - {labels: '{alertname="QuorumorMembersDead"}', value: 1}
          - {labels: '{alertname="QuorumorCredentialExpires"}', value: 1}
          - {labels: '{alertname="QuorumorMemberCredentialExpires"}', value: 1}
          - {labels: '{alertname="QuorumorHandlerEventsDropped"}', value: 1}
          - {labels: '{alertname="QuorumorDiskFailing"}', value: 1}
      - expr: count(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 36m
        exp_samples:
          - {labels: '{}', value: 17}  # all, without the two about what has grown: it grows no more
  - interval: 1m
    input_series:
      # After twenty minutes, n1 stops, and n2 leaves a text file behind. n3 stays, and db was never an agent.
      - {series: 'up{job="q",instance="n1"}', values: '1x20 0x20'}
      - {series: 'quorumor_joined{job="q",instance="n1"}', values: '1x20 stale'}
      - {series: 'quorumor_uptime_seconds{job="q",instance="n1"}', values: '0+60x20 stale'}
      - {series: 'quorumor_uptime_seconds{job="node",instance="n2"}', values: '0+60x20 1200x20'}
      - {series: 'quorumor_uptime_seconds{job="q",instance="n3"}', values: '0+60x40'}
      - {series: 'quorumor_joined{job="q",instance="n3"}', values: '1x36 stale'}
      - {series: 'up{job="sql",instance="db"}', values: '0x40'}
    promql_expr_test:
      - expr: count(ALERTS)
        eval_time: 20m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples:
          - {labels: '{alertname="QuorumorAgentDown",instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumorMetricsStale",instance="n2"}', value: 1}
      - expr: count(ALERTS{alertstate="firing",alertname="QuorumorNoAgents"})
        eval_time: 43m
        exp_samples:
          - {labels: '{}', value: 1}
  - interval: 1m
    input_series:
      # Service discovery removes a replaced pod.
      - {series: 'quorumor_uptime_seconds{instance="old"}', values: '0+60x20 stale'}
      - {series: 'quorumor_joined{instance="new"}', values: '1x40'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[40m])', eval_time: 40m, exp_samples: []}
  - interval: 1m
    input_series:
      # A keymaster lowers the protection for ten minutes. That is below the minimum of n1 only. Then it raises beta too far.
      - {series: 'quorumor_protection_below_minimum{instance="n1"}', values: '0x9 1x9 0x20'}
      - {series: 'quorumor_protection_below_minimum{instance="n2"}', values: '0x40'}
      - {series: 'quorumor_protection_lowered{instance="n1"}', values: '0x40'}
      - {series: 'quorumor_protection_lowered{instance="n2"}', values: '0x9 1x9 0x20'}
      - {series: 'quorumor_quorum_unstorable{instance="n1"}', values: '0x24 1x15'}
      - {series: 'quorumor_joined{instance="n1"}', values: '1x40'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="QuorumorProtectionBelowMinimum",instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumorProtectionLowered",instance="n2"}', value: 1}
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorumorQuorumUnstorable",instance="n1"}', value: 1}
  - interval: 1m
    input_series:
      # A member floods n1 for a while.
      - {series: 'quorumor_offenders{instance="n1"}', values: '0x9 1x5 0x10'}
      - {series: 'quorumor_offenders{instance="n2"}', values: '0x26'}
      - {series: 'quorumor_joined{instance="n1"}', values: '1x26'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="QuorumorOffender",instance="n1"}', value: 1}
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
  - interval: 1m
    input_series:
      # After ten minutes, n1 has each problem for ten minutes. n2 refuses a call, and loses its view quorum.
      - {series: 'quorumor_handler_failures_total{instance="n1"}', values: '3x9 4x30'}
      - {series: 'quorumor_access_refused_total{instance="n1"}', values: '0x9 1x30'}
      - {series: 'quorumor_calls_refused_total{instance="n2"}', values: '0x9 1x30'}
      - {series: 'quorumor_agreed_view_stalled{instance="n1"}', values: '0x9 1x9 0x20'}
      - {series: 'quorumor_agreed_view_in_touch{instance="n1"}', values: '1x40'}
      - {series: 'quorumor_agreed_view_stalled{instance="n2"}', values: '0x9 1x9 0x20'}
      - {series: 'quorumor_agreed_view_in_touch{instance="n2"}', values: '1x9 0x9 1x20'}
      - {series: 'quorumor_revoked_key{instance="n1"}', values: '0x9 1x9 0x20'}
      - {series: 'quorumor_joined{instance="n1"}', values: '1x40'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="QuorumorHandlerFailed",instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumorSenderRefused",instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumorSenderRefused",instance="n2"}', value: 1}
          - {labels: '{alertname="QuorumorViewsStalled",instance="n1"}', value: 1}
          - {labels: '{alertname="QuorumorRevokedKey",instance="n1"}', value: 1}
      - {expr: ALERTS, eval_time: 25m, exp_samples: []}
