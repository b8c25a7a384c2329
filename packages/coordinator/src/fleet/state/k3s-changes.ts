import type { HostId } from '@drover/protocol'
import type { OrderRow } from '../../store/orders.ts'

/** The last step of a run or a renewal that started, stopped or restarted k3s on a host, or its last reboot. */
export type K3sChange = Pick<OrderRow, 'kind' | 'run' | 'createdAt' | 'endedAt'>

const interruptsK3s = (kind: string): boolean =>
  kind === 'etcd.leave' ||
  kind === 'etcd.stop' ||
  kind === 'etcd.discard' ||
  (kind.startsWith('k3s.') && !['k3s.config', 'k3s.merge-settings'].includes(kind))

/** Remembers an order that interrupts k3s, because it matters for longer than the order stays in memory. */
export const recordK3sChange = (
  changes: Map<HostId, K3sChange>,
  { host, kind, run, state, createdAt, endedAt }: OrderRow,
): void => {
  if (kind === 'host.reboot' && endedAt !== null && state.kind !== 'done') changes.delete(host)
  else if (kind === 'host.reboot' || kind === 'k3s.start' || (run !== null && interruptsK3s(kind)))
    changes.set(host, { kind, run, createdAt, endedAt })
}
