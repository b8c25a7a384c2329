// A snapshot names the volume that each claim had at its time. Drover remembers which folder each claim has
// now, so that a restore doesn't start an application on older data.
import type { Time } from '@drover/protocol'
import { type Claim, type ClaimBinding, claimNameOf, LOAD_LABEL } from '@drover/protocol/volumes'

/** `since` is when the coordinator first saw the claim with this volume. */
export type KnownBinding = ClaimBinding & { readonly since: Time }

const bindingOf = ({ template, volume, isDeleting }: Claim): readonly ClaimBinding[] => {
  if (!volume?.local || isDeleting || LOAD_LABEL in template.labels) return []
  const { namespace, name, reclaimPolicy } = template
  return [
    {
      claim: { namespace, name },
      volume: volume.name,
      ...volume.local,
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
  const times = new Map(known.map((binding) => [keyOf(binding), binding.since]))
  return claims.flatMap(bindingOf).map((binding) => ({ ...binding, since: times.get(keyOf(binding)) ?? now }))
}

/**
 * Returns the bindings that a snapshot may lack. An older one is in the snapshot, or else outdated, as in a
 * coordinator that was restored from a backup.
 */
export const bindingsNewerThan = (known: readonly KnownBinding[], snapshotAt: Time): ClaimBinding[] =>
  known.flatMap(({ since, ...binding }) => (since > snapshotAt ? [binding] : []))
