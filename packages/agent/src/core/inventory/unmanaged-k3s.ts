import { K3S_LAYOUT, k3sUnitFileOf } from '@drover/protocol'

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
