import { APPLY, createRemedy, REPLACE_HOST, TAKE_SNAPSHOT } from '../messages/remedy.ts'
import type { Causes } from './cause.ts'

const CHECK_NOW = 'run the checks again with `drover doctor {cluster}`'
const READ_LOG = 'see why with `drover logs {host} --unit {unit}`'
const CHECK_POWER = {
  advice: 'check its power and network, and `systemctl status drover-agent` there',
  orElse: ' If it is permanently lost, run `{remedy}`.',
  remedy: REPLACE_HOST,
}

/** The causes that the coordinator derives from facts and its own records. */
export const COORDINATOR_CAUSES = {
  NotApplicable: { message: "This doesn't apply here" },
  Checking: { message: "A health check in {cluster} hasn't reported yet" },
  Recovering: { message: '{cluster} is recovering from a fault, whose effects may last another minute' },
  RunInProgress: { message: 'A run is changing {cluster}, or has only just ended' },
  WorkloadsStarting: { message: "{subject} in {cluster} isn't ready yet" },
  ApplicationAffected: {
    message: '{subject} in {cluster} is affected by another fault',
    advice: 'to see what is affected, run `drover get workloads {cluster}`',
  },
  Reconnecting: { message: 'Waiting for {host} to reconnect' },
  Rebooting: { message: '{host} is rebooting' },
  PoweredOff: { message: '{host} was powered off by a shutdown' },
  HostUnreachable: {
    message: '{host} is unreachable',
    ...CHECK_POWER,
  },
  HostNotResponding: {
    message: '{host} is not responding, although its address answers',
    advice:
      'look for a lack of memory or a stalled disk on its console, and check `systemctl status drover-agent {unit}` there. If it hangs, power-cycle it',
    orElse: ' If it was reinstalled, run `{remedy}`.',
    remedy: createRemedy('replace host', '{host}', '--with', 'root@{subject}'),
  },
  HostReinstalled: {
    message: '{host} was reinstalled, and has enrolled again as {subject}',
    remedy: REPLACE_HOST,
  },
  AddressTaken: {
    message: '{host} is unreachable, and the host {subject} has its address',
    ...CHECK_POWER,
  },
  AddressTakenByFreeHost: {
    message: '{host} is unreachable, and the free host {subject} has its address',
    ...CHECK_POWER,
    orElse: ' If it is permanently lost, or {subject} is the same machine after a reinstall, run `{remedy}`.',
    remedy: createRemedy('replace host', '{host}', '--with', '{subject}'),
  },
  ReportsStale: {
    message: 'The Drover agent on {host} is connected, but has stopped reporting',
    advice:
      'look for a hanging disk or mount on {host}, then run `sudo systemctl restart drover-agent` there',
  },
  AgentTooOld: {
    message: "The Drover agent on {host} is older than 0.41.0, so its host isn't checked",
    advice: 'to update it, run `drover upgrade agents`',
  },
  CheckFailed: { message: 'A health check on {host} fails', advice: READ_LOG },
  ServersDisagree: {
    message: "{host} reports {subject} for {cluster}, but most servers don't",
    advice: `${CHECK_NOW}; if it lasts, ${READ_LOG}`,
  },
  FailingOnHosts: { message: 'This fails on {subject}' },
  UnknownOnHosts: { message: "This isn't known for {subject}" },

  ClockSkew: {
    message: "The clock of {host} is {subject} the coordinator's",
    advice:
      "run `sudo timedatectl set-ntp true` on {host} and check that it reaches a time server, or correct the coordinator's clock",
  },
  K3sNotInstalled: { message: "k3s isn't installed on {host}", remedy: APPLY },
  K3sExited: { message: 'k3s on {host} has exited with an error', advice: READ_LOG },

  ConfigChanged: { message: 'The k3s settings on {host} differ from the spec', remedy: APPLY },
  UnitChanged: {
    message: 'The systemd unit of k3s on {host} was changed or deleted',
    remedy: APPLY,
  },
  TokenChanged: { message: 'A token file of k3s on {host} was changed or deleted', remedy: APPLY },
  NodePasswordMissing: {
    message: "The node password on {host} is missing, so k3s couldn't join again after a restart",
    remedy: APPLY,
  },
  RestartPending: { message: 'k3s on {host} needs a restart to match the spec', remedy: APPLY },
  UpgradeStopped: { message: 'The upgrade was stopped, so k3s on {host} is still {subject}', remedy: APPLY },
  SpecNotApplied: { message: '{host} needs a step to match the spec: {subject}', remedy: APPLY },

  EtcdMemberNotResponding: { message: "The etcd member on {host} isn't responding", advice: READ_LOG },
  EtcdLearner: {
    message: 'The etcd member on {host} is still a learner',
    advice: 'follow it with `drover get members {cluster}`',
  },
  EtcdNoLeader: {
    message: 'The etcd member on {host} has no leader',
    advice: 'let the servers reach each other on tcp/2380; `drover check network {cluster}` tests the paths',
  },
  EtcdMemberUnhealthy: {
    message:
      "The etcd member on {host} fails its health check, because it can't reach its peers on tcp/2380, has an alarm, or its disk has stalled",
    advice: READ_LOG,
  },
  EtcdCorrupt: {
    message:
      'etcd in {cluster} has a CORRUPT alarm and refuses requests: the data of {subject} differs from the rest',
    advice: 'restore a snapshot from before the alarm; `drover get snapshots {cluster}` lists them',
  },
  BackupsRefused: {
    message: '{cluster} has no recent backup, because the policy of each server refuses to upload snapshots',
    advice:
      'allow uploads in the policy on {host}, or, if you back up the snapshots yourself, run `drover mute {cluster} BackupRecent --reason own-backups`',
  },
  NoBackup: { message: '{cluster} has no backup, because it has no snapshot to copy' },
  CertificatesNotReported: {
    message: "{host} hasn't reported the certificates of its k3s",
    advice: 'wait up to ten minutes for its next inventory, then check `drover get certificates`',
  },
  QuorumLost: { message: "{cluster} can't accept writes: {subject}" },
  QuorumAtRisk: { message: 'If one more server fails, {cluster} stops accepting writes' },
  VoterMissing: { message: '{cluster} has no etcd vote from {subject}' },
  APIDown: { message: "{cluster} can't accept writes: no API server answers" },
  EndpointServerDown: {
    message: 'Kubeconfigs for {cluster} without failover point to {host}, whose API server is down',
    advice: 'if your kubectl fails, get one that works with `drover kubeconfig {cluster} --server {subject}`',
  },
  NoRestorePoint: { message: '{cluster} has no restore point', remedy: TAKE_SNAPSHOT },
} as const satisfies Causes
