# promtool test rules monitoring/alerts_test.yml: each alert fires on its own fault, and none fires on a healthy chain.
---
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: healthy chain with one leader change
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", instance="node-1"}', values: 1x40}
      - {series: 'up{job="evnode", instance="node-2"}', values: 1x40}
      - {series: 'up{job="evnode", instance="node-3"}', values: 1x40}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-1"}', values: 1x40}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-2"}', values: 1x40}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-3"}', values: 1x40}
      - {series: 'evnode_ha_last_block_seconds{chain_id="c", instance="node-1"}', values: 0+15x40}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x20 0x20}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-2"}', values: 0x20 1x20}
      - {series: 'evnode_ha_raft_term{chain_id="c", instance="node-1"}', values: 2x20 3x20}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-1"}', values: 100+45x40}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-2"}', values: 97+45x40}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-3"}', values: 70+45x40}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-1"}', values: 30+15x40}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-2"}', values: 28+15x40}
      - {series: 'evnode_ha_client_up{chain_id="c", instance="node-1"}', values: 1x40}
      - {series: 'evnode_ha_client_height{chain_id="c", instance="node-1"}', values: 29+15x40}
      - {series: 'evnode_ha_da_included_height{chain_id="c", instance="node-1"}', values: 10+15x40}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-1"}', values: 20+15x40}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-2"}', values: 20+15x40}
      - {series: 'evnode_ha_da_can_publish{chain_id="c", instance="node-1"}', values: 1x40}
      - {series: 'evnode_ha_checkpoint{chain_id="c", height="100", instance="node-1"}', values: 77x40}
      - {series: 'evnode_ha_checkpoint{chain_id="c", height="100", instance="node-2"}', values: 77x40}
      - {series: 'evnode_ha_checkpoint{chain_id="c", height="200", instance="node-3"}', values: 88x40}
      - {series: 'evnode_ha_fork_height{chain_id="c", instance="node-1"}', values: 0x40}
      - {series: 'evnode_ha_fork_height{chain_id="c", instance="node-2"}', values: 0x40}
      - {series: 'evnode_ha_guard_seconds{chain_id="c", instance="node-1"}', values: 0+15x40}
      - {series: 'evnode_ha_guard_seconds{chain_id="c", instance="node-2"}', values: 0+15x40}
      - {series: 'evnode_ha_guard_seconds{chain_id="c", instance="node-3"}', values: 0+15x40}
      - {series: 'evnode_ha_unguarded_height{chain_id="c", instance="node-1"}', values: 0x40}
      - {series: 'evnode_ha_proxy_serving{chain_id="c", instance="node-1"}', values: 1x20 0 1x19}
      - {series: 'evnode_ha_maintenance{job="evnode", instance="node-1"}', values: 0x40}
    alert_rule_test:
      - {eval_time: 9m, alertname: EvnodeNoBlock}
      - {eval_time: 9m, alertname: EvnodeNoQuorum}
      - {eval_time: 9m, alertname: EvnodeProxyNotServing}
      - {eval_time: 9m, alertname: EvnodeLongMaintenance}
      - {eval_time: 9m, alertname: EvnodeTwoLeaders}
      - {eval_time: 9m, alertname: EvnodeFork}
      - {eval_time: 9m, alertname: EvnodeOtherBlock}
      - {eval_time: 9m, alertname: EvnodeSecondBlock}
      - {eval_time: 9m, alertname: EvnodeUnguarded}
      - {eval_time: 9m, alertname: EvnodeGuardCannotReadLog}
      - {eval_time: 9m, alertname: EvnodeServiceError}
      - {eval_time: 9m, alertname: EvnodeNoMargin}
      - {eval_time: 9m, alertname: EvnodeMemberDown}
      - {eval_time: 9m, alertname: EvnodeMemberLags}
      - {eval_time: 9m, alertname: EvnodeLeaderChanges}
      - {eval_time: 9m, alertname: EvnodeClientDown}
      - {eval_time: 9m, alertname: EvnodeClientLags}
      - {eval_time: 9m, alertname: EvnodeDaBacklog}
      - {eval_time: 9m, alertname: EvnodeDaNotPublishing}
      - {eval_time: 9m, alertname: EvnodeDaCannotPublish}
      - {eval_time: 10m, alertname: EvnodeDaIncludedFrozen}
  - name: a run gives a hard fork to two members, and ends without the third
    interval: 15s
    input_series:
      - {series: 'evnode_ha_client_rules{chain_id="c", instance="node-1"}', values: 7x4 8x56}
      - {series: 'evnode_ha_client_rules{chain_id="c", instance="node-2"}', values: 7x12 8x48}
      - {series: 'evnode_ha_client_rules{chain_id="c", instance="node-3"}', values: 7x40 8x20}
      - {series: 'evnode_ha_run_lock_age_seconds{chain_id="c", instance="node-1"}', values: 20x20 stale}
    alert_rule_test:
      - {eval_time: 5m, alertname: EvnodeChainRulesDiffer}
      - eval_time: 8m
        alertname: EvnodeChainRulesDiffer
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "The execution clients have loaded different chain rules, and can compute different blocks"
              runbook_url: docs/troubleshoot/alerts.md#evnodechainrulesdiffer
      - {eval_time: 12m, alertname: EvnodeChainRulesDiffer}
  - name: one guard is stopped, and another had to let its member lead
    interval: 15s
    input_series:
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-1"}', values: 9+1x20}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-2"}', values: 9+1x20}
      - {series: 'evnode_ha_guard_seconds{chain_id="c", instance="node-1"}', values: 0+15x20}
      - {series: 'evnode_ha_guard_seconds{chain_id="c", instance="node-2"}', values: 0x20}
      - {series: 'evnode_ha_unguarded_height{chain_id="c", instance="node-1"}', values: 1234567x20}
    alert_rule_test:
      - eval_time: 4m
        alertname: EvnodeUnguarded
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-2}
            exp_annotations:
              summary: "The guard on node-2 is inactive, so it could double-sign if elected"
              runbook_url: docs/troubleshoot/alerts.md#evnodeunguarded
      - eval_time: 4m
        alertname: EvnodeSecondBlock
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c, instance: node-1}
            exp_annotations:
              summary: "node-1 may have double-signed height 1234567 after its election"
              runbook_url: docs/troubleshoot/alerts.md#evnodesecondblock
  - name: one guard cannot read the Raft log, and another one's node is no longer a member
    interval: 15s
    input_series:
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-1"}', values: 9+1x20}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-2"}', values: 9+1x20}
      - {series: 'evnode_ha_guard_raft_log_readable{chain_id="c", instance="node-1"}', values: 1x20}
      - {series: 'evnode_ha_guard_raft_log_readable{chain_id="c", instance="node-2"}', values: 0x20}
      - {series: 'evnode_ha_guard_raft_log_readable{chain_id="c", instance="node-3"}', values: 0x20}
    alert_rule_test:
      - eval_time: 4m
        alertname: EvnodeGuardCannotReadLog
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-2}
            exp_annotations:
              summary: "The guard on node-2 cannot read the Raft log, so it could double-sign if elected"
              runbook_url: docs/troubleshoot/alerts.md#evnodeguardcannotreadlog
  - name: a duty of one service has failed
    interval: 15s
    input_series:
      - {series: 'evnode_ha_service_failed_duties{chain_id="c", instance="node-1", service="watch"}', values: 0x20}
      - {series: 'evnode_ha_service_failed_duties{chain_id="c", instance="node-1", service="guard"}', values: 1x20}
    alert_rule_test:
      - eval_time: 4m
        alertname: EvnodeServiceError
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-1, service: guard}
            exp_annotations:
              summary: "A duty of the guard service on node-1 failed with an error"
              runbook_url: docs/troubleshoot/alerts.md#evnodeserviceerror
  - name: block production has stopped
    interval: 15s
    input_series:
      - {series: 'evnode_ha_last_block_seconds{chain_id="c", instance="node-1"}', values: 0x10}
    alert_rule_test:
      - eval_time: 1m
        alertname: EvnodeNoBlock
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c}
            exp_annotations:
              summary: "c has produced no block for 1m 0s"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoblock
  - name: all nodes are stopped, and their hosts still serve metrics
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", instance="node-1"}', values: 1x80}
      - {series: 'up{job="evnode", instance="node-2"}', values: 1x80}
      - {series: 'up{job="evnode", instance="node-3"}', values: 1x80}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-1"}', values: 1x10 stale}
      - {series: 'evnode_ha_up{instance="node-1"}', values: _x10 0x70}
      - {series: 'evnode_ha_up{instance="node-2"}', values: _x10 0x70}
      - {series: 'evnode_ha_up{instance="node-3"}', values: _x10 0x70}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x10 stale}
      - {series: 'evnode_ha_leader{instance="node-1"}', values: _x10 0x70}
      - {series: 'evnode_ha_last_block_seconds{chain_id="c", instance="node-1"}', values: 0+15x10 stale}
    alert_rule_test:
      - eval_time: 15m
        alertname: EvnodeNoBlock
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c}
            exp_annotations:
              summary: "c has produced no block for 12m 30s"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoblock
      - eval_time: 15m
        alertname: EvnodeNoQuorum
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "Quorum lost, block production has stopped (members up: 0)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoquorum
  - name: all hosts are down for more than an hour
    interval: 1m
    input_series:
      - {series: 'up{job="evnode", instance="node-1"}', values: 1x10 0x110}
      - {series: 'up{job="evnode", instance="node-2"}', values: 1x10 0x110}
      - {series: 'up{job="evnode", instance="node-3"}', values: 1x10 0x110}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-1"}', values: 1x10 stale}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x10 stale}
      - {series: 'evnode_ha_last_block_seconds{chain_id="c", instance="node-1"}', values: 0+60x10 stale}
    alert_rule_test:
      - eval_time: 15m
        alertname: EvnodeNoBlock
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c}
            exp_annotations:
              summary: "c has produced no block for 5m 0s"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoblock
      - eval_time: 2h
        alertname: EvnodeNoQuorum
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "Quorum lost, block production has stopped (members up: 0)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoquorum
  - name: two of five members are up, both followers
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", instance="node-1"}', values: 1x10}
      - {series: 'up{job="evnode", instance="node-2"}', values: 1x10}
      - {series: 'up{job="evnode", instance="node-3"}', values: 1x10}
      - {series: 'up{job="evnode", instance="node-4"}', values: 0x10}
      - {series: 'up{job="evnode", instance="node-5"}', values: 0x10}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-1"}', values: 1x10}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-2"}', values: 1x10}
      - {series: 'evnode_ha_up{instance="node-3"}', values: 0x10}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 0x10}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-2"}', values: 0x10}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeNoQuorum
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "Quorum lost, block production has stopped (members up: 2)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoquorum
  - name: single sequencer after a rollback
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", instance="node-1"}', values: 1x10}
      - {series: 'up{job="evnode", instance="node-2"}', values: 0x10}
      - {series: 'up{job="evnode", instance="node-3"}', values: 0x10}
      - {series: 'evnode_ha_up{chain_id="c", instance="node-1"}', values: 1x10}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x10}
    alert_rule_test:
      - {eval_time: 2m, alertname: EvnodeNoQuorum}
  - name: two leaders and a fork
    interval: 15s
    input_series:
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x10}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-2"}', values: 1x10}
      - {series: 'evnode_ha_checkpoint{chain_id="c", height="100", instance="node-1"}', values: 77x10}
      - {series: 'evnode_ha_checkpoint{chain_id="c", height="100", instance="node-2"}', values: 78x10}
    alert_rule_test:
      - eval_time: 1m
        alertname: EvnodeTwoLeaders
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c}
            exp_annotations:
              summary: "2 members of c report that they are the leader"
              runbook_url: docs/troubleshoot/alerts.md#evnodetwoleaders
      - eval_time: 1m
        alertname: EvnodeFork
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c, height: "100"}
            exp_annotations:
              summary: "Members of c have different blocks at height 100"
              runbook_url: docs/troubleshoot/alerts.md#evnodefork
  - name: a member has an orphaned block and is replaced later
    interval: 15s
    input_series:
      - {series: 'evnode_ha_fork_height{chain_id="c", instance="node-1"}', values: 0x20}
      - {series: 'evnode_ha_fork_height{chain_id="c", instance="node-2"}', values: 0x2 1234567x8 0x10}
    alert_rule_test:
      - eval_time: 1m
        alertname: EvnodeOtherBlock
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-2}
            exp_annotations:
              summary: "node-2 has an orphaned block at height 1234567"
              runbook_url: docs/troubleshoot/alerts.md#evnodeotherblock
      - {eval_time: 4m, alertname: EvnodeOtherBlock}
  - name: one of three members is down and lags
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", instance="node-1"}', values: 1x10}
      - {series: 'up{job="evnode", instance="node-2"}', values: 1x10}
      - {series: 'up{job="evnode", instance="node-3"}', values: 0x10}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-1"}', values: 900x10}
      - {series: 'evnode_ha_raft_index{chain_id="c", instance="node-2"}', values: 900x10}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-1"}', values: 300x10}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-2"}', values: 250x10}
      - {series: 'evnode_ha_client_height{chain_id="c", instance="node-1"}', values: 300x10}
      - {series: 'evnode_ha_client_height{chain_id="c", instance="node-2"}', values: 100x10}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeNoMargin
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "No further failure is tolerated (members in sync: 2)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenomargin
      - eval_time: 2m
        alertname: EvnodeMemberDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: evnode, instance: node-3}
            exp_annotations:
              summary: "node-3 is not responding, or keeps restarting"
              runbook_url: docs/troubleshoot/alerts.md#evnodememberdown
      - eval_time: 2m30s
        alertname: EvnodeMemberLags
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-2}
            exp_annotations:
              summary: "node-2 is 50 blocks behind"
              runbook_url: docs/troubleshoot/alerts.md#evnodememberlags
      - eval_time: 2m30s
        alertname: EvnodeClientLags
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-2}
            exp_annotations:
              summary: "The execution client of node-2 is 200 blocks behind"
              runbook_url: docs/troubleshoot/alerts.md#evnodeclientlags
  - name: repeated elections, a hung execution client and a DA backlog
    interval: 15s
    input_series:
      - {series: 'evnode_ha_raft_term{chain_id="c", instance="node-1"}', values: 2+1x40}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-1"}', values: 1000x40}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x40}
      - {series: 'evnode_ha_client_up{chain_id="c", instance="node-1"}', values: 0x40}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-1"}', values: 100x40}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeLeaderChanges
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "The Raft term changed 8 times in 15 minutes"
              runbook_url: docs/troubleshoot/alerts.md#evnodeleaderchanges
      - eval_time: 2m
        alertname: EvnodeClientDown
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-1}
            exp_annotations:
              summary: "The execution client of node-1 is not responding"
              runbook_url: docs/troubleshoot/alerts.md#evnodeclientdown
      - eval_time: 6m
        alertname: EvnodeDaBacklog
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c}
            exp_annotations:
              summary: "900 blocks of c are not confirmed on the DA layer"
              runbook_url: docs/troubleshoot/alerts.md#evnodedabacklog
  - name: the leader's token is revoked, so nothing is published
    interval: 15s
    input_series:
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x80}
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-2"}', values: 0x80}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-1"}', values: 110+15x80}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-2"}', values: 110+15x80}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-1"}', values: 100x80}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-2"}', values: 100x80}
      - {series: 'evnode_ha_da_included_height{chain_id="c", instance="node-1"}', values: 100x80}
      - {series: 'evnode_ha_da_included_height{chain_id="c", instance="node-2"}', values: 100x80}
      - {series: 'evnode_ha_da_can_publish{chain_id="c", instance="node-1"}', values: 0x80}
      - {series: 'evnode_ha_da_can_publish{chain_id="c", instance="node-2"}', values: 1x80}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeDaCannotPublish
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-1}
            exp_annotations:
              summary: "node-1 could not publish to the DA layer as the leader"
              runbook_url: docs/troubleshoot/alerts.md#evnodedacannotpublish
      - eval_time: 4m
        alertname: EvnodeDaNotPublishing
        exp_alerts:
          - exp_labels: {severity: page, chain_id: c, instance: node-1}
            exp_annotations:
              summary: "The leader node-1 has stopped publishing to the DA layer (blocks waiting: 250)"
              runbook_url: docs/troubleshoot/alerts.md#evnodedanotpublishing
      - eval_time: 16m
        alertname: EvnodeDaBacklog
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c}
            exp_annotations:
              summary: "970 blocks of c are not confirmed on the DA layer"
              runbook_url: docs/troubleshoot/alerts.md#evnodedabacklog
      - {eval_time: 19m, alertname: EvnodeDaIncludedFrozen}
  - name: blocks are published, but the leader's included height is frozen
    interval: 15s
    input_series:
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x80}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-1"}', values: 110+15x80}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-1"}', values: 100+15x80}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-2"}', values: 100+15x80}
      - {series: 'evnode_ha_da_included_height{chain_id="c", instance="node-1"}', values: 90x80}
      - {series: 'evnode_ha_da_included_height{chain_id="c", instance="node-2"}', values: 90+15x80}
    alert_rule_test:
      - eval_time: 11m
        alertname: EvnodeDaIncludedFrozen
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-1}
            exp_annotations:
              summary: "The DA-included height of node-1 is frozen at 90"
              runbook_url: docs/troubleshoot/alerts.md#evnodedaincludedfrozen
      - {eval_time: 19m, alertname: EvnodeDaNotPublishing}
      - {eval_time: 19m, alertname: EvnodeDaBacklog}
  - name: an idle lazy chain, and a new member that is still reading the DA layer
    interval: 15s
    input_series:
      - {series: 'evnode_ha_leader{chain_id="c", instance="node-1"}', values: 1x80}
      - {series: 'evnode_ha_height{chain_id="c", instance="node-1"}', values: 5000x40 5001x39}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-1"}', values: 5000x41 5001x38}
      - {series: 'evnode_ha_da_submitted_height{chain_id="c", instance="node-2"}', values: 5000x80}
      - {series: 'evnode_ha_da_included_height{chain_id="c", instance="node-2"}', values: 0+10x80}
    alert_rule_test:
      - {eval_time: 9m, alertname: EvnodeDaNotPublishing}
      - {eval_time: 10m15s, alertname: EvnodeDaNotPublishing}
      - {eval_time: 19m, alertname: EvnodeDaIncludedFrozen}
  - name: one DA account runs low, and another lasts for months
    interval: 1m
    input_series:
      - {series: 'evnode_ha_da_balance_utia{chain_id="c", instance="node-1"}', values: 1000000-1000x120}
      - {series: 'evnode_ha_da_balance_utia{chain_id="c", instance="node-2"}', values: 900000000-1000x120}
    alert_rule_test:
      - {eval_time: 30m, alertname: EvnodeDaFundsLow}
      - eval_time: 90m
        alertname: EvnodeDaFundsLow
        exp_alerts:
          - exp_labels: {severity: ticket, chain_id: c, instance: node-1}
            exp_annotations:
              summary: "The DA account of node-1 will be empty within three days"
              runbook_url: docs/troubleshoot/alerts.md#evnodedafundslow
  - name: two chains share Prometheus, and the second loses a member at 5m and its quorum at 10m
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", evnode_chain="m", instance="m1"}', values: 1x60}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m2"}', values: 1x60}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m3"}', values: 1x60}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m1"}', values: 27000+45x60}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m2"}', values: 27000+45x60}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m3"}', values: 27000+45x60}
      - {series: 'evnode_ha_leader{evnode_chain="m", chain_id="m", instance="m1"}', values: 1x60}
      - {series: 'evnode_ha_height{evnode_chain="m", chain_id="m", instance="m1"}', values: 9000+15x60}
      - {series: 'evnode_ha_client_height{evnode_chain="m", chain_id="m", instance="m1"}', values: 9000+15x60}
      - {series: 'up{job="evnode", evnode_chain="t", instance="t1"}', values: 1x60}
      - {series: 'up{job="evnode", evnode_chain="t", instance="t2"}', values: 1x39 0x20}
      - {series: 'up{job="evnode", evnode_chain="t", instance="t3"}', values: 1x19 0x40}
      - {series: 'evnode_ha_raft_index{evnode_chain="t", chain_id="t", instance="t1"}', values: 300+45x60}
      - {series: 'evnode_ha_raft_index{evnode_chain="t", chain_id="t", instance="t2"}', values: 300+45x39 stale}
      - {series: 'evnode_ha_raft_index{evnode_chain="t", chain_id="t", instance="t3"}', values: 300+45x19 stale}
      - {series: 'evnode_ha_height{evnode_chain="t", chain_id="t", instance="t1"}', values: 100+15x60}
      - {series: 'evnode_ha_client_height{evnode_chain="t", chain_id="t", instance="t1"}', values: 100+15x60}
      - {series: 'evnode_ha_up{evnode_chain="m", instance="m1"}', values: 1x60}
      - {series: 'evnode_ha_up{evnode_chain="m", instance="m2"}', values: 1x60}
      - {series: 'evnode_ha_up{evnode_chain="t", instance="t1"}', values: 1x60}
      - {series: 'evnode_ha_up{evnode_chain="t", instance="t2"}', values: 1x39 stale}
    alert_rule_test:
      - {eval_time: 4m, alertname: EvnodeNoMargin}
      - {eval_time: 4m, alertname: EvnodeMemberLags}
      - {eval_time: 4m, alertname: EvnodeClientLags}
      - {eval_time: 9m, alertname: EvnodeNoQuorum}
      - eval_time: 9m
        alertname: EvnodeNoMargin
        exp_alerts:
          - exp_labels: {severity: page, evnode_chain: t}
            exp_annotations:
              summary: "No further failure is tolerated (members in sync: 2)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenomargin
      - eval_time: 14m
        alertname: EvnodeNoQuorum
        exp_alerts:
          - exp_labels: {severity: page, evnode_chain: t}
            exp_annotations:
              summary: "Quorum lost, block production has stopped (members up: 1)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenoquorum
  - name: targets that Prometheus has never reached
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", evnode_chain="m", instance="m1"}', values: 0x10}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m2"}', values: 0x10}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeMemberDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: evnode, evnode_chain: m, instance: m1}
            exp_annotations:
              summary: "m1 is not responding, or keeps restarting"
              runbook_url: docs/troubleshoot/alerts.md#evnodememberdown
          - exp_labels: {severity: ticket, job: evnode, evnode_chain: m, instance: m2}
            exp_annotations:
              summary: "m2 is not responding, or keeps restarting"
              runbook_url: docs/troubleshoot/alerts.md#evnodememberdown
      - {eval_time: 2m, alertname: EvnodeNoQuorum}
  - name: maintenance from 5m to 5h, with the host off from 10m, and a member that then never catches up
    interval: 1m
    input_series:
      - {series: 'up{job="evnode", evnode_chain="m", instance="m1"}', values: 1x330}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m2"}', values: 1x330}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m3"}', values: 1x9 0x289 1x30}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m1"}', values: 900x330}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m2"}', values: 900x330}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m3"}', values: 900x4 stale _x294 800x30}
      - {series: 'evnode_ha_height{evnode_chain="m", chain_id="m", instance="m1"}', values: 300x330}
      - {series: 'evnode_ha_maintenance{job="evnode", evnode_chain="m", instance="m3"}', values: 0x4 1x4 stale _x289 1 0x29}
      - {series: 'evnode_ha_up{evnode_chain="m", instance="m3"}', values: _x5 0x4 stale}
      - {series: 'evnode_ha_up{evnode_chain="m", instance="m1"}', values: 1x330}
      - {series: 'evnode_ha_up{evnode_chain="m", instance="m2"}', values: 1x330}
      - {series: 'evnode_ha_proxy_serving{evnode_chain="m", instance="m3"}', values: _x5 0x4 stale}
      - {series: 'evnode_ha_client_up{evnode_chain="m", instance="m3"}', values: _x5 0x4 stale}
      - {series: 'evnode_ha_client_height{evnode_chain="m", instance="m3"}', values: _x5 9x4 stale}
    alert_rule_test:
      - {eval_time: 9m, alertname: EvnodeNoMargin}
      - {eval_time: 9m, alertname: EvnodeMemberDown}
      - {eval_time: 9m, alertname: EvnodeProxyNotServing}
      - {eval_time: 9m, alertname: EvnodeClientDown}
      - {eval_time: 9m, alertname: EvnodeClientLags}
      - {eval_time: 3h, alertname: EvnodeNoMargin}
      - {eval_time: 3h, alertname: EvnodeMemberDown}
      - {eval_time: 3h, alertname: EvnodeLongMaintenance}
      - eval_time: 4h30m
        alertname: EvnodeLongMaintenance
        exp_alerts:
          - exp_labels: {severity: ticket, job: evnode, evnode_chain: m, instance: m3}
            exp_annotations:
              summary: "m3 has been in maintenance for more than four hours"
              runbook_url: docs/troubleshoot/alerts.md#evnodelongmaintenance
      - {eval_time: 5h8m, alertname: EvnodeLongMaintenance}
      - {eval_time: 5h8m, alertname: EvnodeNoMargin}
      - eval_time: 5h15m
        alertname: EvnodeNoMargin
        exp_alerts:
          - exp_labels: {severity: page, evnode_chain: m}
            exp_annotations:
              summary: "No further failure is tolerated (members in sync: 2)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenomargin
  - name: one of five members fails while another is in maintenance
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", evnode_chain="m", instance="m1"}', values: 1x10}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m2"}', values: 1x10}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m3"}', values: 1x10}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m4"}', values: 1x10}
      - {series: 'up{job="evnode", evnode_chain="m", instance="m5"}', values: 0x10}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m1"}', values: 900x10}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m2"}', values: 900x10}
      - {series: 'evnode_ha_raft_index{evnode_chain="m", chain_id="m", instance="m3"}', values: 900x10}
      - {series: 'evnode_ha_maintenance{job="evnode", evnode_chain="m", instance="m4"}', values: 1x10}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeNoMargin
        exp_alerts:
          - exp_labels: {severity: page, evnode_chain: m}
            exp_annotations:
              summary: "No further failure is tolerated (members in sync: 3)"
              runbook_url: docs/troubleshoot/alerts.md#evnodenomargin
  - name: a proxy cannot serve while no member reports that it leads, and block production stops at 3m
    interval: 15s
    input_series:
      - {series: 'evnode_ha_last_block_seconds{evnode_chain="m", chain_id="m", instance="m1"}', values: 0+15x12 180x12}
      - {series: 'evnode_ha_last_block_seconds{evnode_chain="t", chain_id="t", instance="t1"}', values: 0+15x24}
      - {series: 'evnode_ha_proxy_serving{evnode_chain="m", chain_id="m", instance="m1"}', values: 0x24}
      - {series: 'evnode_ha_proxy_serving{evnode_chain="m", chain_id="m", instance="m2"}', values: 1x24}
    alert_rule_test:
      - eval_time: 2m
        alertname: EvnodeProxyNotServing
        exp_alerts:
          - exp_labels: {severity: page, evnode_chain: m, chain_id: m, instance: m1}
            exp_annotations:
              summary: "Requests through the client proxy on m1 get no answer"
              runbook_url: docs/troubleshoot/alerts.md#evnodeproxynotserving
      - {eval_time: 5m, alertname: EvnodeProxyNotServing}
  - name: no proxy can serve because all nodes are stopped
    interval: 15s
    input_series:
      - {series: 'up{job="evnode", evnode_chain="m", instance="m1"}', values: 1x10}
      - {series: 'evnode_ha_up{evnode_chain="m", instance="m1"}', values: 0x10}
      - {series: 'evnode_ha_proxy_serving{evnode_chain="m", instance="m1"}', values: 0x10}
    alert_rule_test:
      - {eval_time: 2m, alertname: EvnodeProxyNotServing}
  - name: a port is closed between two members until 5m
    interval: 15s
    input_series:
      - {series: 'evnode_ha_port_reachable{instance="m1", peer="m2", port="7676", purpose="p2p"}', values: 0x19 1x20}
      - {series: 'evnode_ha_port_reachable{instance="m1", peer="m2", port="5001", purpose="raft"}', values: 1x40}
      - {series: 'evnode_ha_port_reachable{instance="m1", peer="m3", port="7676", purpose="p2p"}', values: 0x40} # down
      - {series: 'evnode_ha_port_reachable{instance="m1", peer="m3", port="9310", purpose="watch"}', values: 1x40}
    alert_rule_test:
      - eval_time: 3m
        alertname: EvnodePortClosed
        exp_alerts:
          - exp_labels: {severity: ticket, instance: m1, peer: m2, port: "7676", purpose: p2p}
            exp_annotations:
              summary: "m1 cannot connect to port 7676 (p2p) of m2"
              runbook_url: docs/troubleshoot/alerts.md#evnodeportclosed
      - {eval_time: 7m, alertname: EvnodePortClosed}
  - name: memory is short before each garbage collection on m1, always on m2, and only once on m3
    interval: 1m
    input_series:
      - {series: 'evnode_ha_memory_anonymous_bytes{instance="m1"}', values: 4e9x12}
      - {series: 'evnode_ha_memory_available_bytes{instance="m1"}', values: 9e8 2e9 9e8 2e9 9e8 2e9 9e8 2e9 9e8 2e9 9e8 2e9}
      - {series: 'evnode_ha_memory_available_bytes{instance="m2"}', values: 104857600x12}
      - {series: 'evnode_ha_memory_anonymous_bytes{instance="m3"}', values: 4e9x12}
      - {series: 'evnode_ha_memory_available_bytes{instance="m3"}', values: 9e8x4 11e8x7}
    alert_rule_test:
      - {eval_time: 9m, alertname: EvnodeMemoryLow}
      - eval_time: 11m
        alertname: EvnodeMemoryLow
        exp_alerts:
          - exp_labels: {severity: ticket, instance: m1}
            exp_annotations:
              summary: >-
                The node on m1 has 858.3MiB of memory left. Run
                ansible-playbook evnode.sequencer_ha.restart -i inventory -e evnode_restart=all
              runbook_url: docs/troubleshoot/alerts.md#evnodememorylow
          - exp_labels: {severity: ticket, instance: m2}
            exp_annotations:
              summary: >-
                The node on m2 has 100MiB of memory left. Run
                ansible-playbook evnode.sequencer_ha.restart -i inventory -e evnode_restart=all
              runbook_url: docs/troubleshoot/alerts.md#evnodememorylow
  # Disks of 100 GiB. m1 loses 1 GiB an hour and is full after 30 hours, m2 grows ten times slower, and m3 is nearly full.
  - name: a disk that fills steadily
    interval: 1m
    input_series:
      - {series: 'evnode_ha_disk_size_bytes{instance="m1", path="/data"}', values: 107374182400x480}
      - {series: 'evnode_ha_disk_available_bytes{instance="m1", path="/data"}', values: 32212254720-17895697x480}
      - {series: 'evnode_ha_disk_size_bytes{instance="m2", path="/data"}', values: 107374182400x480}
      - {series: 'evnode_ha_disk_available_bytes{instance="m2", path="/data"}', values: 32212254720-1789569x480}
      - {series: 'evnode_ha_disk_size_bytes{instance="m3", path="/run"}', values: 107374182400x480}
      - {series: 'evnode_ha_disk_available_bytes{instance="m3", path="/run"}', values: 1073741824x30 53687091200x450}
    alert_rule_test:
      - {eval_time: 14m, alertname: EvnodeDiskFilling}
      - eval_time: 20m
        alertname: EvnodeDiskFilling
        exp_alerts:
          - exp_labels: {severity: ticket, instance: m3, path: /run}
            exp_annotations:
              summary: The disk with /run on m3 will soon be full (1GiB free)
              runbook_url: docs/troubleshoot/alerts.md#evnodediskfilling
      - {eval_time: 5h, alertname: EvnodeDiskFilling}
      - eval_time: 7h
        alertname: EvnodeDiskFilling
        exp_alerts:
          - exp_labels: {severity: ticket, instance: m1, path: /data}
            exp_annotations:
              summary: The disk with /data on m1 will soon be full (23GiB free)
              runbook_url: docs/troubleshoot/alerts.md#evnodediskfilling
