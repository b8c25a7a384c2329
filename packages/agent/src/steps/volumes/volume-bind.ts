import { DroverError } from '@drover/protocol'
import { claimNameOf, restoredFolderOf } from '@drover/protocol/volumes'
import * as z from 'zod'
import { controllerIn, managerOf, OwnedMetadataSchema } from '../../core/kubernetes/ownership.ts'
import { ConditionsSchema, MetadataSchema } from '../../core/kubernetes/workload.ts'
import {
  claimsPathOf,
  HOSTNAME_LABEL,
  PROVISIONER,
  type Pvc,
  PvcSchema,
  PvSchema,
  RESTORE_ANNOTATION,
  VOLUMES_PATH,
} from '../../core/volumes/claims.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'
import { listClaimPods } from './claim-pods.ts'
import { confirmStop } from './stop-record.ts'

type Context = StepContext<'volume.bind'>
type Params = Context['params']

const NodeSchema = z.object({
  metadata: MetadataSchema,
  status: z.object({ conditions: ConditionsSchema }).prefault({}),
})
const OwnedPvcSchema = PvcSchema.extend({ metadata: OwnedMetadataSchema })
type OwnedPvc = z.infer<typeof OwnedPvcSchema>
const OwnersSchema = z.object({ metadata: z.object({ ownerReferences: z.array(z.json()).default([]) }) })

const claimPathOf = ({ claim }: Params) => `${claimsPathOf(claim.namespace)}/${claim.name}` as const
const readNode = (host: HostReader, name: string) => readObject(host, `/api/v1/nodes/${name}`, NodeSchema)

const setReclaimPolicy = (host: HostWriter, volume: string, policy: string): Promise<void> =>
  changeObject(host, {
    method: 'PATCH',
    path: `${VOLUMES_PATH}/${volume}`,
    body: { spec: { persistentVolumeReclaimPolicy: policy } },
  })

/**
 * Creates the PersistentVolume and reserves it for the claim's name. The claim then binds to this volume even
 * if a StatefulSet creates the claim before Drover does.
 */
const createVolume = async (host: HostWriter, params: Params): Promise<void> => {
  const { claim, volume, node, empty } = params
  const hostname = (await readNode(host, node))?.metadata.labels[HOSTNAME_LABEL] ?? node
  const annotations = {
    ...PROVISIONER,
    'local.path.provisioner/selected-node': node,
    [RESTORE_ANNOTATION]: empty ? 'empty' : 'complete',
  }
  const matchExpressions = [{ key: HOSTNAME_LABEL, operator: 'In', values: [hostname] }]
  const spec = {
    capacity: { storage: claim.capacity },
    accessModes: claim.accessModes,
    storageClassName: claim.storageClass,
    persistentVolumeReclaimPolicy: 'Retain',
    local: { path: restoredFolderOf(params) },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    claimRef: { namespace: claim.namespace, name: claim.name },
  }
  await changeObject(host, {
    method: 'POST',
    path: VOLUMES_PATH,
    body: { metadata: { name: volume, annotations }, spec },
  })
}

const createClaim = async (
  host: HostWriter,
  { claim, volume }: Params,
  ownerReferences: unknown,
): Promise<void> => {
  const { namespace, name, labels, annotations, accessModes, storageClass, capacity } = claim
  await changeObject(host, {
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name: namespace } },
  })
  const resources = { requests: { storage: capacity } }
  const spec = { accessModes, resources, storageClassName: storageClass, volumeName: volume }
  const metadata = { name, labels, annotations, ownerReferences }
  await changeObject(host, { method: 'POST', path: claimsPathOf(namespace), body: { metadata, spec } })
}

/**
 * Deletes a claim and its pods, because Kubernetes removes a claim only after its pods are gone. The
 * replacement pods stay Pending until the new claim exists.
 */
const removeClaim = async (host: HostWriter, params: Params, { metadata, spec }: Pvc): Promise<void> => {
  const old = await readObject(host, `${VOLUMES_PATH}/${spec.volumeName}`, PvSchema)
  if (old !== null) await setReclaimPolicy(host, spec.volumeName, 'Retain')
  if (metadata.deletionTimestamp === undefined)
    await changeObject(host, { method: 'DELETE', path: claimPathOf(params) })
  for (const pod of await listClaimPods(host, params.claim)) {
    if (pod.spec.nodeName === undefined) continue
    const conditions = (await readNode(host, pod.spec.nodeName))?.status.conditions ?? []
    // A pod on a dead Node is force-deleted, because no kubelet would confirm that it has stopped.
    const isNodeUp = conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
    const path = `/api/v1/namespaces/${metadata.namespace}/pods/${pod.metadata.name}` as const
    await changeObject(host, { method: 'DELETE', path: isNodeUp ? path : `${path}?gracePeriodSeconds=0` })
  }
}

