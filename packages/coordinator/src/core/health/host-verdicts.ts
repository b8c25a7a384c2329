import {
  type Action,
  DAY_MS,
  formatMessage,
  type HealthCheck,
  HOST_CONDITIONS,
  isK3sRunning,
  isVotingByOwnReport,
  type ObservedNode,
} from '@drover/protocol'
import { pluralize, formatDuration } from '@drover/protocol/summary'
import { verdictsOfFindings } from './finding-verdicts.ts'
import type { ConditionInput, MemberInput } from './input.ts'
import { isOnlyKernelAnswering, occupantOf } from './outage.ts'
import {
  CHECKING,
  failed,
  type HostVerdicts,
  isFalse,
  isTrue,
  NOT_APPLICABLE,
  PASSED,
  RUN_IN_PROGRESS,
  unknown,
  UNREACHABLE,
  type Verdict,
  verdictOfResult,
  worstOf,
} from './verdict.ts'

/** Kubernetes's Leases last 40 s, and a slow link must not look like a wrong clock. */
export const MAX_CLOCK_OFFSET_MS = 30_000

/** Returns the verdict of one of a member's own checks. */
export const verdictOfCheck = ({ facts }: MemberInput, check: HealthCheck): Verdict => {
  const result = facts.health?.[check]
  return result === undefined ? CHECKING : verdictOfResult(result)
}

const clockVerdict = ({ clockOffsetMs }: MemberInput): Verdict => {
  if (clockOffsetMs === null) return CHECKING
  const offset = Math.abs(clockOffsetMs)
  if (offset < MAX_CLOCK_OFFSET_MS) return PASSED
  const size = offset < 2 * DAY_MS ? formatDuration(offset) : pluralize(Math.round(offset / DAY_MS), 'day')
  return failed('ClockSkew', { subject: `${size} ${clockOffsetMs < 0 ? 'behind' : 'ahead of'}` })
}

/** Without a finding, the certificates count as valid only if the host has reported some. */
const certificatesReported = (member: MemberInput, { isChanging }: ConditionInput): Verdict => {
  if (member.hasCertificates) return PASSED
  return isChanging || member.isChanging ? RUN_IN_PROGRESS : unknown('CertificatesNotReported')
}

/** The unit's state is known sooner than the diagnosis. */
const unitVerdict = ({ facts: { k3s } }: MemberInput): Verdict => {
  if (k3s === null) return failed('K3sNotInstalled')
  if (k3s.state === 'active' || k3s.state === 'starting') return PASSED
  if (k3s.state === 'stopped') return failed('K3sStopped')
  return failed('K3sExited', { evidence: k3s.lastFatal ?? undefined })
}

/**
 * True for a server that has etcd data, but is missing from the member list of a working quorum. Its own k3s
 * may never notice. During a run, the list may be older than a join.
 */
const isMemberRemoved = ({ id, facts }: MemberInput, { quorum, isChanging }: ConditionInput): boolean =>
  !isChanging &&
  facts.k3s?.datastore === 'etcd' &&
  isK3sRunning(facts.k3s) &&
  facts.etcd?.member !== 'learner' &&
  quorum.state === 'held' &&
  quorum.listedAt !== null &&
  quorum.voters.every(({ host }) => host !== undefined && host !== id)

const SYMPTOMS_OF_REMOVAL: ReadonlySet<string> = new Set(['StartStalled', 'CrashLoop'])

const k3sVerdict = (member: MemberInput, input: ConditionInput): Verdict => {
  const diagnosis = verdictOfCheck(member, 'k3s')
  const hasOwnCause = isFalse(diagnosis) && !SYMPTOMS_OF_REMOVAL.has(diagnosis.reason)
  if (!hasOwnCause && isMemberRemoved(member, input)) return failed('MemberRemoved')
  if (isFalse(diagnosis) || diagnosis.reason === 'WaitingForPeers') return diagnosis
  return worstOf(unitVerdict(member), diagnosis)
}

const apiVerdict = (member: MemberInput): Verdict =>
  member.role === 'agent' ? NOT_APPLICABLE : verdictOfCheck(member, 'api')

const etcdVerdict = ({ role, facts: { etcd } }: MemberInput, input: ConditionInput): Verdict => {
  if (role === 'agent' || input.etcd === null) return NOT_APPLICABLE
  if (etcd === null) return failed('EtcdMemberNotResponding')
  if (etcd.member === 'learner') return unknown('EtcdLearner')
  if (isVotingByOwnReport(etcd)) return PASSED
  return failed(etcd.leader === null ? 'EtcdNoLeader' : 'EtcdMemberUnhealthy')
}

type NodeLists = readonly Readonly<Record<string, ObservedNode>>[]

/** A Node counts as Ready or missing only if most servers say so. A single server can't overrule the others. */
const nodeVerdict = ({ name: host, nodeName: name = host }: MemberInput, lists: NodeLists): Verdict => {
  if (lists.length === 0) return CHECKING
  const nodes = lists.filter((list) => Object.hasOwn(list, name))
  const ready = nodes.filter((list) => list[name]?.ready).length
  // The servers notice a dead host one by one, and its own last list still counts.
  if (ready * 2 > lists.length) return ready === nodes.length ? PASSED : CHECKING
  return failed(nodes.length * 2 < lists.length ? 'NodeMissing' : 'NodeNotReady')
}

const fileDriftReason = (files: string): string => {
  if (/drover-\w+-token/.test(files)) return 'TokenChanged'
  return files.includes('.service') ? 'UnitChanged' : 'ConfigChanged'
}

