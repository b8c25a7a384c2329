import { kubectl } from '../drover/pods.ts'
import { leakingPodOn, setFrozen, throttleDisk } from '../sickness.ts'
import { type Fault, ON_AGENT, ON_ETCD_SERVER } from './fault.ts'

/**
 * Faults of the machine under k3s. Lab hosts share one clock and one pool of memory, so the clock is left
 * out, and a Node comes under pressure through its eviction thresholds. The faults that use a host's cgroups
 * need cgroup v1.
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
    name: 'host-frozen',
    ...ON_AGENT,
    inject: async (host, { lab }) => setFrozen(lab, host, true),
    cause: /node-2 is not responding/,
    reasons: ['HostNotResponding'],
    manual: async (host, { lab }) => setFrozen(lab, host, false),
  },
  {
    name: 'disk-slow',
    ...ON_ETCD_SERVER,
    inject: async (host, { lab }) => throttleDisk(lab, host, 20),
    cause: /disk of node-3/,
    reasons: ['DiskSlow'],
    manual: async (host, { lab }) => throttleDisk(lab, host, 0),
    needsRealK3s: true,
  },
  {
    name: 'pods-out-of-memory',
    ...ON_AGENT,
    inject: async (host, { lab }) => {
      await host.must('echo 300M | tee /sys/fs/cgroup/memory/kubepods*/memory.limit_in_bytes')
      await kubectl(lab.host('node-1'), ['apply', '-f', '-'], leakingPodOn(host))
    },
    cause: /node-2.*memory/,
    reasons: ['OOMKilled', 'MemoryLow', 'MemoryPressure'],
    // The restarts lift the limit, and spare the minutes for which a kill is reported.
    manual: async (host, { lab }) => {
      await kubectl(lab.host('node-1'), ['delete', 'pod', 'leak'])
      await host.must('systemctl restart k3s-agent drover-agent')
    },
    needsRealK3s: true,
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
    // With the default reserve, the kubelet wouldn't start with such a hard threshold.
    inject: `kubelet_config 'evictionSoft: { memory.available: 99.9% }
evictionSoftGracePeriod: { memory.available: 1h }'; restart`,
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
