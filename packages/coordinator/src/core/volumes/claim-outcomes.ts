// Decides what a recovery does with each claim, and what an approval leaves out of that.
import type { Time } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import type { Claim, ClaimOutcome } from '@drover/protocol/volumes'

export type LostClaim = {
  readonly name: string
  /** The backup that a restore takes. */
  readonly backup: { readonly snapshot: string; readonly at: Time; readonly bytes: number } | undefined
  readonly isLastFull: boolean
  readonly consistent?: { readonly snapshot: string; readonly at: Time } | undefined
  /** The name of the host that it is placed on. Undefined if none has room. */
  readonly host: string | undefined
}

/** Why the backups can't all be listed yet, or null if they can. */
export type Uncertainty = string | null

/** A claim is said to have no backup only if all backups are known. */
export const outcomeOfLostClaim = (
  { name: claim, backup, isLastFull, consistent, host }: LostClaim,
  uncertainty: Uncertainty,
): ClaimOutcome => {
  if (backup === undefined && uncertainty !== null)
    return { claim, outcome: 'unknown', reason: `${uncertainty}. It is restored if it has a backup` }
  if (host === undefined)
    return { claim, outcome: 'unknown', reason: `no host has room for its ${formatSize(backup?.bytes ?? 0)}` }
  if (backup === undefined) return { claim, outcome: 'empty', host }
  const taken = {
    id: backup.snapshot.slice(0, 8),
    at: backup.at,
    ...(isLastFull && { isLastFull }),
    ...(consistent && { consistent: { id: consistent.snapshot.slice(0, 8), at: consistent.at } }),
  }
  return { claim, outcome: 'restored', host, backup: taken }
}

/** `nodes` are the names of the lost hosts' Nodes. */
export type LostNodes = { readonly nodes: readonly string[]; readonly hasSurvivor: boolean }

/** Whether a CSI volume's data went with the lost hosts. Storage outside the cluster may have survived. */
export const isStorageLost = (claim: Claim | undefined, { nodes, hasSurvivor }: LostNodes): boolean => {
  const { mount, dataNodes } = claim?.volume ?? {}
  if (mount === undefined || dataNodes === undefined) return false
  return !hasSurvivor || (dataNodes.length > 0 && dataNodes.every((node) => nodes.includes(node)))
}

export const leaveClaim = (one: ClaimOutcome, cluster: string, reason: string): ClaimOutcome => ({
  ...one,
  result: 'left',
  reason,
  command: `drover volume restore ${cluster} ${one.claim}${one.outcome === 'empty' ? ' --empty' : ''}`,
})

const NEEDS_CONSENT =
  "it has no backup, and the approval didn't include deleting the claim and starting it empty"

export type Consent = {
  readonly isAdmin: boolean
  readonly startsEmpty: boolean
  /** The claims that start empty although they may have a backup. */
  readonly emptyClaims?: readonly string[] | undefined
}

/** Only an admin may change a volume, and an empty one needs a consent of its own. */
export const withConsent = (one: ClaimOutcome, cluster: string, consent: Consent): ClaimOutcome => {
  if (one.outcome === 'kept') return one
  if (!consent.isAdmin) return leaveClaim(one, cluster, 'its volume waits for an admin')
  if (consent.emptyClaims?.includes(one.claim) === true)
    return { claim: one.claim, outcome: 'empty', host: one.host, skipsBackup: true }
  return one.outcome === 'empty' && !consent.startsEmpty ? leaveClaim(one, cluster, NEEDS_CONSENT) : one
}

/** What the cluster and the repository show of a claim, once the old Nodes are gone. */
type ClaimObservation = {
  readonly exists: boolean
  /** Whether it is bound to a folder that is gone. */
  readonly isLost: boolean
  readonly backup: { readonly isDump: boolean; readonly isFetched: boolean } | undefined
  readonly uncertainty: Uncertainty
  /** Whether the plan creates it again if it doesn't exist, and whether it knows how for a kept folder. */
  readonly isRecreated: boolean
  readonly canBindFolder: boolean
}

/** `begin`: it gets a volume now. `fetch`: it waits for the backups. Otherwise it has this result. */
type ClaimDecision = 'begin' | 'fetch' | ClaimOutcome

const decideKept = (one: ClaimOutcome, { exists, canBindFolder }: ClaimObservation): ClaimDecision => {
  if (exists) return { ...one, result: 'done' }
  const reason = `it is newer than the snapshot. Its folder is still on ${one.host ?? ''}, and needs a PersistentVolume`
  return canBindFolder ? 'begin' : { ...one, result: 'left', reason }
}

const decideWithoutBackup = (one: ClaimOutcome, cluster: string, seen: ClaimObservation): ClaimDecision => {
  if (one.outcome !== 'empty' && seen.uncertainty !== null) return 'fetch'
  if (!seen.isLost)
    return { ...one, outcome: 'empty', result: 'done', reason: "the claim's volume isn't lost any more" }
  // Only the claims that the plan has named may start empty.
  return one.outcome === 'empty'
    ? 'begin'
    : leaveClaim({ claim: one.claim, outcome: 'empty' }, cluster, NEEDS_CONSENT)
}

/** Decides what happens next to a claim that has no result and no new volume yet. */
export const decideClaim = (one: ClaimOutcome, cluster: string, seen: ClaimObservation): ClaimDecision => {
  const { exists, backup, isRecreated } = seen
  if (one.outcome === 'kept') return decideKept(one, seen)
  if (backup === undefined) return decideWithoutBackup(one, cluster, seen)
  if (!exists && !isRecreated) return { ...one, result: 'done', reason: 'the claim no longer exists' }
  if (!exists && backup.isDump)
    return leaveClaim(
      one,
      cluster,
      'it is newer than the snapshot. Deploy its workload again, which loads its dump',
    )
  return backup.isFetched ? 'begin' : 'fetch'
}
