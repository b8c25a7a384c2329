import type { CauseFix } from '@drover/protocol'
import { APPLY, RESTORE_LATEST } from '@drover/protocol/health'
import { formatNameList, utcTimeFormatter } from '@drover/protocol/summary'
import {
  canRegainQuorum,
  countVoters,
  hasVote,
  mayHaveEveryWrite,
  type Quorum,
} from '../quorum/judge-quorum.ts'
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

/** Without a quorum, k3s also exits on servers that have no fault of their own. */
export const SYMPTOMS_OF_LOST_QUORUM: ReadonlySet<string> = new Set([
  'WaitingForPeers',
  'StartStalled',
  'CrashLoop',
  'K3sExited',
])

export const LOST_DATA: ReadonlySet<string> = new Set([
  'DatastoreDamaged',
  'EtcdDataDamaged',
  'DatastoreLost',
])

export const namesOf = (hosts: readonly EvaluatedMember[]): readonly string[] =>
  hosts.map(({ member }) => member.name)

/** Returns why a host's k3s is unreachable or not running, or undefined. */
export const outageOf = ({ Reachable, K3sRunning }: HostVerdicts): Verdict | undefined =>
  [Reachable, K3sRunning].find((one) => isFalse(one) || one.reason === 'WaitingForPeers')

/** Returns a verdict of Unknown if nobody can tell whether the servers run. */
export const ifServersUnobserved = (
  servers: readonly EvaluatedMember[],
  { quorum }: ConditionInput,
): Verdict | undefined =>
  quorum.state === 'unknown'
    ? asEffectOf(CHECKING, servers.find(({ verdicts }) => !isTrue(verdicts.Reachable))?.verdicts.Reachable)
    : undefined

/** A server that doesn't vote. Without a cause, it is still expected to. */
type Absentee = EvaluatedMember & { readonly isVoter: boolean; readonly cause: Verdict | undefined }

const absenteesOf = (servers: readonly EvaluatedMember[], quorum: Quorum): readonly Absentee[] =>
  servers.flatMap(({ member, verdicts }) => {
    const isVoter = hasVote(quorum, member.id)
    const isExpected = isVoter || member.facts.k3s?.wasActive === true
    const cause = outageOf(verdicts) ?? [verdicts.EtcdMemberHealthy].find(isFalse)
    return isExpected && quorum.standings.get(member.id) !== 'voting'
      ? { member, verdicts, isVoter, cause }
      : []
  })

const lostQuorumFix = (gone: readonly Absentee[], { hasRestorePoint, quorum }: ConditionInput): CauseFix => {
  if (gone.length === 0)
    return { advice: 'let the servers reach each other; `drover check network {cluster}` tests the paths' }
  const names = formatNameList(namesOf(gone))
  if (canRegainQuorum(quorum)) return { advice: `bring ${names} back, and no write is lost` }
  if (!hasRestorePoint) return { advice: `bring ${names} back, because there is no snapshot to restore` }
  return {
    advice: `bring ${names} back. If that is impossible, make sure that k3s stays off there`,
    remedy: RESTORE_LATEST,
  }
}

const describeVotes = ({ left, voters: { length: voters }, needed, areVotersKnown }: Quorum): string => {
  if (!areVotersKnown) return 'no server knows which of them are its members'
  if (left >= needed) return 'etcd has no leader'
  // After a restore or a move, the other servers may have yet to join.
  if (voters === 1) return 'its only etcd member is down'
  return `${String(left)} of its ${String(voters)} servers ${left === 1 ? 'is' : 'are'} left, and ${String(needed)} must agree`
}

const describeList = ({ quorum: { listedAt }, now }: ConditionInput): string | undefined =>
  listedAt === null ? undefined : `etcd last listed its members at ${utcTimeFormatter(now)(listedAt)}.`

const lostQuorum = (lost: readonly Absentee[], input: ConditionInput): Verdict => {
  const { quorum } = input
  const gone = lost.filter(({ member }) => quorum.standings.get(member.id) !== 'waiting')
  const verdict = failed('QuorumLost', {
    subject: describeVotes(quorum),
    evidence: describeList(input),
    hosts: namesOf(lost),
    fix: lostQuorumFix(gone, input),
  })
  // A fault that has a name and a remedy comes before a server that is merely unreachable.
  const causes = [...gone, ...lost.filter(({ verdicts }) => isFalse(verdicts.K3sRunning))]
  const voters = gone.filter(({ isVoter }) => isVoter)
  const first = voters.find(({ verdicts }) => isTrue(verdicts.Reachable)) ?? voters[0] ?? causes[0]
  // A restore in place can't work on servers that have lost their addresses.
  const stranded = lost
    .map(({ verdicts }) => verdicts.MatchesSpec)
    .find((one) => isFalse(one) && one.finding?.code === 'finding.move-refused')
  return asEffectOf(verdict, stranded ?? first?.cause)
}

/** Describes etcd's quorum. It is True only if every voter votes. */
export const quorumVerdict = (servers: readonly EvaluatedMember[], input: ConditionInput): Verdict => {
  const { etcd, quorum, findings } = input
  if (etcd === null) return NOT_APPLICABLE
  const unobserved = ifServersUnobserved(servers, input)
  if (unobserved !== undefined) return unobserved
  const absentees = absenteesOf(servers, quorum)
  const pending = absentees.filter(({ cause }) => cause === undefined)
  const lost = absentees.filter(({ cause }) => cause !== undefined)
  if (lost.length === 0)
    return pending.length > 0 || quorum.voters.length === 0
      ? asEffectOf(CHECKING, pending[0]?.verdicts.EtcdMemberHealthy)
      : verdictOfFindings(findings, 'EtcdQuorum')
  const expected = countVoters(quorum, 'voting') + pending.filter(({ isVoter }) => isVoter).length
  const spare = Math.max(quorum.voting, expected) - quorum.needed
  if (spare < 0) return lostQuorum(lost, input)
  const details = { subject: formatNameList(namesOf(lost)), hosts: namesOf(lost) }
  return asEffectOf(failed(spare === 0 ? 'QuorumAtRisk' : 'VoterMissing', details), lost[0]?.cause)
}

/** Returns the remedy for a server whose datastore is damaged, which depends on who else has the data. */
export const damagedDatastoreFix = (
  verdict: Verdict,
  { hasRestorePoint, etcd, quorum }: ConditionInput,
): CauseFix => {
  if (etcd !== null && etcd.voters > 1 && verdict.reason !== 'QuorumLost')
    return {
      advice:
        'copy what you need from its local volumes and run `sudo k3s-uninstall.sh` on {host}, which lets it rejoin with the data of the other servers',
      remedy: APPLY,
    }
  const unfit = countVoters(quorum, 'unfit')
  if (unfit > 0 && mayHaveEveryWrite(quorum, quorum.voters.length - unfit))
    return { advice: 'first bring the other servers back, because they have every write' }
  return hasRestorePoint
    ? { remedy: RESTORE_LATEST }
    : {
        advice:
          'there is no snapshot to restore, so restore /var/lib/rancher/k3s/server on {host} from your own backup',
      }
}