const driftReasonOf = (
  { kind, why }: Pick<Action, 'kind' | 'why'>,
  { drift }: MemberInput['facts'],
): string => {
  const code: string = why.code
  // An untouched binary of another version only awaits its upgrade.
  if (kind === 'binary.install' && (code !== 'why.binary' || drift.binary !== undefined))
    return 'BinaryReplaced'
  if (kind === 'k3s.config') return fileDriftReason(String(why.args['files'] ?? ''))
  if (code === 'why.drift.password') return 'NodePasswordMissing'
  return kind === 'k3s.start' ? 'RestartPending' : 'SpecNotApplied'
}

const stepsVerdict = ({ nextStep: step, facts }: MemberInput, { isPlanned }: ConditionInput): Verdict => {
  if (!isPlanned) return CHECKING
  if (step === null) return PASSED
  return failed(driftReasonOf(step, facts), {
    subject: formatMessage(step.does),
    evidence: formatMessage(step.why),
  })
}

/** A stopped upgrade explains a pending step, and a binary that k3s doesn't run yet. */
const installationVerdict = (member: MemberInput, input: ConditionInput): Verdict => {
  const goal = input.cancelledVersion
  const subject = member.facts.k3s?.runs
  return goal && subject && subject !== goal && member.facts.drift.binary === undefined
    ? failed('UpgradeStopped', { subject, evidence: `The spec asks for ${goal}.` })
    : worstOf(verdictOfCheck(member, 'installation'), stepsVerdict(member, input))
}

const podNetworkVerdict = (member: MemberInput, { members }: ConditionInput): Verdict => {
  const verdict = verdictOfCheck(member, 'podNetwork')
  return members.length === 1 && !isFalse(verdict) ? NOT_APPLICABLE : verdict
}

/** The last report of a host that hangs often shows why. */
const describeLastReport = ({ facts: { health } }: MemberInput): string => {
  const signs = (['memory', 'disk'] as const).flatMap((check) => {
    const evidence = health?.[check]?.evidence
    return evidence === undefined ? [] : `about its ${check}: ${evidence}`
  })
  return `Its last report ${signs.join(', and ') || 'named no cause'}.`
}

const absenceVerdict = (member: MemberInput, { outage }: ConditionInput): Verdict => {
  if (member.reachable.reason !== UNREACHABLE.reason) return member.reachable
  const occupant = occupantOf(outage, member.name)
  if (occupant?.isReinstalled === true) return failed('HostReinstalled', { subject: occupant.host })
  if (occupant !== undefined)
    return failed(occupant.isFree ? 'AddressTakenByFreeHost' : 'AddressTaken', { subject: occupant.host })
  return isOnlyKernelAnswering(outage, member.name)
    ? failed('HostNotResponding', { subject: member.ip, evidence: describeLastReport(member) })
    : member.reachable
}

const unreachableVerdicts = (reachable: Verdict): HostVerdicts => {
  const effect = unknown(reachable.reason, { causedBy: reachable.reason })
  return {
    ...(Object.fromEntries(HOST_CONDITIONS.map((type) => [type, effect])) as HostVerdicts),
    Reachable: reachable,
  }
}

const WITHOUT_FINDINGS = verdictsOfFindings([], HOST_CONDITIONS)

/**
 * Returns a function that judges each member from its own reports. Only the state of its Node comes from
 * other hosts.
 */
export const createHostJudge = (input: ConditionInput): ((member: MemberInput) => HostVerdicts) => {
  const { members, isRunOpen } = input
  const nodeLists = members.flatMap(({ reachable, observation }) =>
    isTrue(reachable) && observation?.nodes ? [observation.nodes] : [],
  )
  const findingsByHost = Map.groupBy(
    input.findings.flatMap((finding) => finding.on.map((host) => ({ host, finding }))),
    ({ host }) => host,
  )
  // A finding that names no host, such as an expiring CA, concerns the servers.
  const ofServers = input.findings.filter(({ on }) => on.length === 0)
  return (member) => {
    if (!isTrue(member.reachable)) return unreachableVerdicts(absenceVerdict(member, input))
    const own = findingsByHost.get(member.name)?.map(({ finding }) => finding) ?? []
    const findings = member.role === 'server' ? [...own, ...ofServers] : own
    const found = findings.length === 0 ? WITHOUT_FINDINGS : verdictsOfFindings(findings, HOST_CONDITIONS)
    const check = (name: HealthCheck): Verdict => verdictOfCheck(member, name)
    return {
      ...found,
      DiskAvailable: worstOf(check('disk'), found.DiskAvailable),
      InodesAvailable: check('inodes'),
      MemoryAvailable: check('memory'),
      ClockSynchronized: clockVerdict(member),
      CertificatesValid: worstOf(found.CertificatesValid, certificatesReported(member, input)),
      K3sRunning: k3sVerdict(member, input),
      APIServerAvailable: apiVerdict(member),
      EtcdMemberHealthy: etcdVerdict(member, input),
      EndpointReachable: check('endpoint'),
      NodeReady: worstOf(check('node'), nodeVerdict(member, nodeLists)),
      PodNetworkReachable: podNetworkVerdict(member, input),
      DNSReachable: check('dns'),
      // No run explains a lost address, and none can finish without it.
      MatchesSpec:
        isRunOpen && found.MatchesSpec.reason !== 'NodeAddressMissing'
          ? RUN_IN_PROGRESS
          : worstOf(found.MatchesSpec, installationVerdict(member, input)),
      StartsAtBoot: check('boot'),
    }
  }
}
