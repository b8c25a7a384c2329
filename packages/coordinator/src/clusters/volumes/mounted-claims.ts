// A restore can't create a CSI or NFS volume by itself. It gets one from the storage class, or from the user.
import { createMessage, DroverError, type Finding } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { type Claim, claimNameOf } from '@drover/protocol/volumes'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { hasMountedVolume, type Item, type VolumeSource } from '../../backups/volumes/volume-items.ts'
import { finding } from '../../core/planner/finding.ts'
import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type Options = {
  readonly context: Context
  readonly cluster: ClusterRow
  readonly as?: string | undefined
  readonly into?: string | undefined
}

/** A claim keeps the kind of storage that it has. A new claim gets that of its backup. */
export const isProvisioned = ({ as, into }: Options, source: VolumeSource): boolean =>
  into !== undefined || (hasMountedVolume(source) && (as === undefined || source.backup?.isMounted === true))

const whyUnusable = (claim: Claim | undefined): string | null => {
  if (claim === undefined) return "doesn't exist: create it first, or let --as create it"
  if (claim.volume !== null && claim.volume.mount === undefined)
    return "isn't a CSI or NFS volume: use --as with a new name"
  return claim.pods > 0 ? 'is in use: scale its workload to zero first' : null
}

/** Returns the entry that fills an existing claim. A dump becomes a file there. */
export const itemInto = (
  { context, cluster, as, into }: Options & { readonly into: string },
  item: Item,
): Item => {
  if (as !== undefined) throw new DroverError('request.invalid', 'give either --as or --into')
  const name = claimNameOf({ ...item.claim, name: into })
  const claim = volumesOf(context.state, cluster).claims?.get(name)
  const reason = whyUnusable(claim)
  if (claim === undefined || reason !== null)
    throw new DroverError('resource.conflict', `the claim ${name} ${reason ?? ''}`)
  const { manifest: _manifest, ...rest } = item
  return { ...rest, claim: claim.template, mount: 'existing', replaces: false, load: null }
}

const whyNoNewVolume = ({ claim, mount }: Item, use: ClaimUse | undefined): string | null => {
  if (mount !== 'new') return null
  if (claim.storageClass === '') return 'it has no storage class'
  return use?.volumeNameManager ? `its manifest in ${use.volumeNameManager} names its volume` : null
}

export const checkProvisioning = (
  cluster: string,
  { name: claim, item }: { readonly name: string; readonly item: Item },
  use: ClaimUse | undefined,
): readonly Finding[] => {
  const reason = whyNoNewVolume(item, use)
  return reason === null
    ? []
    : [finding('fatal', createMessage('finding.volume-needs-claim', { cluster, claim, reason }))]
}
