import { createMessage, type Finding, type HostId, type ResolvedConfig } from '@drover/protocol'
import { bootstrapAddonsOf, ipFamiliesOf } from '@drover/protocol/spec'
import { awaitsCloudController, kubeletArgOf } from '../../cluster-state/cloud-controller.ts'
import { hostNameOf } from '../../cluster-state/name-of.ts'
import { finding } from '../../finding.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'

/** Says, when hosts are about to join, that their Nodes need a cloud controller that k3s doesn't bring. */
export const checkCloudController = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { spec, view } = input
  const cluster = { spec, view, settled: resolved }
  const joining = (Object.keys(resolved.roles) as HostId[])
    .filter((id) => view.hosts[id]?.own.k3s?.wasActive !== true && resolved.adopts?.includes(id) !== true)
    .filter((id) => awaitsCloudController(cluster, id))
  if (joining.length === 0) return []
  const addons = bootstrapAddonsOf(spec).map(({ name }) => name)
  const isFirst = joining.includes(resolved.seed)
  // Without its own cloud controller, k3s doesn't pass two addresses to the kubelet.
  const unaddressed =
    ipFamiliesOf(spec).length > 1
      ? joining.filter((id) => kubeletArgOf(cluster, id, 'node-ip') === undefined)
      : []
  return [
    addons.length > 0
      ? finding('note', createMessage('finding.cloud-controller.addon', { addons: addons.join(', ') }))
      : finding(isFirst ? 'asks' : 'note', createMessage('finding.cloud-controller')),
    ...unaddressed.map((id) => {
      const { ip, secondIp } = resolved.node[id] ?? {}
      const args = { host: hostNameOf(input, id), ips: [ip, secondIp].join() }
      return finding('note', createMessage('finding.kubelet-node-ip', args), [id])
    }),
  ]
}
