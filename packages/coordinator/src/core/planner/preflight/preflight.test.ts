import {
  type HostFacts,
  type HostView,
  EMPTY_SYSCTL_STATE,
  type PlannerInput,
  formatMessage,
} from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import { runPreflight } from './preflight.ts'

const ONE = hostIdOf('one')
const worker = { role: 'worker' }
const findingsOf = (input: PlannerInput): readonly string[] =>
  runPreflight(input).map(({ level, said }) => `${level} ${codeAndArgs(said)}`)
/** For the findings that no scenario prints. */
const textsOf = (input: PlannerInput): readonly string[] =>
  runPreflight(input).map(({ level, said }) => `${level} ${formatMessage(said)}`)

type Options = Readonly<Record<string, boolean | string | string[]>>
const serverInput = (patch: Partial<TestHostSpec>, options: Options = {}): PlannerInput =>
  buildPlannerInput({ hosts: [buildHost({ name: 'one', ...patch })], spec: buildSpec({ options }) }).input
const server = (patch: Partial<TestHostSpec>, options?: Options): readonly string[] =>
  findingsOf(serverInput(patch, options))
const agent = (patch: Partial<TestHostSpec>): readonly string[] =>
  findingsOf(
    buildPlannerInput({
      hosts: [
        buildHost({ name: 'one' }),
        buildHost({ name: 'two', ip: '10.0.0.12', labels: worker, ...patch }),
      ],
    }).input,
  )

describe('host requirements', () => {
  it('reports nothing for a host that meets the requirements', () => expect(server({})).toEqual([]))

  it.each<[string, TestHostSpec['measured'], readonly string[]]>([
    [
      'a used port',
      { usedPorts: ['tcp/6443 (nginx)'] },
      ['fatal finding.used-port host=one port=tcp/6443 (nginx)'],
    ],
    ['a port that k3s does not use', { usedPorts: ['tcp/8443', 'tcp/2379'] }, []],
    ['too little disk', { diskFreeMb: 2_047 }, ['fatal finding.disk free=2047 host=one need=2048']],
    ['little disk', { diskFreeMb: 10_239 }, ['note finding.disk free=10239 host=one need=10240']],
    ['enough disk', { diskFreeMb: 10_240 }, []],
    ['little memory', { memoryMb: 2_047 }, ['note finding.memory have=2047 host=one need=2048 role=server']],
    ['a clock that is off', { clockOffsetMs: -300_001 }, ['fatal finding.clock host=one offset=-300001']],
    ['a clock that is a little off', { clockOffsetMs: 30_001 }, ['note finding.clock host=one offset=30001']],
    ['a clock that is right', { clockOffsetMs: -30_000 }, []],
    ['a slow disk', { fsyncP99Us: 10_001 }, ['note finding.latency host=one us=10001']],
    ['a disk that was not measured', { fsyncP99Us: null }, []],
    [
      'foreign k3s',
      { foreignK3s: ['/usr/local/bin/k3s', 'k3s.service'] },
      ['fatal finding.foreign-k3s host=one what=/usr/local/bin/k3s, k3s.service'],
    ],
    [
      'cgroup v1',
      { cgroup: 'v1' },
      ['fatal finding.cgroup host=one setting=options: { kubelet-arg: [fail-cgroupv1=false] }'],
    ],
  ])('preflight reports the right finding, or none, for a server with %s', (_what, measured, findings) =>
    expect(server({ measured: measured ?? {} })).toEqual(findings),
  )

  it('requires less memory, fewer ports and no fast disk for an agent', () => {
    expect(agent({ measured: { memoryMb: 600, fsyncP99Us: 90_000, usedPorts: ['tcp/6443 (x)'] } })).toEqual(
      [],
    )
    expect(agent({ measured: { usedPorts: ['tcp/10250 (x)', 'udp/8472 (y)'] } })).toEqual([
      'fatal finding.used-port host=two port=tcp/10250 (x)',
      'fatal finding.used-port host=two port=udp/8472 (y)',
    ])
  })

  it('accepts cgroup v1 with fail-cgroupv1=false, or on Kubernetes before 1.35', () => {
    expect(server({ measured: { cgroup: 'v1' } }, { 'kubelet-arg': ['fail-cgroupv1=false'] })).toEqual([])
    const spec = buildSpec({ k3s: { version: 'v1.34.1+k3s1' } })
    expect(
      findingsOf(
        buildPlannerInput({ hosts: [buildHost({ name: 'one', measured: { cgroup: 'v1' } })], spec }).input,
      ),
    ).toEqual([])
  })

  it('skips the checks once k3s has started, because k3s itself uses the ports and disk', () => {
    const used = { measured: { usedPorts: ['tcp/6443 (k3s)'], diskFreeMb: 100 } }
    const input = convergedPlannerInput(
      buildPlannerInput({ hosts: [buildHost({ name: 'one', ...used })] }).input,
    )
    expect(findingsOf(input)).toEqual([])
    expect(
      findingsOf(
        withFacts(input, {
          [ONE]: {
            k3s: { role: 'server', state: 'starting', wasActive: false, current: true, incarnation: 1 },
          },
        }),
      ),
    ).toEqual([])
  })

  it('skips the checks for a host without an inventory', () => {
    const { input } = buildPlannerInput({
      hosts: [buildHost({ name: 'one' })],
      spec: buildSpec({ options: { 'protect-kernel-defaults': true } }),
    })
    const { measured: _measured, ...withoutInventory } = buildHost({ name: 'one' })
    expect(findingsOf({ ...input, view: { ...input.view, hosts: { [ONE]: withoutInventory } } })).toEqual([])
  })
})

