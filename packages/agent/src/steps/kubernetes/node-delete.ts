import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { nullIfUnavailable, readObject } from '../../host/read/kube-objects.ts'
import { deleteLonghornNode } from './longhorn-eviction.ts'
import { checkNodeStepTarget } from './nodes.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'node.delete'>

const check: StepModule<'node.delete'>['check'] = async (host, { order, params }) =>
  params.member === order.audience
    ? blocked('node.delete', "a host can't delete its own Node")
    : checkNodeStepTarget(host, params)

/**
 * Deleting a server's Node can take this long, because k3s first removes its etcd member and waits for the
 * other members to agree.
 */
const DELETE_TIMEOUT_SECONDS = 60

const kubectlDelete = async (host: HostWriter, what: readonly string[]): Promise<void> => {
  const ran = await host.kube.kubectl([
    'delete',
    ...what,
    '--ignore-not-found',
    `--timeout=${String(DELETE_TIMEOUT_SECONDS)}s`,
  ])
  if (ran.code !== 0)
    throw new DroverError(
      'node.delete',
      `couldn't delete ${what.slice(0, 2).join(' ')}: ${ran.stderr.trim().slice(0, 300)}`,
      { evidence: ran.stderr },
    )
}

const TerminatingNodeSchema = z.object({
  metadata: z.object({ deletionTimestamp: z.string(), finalizers: z.array(z.string().max(300)).min(1) }),
})

/** The finalizers that block a Node's deletion. Empty if there are none or the API doesn't respond. */
const finalizersOf = async (host: HostReader, node: string): Promise<readonly string[]> => {
  const response = await host.kube.getAsAdmin(`/api/v1/nodes/${node}`)
  return parseJsonAs(TerminatingNodeSchema, response?.body ?? '')?.metadata.finalizers ?? []
}

const deleteNode = async (host: HostWriter, node: string): Promise<void> => {
  try {
    await kubectlDelete(host, ['node', node])
  } catch (error) {
    const finalizers = await finalizersOf(host, node)
    if (finalizers.length === 0) throw error
    throw new DroverError(
      'node.delete',
      `Node ${node} is waiting for the controllers behind its finalizers: ${finalizers.join(', ')}`,
    )
  }
}

/**
 * Deletes the records of snapshots that k3s took on this server. k3s only cleans them up when its own
 * snapshots are enabled, and Drover disables those. Leftover records are harmless.
 */
const deleteSnapshotRecords = async (host: HostWriter, node: string): Promise<void> => {
  const label = `etcd.k3s.cattle.io/snapshot-storage-node=${node}`
  await host.kube.kubectl([
    'delete',
    'etcdsnapshotfiles.k3s.cattle.io',
    '-l',
    label,
    '--ignore-not-found',
    '--wait=false',
  ])
}

const LeaseSchema = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  spec: z.object({ holderIdentity: z.string().default(''), renewTime: z.string().default('') }),
})
type Lease = z.infer<typeof LeaseSchema>

/** How long k3s's Leases last. That of a kubelet lasts 40 s. */
const LEASE_MS = 45_000
/** k3s renews its Leases every 2 s. */
const RENEWAL_WAIT_MS = 3000

const leasePathOf = (namespace: string, name: string) =>
  `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/${name}` as const

const readLease = (host: HostReader, path: ReturnType<typeof leasePathOf>): Promise<Lease | null> =>
  readObject(host, path, LeaseSchema).catch(nullIfUnavailable)

const isExpired = (lease: Lease | null): boolean =>
  Date.now() - Date.parse(lease?.spec.renewTime ?? '') > LEASE_MS

/**
 * The controllers behind every Node's finalizers run on the holder of these Leases. After a restore, that may
 * be a server that is gone, and k3s would wait 45 s from its own start, however old the last renewal is.
 */
const releaseLease = async (host: HostWriter, name: string, node: string): Promise<void> => {
  const path = leasePathOf('kube-system', name)
  const lease = await readLease(host, path)
  if (lease === null || lease.spec.holderIdentity === '') return
  if (lease.spec.holderIdentity !== node) {
    if (!isExpired(lease)) return
    // The holder's clock may be behind, and a k3s that loses its Lease exits.
    await host.pause(RENEWAL_WAIT_MS)
    if ((await readLease(host, path))?.metadata.resourceVersion !== lease.metadata.resourceVersion) return
  }
  await host.kube.change({
    method: 'PATCH',
    path,
    body: { metadata: lease.metadata, spec: { holderIdentity: '' } },
  })
}

/** `wasSilent`: the Node's kubelet had stopped long before. */
const ReceiptSchema = z.object({ seconds: z.int().default(0), wasSilent: z.boolean().default(false) })

const apply = async (host: HostWriter, context: Context): Promise<z.infer<typeof ReceiptSchema>> => {
  const began = context.elapsed()
  const { node, role } = context.params
  const wasSilent = isExpired(await readLease(host, leasePathOf('kube-node-lease', node)))
  await Promise.all(['k3s', 'k3s-etcd'].map((name) => releaseLease(host, name, node)))
  await deleteNode(host, node)
  if (role === 'server') await deleteSnapshotRecords(host, node)
  await kubectlDelete(host, ['secret', `${node.toLowerCase()}.node-password.k3s`, '-n', 'kube-system'])
  if (context.params.longhorn === true) await deleteLonghornNode(host, context)
  return { seconds: Math.round((context.elapsed() - began) / 1000), wasSilent }
}

/**
 * How many seconds to watch that the Node stays deleted. A k3s that is still running on its host would
 * register it again within that time.
 */
const VERIFY_POLLS = 5

const verify: StepModule<'node.delete'>['verify'] = async (host, { params }, receipt) => {
  const { seconds, wasSilent } = ReceiptSchema.parse(receipt ?? {})
  const node = await poll(
    host,
    {
      intervalMs: 1000,
      retries: VERIFY_POLLS,
      until: (last) => last !== null && (wasSilent || last.is !== 'absent'),
    },
    () => host.kube.node(params.node),
  )
  if (node !== null && node.is !== 'absent')
    throw new DroverError('node.delete', `Node ${params.node} is back: k3s is still running on its host`)
  if (node === null) throw new DroverError('node.delete', `can't tell whether Node ${params.node} is gone`)
  return { seconds }
}

/** Deletes the Node of a host that has left. If it was alive just now, this checks that it doesn't come back. */
export const nodeDeleteStep: StepModule<'node.delete'> = {
  check,
  apply,
  verify,
  undo: 'irreversible',
}
