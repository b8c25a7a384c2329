import { ON_AGENT, type Fault } from './fault.ts'

/**
 * Faults of the machine under k3s. Lab hosts share one clock and one pool of memory, so the clock is left
 * out, and a Node comes under pressure through its eviction thresholds.
 */
export const HOST_FAULTS: readonly Fault[] = [
  {
    name: 'power-cut',
    ...ON_AGENT,
    inject: (host) => host.powerCut(),
    cause: /node-2.*(?:down|unreachable)/,
    reasons: ['HostUnreachable'],
    manual: (host) => host.boot(),
  },
  {
    name: 'drover-agent-stopped',
    ...ON_AGENT,
    inject: 'systemctl stop drover-agent',
    cause: /Drover agent|node-2.*unreachable/,
    reasons: ['HostUnreachable'],
    manual: 'systemctl start drover-agent',
  },
  {
    name: 'disk-full',
    ...ON_AGENT,
    inject: 'small_disk size=16m; cat /dev/zero >/mnt/small/filler || true',
    cause: /disk|space/,
    reasons: ['DiskFull'],
    manual: 'large_disk',
  },
  {
    name: 'inodes-exhausted',
    ...ON_AGENT,
    inject: 'small_disk size=20g,nr_inodes=200; seq -f /mnt/small/%g 200 | xargs touch || true',
    cause: /inodes/,
    reasons: ['InodesExhausted'],
    manual: 'large_disk',
  },
  {
    name: 'memory-pressure',
    ...ON_AGENT,
    inject: `kubelet_config 'evictionHard: { memory.available: 99.9% }'; restart`,
    cause: /memory/i,
    reasons: ['MemoryPressure'],
    manual: 'rm $own_kubelet_config; restart',
    needsRealK3s: true,
  },
  {
    name: 'pid-pressure',
    ...ON_AGENT,
    inject: `kubelet_config 'evictionHard: { pid.available: 99.999% }'; restart`,
    cause: /PID|process IDs/,
    reasons: ['PIDPressure'],
    manual: 'rm $own_kubelet_config; restart',
    needsRealK3s: true,
  },
]
