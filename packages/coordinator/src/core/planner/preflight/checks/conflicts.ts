import { datastoreOf } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { K3S_LISTENERS, otherKubernetesAt } from '@drover/protocol/systems'
import type { HostCheck, HostCheckInput } from './check.ts'

/** The API's port on the loopback interface: an agent's load balancer, or a server's kube-apiserver. */
const localApiPortOf = ({ role, spec, host }: HostCheckInput): string => {
  const option = role === 'agent' ? 'lb-server-port' : 'apiserver-port'
  return `tcp/${String(k3sOptionsFor(spec, role, host.name)[option] ?? 6444)}`
}

const neededBy = (target: HostCheckInput): readonly string[] => {
  const { role, spec } = target
  const common = [localApiPortOf(target), ...K3S_LISTENERS.all]
  if (role === 'agent') return common
  return [...common, ...K3S_LISTENERS.server, ...(datastoreOf(spec) === 'etcd' ? K3S_LISTENERS.etcd : [])]
}

export const checkUsedPorts: HostCheck = (target) => {
  const needed = neededBy(target)
  return target.measured.usedPorts
    .filter((port) => needed.includes(port.split(' ')[0] ?? ''))
    .map((port) => ['fatal', { port }])
}

export const checkForeignK3s: HostCheck = ({ measured: { foreignK3s } }) =>
  foreignK3s.length === 0 ? [] : [['fatal', { what: foreignK3s.join(', ') }]]

export const checkOtherKubernetes: HostCheck = ({ measured: { traits } }) =>
  traits?.kubernetes?.map((what) => ['fatal', otherKubernetesAt(what).args] as const) ?? null

export const checkHostname: HostCheck = ({ measured: { traits } }) => {
  if (traits?.hostname === undefined) return null
  const { name, resolves } = traits.hostname
  return resolves ? [] : [['note', { name }]]
}
