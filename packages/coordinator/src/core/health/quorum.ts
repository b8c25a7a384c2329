import { type CauseFix, quorumOf } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { verdictOfFindings } from './finding-verdicts.ts'
import type { ConditionInput, EvaluatedMember } from './input.ts'
import {
  asEffectOf,
  CHECKING,
  failed,
  type HostVerdicts,
  isFalse,
  isTrue,
  NOT_APPLICABLE,
  type Verdict,
} from './verdict.ts'

const RESTORE = 'drover restore {cluster} --latest'

/** Without a quorum, k3s also exits on servers that have no fault of their own. */
const SYMPTOMS_OF_LOST_QUORUM: ReadonlySet<string> = new Set([
  'WaitingForPeers',
  'StartStalled',
  'CrashLoop',
  'K3sExited',
])

export const namesOf = (hosts: readonly EvaluatedMember[]): readonly string[] =>
  hosts.map(({ member }) => member.name)

/** Returns why a host's k3s is unreachable or not running, or undefined. */
export const outageOf = ({ Reachable, K3sRunning }: HostVerdicts): Verdict | undefined =>
  [Reachable, K3sRunning].find((one) => isFalse(one) || one.reason === 'WaitingForPeers')

/** True for a server that would be out of the cluster whatever the other servers do. */
const hasOwnOutage = ({ verdicts }: EvaluatedMember): boolean => {
  const outage = outageOf(verdicts)
  const hasMoved = verdicts.MatchesSpec.reason === 'NodeAddressMissing'
  return hasMoved || (outage !== undefined && !SYMPTOMS_OF_LOST_QUORUM.has(outage.reason))
}

/**
 * Returns a verdict of Unknown if a majority of the servers is unreachable, and none of the others could tell
 * whether that majority still runs. A disconnected Drover agent doesn't prove that its k3s is down.
 */
export const ifServersUnobserved = (servers: readonly EvaluatedMember[]): Verdict | undefined => {
  const unreachable = servers.filter(({ verdicts }) => !isTrue(verdicts.Reachable))
  return unreachable.length >= quorumOf(servers.length) &&
    servers.every((one) => unreachable.includes(one) || hasOwnOutage(one))
    ? asEffectOf(CHECKING, unreachable[0]?.verdicts.Reachable)
    : undefined
}

/** Returns why a server's etcd member doesn't vote. An unreachable server counts while its peers reach it. */
const lostVoteOf = ({ member, verdicts }: EvaluatedMember, { etcd }: ConditionInput): Verdict | undefined => {
  const listed = etcd?.members.find(({ host }) => host === member.name)
  if (member.facts.k3s?.wasActive !== true && listed?.member !== 'voter') return undefined
  if (isFalse(verdicts.Reachable)) return listed?.healthy === true ? undefined : verdicts.Reachable
  return outageOf(verdicts) ?? [verdicts.EtcdMemberHealthy].find(isFalse)
}

type LostServer = EvaluatedMember & { readonly cause: Verdict }

const countMembers = (servers: readonly EvaluatedMember[]): number =>
  servers.filter(({ member }) => !member.hasOldData).length

const lostQuorumFix = (gone: readonly LostServer[], { hasRestorePoint }: ConditionInput): CauseFix => {
  if (gone.length === 0)
    return { advice: 'let the servers reach each other; `drover check network {cluster}` tests the paths' }
  const names = formatNameList(namesOf(gone))
  if (!hasRestorePoint) return { advice: `bring ${names} back, because there is no snapshot to restore` }
  const without = namesOf(gone.filter(({ verdicts }) => isFalse(verdicts.Reachable)))
  return {
    advice: `bring ${names} back. If that is impossible, make sure that k3s stays off there`,
    command: without.length === 0 ? RESTORE : `${RESTORE} --without ${without.join(' ')}`,
  }
}

const describeVotes = (left: number, voters: number): string => {
  const needed = quorumOf(voters)
  if (left >= needed) return 'etcd has no leader'
  // After a restore or a move, the other servers may have yet to join.
  if (voters === 1) return 'its only etcd member is down'
  return `${String(left)} of its ${String(voters)} servers ${left === 1 ? 'is' : 'are'} left, and ${String(needed)} must agree`
}

