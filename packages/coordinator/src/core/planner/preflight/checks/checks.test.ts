import {
  HOST_CHECKS,
  type HostCheckCode,
  type HostCheckText,
  explainCheck,
  type HostTraits,
  type HostView,
  isStepKind,
  type HostMeasurements,
  NO_FIREWALL,
  type Role,
} from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { runHostChecks, type HostCheckResult } from '../check-host.ts'

type HostSetup = {
  readonly measured?: Partial<HostMeasurements>
  readonly traits?: HostTraits
  readonly role?: Role
  readonly spec?: Parameters<typeof buildSpec>[0]
  readonly facts?: TestHostSpec['facts']
  readonly servers?: readonly HostView[]
}

const results = (setup: HostSetup): readonly HostCheckResult[] => {
  const { measured, traits, role = 'server', spec, facts, servers = [] } = setup
  const inventory = { ...measured, ...(traits === undefined ? {} : { traits }) }
  const host = buildHost({ name: 'one', measured: inventory, ...(facts === undefined ? {} : { facts }) })
  if (host.measured === undefined) throw new Error('the host was not measured')
  return runHostChecks({ host, measured: host.measured.value, role, spec: buildSpec(spec), servers })
}
const faultsOf = (code: HostCheckCode, setup: HostSetup): NonNullable<HostCheckResult['faults']> | null =>
  results(setup).find((one) => one.code === code)?.faults ?? null

const LXC = { kind: 'lxc', kmsg: false, lockedSysctls: ['kernel.panic'] }
const UNPRIVILEGED = { ...LXC, userNamespace: { isAllowed: false } }
const OLD_ZFS = { measured: { filesystem: 'zfs' }, traits: { zfs: '2.1.11-1' } }
const GATE = { options: { 'kubelet-arg': ['feature-gates=KubeletInUserNamespace=true'] } }
const onExt4 = (point: string): HostTraits => ({
  ...OLD_ZFS.traits,
  mounts: [{ point, filesystem: 'ext4', freeMb: 90_000, noexec: false, readOnly: false }],
})

