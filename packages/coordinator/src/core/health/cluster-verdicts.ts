import {
  CLUSTER_CONDITIONS,
  type ClusterConditionType,
  type HealthCheck,
  type HostConditionType,
} from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { judgeApplications } from './application-verdicts.ts'
import type { ConditionHistory } from './history.ts'
import { ifK3sDown } from './explain-host.ts'
import { verdictOfFindings, verdictsOfFindings } from './finding-verdicts.ts'
import { verdictOfCheck } from './host-verdicts.ts'
import type { ConditionInput, EvaluatedMember } from './input.ts'
import { ifServersUnobserved, namesOf, outageOf, quorumVerdict } from './quorum.ts'
import {
  asEffectOf,
  CHECKING,
  type ClusterVerdicts,
  failed,
  isFalse,
  isTrue,
  NOT_APPLICABLE,
  PASSED,
  unknown,
  type Verdict,
  worstOf,
} from './verdict.ts'

/**
 * The host conditions that each cluster condition summarizes. Muting a cluster condition also mutes its host
 * conditions.
 */
export const SUMMED_UP: Partial<Readonly<Record<string, readonly HostConditionType[]>>> = {
  EtcdQuorum: ['EtcdMemberHealthy'],
  APIAvailable: ['APIServerAvailable', 'EndpointReachable'],
  NodesReady: ['NodeReady'],
  PodNetworkAvailable: ['PodNetworkReachable'],
  DNSAvailable: ['DNSReachable'],
} satisfies Partial<Record<ClusterConditionType, readonly HostConditionType[]>>

const isUp = ({ verdicts }: EvaluatedMember): boolean =>
  isTrue(verdicts.Reachable) && ifK3sDown(verdicts.K3sRunning) === undefined

/** What is only known through the servers is Unknown while none of them is up. */
const withoutServers = (servers: readonly EvaluatedMember[]): Verdict | undefined => {
  const [first] = servers
  if (first === undefined || servers.some(isUp)) return undefined
  return asEffectOf(CHECKING, first.verdicts.K3sRunning)
}

type Report = { readonly name: string; readonly verdict: Verdict }

const combineReports = (all: readonly Report[]): Verdict => {
  const failing = all.filter(({ verdict }) => isFalse(verdict))
  const passing = all.filter(({ verdict }) => isTrue(verdict))
  const first = failing[0] ?? all.find(({ verdict }) => !isTrue(verdict))
  if (first === undefined) return passing[0]?.verdict ?? CHECKING
  if (failing.length === 0)
    return passing.length * 2 > all.length ? PASSED : { ...first.verdict, hosts: [first.name] }
  const hosts = failing.map(({ name }) => name)
  if (failing.length >= passing.length) return { ...first.verdict, hosts }
  return unknown('ServersDisagree', {
    subject: first.verdict.reason,
    evidence: first.verdict.evidence,
    hosts,
  })
}

/**
 * Combines the results of a cluster-wide check that every working server runs. The condition is False if at
 * least as many servers report a fault as report success. If fewer servers report a fault, the condition is
 * Unknown.
 */
const combineServers = (servers: readonly EvaluatedMember[], check: HealthCheck): Verdict => {
  const reports = servers
    .filter((server) => isUp(server) && !isFalse(server.verdicts.APIServerAvailable))
    .map(({ member }) => ({ name: member.name, verdict: verdictOfCheck(member, check) }))
  return withoutServers(servers) ?? combineReports(reports)
}

const apiFaultOf = ({ verdicts }: EvaluatedMember): Verdict | undefined =>
  outageOf(verdicts) ?? [verdicts.APIServerAvailable].find(isFalse)

/** Judges the API as a whole: some server must answer, and so must the one that kubeconfigs point to. */
const apiVerdict = (servers: readonly EvaluatedMember[], input: ConditionInput): Verdict => {
  const broken = servers.filter((server) => apiFaultOf(server) !== undefined)
  const proven = broken.find(({ verdicts }) => isTrue(verdicts.Reachable))
  if (proven === undefined && broken.length === servers.length) return withoutServers(servers) ?? CHECKING
  if (proven !== undefined && broken.length === servers.length)
    return (
      ifServersUnobserved(servers, input) ??
      asEffectOf(failed('APIDown', { hosts: namesOf(broken) }), apiFaultOf(proven))
    )
  const down = broken.find(({ member }) => member.name === input.endpointServer)
  if (down === undefined) return withoutServers(servers) ?? PASSED
  const subject = servers.find((server) => !broken.includes(server))?.member.name
  return asEffectOf(failed('EndpointServerDown', { subject, hosts: [down.member.name] }), apiFaultOf(down))
}

