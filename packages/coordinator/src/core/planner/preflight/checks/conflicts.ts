import { datastoreOf, ETCD_PORTS } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import type { HostCheck, HostCheckInput } from './check.ts'

const COMMON_PORTS = ['tcp/10010', 'tcp/10248', 'tcp/10249', 'tcp/10250', 'tcp/10256', 'udp/8472']
const SERVER_PORTS = ['tcp/6443', 'tcp/10257', 'tcp/10258', 'tcp/10259']
const ETCD = Object.values(ETCD_PORTS).map((port) => `tcp/${String(port)}`)

/** The API's port on the loopback interface: an agent's load balancer, or a server's kube-apiserver. */
const localApiPortOf = ({ role, spec, host }: HostCheckInput): string => {
  const option = role === 'agent' ? 'lb-server-port' : 'apiserver-port'
  return `tcp/${String(k3sOptionsFor(spec, role, host.name)[option] ?? 6444)}`
}

const neededBy = (target: HostCheckInput): readonly string[] => {
  const { role, spec } = target
  const common = [localApiPortOf(target), ...COMMON_PORTS]
  if (role === 'agent') return common
  return [...common, ...SERVER_PORTS, ...(datastoreOf(spec) === 'etcd' ? ETCD : [])]
}

export const checkUsedPorts: HostCheck = (target) => {
  const needed = neededBy(target)
  return target.measured.usedPorts
    .filter((port) => needed.includes(port.split(' ')[0] ?? ''))
    .map((port) => ['fatal', { port }])
}

export const checkForeignK3s: HostCheck = ({ measured: { foreignK3s } }) =>
  foreignK3s.length === 0 ? [] : [['fatal', { what: foreignK3s.join(', ') }]]

/** The uninstall command of each other Kubernetes distribution, by the path that reveals it. */
const UNINSTALL_COMMANDS = [
  ['/etc/kubernetes/', 'sudo kubeadm reset'],
  ['/var/lib/rancher/rke2/', 'sudo rke2-uninstall.sh'],
  ['/var/lib/k0s', 'sudo k0s reset'],
  ['/var/snap/microk8s/', 'sudo snap remove --purge microk8s'],
] as const

export const checkOtherKubernetes: HostCheck = ({ measured: { traits } }) =>
  traits?.kubernetes?.map((what) => {
    const command =
      UNINSTALL_COMMANDS.find(([prefix]) => what.startsWith(prefix))?.[1] ?? 'its own uninstaller'
    return ['fatal', { what, command }] as const
  }) ?? null

export const checkHostname: HostCheck = ({ measured: { traits } }) => {
  if (traits?.hostname === undefined) return null
  const { name, resolves } = traits.hostname
  return resolves ? [] : [['note', { name }]]
}
