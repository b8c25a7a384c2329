import { readFileSync } from 'node:fs'
import { REQUIRED_SYSCTLS } from '@drover/protocol/systems'
import { expect, it } from 'vitest'
import { k3sRequirementProblems, privilegedContainerProblems } from './check-k3s-requirements.ts'
import { parseHostFacts } from './host-facts.ts'

/** A host named one, whose folders are on ZFS except those below /srv. */
const hostWith = (...lines: readonly string[]) => {
  const facts = parseHostFacts(
    [...lines, 'hostname=one.lan', 'end=yes'].map((line) => `fact ${line}`).join('\n'),
    '',
  )
  if (facts === null) throw new Error('incomplete facts')
  const run = async (script: string) => ({
    code: 0,
    stdout: `filesystem=${script.includes('/srv/') ? 'ext4' : 'zfs'}\n`,
    stderr: '',
  })
  return { label: 'root@one', root: { run }, facts }
}

const problemsOf = async (host: ReturnType<typeof hostWith>, settings?: string): Promise<string> => {
  const text = `cluster: home\nk3s: { version: stable }\nservers: { count: 1 }\n${settings ?? ''}`
  const source = { file: 'home.yaml', written: null, approved: settings === undefined ? null : { text } }
  return (await k3sRequirementProblems([host], source, { servers: 1, version: 'v1.36', wireguard: false }))
    .map(({ message }) => message)
    .join('\n')
}

it('refuses an unprivileged container only if neither the spec nor the host has the feature gate', async () => {
  const lines = ['container=lxc', 'userNamespace=0 100000 65536']
  const host = hostWith(...lines)
  expect(privilegedContainerProblems(host)).toEqual([])
  expect(await problemsOf(host)).toContain('one is an unprivileged container (lxc)')
  expect(
    await problemsOf(host, 'options: { kubelet-arg: [feature-gates=KubeletInUserNamespace=true] }'),
  ).toBe('')
  expect(await problemsOf(hostWith(...lines, 'gate=/etc/rancher/k3s/config.yaml'))).toBe('')
})

it("checks the spec's data-dir, for each role that the host may get", async () => {
  const host = hostWith('zfs=2.1.11-1')
  expect(await problemsOf(host, '')).toContain('on ZFS 2.1.11-1')
  expect(await problemsOf(host, 'agentOptions: { data-dir: /srv/k3s }')).toBe('')
})

it.each(['hostId=h-abcdefghijklmnop', 'k3s=k3s.service'])("doesn't refuse a host with %s", async (line) => {
  const host = hostWith('container=lxc', 'zfs=2.1.11-1', line)
  expect(privilegedContainerProblems(host)).toEqual([])
  expect(await problemsOf(host)).toBe('')
})

it('install.sh checks the same sysctls', () => {
  const settings = Object.entries(REQUIRED_SYSCTLS).map(([name, value]) => `${name}=${String(value)}`)
  expect(readFileSync(new URL('../../../../deploy/install.sh', import.meta.url), 'utf8')).toContain(
    `for setting in ${settings.join(' ')}; do`,
  )
})

it.each([
  ['controllers=cpuset cpu io pids', 'without the cgroup controller memory'],
  ['modules=br_netfilter iptable_nat', "doesn't have br_netfilter;"],
  ['modules=vxlan', "doesn't have vxlan"],
  ['ports=tcp/22 tcp/10250', 'tcp/10250 is already in use'],
  ['ports=tcp/6443', 'tcp/6443 is already in use'],
  ['kubernetes=/var/snap/microk8s/current', 'has another Kubernetes'],
  ['time=1000', 'the clock on one is off'],
  ['addresses=10.42.7.5/24', 'network.pods 10.42.0.0/16 overlaps'],
  ['cgroupV1=yes', 'uses cgroup v1'],
])('a bare host with %s is refused before anything is installed', async (line, message) =>
  expect(await problemsOf(hostWith(line))).toContain(message),
)

it.each([
  ['ports=tcp/2379', undefined],
  ['ports=tcp/6443', 'agents: { names: [one] }'],
  ['modules=vxlan', 'network: { flannel: host-gw }'],
  ['addresses=10.42.7.5/24', 'network: { pods: 10.52.0.0/16 }'],
  ['cgroupV1=yes', 'options: { kubelet-arg: [fail-cgroupv1=false] }'],
])("%s doesn't matter with the settings %s", async (line, settings) =>
  expect(await problemsOf(hostWith(line), settings)).toBe(''),
)
