import type { ClusterResponse } from '@drover/protocol'
import { formatUtcDate, pluralize } from '@drover/protocol/summary'
import { failoverLines } from '../direct/set-up-failover.ts'
import { LOCAL_NETWORK_ADVICE, needsLocalNetwork } from '../local-network.ts'
import type { UpResult } from './bring-up.ts'
import type { EnrolledHost } from './enrol-hosts.ts'
import type { Coordinator } from './login.ts'
import type { KubectlAccess } from './set-up-kubectl.ts'
import { fetchCluster } from '../queries/resources.ts'

type Tunnels = { readonly coordinator: Coordinator; readonly kubectl?: KubectlAccess }

/** The ssh commands that have to run for `drover` and `kubectl` to work from this machine. */
export const tunnelCommands = ({ coordinator, kubectl }: Tunnels): readonly string[] => {
  const tunnels = [coordinator.tunnel, kubectl?.tunnel ?? null].filter((tunnel) => tunnel !== null)
  return [...Map.groupBy(tunnels, ({ host }) => host)].map(([host, all]) =>
    host.loginLine('-N', ...all.flatMap(({ forward }) => ['-L', forward])),
  )
}

const isOnLocalNetwork = ({ coordinator, kubectl }: Tunnels): boolean => {
  const hostname = (coordinator.tunnel ?? kubectl?.tunnel)?.host.hostname ?? null
  return hostname !== null && needsLocalNetwork(hostname)
}

export const tunnelLines = (tunnels: Tunnels): readonly string[] => {
  const needs = [
    ...(tunnels.coordinator.tunnel === null ? [] : [["the coordinator's port", 'drover']]),
    ...(tunnels.kubectl?.tunnel ? [['the Kubernetes API', 'kubectl']] : []),
  ]
  if (needs.length === 0) return []
  const [ports, tools] = [0, 1].map((at) => needs.map((need) => need[at]))
  return [
    `This machine can't reach ${ports?.join(' or ') ?? ''} directly. The hosts don't depend on that, but`,
    `${tools?.join(' and ') ?? ''} commands here work only while this runs in another terminal:`,
    ...tunnelCommands(tunnels).map((command) => `  ${command}`),
    ...(isOnLocalNetwork(tunnels) ? [LOCAL_NETWORK_ADVICE] : []),
    'If you open the ports to this machine later, run the same command again to use them.',
  ]
}

export const hostsJson = (hosts: readonly EnrolledHost[]) =>
  hosts.map(({ ssh, host: { name, id, labels }, isNew }) => ({ ssh: ssh.label, name, id, labels, isNew }))

const readyLine = ({ name, members }: ClusterResponse): string => {
  // After a move, the Node of a host that is off stays Ready for a while.
  const ready = members.filter(({ node, online }) => node === 'ready' && online).length
  const servers = members.filter(({ role }) => role === 'server').length
  const counts = `${String(ready)}/${String(members.length)} nodes Ready, ${pluralize(servers, 'server')}`
  return `${name} is up: ${counts}${servers < 3 ? ' (no redundancy)' : ''}.`
}

/** The result of `drover up`, as text and as JSON. */
export const reportCluster = async (
  { coordinator, target, hosts }: UpResult,
  kubectl: KubectlAccess & { readonly endsAt: number | null },
  alerts: readonly string[],
) => {
  const { name, file } = target
  const cluster = await fetchCluster(coordinator.io, name)
  const { path, context, server, failover, endsAt } = kubectl
  const roleOf = (host: string) => cluster.members.find((member) => member.host === host)?.role ?? null
  return {
    lines: [
      '',
      readyLine(cluster),
      `Its spec is ${file}, and kubectl now uses the context ${context} in ${path}.`,
      ...(endsAt === null
        ? []
        : [
            `That context ends with your token, on ${formatUtcDate(endsAt)} at the latest. To renew both: drover rotate token`,
          ]),
      ...(failover === undefined ? [] : failoverLines(context, failover)),
      ...(coordinator.isRecoveryKeyNew === true ? ['Remember to save the recovery key (see above).'] : []),
      ...tunnelLines({ coordinator, kubectl }),
      ...alerts,
      'Next: kubectl get nodes',
    ],
    json: {
      cluster: name,
      spec: file,
      coordinator: coordinator.url,
      hosts: hostsJson(hosts).map((host) => ({ ...host, role: roleOf(host.name) })),
      kubeconfig: {
        path,
        context,
        server,
        failover: failover !== undefined,
        kind: endsAt === null ? 'admin' : 'everyday',
        expiresAt: endsAt,
      },
      tunnels: tunnelCommands({ coordinator, kubectl }),
    },
  }
}
