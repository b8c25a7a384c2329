import type { ClusterResponse, Condition } from '@drover/protocol'
import { failed, PASSED, type Verdict } from './verdict.ts'

type FindingSource = readonly [type: Condition['type'], reason?: string, command?: string]

const ROTATE_CERTIFICATES = 'drover rotate certificates {cluster}'
const TAKE_SNAPSHOT = 'drover snapshot create {cluster}'
const APPLY = 'drover apply {cluster}'

/**
 * The condition that each finding belongs to. A warning or error with a reason makes the condition False. One
 * without a reason only isn't reported a second time while its condition isn't True.
 */
const FINDING_SOURCES: ReadonlyMap<string, FindingSource> = new Map<string, FindingSource>([
  ['finding.disk', ['DiskAvailable']],
  ['finding.disk-fills', ['DiskAvailable']],
  ['finding.disk-fills-old', ['DiskAvailable']],
  ['finding.run-fills', ['DiskAvailable', 'RunDirectoryFull']],
  ['finding.run-log', ['DiskAvailable', 'RunDirectoryFull']],
  ['finding.clock', ['ClockSynchronized']],
  ['finding.clock-apart', ['ClockSynchronized']],
  ['finding.certificates-end', ['CertificatesValid', 'CertificateExpiring', ROTATE_CERTIFICATES]],
  ['finding.certificates-expired', ['CertificatesValid', 'CertificateExpired', ROTATE_CERTIFICATES]],
  ['finding.renewal-blocked', ['CertificatesValid', 'CertificateExpiring']],
  ['finding.old-issuer', ['CertificatesValid', 'CertificateOfOldCA', ROTATE_CERTIFICATES]],
  ['finding.ca-ends', ['CertificatesValid', 'CAExpiring', 'drover rotate ca {cluster}']],
  ['finding.data-lost', ['MatchesSpec', 'DatastoreLost']],
  ['finding.ran-newer', ['MatchesSpec', 'BinaryReplaced']],
  ['finding.node-password', ['MatchesSpec', 'NodePasswordRejected']],
  ['finding.address-gone', ['MatchesSpec', 'NodeAddressMissing']],
  ['finding.addon-changed', ['MatchesSpec', 'AddonChanged', APPLY]],
  ['finding.addon-rolled-back', ['MatchesSpec', 'AddonRolledBack']],
  ['finding.no-plan', ['MatchesSpec', 'PlanningFailed']],
  ['finding.catch-up-blocked', ['MatchesSpec', 'CatchUpBlocked', APPLY]],
  ['finding.no-quorum', ['EtcdQuorum']],
  ['finding.fewer-servers', ['EtcdQuorum', 'ServersMissing']],
  ['finding.server-stopped', ['EtcdQuorum', 'ServersMissing', APPLY]],
  ['finding.server-down', ['EtcdQuorum', 'ServersMissing']],
  ['finding.etcd-full', ['EtcdAlarmsClear', 'EtcdFull', 'drover etcd defrag {cluster}']],
  ['finding.etcd-data', ['EtcdAlarmsClear', 'EtcdFull']],
  ['finding.etcd-data-max', ['EtcdAlarmsClear', 'EtcdFull']],
  ['finding.etcd-fills', ['EtcdSpaceAvailable', 'EtcdNearlyFull']],
  ['finding.tunnel-gone', ['PodNetworkAvailable', 'FlannelInterfaceMissing']],
  ['finding.overlay-cut', ['PodNetworkAvailable', 'PodNetworkBlocked']],
  ['finding.pod-unreached', ['PodNetworkAvailable', 'PodNetworkBlocked']],
  ['finding.overlay-mtu', ['PodNetworkAvailable', 'MTUTooLarge']],
  ['finding.path-mtu', ['PodNetworkAvailable', 'MTUTooLarge']],
  ['finding.path-loss', ['PodNetworkAvailable', 'PacketLoss']],
  ['finding.port-closed', ['PodNetworkAvailable', 'PortBlocked']],
  ['finding.port-silent', ['PodNetworkAvailable', 'PortBlocked']],
  ['finding.chart-stuck', ['ComponentsAvailable', 'ChartInstallFailing']],
  ['finding.addon-late', ['AddonsAvailable', 'AddonUnavailable']],
  ['finding.addon-late.why', ['AddonsAvailable', 'AddonUnavailable']],
  ['finding.no-snapshot', ['SnapshotRecent', 'SnapshotFailed']],
  ['finding.snapshot-late', ['SnapshotRecent', 'SnapshotOverdue', TAKE_SNAPSHOT]],
  ['finding.backup-late', ['BackupRecent', 'BackupOverdue']],
  ['finding.backup-missing', ['BackupRecent', 'BackupOverdue']],
  ['finding.backup-damaged', ['BackupRecent', 'BackupDamaged']],
  ['finding.backup-one-location', ['BackupRedundant', 'OneLocation']],
  ['finding.backup-target-behind', ['BackupRedundant', 'TargetBehind']],
  ['finding.drill-failed', ['BackupRestorable', 'DrillFailed']],
  ['finding.drill-overdue', ['BackupRestorable', 'DrillOverdue']],
])

type Findings = ClusterResponse['findings']

const findingsOf = (findings: Findings, type: Condition['type']): Findings =>
  findings.filter(({ level, said }) => level !== 'note' && FINDING_SOURCES.get(said.code)?.[0] === type)

/** Returns the codes of the warnings and errors that belong to a condition. */
export const findingCodesOf = (findings: Findings, type: Condition['type']): string[] => [
  ...new Set(findingsOf(findings, type).map(({ said }) => said.code)),
]

/** Returns False if one of the findings makes this condition so, and otherwise True. */
export const verdictOfFindings = (findings: Findings, type: Condition['type']): Verdict => {
  for (const { said: finding, on: hosts } of findingsOf(findings, type)) {
    const [, reason, command] = FINDING_SOURCES.get(finding.code) ?? []
    if (reason !== undefined)
      return failed(reason, { finding, hosts, ...(command === undefined ? {} : { fix: { command } }) })
  }
  return PASSED
}
