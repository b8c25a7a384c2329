import { DroverError, STEPS } from '@drover/protocol'
import type { Freed } from '@drover/protocol/maintenance'
import {
  AttachmentSchema,
  BoundVolumeSchema,
  countPending,
  describeFreed,
  type NodeContents,
  StrandedPodSchema,
} from '../../core/kubernetes/freed-pods.ts'
import {
  buildDeclareOffPatch,
  findSignOfLife,
  hasForeignTaint,
  isDeclaredOff,
  type ServiceNode,
} from '../../core/kubernetes/out-of-service.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { checkNodeStepTarget } from './nodes.ts'
import { patchServiceNode, readServiceNode, watchLease } from './service-node.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'
import { nullIfUnavailable } from '../../host/read/kube-objects.ts'

type Context = StepContext<'node.declare-off'>

/** Kubernetes garbage-collects the pods of out-of-service Nodes every 20 s, and then detaches their volumes. */
const FREED_PODS_POLLING = { intervalMs: 2_000, retries: 45 } as const

const NOTHING_FREED: Freed = { pods: [], volumes: [], omitted: 0 }

const readContents = async (host: HostReader, node: string): Promise<NodeContents> => {
  const api = createClusterApi(host)
  const query = `fieldSelector=${encodeURIComponent(`spec.nodeName=${node}`)}`
  const attachments = await api.list('/apis/storage.k8s.io/v1/volumeattachments', AttachmentSchema)
  return {
    pods: await api.list(`/api/v1/pods?${query}`, StrandedPodSchema),
    volumes: attachments.flatMap(({ spec }) =>
      spec.nodeName === node ? [spec.source.persistentVolumeName] : [],
    ),
  }
}

const findRefusal = (node: ServiceNode, isLeaseRenewed: boolean): DroverError | null => {
  const { name } = node.metadata
  const sign = findSignOfLife(node, isLeaseRenewed)
  if (sign !== null) return new DroverError('declare-off.answers', `${name} may still be running: ${sign}`)
  return hasForeignTaint(node)
    ? new DroverError(
        'declare-off.foreign-taint',
        `Node ${name} has an out-of-service taint that Drover didn't set`,
      )
    : null
}

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const found = await checkNodeStepTarget(host, params)
  const node = found.is === 'needed' ? await readServiceNode(host, params.node) : null
  if (node === null) return found
  if (isDeclaredOff(node))
    return countPending(await readContents(host, params.node)) === 0
      ? { is: 'satisfied', message: `Node ${params.node} is out of service` }
      : { is: 'partial', message: `Node ${params.node} still has pods or volumes` }
  const refusal = findRefusal(node, false)
  return refusal === null ? found : { is: 'blocked', code: refusal.code, message: refusal.message }
}

/** The taint is set by now, so a request that fails mustn't fail the step. */
const awaitFreed = async (
  host: HostWriter,
  context: Context,
  before: NodeContents,
): Promise<NodeContents> => {
  let contents = before
  await poll(host, { ...FREED_PODS_POLLING, signal: context.signal }, async () => {
    contents = (await readContents(host, context.params.node).catch(nullIfUnavailable)) ?? contents
    return countPending(contents) === 0
  })
  return contents
}

const apply = async (host: HostWriter, context: Context): Promise<Freed> => {
  const { node: name } = context.params
  const before = await readContents(host, name)
  const bound = await createClusterApi(host).list('/api/v1/persistentvolumes', BoundVolumeSchema)
  context.reportProgress("checking that the Node's Lease isn't renewed")
  const isLeaseRenewed = await watchLease(host, name)
  await patchServiceNode(host, name, (node) => {
    if (isDeclaredOff(node)) return null
    const refusal = findRefusal(node, isLeaseRenewed)
    if (refusal !== null) throw refusal
    return buildDeclareOffPatch(node, Date.now())
  })
  context.reportProgress("waiting for Kubernetes to delete the Node's pods and detach its volumes")
  return describeFreed(before, await awaitFreed(host, context, before), bound)
}

/** Marks a Node as out of service, unless its kubelet shows any sign of life up to the moment of the patch. */
export const nodeDeclareOffStep: StepModule<'node.declare-off'> = {
  check,
  apply,
  verify: async (host, { params }, receipt) => {
    const node = await readServiceNode(host, params.node)
    if (node !== null && !isDeclaredOff(node))
      throw new DroverError('step.tool', `Node ${params.node} no longer has the out-of-service taint`)
    return STEPS['node.declare-off'].result.parse(receipt ?? NOTHING_FREED)
  },
  undo: 'irreversible',
}