const lostQuorum = (
  lost: readonly LostServer[],
  { voters, input }: { readonly voters: number; readonly input: ConditionInput },
): Verdict => {
  const gone = lost.filter(({ verdicts }) => {
    const outage = outageOf(verdicts)
    return outage !== undefined && !SYMPTOMS_OF_LOST_QUORUM.has(outage.reason)
  })
  // The last report of an unreachable server may list the members from before a move.
  const servers = input.members.filter(({ role }) => role === 'server').length
  const subject = describeVotes(
    Math.min(voters - countMembers(gone), Math.max(voters, servers) - gone.length),
    voters,
  )
  const verdict = failed('QuorumLost', { subject, hosts: namesOf(lost), fix: lostQuorumFix(gone, input) })
  // A fault that has a name and a remedy comes before a server that is merely unreachable.
  const causes = [...gone, ...lost.filter(({ verdicts }) => isFalse(verdicts.K3sRunning))]
  const members = gone.filter(({ member }) => !member.hasOldData)
  const first = members.find(({ verdicts }) => isTrue(verdicts.Reachable)) ?? members[0] ?? causes[0]
  // A restore in place can't work on servers that have lost their addresses.
  const stranded = lost
    .map(({ verdicts }) => verdicts.MatchesSpec)
    .find((one) => isFalse(one) && one.finding?.code === 'finding.move-refused')
  return asEffectOf(verdict, stranded ?? first?.cause)
}

const countVotes = (servers: readonly EvaluatedMember[], input: ConditionInput) => {
  const { voters: listed = 0, healthy = 0 } = input.etcd ?? {}
  const started = servers.filter(({ member }) => member.facts.k3s?.wasActive === true)
  const lost = servers.flatMap((server): LostServer[] => {
    const cause = lostVoteOf(server, input)
    return cause === undefined ? [] : [{ ...server, cause }]
  })
  // Servers on which k3s has exited list no members. While a run is at work, a server that it has started or
  // removed may be none.
  const voters = Math.max(
    listed,
    countMembers(lost),
    input.isChanging && listed > 0 ? 0 : countMembers(started),
  )
  const pending = started.filter(
    ({ member, verdicts }) =>
      !isTrue(verdicts.EtcdMemberHealthy) &&
      !isFalse(verdicts.Reachable) &&
      !lost.some((one) => one.member === member),
  )
  const admitted = lost.filter(({ verdicts }) => isTrue(verdicts.Reachable))
  return { voters, lost, pending, up: Math.min(voters - countMembers(admitted), healthy + pending.length) }
}

/** Judges etcd's quorum. It is True only if every voter votes. */
export const quorumVerdict = (servers: readonly EvaluatedMember[], input: ConditionInput): Verdict => {
  if (input.etcd === null) return NOT_APPLICABLE
  const unobserved = ifServersUnobserved(servers)
  if (unobserved !== undefined) return unobserved
  const { voters, lost, pending, up } = countVotes(servers, input)
  const [first] = lost
  if (first === undefined)
    return pending.length > 0 || voters === 0
      ? asEffectOf(CHECKING, pending[0]?.verdicts.EtcdMemberHealthy)
      : verdictOfFindings(input.findings, 'EtcdQuorum')
  const spare = up - quorumOf(voters)
  if (spare < 0) return lostQuorum(lost, { voters, input })
  const details = { subject: formatNameList(namesOf(lost)), hosts: namesOf(lost) }
  return asEffectOf(failed(spare === 0 ? 'QuorumAtRisk' : 'VoterMissing', details), first.cause)
}

/** Returns the remedy for a server whose datastore is damaged, which depends on who else has the data. */
export const damagedDatastoreFix = (quorum: Verdict, { hasRestorePoint, etcd }: ConditionInput): CauseFix => {
  if (etcd !== null && etcd.voters > 1 && quorum.reason !== 'QuorumLost')
    return {
      advice:
        'copy what you need from its local volumes and run `sudo k3s-uninstall.sh` on {host}, which lets it rejoin with the data of the other servers',
      command: 'drover apply {cluster}',
    }
  return hasRestorePoint
    ? { command: quorum.fix?.command ?? RESTORE }
    : {
        advice:
          'there is no snapshot to restore, so restore /var/lib/rancher/k3s/server on {host} from your own backup',
      }
}
