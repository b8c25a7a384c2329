import {
  AGENT_CAPABILITY,
  DEFAULT_OWN_FACTS,
  type ExternalFacts,
  type HostFacts,
  type HostView,
  type HostMeasurements,
  type SelfReportedFacts,
  splitFactsBySource,
  type Time,
} from '@drover/protocol'

/** A machine that qualifies for any role: 4 CPUs, 8 GB, a fast disk, and one NIC with the default route. */
export const DEFAULT_HOST_MEASUREMENTS: HostMeasurements = {
  cpus: 4,
  memoryMb: 8192,
  fsyncP99Us: 1_200,
  diskFreeMb: 40_000,
  addresses: [{ iface: 'eth0', ip: '10.0.0.11', prefix: 24, dynamic: false }],
  defaultInterface: 'eth0',
  cgroup: 'v2',
  clockOffsetMs: 3,
  usedPorts: [],
  foreignK3s: [],
  kernel: { 'vm.panic_on_oom': 0, 'vm.overcommit_memory': 0, 'kernel.panic': 0, 'kernel.panic_on_oops': 0 },
}

const OWN: SelfReportedFacts = {
  ...DEFAULT_OWN_FACTS,
  relabels: true,
  firewall: { ...DEFAULT_OWN_FACTS.firewall, outside: true },
  sysctls: { ...DEFAULT_OWN_FACTS.sysctls, now: DEFAULT_HOST_MEASUREMENTS.kernel },
}
const PEER_REPORTED: ExternalFacts = {
  node: 'absent',
  kubelet: null,
  drained: false,
  evicted: false,
  boot: '',
  healthy: false,
  given: [],
  listed: 'none',
  witnessed: null,
  pinned: true,
}

/** The facts of a host without k3s. */
export const BARE_HOST_FACTS: HostFacts = { ...OWN, ...PEER_REPORTED }

/** Overrides for `buildHost`, whose default is a host without k3s at 10.0.0.11. */
export type TestHostSpec = {
  readonly name: string
  readonly now?: Time
  readonly ip?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly arch?: HostView['arch']
  readonly mayBe?: HostView['mayBe']
  readonly cluster?: string | null
  readonly online?: boolean
  readonly state?: HostView['state']
  readonly clone?: true
  readonly measured?: Partial<HostMeasurements>
  readonly facts?: Partial<HostFacts>
}

/** Builds a host as the planner sees it, with its state last observed at `now` (default 0). */
export const buildHost = (patch: TestHostSpec): HostView => {
  const {
    name,
    now = 0,
    ip = '10.0.0.11',
    labels = {},
    arch = 'amd64',
    mayBe = 'any',
    cluster = null,
    online = true,
    state,
    clone,
  } = patch
  const { own, external } = splitFactsBySource({ ...BARE_HOST_FACTS, ...patch.facts })
  const addresses = [{ iface: 'eth0', ip, prefix: 24, dynamic: false }]
  return {
    name,
    online: { value: online, seenAt: now },
    labels,
    arch,
    capability: AGENT_CAPABILITY,
    mayBe,
    cluster,
    ...(state === undefined ? {} : { state }),
    ...(clone === undefined ? {} : { clone }),
    measured: { value: { ...DEFAULT_HOST_MEASUREMENTS, addresses, ...patch.measured }, seenAt: now },
    own: { ...OWN, ...own },
    seenAt: now,
    external,
  }
}
