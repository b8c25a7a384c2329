// A snapshot names the volume that each claim had at its time. Drover remembers which volume each claim has
// now, so that a restore doesn't start an application on older data.
import type { Time } from '@drover/protocol'
import { type Claim, type ClaimBinding, claimNameOf, LOAD_LABEL } from '@drover/protocol/volumes'

/**
 * `since` is when the coordinator first saw the claim with this volume. A claim that gets its volume back
 * after a restore has a new UID, and counts from then: a snapshot from in between names the older volume.
 */
export type KnownBinding = ClaimBinding & { readonly since: Time; readonly uid?: string }

const bindingOf = ({ template, uid, volume, isDeleting }: Claim): readonly Omit<KnownBinding, 'since'>[] => {
  const place = volume?.local ?? (volume?.source === undefined ? null : { source: volume.source })
  if (volume === null || place === null || isDeleting || LOAD_LABEL in template.labels) return []
  const { namespace, name, reclaimPolicy } = template
  return [
    {
      claim: { namespace, name },
      volume: volume.name,
      uid,
      ...place,
      reclaimPolicy,
      isRestored: volume.restore !== null,
    },
  ]
}

const keyOf = ({ claim, volume }: ClaimBinding): string => `${claimNameOf(claim)} ${volume}`

/** Returns the bindings after a reading of the claims. */
export const observeBindings = (
  known: readonly KnownBinding[],
  claims: readonly Claim[],
  now: Time,
): readonly KnownBinding[] => {
  const byKey = new Map(known.map((binding) => [keyOf(binding), binding]))
  return claims.flatMap(bindingOf).map((binding) => {
    const { since = now, uid = binding.uid } = byKey.get(keyOf(binding)) ?? {}
    return { ...binding, since: uid === binding.uid ? since : now }
  })
}

/**
 * Returns the bindings that a snapshot may lack. An older one is in the snapshot, or else outdated, as in a
 * coordinator that was restored from a backup.
 */
export const bindingsNewerThan = (known: readonly KnownBinding[], snapshotAt: Time): ClaimBinding[] =>
  known.flatMap(({ since, uid: _uid, ...binding }) => (since > snapshotAt ? [binding] : []))