/** Returns the fault if a server reports etcd's CORRUPT alarm, which applies to all members. */
const corruptionOf = (servers: readonly EvaluatedMember[], { etcd }: ConditionInput): Verdict | undefined => {
  const alarms = servers.flatMap(({ member: { reachable, facts } }) =>
    isTrue(reachable) && facts.etcd?.corrupt !== undefined ? [facts.etcd.corrupt] : [],
  )
  if (alarms.length === 0 || etcd === null) return undefined
  const ids = new Set(alarms.flat())
  const hosts = etcd.members.flatMap(({ id, host }) => (ids.has(id) && host !== null ? [host] : []))
  return failed('EtcdCorrupt', { subject: hosts.length === 0 ? 'a member' : formatNameList(hosts), hosts })
}

/** A member that passes etcd's health check has no alarm. Drover reads NOSPACE and CORRUPT directly. */
const etcdVerdict = (
  servers: readonly EvaluatedMember[],
  { etcd, findings }: ConditionInput,
  type: 'EtcdAlarmsClear' | 'EtcdSpaceAvailable',
): Verdict => {
  if (etcd === null) return NOT_APPLICABLE
  const members = servers.map(({ verdicts }) => verdicts.EtcdMemberHealthy)
  const unread = members.some(isTrue) ? PASSED : asEffectOf(CHECKING, members[0])
  const own = verdictOfFindings(findings, type)
  const alarm = verdictOfFindings(findings, 'EtcdAlarmsClear')
  const isFull = type === 'EtcdSpaceAvailable' && isFalse(alarm)
  return worstOf(isFull ? asEffectOf(alarm, alarm) : own, unread)
}

const addonsVerdict = (
  servers: readonly EvaluatedMember[],
  { addons, findings }: ConditionInput,
): Verdict => {
  if (addons.length === 0) return NOT_APPLICABLE
  const unready = addons.every(({ ready }) => ready) ? PASSED : CHECKING
  return withoutServers(servers) ?? worstOf(verdictOfFindings(findings, 'AddonsAvailable'), unready)
}

/** One server that can read the applications is enough. */
const applicationCheckOf = (servers: readonly EvaluatedMember[]): Verdict => {
  const checks = servers.filter(isUp).map(({ member }) => verdictOfCheck(member, 'applications'))
  return withoutServers(servers) ?? checks.find(isTrue) ?? checks[0] ?? CHECKING
}

const snapshotVerdict = ({
  spec,
  findings,
  hasRestorePoint,
  isFirstSnapshotOverdue,
}: ConditionInput): Verdict => {
  if (spec.snapshots === false) return NOT_APPLICABLE
  const verdict = verdictOfFindings(findings, 'SnapshotRecent')
  if (hasRestorePoint) return verdict
  if (!isFirstSnapshotOverdue)
    return isTrue(verdict)
      ? { ...PASSED, evidence: "there is no snapshot yet; the first one isn't overdue" }
      : verdict
  const advice = 'check with `drover get snapshots {cluster}` why the scheduled ones are missing or unusable'
  return failed('NoRestorePoint', verdict.reason === 'SnapshotFailed' ? { fix: { advice } } : {})
}

const backupVerdict = (input: ConditionInput, snapshot: Verdict): Verdict => {
  const { spec, findings, hasBackup, hasRestorePoint, uploadRefusal: refusal } = input
  const verdict = verdictOfFindings(findings, 'BackupRecent')
  if (!isTrue(verdict)) return verdict
  if (spec.snapshots === false) return NOT_APPLICABLE
  if (refusal !== null) return failed('BackupsRefused', { hosts: refusal.hosts, evidence: refusal.message })
  if (hasBackup) return PASSED
  if (!hasRestorePoint && isFalse(snapshot)) return asEffectOf(failed('NoBackup'), snapshot)
  return { ...PASSED, evidence: "there is no backup yet; the first one isn't overdue" }
}