const isOfOtherVolume = (pvc: OwnedPvc | null, { volume }: Params): pvc is OwnedPvc =>
  pvc !== null && pvc.spec.volumeName !== '' && pvc.spec.volumeName !== volume

const isBound = (pvc: Pvc | null, { volume }: Params): boolean =>
  pvc?.spec.volumeName === volume && pvc.status.phase === 'Bound'

const restoreBeside = ({ order, params: { claim } }: Context): string =>
  `To restore it beside the original: drover volume restore ${order.cluster} ${claimNameOf(claim)} --as ${claim.name}-restored`

/**
 * Builds the error for a claim that something else has recreated for another volume. Drover doesn't delete
 * the claim again, because its creator would only recreate it.
 */
const claimRecreated = (context: Context, { metadata, spec }: OwnedPvc): DroverError => {
  const creator = controllerIn(metadata) ?? managerOf(metadata, 'accessModes') ?? 'something'
  return new DroverError(
    'volume.owner',
    `${creator} created ${claimNameOf(metadata)} again, for the volume ${spec.volumeName} instead of the restored one. ` +
      `No data was deleted. ${restoreBeside(context)}`,
  )
}

/** Ends a move whose copy may lack writes. A claim that is being deleted has passed this check already. */
const requireUnused = async (
  host: HostWriter,
  { order, params }: Context,
  pvc: OwnedPvc | null,
): Promise<void> => {
  if (params.moves !== true || !isOfOtherVolume(pvc, params) || pvc.metadata.deletionTimestamp !== undefined)
    return
  if (await confirmStop(host, { ...params, from: pvc.spec.volumeName })) return
  await changeObject(host, { method: 'DELETE', path: `${VOLUMES_PATH}/${params.volume}` })
  const claim = claimNameOf(params.claim)
  throw new DroverError(
    'volume.outdated',
    `the workload of ${claim} was started during its move, so the claim stays where it is, with all its data. ` +
      `Delete the copy ${restoredFolderOf(params)} on ${params.node}, suspend any tool that scales the workload, such as Flux, ` +
      `and run drover volume move ${order.cluster} ${claim} --onto ${params.node}`,
  )
}

export const volumeBindStep: StepModule<'volume.bind'> = {
  kind: 'volume.bind',
  check: async (host, context) => {
    const { params } = context
    const pvc = await readObject(host, claimPathOf(params), OwnedPvcSchema)
    if (!params.replaces && isOfOtherVolume(pvc, params))
      return {
        is: 'blocked',
        code: 'volume.workload',
        message: `the claim ${claimNameOf(params.claim)} exists now`,
      }
    // The new claim would inherit a Pod as its owner, and be garbage-collected when that pod restarts.
    const pod = pvc?.metadata.ownerReferences.find(({ kind }) => kind === 'Pod')
    if (pod !== undefined && isOfOtherVolume(pvc, params))
      return blocked(
        'volume.owner',
        `${claimNameOf(params.claim)} belongs to Pod ${pod.name}, and is deleted with it. ${restoreBeside(context)}`,
      )
    const pv = await readObject(host, `${VOLUMES_PATH}/${params.volume}`, PvSchema)
    return isBound(pvc, params) && pv?.spec.persistentVolumeReclaimPolicy === params.claim.reclaimPolicy
      ? { is: 'satisfied', message: 'the claim is bound to the restored volume' }
      : { is: 'needed', message: "the claim isn't bound to the restored volume" }
  },
  note: async (host, { params }) =>
    (await readObject(host, claimPathOf(params), OwnersSchema))?.metadata.ownerReferences ?? [],
  apply: async (host, context, owners) => {
    const { params, reportProgress, signal } = context
    await createVolume(host, params)
    const original = await readObject(host, claimPathOf(params), OwnedPvcSchema)
    await requireUnused(host, context, original)
    await poll(host, { intervalMs: 1000, signal }, async () => {
      const pvc = await readObject(host, claimPathOf(params), OwnedPvcSchema)
      if (pvc === null) await createClaim(host, params, owners)
      const isOld = params.replaces && isOfOtherVolume(pvc, params)
      if (isOld && pvc.metadata.uid !== original?.metadata.uid) throw claimRecreated(context, pvc)
      if (isOld) await removeClaim(host, params, pvc)
      reportProgress(isOld ? "waiting for the claim's pods to end" : 'waiting for the claim to be bound')
      return isBound(pvc, params)
    })
    await setReclaimPolicy(host, params.volume, params.claim.reclaimPolicy)
    return null
  },
  verify: async (host, { params }) => {
    if (isBound(await readObject(host, claimPathOf(params), PvcSchema), params)) return {}
    throw new DroverError('volume.workload', `${claimNameOf(params.claim)} isn't bound to ${params.volume}`)
  },
  undo: 'irreversible',
}
