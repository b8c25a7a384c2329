// Gives a claim another volume, by deleting the claim and creating it again.
import { DroverError } from '@drover/protocol'
import { claimNameOf, type ClaimRef, LOAD_LABEL } from '@drover/protocol/volumes'
import type * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import { controllerIn, managerOf, OwnedMetadataSchema } from '../../core/kubernetes/ownership.ts'
import type { FullPod } from '../../core/kubernetes/pod-spec.ts'
import { workloadOf } from '../../core/kubernetes/workload-pods.ts'
import { type ClaimManifest, ClaimManifestSchema } from '../../core/volumes/claim-manifest.ts'
import {
  claimPathOf,
  claimsPathOf,
  type Pvc,
  PvcSchema,
  RESTORE_ANNOTATION,
} from '../../core/volumes/claims.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import type { StepContext } from '../shared/step.ts'
import { listClaimPods } from './claim-pods.ts'
import {
  createVolume,
  type NewVolume,
  patchVolume,
  readNode,
  readVolume,
  volumeSpecFor,
} from './persistent-volume.ts'

/** While the claim doesn't exist, its manifest is kept on the new volume, so that any server can go on. */
const MANIFEST_ANNOTATION = 'drover.io/claim'
const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller'
const PROTECTION = 'kubernetes.io/pvc-protection'
const RETAIN = { persistentVolumeReclaimPolicy: 'Retain' } as const

const OwnedPvcSchema = PvcSchema.extend({ metadata: OwnedMetadataSchema })
export type OwnedPvc = z.infer<typeof OwnedPvcSchema>

export type Binding = Omit<NewVolume, 'annotations'> & {
  /** The value of the volume's `RESTORE_ANNOTATION`, if it has one. */
  readonly restore: string | null
  /** False: never delete a claim that has another volume. */
  readonly replaces: boolean
  /** Don't wait for the kubelets to confirm that the claim's pods have ended. */
  readonly isForced: boolean
}
type Target = Pick<Binding, 'claim' | 'volume'>
type Context = Pick<StepContext<'volume.bind' | 'volume.rebind'>, 'order' | 'signal' | 'reportProgress'>

export const readClaim = (host: HostReader, claim: ClaimRef): Promise<OwnedPvc | null> =>
  readObject(host, claimPathOf(claim), OwnedPvcSchema)

export const isOfOtherVolume = (pvc: OwnedPvc | null, { volume }: Target): pvc is OwnedPvc =>
  pvc !== null && pvc.spec.volumeName !== '' && pvc.spec.volumeName !== volume

const isBound = (pvc: Pvc | null, { volume }: Target): boolean =>
  pvc?.spec.volumeName === volume && pvc.status.phase === 'Bound'

/** True from the first change for a binding until its last. */
export const isBindingUnderWay = async (host: HostReader, { volume }: Target): Promise<boolean> =>
  (await readVolume(host, volume))?.metadata.annotations[MANIFEST_ANNOTATION] !== undefined

export const isBindingDone = async (host: HostReader, target: Target): Promise<boolean> =>
  isBound(await readClaim(host, target.claim), target) && !(await isBindingUnderWay(host, target))

export const restoreBeside = ({ order }: Pick<Context, 'order'>, claim: ClaimRef): string =>
  `To restore it beside the original: drover volume restore ${order.cluster} ${claimNameOf(claim)} --as ${claim.name}-restored`

const isNodeUp = async (host: HostReader, name: string): Promise<boolean> =>
  (await readNode(host, name))?.status.conditions.some(
    ({ type, status }) => type === 'Ready' && status === 'True',
  ) === true

