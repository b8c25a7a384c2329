import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import {
  DEFAULT_LEASE_SECONDS,
  NODE_LEASES_PATH,
  NodeLeaseSpecSchema,
  renewalIntervalMs,
} from '../../core/kubernetes/node-lease.ts'
import { type ServiceNode, ServiceNodeSchema } from '../../core/kubernetes/out-of-service.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { readObject } from '../../host/read/kube-objects.ts'

const LeaseSchema = z.object({ spec: NodeLeaseSpecSchema })

/** Extra time for the jitter of a Lease renewal, and for the renewal request itself. */
const RENEWAL_MARGIN_MS = 2_000
const MAX_WATCH_MS = 60_000
/** A patch can conflict with the writes of the kubelet and of controllers. */
const MAX_ATTEMPTS = 5

export const readServiceNode = (host: HostReader, name: string): Promise<ServiceNode | null> =>
  readObject(host, `/api/v1/nodes/${name}`, ServiceNodeSchema)

/**
 * Returns true if a Node's Lease is renewed within one renewal interval, which is a quarter of the Lease's
 * duration. The Lease is read twice, because comparing its `renewTime` with this host's time would depend on
 * two clocks.
 */
export const watchLease = async (host: HostReader, node: string): Promise<boolean> => {
  const path = `${NODE_LEASES_PATH}/${node}` as const
  const before = await readObject(host, path, LeaseSchema)
  const intervalMs = renewalIntervalMs(before?.spec.leaseDurationSeconds ?? DEFAULT_LEASE_SECONDS)
  await host.pause(Math.min(MAX_WATCH_MS, intervalMs + RENEWAL_MARGIN_MS))
  return (await readObject(host, path, LeaseSchema))?.spec.renewTime !== before?.spec.renewTime
}

/** Patches a Node. `decide` sees the Node anew for each attempt, and returns null if nothing is left to do. */
export const patchServiceNode = async (
  host: HostWriter,
  name: string,
  decide: (node: ServiceNode) => object | null,
): Promise<void> => {
  let evidence = ''
  const isDone = await poll(host, { intervalMs: 500, retries: MAX_ATTEMPTS - 1 }, async () => {
    const node = await readServiceNode(host, name)
    const patch = node && decide(node)
    if (patch === null) return true
    const ran = await host.kube.kubectl([
      'patch',
      'node',
      name,
      '--type=merge',
      `--patch=${JSON.stringify(patch)}`,
    ])
    evidence = ran.stderr
    return ran.code === 0
  })
  if (!isDone) throw new DroverError('step.tool', `couldn't change the taints of Node ${name}`, { evidence })
}
