import type { HostId, PlannerInput } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { hostNameOf } from './names.ts'
import { membersOf } from './members.ts'

type Input = Pick<PlannerInput, 'spec' | 'resolved' | 'view'>

/** Returns the value that the spec gives an argument of a host's kubelet. */
export const kubeletArgOf = (input: Input, id: HostId, name: string): string | undefined => {
  const options = k3sOptionsFor(input.spec, input.resolved.roles[id] ?? 'agent', hostNameOf(input, id))
  return [options['kubelet-arg'] ?? []]
    .flat()
    .map((arg) => String(arg).replace(/^-+/, ''))
    .findLast((arg) => arg.startsWith(`${name}=`))
    ?.slice(name.length + 1)
}

/** True if a host's Node registers with the taint `uninitialized`, which only a cloud's controller removes. */
export const awaitsCloudController = (input: Input, id: HostId): boolean =>
  k3sOptionsFor(input.spec, 'server')['disable-cloud-controller'] === true &&
  kubeletArgOf(input, id, 'cloud-provider') === 'external'

/** `hasReadyNode` is called for each waiting host, so its result is cached for the round. */
const CACHE = new WeakMap<PlannerInput, boolean>()

/** True if any Node is Ready, which proves that the cluster has a CNI. */
export const hasReadyNode = (input: PlannerInput): boolean =>
  CACHE.getOrInsertComputed(input, () => membersOf(input).some(({ external }) => external.node === 'ready'))
