import { API_PORT, K3S_LAYOUT, k3sUnitFileOf } from '@drover/protocol'
import type { ListeningSocket } from '../linux/proc.ts'

/** Traefik's default ports, which ServiceLB binds on every host. */
const INGRESS_PORTS = [80, 443]

/**
 * Ports that a k3s server or agent opens with flannel's VXLAN, per the k3s requirements page, plus its
 * components' local ports. Ports of optional features are excluded: etcd (2379-2382), WireGuard (51820-51821)
 * and the registry (5001).
 */
const PORTS: Readonly<Record<'tcp' | 'udp', ReadonlySet<number>>> = {
  tcp: new Set([API_PORT, 6444, 10010, 10248, 10249, 10250, 10256, 10257, 10258, 10259, ...INGRESS_PORTS]),
  udp: new Set([8472]),
}

export const socketsOnK3sPorts = (sockets: readonly ListeningSocket[]): readonly ListeningSocket[] =>
  sockets.filter((socket) => PORTS[socket.proto].has(socket.port))

/** The process that owns a socket. `ours` is true for a k3s that Drover installed. */
export type SocketOwner = { readonly name: string; readonly ours: boolean }

/**
 * Lists the k3s ports that other processes use, such as `tcp/6443 (nginx)`. While Drover's k3s is running, a
 * socket with an unknown owner is assumed to be its own.
 */
export const findPortConflicts = (
  sockets: readonly ListeningSocket[],
  owners: ReadonlyMap<string, SocketOwner>,
  ourK3sRuns: boolean,
): readonly string[] => {
  const conflicts = socketsOnK3sPorts(sockets).flatMap((socket) => {
    const owner = owners.get(socket.inode)
    if (owner?.ours === true || (owner === undefined && ourK3sRuns)) return []
    return [`${socket.proto}/${String(socket.port)}${owner === undefined ? '' : ` (${owner.name})`}`]
  })
  return [...new Set(conflicts)].toSorted().slice(0, 256)
}

/**
 * Paths that indicate a k3s installation. The top-level folders don't count, because they may be pre-mounted
 * disks or hold an air-gap bundle.
 */
export const K3S_INSTALL_INDICATORS: readonly string[] = [
  K3S_LAYOUT.binary,
  k3sUnitFileOf('server'),
  k3sUnitFileOf('agent'),
  K3S_LAYOUT.killall,
  '/opt/bin/k3s',
  `${K3S_LAYOUT.data}/server/db/state.db`,
  `${K3S_LAYOUT.data}/server/db/etcd/member`,
  `${K3S_LAYOUT.data}/server/token`,
  `${K3S_LAYOUT.data}/agent/kubelet.kubeconfig`,
]

/**
 * Returns the existing paths that indicate a k3s installation that Drover doesn't manage. Empty if Drover
 * manages this host's k3s.
 */
export const findUnmanagedK3sFiles = (present: ReadonlySet<string>, isManaged: boolean): readonly string[] =>
  isManaged ? [] : K3S_INSTALL_INDICATORS.filter((path) => present.has(path))
