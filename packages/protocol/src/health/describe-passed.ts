import type { Condition } from '../resources/condition.ts'

const PASSED_MESSAGES: Readonly<Record<Condition['type'], string>> = {
  Reachable: 'The Drover agent is connected and reports.',
  DiskAvailable: 'There is enough disk space.',
  InodesAvailable: 'There are enough inodes.',
  MemoryAvailable: 'There is enough memory.',
  ClockSynchronized: "The clock agrees with the coordinator's.",
  CertificatesValid: 'No certificate expires soon.',
  K3sRunning: 'k3s is running and responds.',
  APIServerAvailable: 'The API server is ready.',
  EtcdMemberHealthy: 'The etcd member votes and has a leader.',
  EndpointReachable: 'The API answers at its endpoint.',
  NodeReady: 'The Node is Ready and under no pressure.',
  PodNetworkReachable: 'The pod network reaches other hosts.',
  DNSReachable: 'Cluster DNS answers.',
  MatchesSpec: 'The binary and settings match the spec.',
  StartsAtBoot: 'k3s starts at boot.',
  HostsHealthy: 'All conditions of all hosts are True.',
  EtcdQuorum: 'All etcd voters are healthy.',
  EtcdAlarmsClear: 'etcd has no alarm.',
  EtcdSpaceAvailable: 'etcd uses less than 80% of its quota.',
  APIAvailable: 'The API answers on each server and at its endpoint.',
  APIAcceptsWrites: "The Nodes' Leases advance.",
  PodsAdmitted: 'The API answers a dry-run pod.',
  NodesReady: 'Every member has a Ready Node.',
  PodNetworkAvailable: 'The pod network carries traffic between hosts.',
  ComponentsAvailable: "k3s's packaged components are available.",
  DNSAvailable: 'Cluster DNS answers on every host.',
  AddonsAvailable: 'All add-ons are ready.',
  SnapshotRecent: 'No snapshot is overdue.',
  BackupRecent: 'No backup is overdue.',
  BackupRedundant: 'No copy of the newest backup is overdue.',
  BackupRestorable: 'No restore drill has failed or is overdue.',
}

/** Says what it means that a condition is True. */
export const describePassedCondition = (type: Condition['type']): string => PASSED_MESSAGES[type]