/** For each check, a host that fails it, with the expected severity and headline. */
const FAILING: Readonly<Record<HostCheckCode, HostSetup & { readonly level: string; readonly is: string }>> =
  {
    'finding.controllers': {
      traits: { controllers: ['cpuset', 'cpu', 'io', 'pids'], bootLine: '/boot/firmware/cmdline.txt' },
      level: 'fatal',
      is: 'one runs without the cgroup controller memory',
    },
    'finding.cgroup': { measured: { cgroup: 'v1' }, level: 'fatal', is: 'one uses cgroup v1' },
    'finding.kmsg': {
      traits: { container: LXC },
      level: 'fatal',
      is: "one is a container (lxc) that can't read /dev/kmsg",
    },
    'finding.proc-sys': {
      traits: { container: LXC },
      spec: GATE,
      level: 'fatal',
      is: 'one is a container (lxc) with a read-only /proc/sys',
    },
    'finding.user-namespace': {
      traits: { container: UNPRIVILEGED },
      level: 'fatal',
      is: 'one is an unprivileged container (lxc)',
    },
    'finding.zfs': { ...OLD_ZFS, level: 'fatal', is: "k3s's data folder on one is on ZFS 2.1.11-1" },
    'finding.memory': {
      measured: { memoryMb: 1_024 },
      level: 'note',
      is: 'one has 1024 MB of memory; for the role server it needs 2048 MB',
    },
    'finding.disk': {
      measured: { diskFreeMb: 100 },
      level: 'fatal',
      is: 'one has 100 MB free for k3s and needs 2048 MB',
    },
    'finding.latency': {
      measured: { fsyncP99Us: 25_000 },
      level: 'note',
      is: 'the disk of one is slow: its fsync p99 is 25 ms',
    },
    'finding.clock': {
      measured: { clockOffsetMs: 400_000 },
      level: 'fatal',
      is: 'the clock on one is off by 7 min',
    },
    'finding.used-port': {
      measured: { usedPorts: ['tcp/6443 (nginx)'] },
      level: 'fatal',
      is: 'tcp/6443 (nginx) is already in use on one',
    },
    'finding.modules': {
      measured: { modules: { overlay: 'available', br_netfilter: 'missing', vxlan: 'missing' } },
      level: 'fatal',
      is: "the kernel of one doesn't have br_netfilter, vxlan",
    },
    'finding.read-only': {
      traits: { readOnly: ['/usr/local/bin'] },
      level: 'fatal',
      is: '/usr/local/bin on one is read-only',
    },
    'finding.noexec': {
      traits: { data: { point: '/var', noexec: true } },
      level: 'fatal',
      is: '/var on one is mounted with noexec',
    },
    'finding.filesystem': {
      measured: { filesystem: 'overlay' },
      level: 'fatal',
      is: "k3s's data folder on one is on overlay",
    },
    'finding.clock-apart': {
      measured: { clockOffsetMs: -1_500 },
      servers: [buildHost({ name: 'two', measured: { clockOffsetMs: 1_000 } })],
      level: 'note',
      is: 'the clocks on one and two are 2500 ms apart',
    },
    'finding.hostname': {
      traits: { hostname: { name: 'box', resolves: false } },
      level: 'note',
      is: "one can't find an address for its own name, box",
    },
    'finding.selinux': {
      traits: { selinux: { enforcing: true, policy: false } },
      level: 'asks',
      is: "SELinux is enforcing on one, without k3s's policy",
    },
    'finding.selinux-folder': {
      traits: { selinux: { enforcing: true, policy: true } },
      spec: { options: { 'data-dir': '/srv/k3s' } },
      level: 'asks',
      is: "SELinux is enforcing on one, and k3s's policy doesn't cover /srv/k3s",
    },
    'finding.fapolicyd': {
      traits: { fapolicyd: { allowed: ['/opt/drover/'] } },
      level: 'asks',
      is: 'fapolicyd is enforcing on one, without rules for k3s',
    },
    'finding.cloud-setup': {
      traits: { cloudSetup: ['nm-cloud-setup.timer'] },
      level: 'asks',
      is: 'nm-cloud-setup is enabled on one',
    },
    'finding.firewall-in-charge': {
      facts: { firewall: { ...NO_FIREWALL, inCharge: 'firewalld: its service is active' } },
      level: 'asks',
      is: 'another firewall is in charge on one: firewalld: its service is active',
    },
    'finding.cidr-overlap': {
      measured: { routes: ['10.42.7.0/24'] },
      level: 'asks',
      is: 'network.pods 10.42.0.0/16 overlaps the network 10.42.7.0/24 of one',
    },
    'finding.no-route': {
      measured: { defaultInterface: null },
      level: 'note',
      is: 'one has no default route',
    },
    'finding.inotify': {
      traits: { inotify: { instances: 128, watches: 65_536 } },
      level: 'note',
      is: 'one allows 128 inotify instances per user',
    },
    'finding.page-size': {
      traits: { pageKb: 16 },
      level: 'note',
      is: 'one has a kernel with pages of 16 KiB',
    },
    'finding.gpu-driver': {
      traits: { gpus: ['nvidia'], gpuDrivers: [{ vendor: 'nvidia', driver: 'nouveau' }] },
      level: 'note',
      is: 'the NVIDIA GPU of one needs the kernel driver nvidia, but has nouveau',
    },
    'finding.gpu-plugin': {
      traits: { gpus: ['amd'], gpuPlugins: ['intel'] },
      spec: { nodes: { one: { labels: { gpu: 'auto' } } } },
      level: 'note',
      is: 'no device plugin offers the AMD GPU of one to Kubernetes',
    },
    'finding.nvidia-runtime': {
      traits: { gpus: ['nvidia', 'intel'], nvidia: { runtime: false } },
      level: 'note',
      is: 'one has an NVIDIA GPU, but no nvidia-container-runtime',
    },
    'finding.nvidia-restart': {
      traits: { gpus: ['nvidia'], nvidia: { runtime: true, known: false } },
      level: 'note',
      is: "k3s on one doesn't know nvidia-container-runtime yet",
    },
    'finding.swap': { traits: { swapMb: 4_095 }, level: 'note', is: 'one has 4095 MB of swap on' },
    'finding.web-port': {
      measured: { usedPorts: ['tcp/80 (nginx)'] },
      level: 'asks',
      is: 'tcp/80 (nginx) is already in use on one',
    },
    'finding.other-kubernetes': {
      traits: { kubernetes: ['/etc/kubernetes/kubelet.conf'] },
      level: 'fatal',
      is: 'one has another Kubernetes: /etc/kubernetes/kubelet.conf',
    },
    'finding.foreign-k3s': {
      measured: { foreignK3s: ['/usr/local/bin/k3s'] },
      level: 'fatal',
      is: "one has a k3s that Drover didn't install: /usr/local/bin/k3s",
    },
  }

describe('failing host checks', () => {
  it.each(Object.keys(HOST_CHECKS) as HostCheckCode[])(
    'a host failing check %s gets the right severity and a message with no unfilled placeholder',
    (code) => {
      const { level, is, ...setup } = FAILING[code]
      const [fault] = faultsOf(code, setup) ?? []
      const texts = explainCheck(code, fault?.said.args ?? {})
      expect([fault?.level, texts.is]).toEqual([level, is])
      expect(Object.values(texts).join(' ')).not.toMatch(/\?|undefined/)
    },
  )
})

it('finds no faults on an ordinary host, even if its Drover agent is too old to report', () =>
  expect(results({}).flatMap(({ faults }) => faults ?? [])).toEqual([]))

it('every host check that claims an automatic fix names a step kind that exists', () =>
  expect(
    Object.values<HostCheckText>(HOST_CHECKS).flatMap(({ step }) =>
      step === undefined || isStepKind(step) ? [] : [step],
    ),
  ).toEqual([]))