describe('protect-kernel-defaults', () => {
  const option = { 'protect-kernel-defaults': true }
  const kernel = { 'kernel.keys.root_maxkeys': 200, 'kernel.keys.root_maxbytes': 25_000_000 }
  const later = {
    'kernel.panic': { file: '/etc/sysctl.d/99-mine.conf', value: '60' },
    'vm.panic_on_oom': { file: '/etc/sysctl.conf', value: '0' },
  }
  const sysctls = { ...EMPTY_SYSCTL_STATE, later }

  it("preflight doesn't report the kubelet sysctls that Drover will set itself", () =>
    expect(server({}, option)).toEqual([]))

  it("with protect-kernel-defaults, preflight rejects a wrong sysctl that Drover doesn't manage", () => {
    expect(textsOf(serverInput({ measured: { kernel } }, option))).toEqual([
      'fatal protect-kernel-defaults needs kernel.keys.root_maxkeys = 1000000, but one has 200',
    ])
    expect(server({ measured: { kernel } })).toEqual([])
  })

  it('rejects a host where a later sysctl file would override a value at boot', () => {
    const refusal =
      'fatal on one, /etc/sysctl.d/99-mine.conf sets kernel.panic = 60 at every boot and so overrides /etc/sysctl.d/90-drover.conf; protect-kernel-defaults needs 10'
    expect(textsOf(serverInput({ facts: { sysctls } }, option))).toEqual([refusal])
    expect(server({ facts: { sysctls } })).toEqual([])
  })

  it('on a running cluster, a sysctl that is overridden at boot is only a note, not fatal', () => {
    const spec = buildSpec({ options: option })
    const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one', measured: { kernel } })], spec })
    const resolved = convergedPlannerInput(input)
    expect(findingsOf(resolved)).toEqual([])
    expect(textsOf(withFacts(resolved, { [ONE]: { sysctls } }))).toEqual([
      expect.stringMatching(/^note on one, .*99-mine.conf sets kernel.panic = 60/),
    ])
  })
})

describe('host ownership', () => {
  const claim = { cluster: 'shop', incarnation: 1, seed: ONE } as unknown as HostFacts['claim']
  it.each<[string, Partial<TestHostSpec>, readonly string[]]>([
    ['given to another cluster', { cluster: 'shop' }, ['fatal finding.other-cluster cluster=shop host=one']],
    [
      'claimed by another cluster',
      { facts: { claim } },
      ['fatal finding.other-cluster cluster=shop host=one'],
    ],
    [
      'claimed by another although given to this',
      { cluster: 'home', facts: { claim } },
      ['fatal finding.other-cluster cluster=shop host=one'],
    ],
    ['ours', { cluster: 'home' }, []],
    ['pending', { state: 'pending' }, ['fatal finding.not-active host=one state=pending']],
    ['revoked', { state: 'revoked' }, ['fatal finding.not-active host=one state=revoked']],
  ])('preflight accepts only active hosts that no other cluster owns: host is %s', (_what, patch, findings) =>
    expect(server(patch)).toEqual(findings),
  )

  it('lists the config keys that a later drop-in overrides', () => {
    const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
    const config = convergedHostFacts(input, ONE).config
    const facts = {
      config:
        config === null
          ? null
          : { ...config, overridden: { disable: '/etc/rancher/k3s/config.yaml.d/90-mine.yaml' } },
    }
    expect(textsOf(withFacts(convergedPlannerInput(input), { [ONE]: facts }))).toEqual([
      'note on one, /etc/rancher/k3s/config.yaml.d/90-mine.yaml overrides disable',
    ])
  })
})