/** A pod on a dead Node is force-deleted, because no kubelet would confirm that it has stopped. */
const deletePod = async (host: HostWriter, { metadata, spec }: FullPod, isForced: boolean): Promise<void> => {
  const isGraceful = !isForced && spec.nodeName !== undefined && (await isNodeUp(host, spec.nodeName))
  const query = isGraceful ? '' : '?gracePeriodSeconds=0'
  const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}${query}` as const
  await changeObject(host, { method: 'DELETE', path })
}

/** Running pods keep the claim, but no other pod starts until the new claim exists. */
const deleteClaim = async (host: HostWriter, { metadata, spec }: Pvc): Promise<void> => {
  if (spec.volumeName !== '' && (await readVolume(host, spec.volumeName)) !== null)
    await patchVolume(host, spec.volumeName, { spec: RETAIN })
  const path = claimPathOf(metadata)
  if (metadata.deletionTimestamp === undefined) {
    // The claim comes back with its other finalizers, so their controllers have nothing to clean up.
    await changeObject(host, { method: 'PATCH', path, body: { metadata: { finalizers: [PROTECTION] } } })
    await changeObject(host, { method: 'DELETE', path })
  }
}

/** Deletes a claim and its pods, because Kubernetes removes a claim only after its pods are gone. */
const removeClaim = async (host: HostWriter, pvc: Pvc, isForced: boolean): Promise<void> => {
  await deleteClaim(host, pvc)
  for (const pod of await listClaimPods(host, pvc.metadata))
    if (pod.spec.nodeName !== undefined) await deletePod(host, pod, isForced)
}

/** Frees a volume that exists already: from the temporary claim of its restore, or from a deleted one. */
const takeOverVolume = async (host: HostWriter, context: Context, binding: Binding): Promise<void> => {
  const { claim, volume, isForced } = binding
  const pv = await readVolume(host, volume)
  const holder = pv?.spec.claimRef
  const readHolder = async (): Promise<OwnedPvc | null> => {
    const pvc = holder === undefined ? null : await readClaim(host, holder)
    return pvc?.spec.volumeName === volume ? pvc : null
  }
  const held = await readHolder()
  if (held !== null && claimNameOf(held.metadata) === claimNameOf(claim)) return
  if (held !== null && held.metadata.labels[LOAD_LABEL] !== (pv?.metadata.labels[LOAD_LABEL] ?? volume))
    throw new DroverError('volume.workload', `${claimNameOf(held.metadata)} uses the volume ${volume} now`)
  const isFree = await poll(host, { intervalMs: 1000, signal: context.signal }, async () => {
    const pvc = await readHolder()
    if (pvc !== null) await removeClaim(host, pvc, isForced)
    return pvc === null
  })
  if (!isFree) throw new DroverError('volume.workload', `a pod still uses the volume ${volume}`)
  const claimRef = { namespace: claim.namespace, name: claim.name, uid: null, resourceVersion: null }
  await patchVolume(host, volume, { spec: { claimRef } })
}

/** Returns the manifest that the claim must end with. `fallback` is for a claim that doesn't exist. */
export const reserveVolume = async (
  host: HostWriter,
  context: Context,
  { fallback, ...binding }: Binding & { readonly fallback: ClaimManifest | null },
): Promise<ClaimManifest> => {
  const { claim, volume, restore } = binding
  const pv = await readVolume(host, volume)
  const manifest =
    parseJsonAs(ClaimManifestSchema, pv?.metadata.annotations[MANIFEST_ANNOTATION] ?? '') ??
    (await readObject(host, claimPathOf(claim), ClaimManifestSchema)) ??
    fallback
  if (manifest === null) throw new DroverError('volume.workload', `${claimNameOf(claim)} was deleted`)
  const annotations = {
    [MANIFEST_ANNOTATION]: JSON.stringify(manifest),
    ...(restore === null ? {} : { [RESTORE_ANNOTATION]: restore }),
  }
  if (pv === null) await createVolume(host, { ...binding, reclaimPolicy: 'Retain', annotations }, manifest)
  else {
    await patchVolume(host, volume, {
      metadata: { annotations },
      spec: { ...(!(LOAD_LABEL in pv.metadata.labels) && volumeSpecFor(manifest)), ...RETAIN },
    })
    await takeOverVolume(host, context, binding)
  }
  return manifest
}

export const createClaim = async (
  host: HostWriter,
  { claim: { namespace, name }, volume }: Target,
  { metadata: { managedFields: _managers, ...metadata }, spec }: ClaimManifest,
): Promise<void> => {
  await changeObject(host, {
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name: namespace } },
  })
  const body = { metadata: { ...metadata, name }, spec: { ...spec, volumeName: volume } }
  await changeObject(host, { method: 'POST', path: claimsPathOf(namespace), body })
}

/**
 * A controller may have been the first to create the claim, with fewer fields. The managers are set last and
 * alone, because a request takes over every field that it changes.
 */
const restoreMetadata = async (host: HostWriter, claim: ClaimRef, manifest: ClaimManifest): Promise<void> => {
  const { managedFields, ...others } = manifest.metadata
  for (const metadata of [others, { managedFields }])
    await changeObject(host, { method: 'PATCH', path: claimPathOf(claim), body: { metadata } })
}

/**
 * Builds the error for a claim that something else has recreated for another volume. Drover doesn't delete
 * the claim again, because its creator would only recreate it.
 */
const claimRecreated = (context: Context, { metadata, spec }: OwnedPvc): DroverError => {
  const creator = controllerIn(metadata) ?? managerOf(metadata, 'accessModes') ?? 'something'
  return new DroverError(
    'volume.owner',
    `${creator} created ${claimNameOf(metadata)} again, for the volume ${spec.volumeName} instead of the restored one. ` +
      `No data was deleted. ${restoreBeside(context, metadata)}`,
  )
}

/**
 * A StatefulSet creates its claim without a volume, and the scheduler may choose any Node for the pod of such
 * a claim. It doesn't check that choice if the claim is bound in the meantime, and the pod then never starts.
 * A pod without a Node may be in the middle of this.
 */
const rescheduleMisplacedPods = async (host: HostWriter, { claim, volume, node }: Binding): Promise<void> => {
  if (node === undefined || (await readVolume(host, volume))?.spec.nodeAffinity === undefined) return
  const wasUnbound = (await readClaim(host, claim))?.metadata.annotations[BOUND_BY_CONTROLLER] !== undefined
  for (const pod of await listClaimPods(host, claim)) {
    const { nodeName } = pod.spec
    const isMisplaced = nodeName === undefined ? wasUnbound && workloadOf(pod) !== null : nodeName !== node
    // No container has started, so there is nothing to wait for.
    if (isMisplaced && pod.status.phase === 'Pending') await deletePod(host, pod, true)
  }
}

/** Binds the claim to the volume that `reserveVolume` has prepared. */
const bindClaim = async (
  host: HostWriter,
  context: Context,
  { manifest, ...binding }: Binding & { readonly manifest: ClaimManifest },
): Promise<void> => {
  const { claim, volume, replaces, reclaimPolicy, isForced } = binding
  const original = await readClaim(host, claim)
  const hasBound = await poll(host, { intervalMs: 500, signal: context.signal }, async () => {
    const pvc = await readClaim(host, claim)
    if (pvc === null) await createClaim(host, binding, manifest)
    const isOld = replaces && isOfOtherVolume(pvc, binding)
    if (isOld && pvc.metadata.uid !== original?.metadata.uid) throw claimRecreated(context, pvc)
    if (isOld) await removeClaim(host, pvc, isForced)
    context.reportProgress(
      isOld ? "waiting for the claim's pods to end" : 'waiting for the claim to be bound',
    )
    return isBound(pvc, binding)
  })
  if (!hasBound) return
  await restoreMetadata(host, claim, manifest)
  await rescheduleMisplacedPods(host, binding)
  await patchVolume(host, volume, {
    metadata: { annotations: { [MANIFEST_ANNOTATION]: null } },
    spec: { persistentVolumeReclaimPolicy: reclaimPolicy },
  })
}

/** Binds claims at the same time, because they may wait for the same pods. */
export const bindClaims = async (
  host: HostWriter,
  context: Context,
  bindings: readonly (Binding & { readonly manifest: ClaimManifest })[],
): Promise<void> => {
  // All claims go before any pod, so that none starts on one new volume and one old.
  for (const binding of bindings.length > 1 ? bindings : []) {
    const pvc = await readClaim(host, binding.claim)
    if (binding.replaces && isOfOtherVolume(pvc, binding)) await deleteClaim(host, pvc)
  }
  const results = await Promise.allSettled(bindings.map((binding) => bindClaim(host, context, binding)))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

export const notBound = ({ claim, volume }: Target): DroverError =>
  new DroverError('volume.workload', `${claimNameOf(claim)} isn't bound to ${volume}`)
