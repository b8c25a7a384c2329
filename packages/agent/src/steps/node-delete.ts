import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import { jsonAs } from '../core/parse/json-as.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { checkNode } from './pieces/check-node.ts'
import { blocked, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'node.delete'>

const check: StepModule<'node.delete'>['check'] = async (host, { order, params }) =>
  params.member === order.audience
    ? blocked('node.delete', "a host can't delete its own Node")
    : checkNode(host, params)

/** k3s first removes a server's etcd member, and waits for its peers to do so. */
const PATIENCE_S = 60
const ROOM = 20_000

const erase = async (host: HostWriter, what: readonly string[]): Promise<void> => {
  const ran = await host.kube.kubectl(
    ['delete', ...what, '--ignore-not-found', `--timeout=${String(PATIENCE_S)}s`],
    PATIENCE_S * 1000 + ROOM,
  )
  if (ran.code !== 0)
    throw new DroverError(
      'node.delete',
      `couldn't delete ${what.slice(0, 2).join(' ')}: ${ran.stderr.trim().slice(0, 300)}`,
      { evidence: ran.stderr },
    )
}

const HeldSchema = z.object({
  metadata: z.object({ deletionTimestamp: z.string(), finalizers: z.array(z.string().max(300)).min(1) }),
})

/** The finalizers that block a Node's deletion. Empty if there are none or the API doesn't respond. */
const finalizersOf = async (host: HostReader, node: string): Promise<readonly string[]> => {
  const answer = await host.kube.ask(`/api/v1/nodes/${node}`)
  return jsonAs(HeldSchema, answer?.body ?? '')?.metadata.finalizers ?? []
}

const eraseNode = async (host: HostWriter, node: string): Promise<void> => {
  try {
    await erase(host, ['node', node])
  } catch (error) {
    const held = await finalizersOf(host, node)
    if (held.length === 0) throw error
    throw new DroverError(
      'node.delete',
      `Node ${node} is waiting for the controllers behind its finalizers: ${held.join(', ')}`,
    )
  }
}

/**
 * Deletes the records of snapshots that k3s took on this server. k3s only cleans them up when its own
 * snapshots are enabled, and Drover disables those. Leftover records are harmless.
 */
const eraseRecords = async (host: HostWriter, node: string): Promise<void> => {
  const label = `etcd.k3s.cattle.io/snapshot-storage-node=${node}`
  await host.kube.kubectl(
    ['delete', 'etcdsnapshotfiles.k3s.cattle.io', '-l', label, '--ignore-not-found', '--wait=false'],
    ROOM,
  )
}

const apply = async (host: HostWriter, context: Context): Promise<{ seconds: number }> => {
  const began = context.elapsed()
  const { node, role } = context.params
  await eraseNode(host, node)
  if (role === 'server') await eraseRecords(host, node)
  await erase(host, ['secret', `${node.toLowerCase()}.node-password.k3s`, '-n', 'kube-system'])
  return { seconds: Math.round((context.elapsed() - began) / 1000) }
}

/** A k3s that is still running on the host re-registers its Node within seconds. */
const LOOKS = 5

const verify: StepModule<'node.delete'>['verify'] = async (host, { params }, receipt) => {
  for (let looks = 0; looks < LOOKS; looks += 1) {
    const node = await host.kube.node(params.node)
    if (node !== null && node.is !== 'absent')
      throw new DroverError('node.delete', `Node ${params.node} is back: k3s is still running on its host`)
    await host.pause(1000)
  }
  if ((await host.kube.node(params.node))?.is !== 'absent')
    throw new DroverError('node.delete', `can't tell whether Node ${params.node} is gone`)
  return z.strictObject({ seconds: z.int() }).parse(receipt ?? { seconds: 0 })
}

/** Deletes the Node of a host that has left, and checks for a few seconds that it doesn't come back. */
export const nodeDelete: StepModule<'node.delete'> = {
  kind: 'node.delete',
  check,
  note: async () => null,
  apply,
  verify,
  undo: 'irreversible',
}
