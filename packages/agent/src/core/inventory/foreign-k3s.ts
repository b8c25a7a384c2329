import { K3S, unitFileOf } from '@drover/protocol'

/**
 * Paths that indicate a k3s installation. The top-level folders don't count, because they may be pre-mounted
 * disks or hold an air-gap bundle.
 */
export const K3S_TRACES: readonly string[] = [
  K3S.binary,
  unitFileOf('server'),
  unitFileOf('agent'),
  K3S.killall,
  `${K3S.data}/server/db/state.db`,
  `${K3S.data}/server/db/etcd/member`,
  `${K3S.data}/server/token`,
  `${K3S.data}/agent/kubelet.kubeconfig`,
]

/**
 * Returns the paths that indicate a k3s installation that Drover doesn't manage. Empty if Drover's own marker
 * is present.
 */
export const foreignK3s = (present: ReadonlySet<string>, marked: boolean): readonly string[] =>
  marked ? [] : K3S_TRACES.filter((path) => present.has(path))