describe('harmless host conditions', () => {
  it.each<[string, HostCheckCode, HostSetup]>([
    [
      'a kernel with the newer tables of iptables alone',
      'finding.modules',
      { measured: { modules: { iptable_nat: 'missing', nf_tables: 'available', nft_compat: 'available' } } },
    ],
    [
      'an unprivileged container with the feature gate',
      'finding.user-namespace',
      { traits: { container: UNPRIVILEGED }, spec: GATE },
    ],
    [
      'an unprivileged container with the gate in its own config',
      'finding.user-namespace',
      { traits: { container: { ...LXC, userNamespace: { isAllowed: true } } } },
    ],
    [
      'no /dev/kmsg, with the feature gate',
      'finding.kmsg',
      { traits: { container: UNPRIVILEGED }, spec: GATE },
    ],
    ['ZFS 2.2', 'finding.zfs', { ...OLD_ZFS, traits: { zfs: '2.2.0-pve3' } }],
    ['ZFS 2.10', 'finding.zfs', { ...OLD_ZFS, traits: { zfs: '2.10.1-1' } }],
    ['ZFS of an unknown version', 'finding.zfs', { ...OLD_ZFS, traits: {} }],
    [
      'old ZFS with another snapshotter',
      'finding.zfs',
      { ...OLD_ZFS, spec: { options: { snapshotter: 'native' } } },
    ],
    ['old ZFS with Docker', 'finding.zfs', { ...OLD_ZFS, spec: { options: { docker: true } } }],
    [
      'old ZFS with a data-dir on ext4',
      'finding.zfs',
      { ...OLD_ZFS, traits: onExt4('/srv'), spec: { options: { 'data-dir': '/srv/k3s' } } },
    ],
    [
      'old ZFS with ext4 for containerd alone',
      'finding.zfs',
      { ...OLD_ZFS, traits: onExt4('/var/lib/rancher/k3s/agent/containerd') },
    ],
    [
      'no vxlan, with another backend',
      'finding.modules',
      { measured: { modules: { vxlan: 'missing' } }, spec: { options: { 'flannel-backend': 'host-gw' } } },
    ],
    [
      'overlayfs below, with a snapshotter that copies',
      'finding.filesystem',
      { measured: { filesystem: 'overlay' }, spec: { options: { snapshotter: 'native' } } },
    ],
    [
      'a web server, without Traefik',
      'finding.web-port',
      { measured: { usedPorts: ['tcp/80 (nginx)'] }, spec: { options: { disable: ['traefik'] } } },
    ],
    [
      'a route that is wider than the range',
      'finding.cidr-overlap',
      { measured: { routes: ['10.0.0.0/8'] } },
    ],
    [
      'the clock of an agent',
      'finding.clock-apart',
      { role: 'agent', measured: { clockOffsetMs: 9_000 }, servers: [buildHost({ name: 'two' })] },
    ],
    [
      'SELinux with the policy',
      'finding.selinux',
      { traits: { selinux: { enforcing: true, policy: true } } },
    ],
  ])('the host checks find no fault in %s', (_what, code, setup) => expect(faultsOf(code, setup)).toEqual([]))
})

describe('cgroup controllers', () => {
  const commandFor = (bootLine?: string): unknown => {
    const traits = { controllers: ['cpu', 'cpuset'], ...(bootLine === undefined ? {} : { bootLine }) }
    return faultsOf('finding.controllers', { traits })?.[0]?.said.args['command']
  }

  it("a missing cgroup controller gets a fix command that fits the host's boot loader", () => {
    expect(commandFor('/boot/firmware/cmdline.txt')).toBe(
      "sudo sed -i '1 { /cgroup_memory=1 cgroup_enable=memory$/! s/\\s*$/ cgroup_memory=1 cgroup_enable=memory/ }' /boot/firmware/cmdline.txt",
    )
    expect(commandFor()).toBe(
      `sudo sed -i 's/cgroup_disable=memory\\b//; /cgroup_memory=1 cgroup_enable=memory /! s/^GRUB_CMDLINE_LINUX="/&cgroup_memory=1 cgroup_enable=memory /' /etc/default/grub && sudo update-grub`,
    )
  })

  it('the cgroup controller check passes if all are enabled, and returns null if unreported', () => {
    const all = { controllers: ['cpuset', 'cpu', 'io', 'memory', 'pids'] }
    expect(faultsOf('finding.controllers', { traits: all })).toEqual([])
    expect(faultsOf('finding.controllers', {})).toBeNull()
  })
})

it.each([
  { role: 'agent', option: 'lb-server-port', faults: 0 },
  { role: 'server', option: 'lb-server-port', faults: 1 },
  { role: 'server', option: 'apiserver-port', faults: 0 },
] as const)(
  'with $option, a used port 6444 gives the role $role $faults faults',
  ({ role, option, faults }) => {
    const setup = {
      role,
      measured: { usedPorts: ['tcp/6444 (haproxy)'] },
      spec: { options: { [option]: 7444 } },
    }
    expect(faultsOf('finding.used-port', setup)).toHaveLength(faults)
  },
)