const redundancyVerdict = ({ spec, findings, hasBackup }: ConditionInput): Verdict => {
  const verdict = verdictOfFindings(findings, 'BackupRedundant')
  return isTrue(verdict) && !hasBackup && spec.snapshots === false ? NOT_APPLICABLE : verdict
}

const drillVerdict = ({ spec, findings, hasBackup, hasProvedRestore }: ConditionInput): Verdict => {
  const verdict = verdictOfFindings(findings, 'BackupRestorable')
  if (!isTrue(verdict)) return verdict
  if (spec.drills === false || (spec.snapshots === false && !hasBackup)) return NOT_APPLICABLE
  return hasProvedRestore ? PASSED : { ...PASSED, evidence: 'no restore has been proved yet' }
}

/**
 * Returns the cluster's verdicts. A condition that isn't named here follows from the findings alone.
 * Conditions that only summarize the hosts are True at this point, and {@link sumUpHosts} fills them in later.
 */
export const judgeCluster = (
  hosts: readonly EvaluatedMember[],
  input: ConditionInput,
  before: ConditionHistory,
): ClusterVerdicts => {
  const servers = hosts.filter(({ member }) => member.role === 'server')
  const found = verdictsOfFindings(input.findings, CLUSTER_CONDITIONS)
  const corruption = corruptionOf(servers, input)
  const snapshot = snapshotVerdict(input)
  return {
    ...found,
    EtcdQuorum: asEffectOf(quorumVerdict(servers, input), corruption),
    EtcdAlarmsClear: corruption ?? etcdVerdict(servers, input, 'EtcdAlarmsClear'),
    EtcdSpaceAvailable: etcdVerdict(servers, input, 'EtcdSpaceAvailable'),
    APIAvailable: apiVerdict(servers, input),
    APIAcceptsWrites: combineServers(servers, 'writes'),
    PodsAdmitted: combineServers(servers, 'admission'),
    ComponentsAvailable: worstOf(combineServers(servers, 'components'), found.ComponentsAvailable),
    AddonsAvailable: addonsVerdict(servers, input),
    ...judgeApplications(input, { check: applicationCheckOf(servers), before }),
    SnapshotRecent: snapshot,
    BackupRecent: backupVerdict(input, snapshot),
    BackupRedundant: redundancyVerdict(input),
    BackupRestorable: drillVerdict(input),
  }
}

const sumUp = (
  hosts: readonly EvaluatedMember[],
  pick: (host: EvaluatedMember) => readonly Verdict[],
): Verdict => {
  const worst = hosts.map((host) => worstOf(...pick(host)))
  const verdict = worst.find(isFalse) ?? worst.find((one) => !isTrue(one))
  if (verdict === undefined)
    return worst.every(({ reason }) => reason === NOT_APPLICABLE.reason) ? NOT_APPLICABLE : PASSED
  const names = namesOf(hosts.filter((_, index) => worst[index]?.status === verdict.status))
  const details = { subject: formatNameList(names), hosts: names }
  return asEffectOf(
    isFalse(verdict) ? failed('FailingOnHosts', details) : unknown('UnknownOnHosts', details),
    verdict,
  )
}

/**
 * Adds the hosts' verdicts to the cluster conditions that summarize them. The cluster's verdicts are marked
 * as effects of the hosts' faults.
 */
export const sumUpHosts = (cluster: ClusterVerdicts, hosts: readonly EvaluatedMember[]): ClusterVerdicts => {
  const add = (type: ClusterConditionType): Verdict => {
    const summed = sumUp(hosts, ({ verdicts }) => SUMMED_UP[type]?.map((one) => verdicts[one]) ?? [])
    return isTrue(cluster[type]) && type !== 'APIAvailable' ? summed : worstOf(cluster[type], summed)
  }
  return {
    ...cluster,
    HostsHealthy: sumUp(hosts, ({ verdicts }) => Object.values(verdicts)),
    APIAvailable: add('APIAvailable'),
    NodesReady: add('NodesReady'),
    PodNetworkAvailable: add('PodNetworkAvailable'),
    DNSAvailable: add('DNSAvailable'),
  }
}
