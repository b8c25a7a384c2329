// The unit of a backup is what a pod writes. Its claims form a set, whose backups are made and kept together.
import type { ClusterSpec } from '@drover/protocol'
import type { Claim } from '@drover/protocol/volumes'
import type { BackupRecord } from './backup-record.ts'
import { type ClaimRule, claimRuleOf, volumeSettingsOf } from './policy.ts'

export type SetCandidate = {
  readonly name: string
  readonly claim: Claim
  readonly newest: BackupRecord | undefined
  /** The host that has its files. Null if that host can't back up a set. */
  readonly host: string | null
}

/** The names of a claim's set, and the entry of the spec that applies to the claim. */
export type SetMembership = { readonly claims: readonly string[]; readonly rule: ClaimRule }

type Spec = Pick<ClusterSpec, 'volumeBackups'>

/** While a workload has no pod, its claims stay as they were last backed up. */
const linksOf = ({ claim: { writers = [] }, newest, host }: SetCandidate): readonly string[] =>
  (writers.length > 0 ? writers : newest?.set ? [newest.set.id] : []).map((link) => `${String(host)} ${link}`)

const connect = (candidates: readonly SetCandidate[]): readonly (readonly SetCandidate[])[] => {
  const groups = new Set<readonly SetCandidate[]>()
  const byLink = new Map<string, readonly SetCandidate[]>()
  for (const candidate of candidates) {
    const met = new Set(linksOf(candidate).map((link) => byLink.get(link) ?? []))
    const group = [...met].flat().concat(candidate)
    for (const earlier of met) groups.delete(earlier)
    groups.add(group)
    for (const link of group.flatMap(linksOf)) byLink.set(link, group)
  }
  return [...groups]
}

/**
 * Groups the claims that get backups. A dump, a live copy that the spec has chosen and a shared volume stay
 * alone. If one claim has the mode `stop`, so do the others, except a CSI volume, which that would unmount.
 */
export const groupIntoSets = (
  spec: Spec,
  candidates: readonly SetCandidate[],
): ReadonlyMap<string, SetMembership> => {
  const ruleOf = ({ claim }: SetCandidate): ClaimRule => claimRuleOf(spec, claim.template) ?? {}
  const mayShare = (one: SetCandidate): boolean =>
    one.host !== null &&
    one.claim.volume?.mount?.isShared !== true &&
    ['pause', 'stop'].includes(ruleOf(one).mode ?? volumeSettingsOf(spec)?.databases.mode ?? '')
  const stopRuleOf = (group: readonly SetCandidate[]) => group.map(ruleOf).find(({ mode }) => mode === 'stop')
  const sets = connect(candidates.filter(mayShare)).flatMap((group) => [
    ...Map.groupBy(group, ({ claim }) => stopRuleOf(group) && claim.volume?.mount === undefined).values(),
  ])
  return new Map(
    [...sets, ...candidates.filter((one) => !mayShare(one)).map((one) => [one])].flatMap((set) => {
      const claims = set.map(({ name }) => name).toSorted()
      const { mode, schedule, maxStopMinutes } = stopRuleOf(set) ?? {}
      const shared = mode && { mode, schedule, maxStopMinutes }
      return set.map((one) => [one.name, { claims, rule: { ...ruleOf(one), ...shared } }] as const)
    }),
  )
}

/** Of the backups that retention would delete, returns those whose whole set goes. */
export const withoutKeptSets = <B extends BackupRecord>(
  expired: readonly B[],
  all: readonly B[],
): readonly B[] => {
  const isExpired = new Set(expired)
  const kept = new Set(all.filter((backup) => !isExpired.has(backup)).map(({ set }) => set?.id))
  return expired.filter(({ set }) => set === undefined || !kept.has(set.id))
}