describe('networks', () => {
  const with2 = (patch: Partial<TestHostSpec>, network: object = {}): readonly string[] => {
    const hosts: readonly HostView[] = [
      buildHost({ name: 'one' }),
      buildHost({ name: 'two', ip: '10.0.0.12', labels: worker, ...patch }),
    ]
    return findingsOf(buildPlannerInput({ hosts, spec: buildSpec({ network }) }).input)
  }
  it("rejects a pod or service CIDR that overlaps a host's network", () => {
    expect(with2({ ip: '10.42.9.9' })).toEqual([
      'fatal finding.cidr-overlap cidr=10.42.0.0/16 field=network.pods host=two network=10.42.9.9/24',
    ])
    expect(with2({ ip: '10.43.9.9' })).toEqual([
      'fatal finding.cidr-overlap cidr=10.43.0.0/16 field=network.services host=two network=10.43.9.9/24',
    ])
  })
  it('rejects two hosts with the same address', () =>
    expect(with2({ ip: '10.0.0.11' })).toEqual([
      'fatal finding.same-address host=two ip=10.0.0.11 other=one',
    ]))
  it("doesn't report a duplicate address when neither host has an address", () =>
    expect(with2({}, { node: '192.168.7.0/24' })).toEqual([]))
  it('rejects a pod CIDR that is too small for the hosts', () => {
    expect(with2({}, { pods: '10.60.0.0/24' })).toEqual([
      'fatal finding.cidr-small cidr=10.60.0.0/24 field=network.pods hosts=2 room=1',
    ])
  })
})

const noWayBack = (to: string): string =>
  `note finding.no-way-back cluster=home have=v1.36.2+k3s1 snapshot=before-${to}-k3s1-1 want=${to}+k3s1`

describe('changes to an existing cluster', () => {
  const { input } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
  const running = convergedPlannerInput(input)
  const changed = (patch: Parameters<typeof buildSpec>[0]): readonly string[] =>
    findingsOf({ ...running, spec: buildSpec(patch) })

  it.each<[string, Parameters<typeof buildSpec>[0], readonly string[]]>([
    [
      'pods',
      { network: { pods: '10.60.0.0/16' } },
      ['fatal finding.immutable field=network.pods was="10.42.0.0/16"'],
    ],
    [
      'services',
      { network: { services: '10.61.0.0/16' } },
      ['fatal finding.immutable field=network.services was="10.43.0.0/16"'],
    ],
    ['secrets encryption, which is turned on in place', { options: { 'secrets-encryption': true } }, []],
    ['what may change', { options: { disable: ['traefik'] }, tlsSans: ['a.example.org'] }, []],
    [
      'an older release of the same minor version',
      { k3s: { version: 'v1.36.1+k3s1' } },
      ['asks finding.goes-back have=v1.36.2+k3s1 host=one want=v1.36.1+k3s1'],
    ],
    [
      'an older minor version',
      { k3s: { version: 'v1.35.9+k3s1' } },
      ['fatal finding.downgrade cluster=home have=v1.36.2+k3s1 want=v1.35.9+k3s1'],
    ],
    [
      'a newer release of the same minor version',
      { k3s: { version: 'v1.36.3+k3s1' } },
      ['note finding.way-back have=v1.36.2+k3s1 want=v1.36.3+k3s1'],
    ],
    ['the next minor version', { k3s: { version: 'v1.37.0+k3s1' } }, [noWayBack('v1.37.0')]],
    [
      'one minor version left out',
      { k3s: { version: 'v1.38.0+k3s1' } },
      [noWayBack('v1.38.0'), 'fatal finding.skips-minor have=v1.36.2+k3s1 next=v1.37 want=v1.38.0+k3s1'],
    ],
  ])(
    "preflight accepts, warns about or rejects a running cluster's spec change: %s",
    (_what, patch, findings) => expect(changed(patch)).toEqual(findings),
  )

  it('preflight allows changing the pod CIDR and downgrading if k3s has never run', () => {
    const fresh = withFacts(running, { [ONE]: { k3s: null } })
    expect(
      findingsOf({
        ...fresh,
        spec: buildSpec({ network: { pods: '10.60.0.0/16' }, k3s: { version: 'v1.35.1+k3s1' } }),
      }),
    ).toEqual([])
  })

  it('skips the checks for a cluster that is being deleted', () => {
    const requests = [buildRequest('delete-cluster')]
    expect(
      findingsOf({ ...running, requests, spec: buildSpec({ network: { pods: '10.60.0.0/16' } }) }),
    ).toEqual([])
  })
})
