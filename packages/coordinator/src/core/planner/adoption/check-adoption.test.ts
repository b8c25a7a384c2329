import { type ExistingK3s, NO_FIREWALL, remedyFor, type PlannerInput } from '@drover/protocol'
import {
  unmanagedK3sAgent as agent,
  unmanagedK3sServer as server,
} from '@drover/test/kit/builders/existing-k3s.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import { adoptedFilesOf } from '../desired-state/adopted-files.ts'
import { membersOf } from '../cluster-state/members.ts'
import { checkAdoption } from './check-adoption.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
/**
 * Builds an input that adopts two hosts with the given k3s installations. Null means that k3s isn't running
 * there.
 */
const input = (one: ExistingK3s | null, two: ExistingK3s | null, adopts = [ONE, TWO]): PlannerInput => {
  const hosts = [
    buildHost({ name: 'one', measured: one === null ? {} : { existing: one } }),
    buildHost({ name: 'two', ip: '10.0.0.12', measured: two === null ? {} : { existing: two } }),
  ]
  const spec = buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } })
  const built = buildPlannerInput({ hosts, spec }).input
  return { ...built, resolved: { ...built.resolved, adopts } }
}
const findingsOf = (of: PlannerInput): readonly string[] =>
  checkAdoption(of).map((found) => `${found.level} ${codeAndArgs(found.said)}`)

describe('checkAdoption', () => {
  it('reports nothing when k3s runs as the spec says', () => {
    expect(findingsOf(input(server, agent))).toEqual([])
  })

  it.each([
    ['is refused if the spec has none', {}, ['finding.firewall-inherited']],
    ['goes on if the spec has one', { firewall: { admins: ['198.51.100.0/24'] } }, []],
  ])("the adoption of a host that still has Drover's firewall %s", (_, section, codes) => {
    const active = { rules: 'a'.repeat(64), members: 'b'.repeat(64) }
    const facts = { firewall: { ...NO_FIREWALL, active } }
    const hosts = [buildHost({ name: 'one', measured: { existing: server }, facts })]
    const spec = buildSpec({ servers: { names: ['one'] }, ...section })
    const built = buildPlannerInput({ hosts, spec }).input
    const findings = checkAdoption({ ...built, resolved: { ...built.resolved, adopts: [ONE] } })
    expect(findings.filter(({ said }) => said.code.includes('firewall'))).toMatchObject(
      codes.map((code) => ({ level: 'fatal', said: { code, args: { hosts: 'one' } } })),
    )
  })

  it.each<[string, Partial<ExistingK3s>]>([
    ['fatal finding.adopt.role host=one role=agent', { role: 'agent' }],
    ['fatal finding.adopt.node host=one node=other', { node: 'other' }],
    ['fatal finding.adopt.datastore host=one', { datastore: 'external' }],
    ['fatal finding.adopt.version have=v1.35.1+k3s1 host=one want=v1.36.2+k3s1', { version: 'v1.35.1+k3s1' }],
    [
      "fatal finding.adopt.manager host=one what=Rancher's system agent",
      { managers: ["Rancher's system agent"] },
    ],
    ['fatal finding.adopt.left-out nodes=three', { nodes: ['one', 'three'] }],
    ['note finding.adopt.pending host=one options=tls-san', { pending: ['tls-san'] }],
    [
      'fatal finding.adopt.unread-edits host=one options=tls-san unit=k3s',
      { pending: ['tls-san'], unreadEdits: ['tls-san'] },
    ],
    [
      'note finding.adopt.exposed cluster=home files=/etc/systemd/system/k3s.service host=one',
      { exposed: ['/etc/systemd/system/k3s.service'] },
    ],
    ['fatal finding.adopt.unwritable host=one options=log', { flags: { log: ['-'] } }],
    [
      'fatal finding.service-override file=/etc/systemd/system/k3s.service.d/override.conf host=one name=ExecStart',
      { serviceOverrides: { ExecStart: '/etc/systemd/system/k3s.service.d/override.conf' } },
    ],
    [
      'asks finding.adopt.service-losses host=one settings=$GOGC, After unit=k3s',
      { serviceLosses: ['$GOGC', 'After'] },
    ],
    [
      'asks finding.adopt.file-missing hosts=one path=/etc/rancher/k3s/registries.yaml',
      { files: [{ path: '/etc/rancher/k3s/registries.yaml', option: 'registries' }] },
    ],
    [
      'note finding.adopt.differs from=10.0.0.11, fd00::11 host=one option=node-ip to=10.0.0.11',
      { secondIp: 'fd00::11' },
    ],
  ])('the adoption check reports the finding "%s"', (wanted, overrides) => {
    expect(findingsOf(input({ ...server, ...overrides }, agent))).toEqual([wanted])
  })

  it("rejects flags that Drover can't manage, unless they have their default value", () => {
    const flags = { 'data-dir': ['/var/lib/rancher/k3s'], 'https-listen-port': ['6443'], rootless: ['false'] }
    const fatal = (of: PlannerInput): readonly string[] =>
      findingsOf(of).filter((line) => line.startsWith('fatal'))
    expect(fatal(input({ ...server, flags }, agent))).toEqual([])
    expect(fatal(input({ ...server, flags: { ...flags, 'https-listen-port': ['7443'] } }, agent))).toEqual([
      'fatal finding.adopt.unfit host=one options=https-listen-port',
    ])
  })

  it.each(['vpn-auth', 'vpn-auth-file'])('adoption is refused when k3s runs with the flag %s', (flag) => {
    expect(findingsOf(input({ ...server, flags: { [flag]: ['x'] } }, agent))).toContain(
      `fatal finding.adopt.unfit host=one options=${flag}`,
    )
  })

  it('adoption is refused for a dual-stack host whose second address is unknown', () => {
    expect(findingsOf(input(server, { ...agent, dualStack: true }))).toEqual([
      'fatal finding.adopt.dual-stack host=two ip=10.0.0.12',
    ])
  })

  it("offers a backup target for the S3 uploads, and lists the snapshot settings that the spec doesn't keep", () => {
    const flags = {
      'etcd-s3': ['true'],
      'etcd-s3-bucket': ['etcd'],
      'etcd-snapshot-retention': ['48'],
      'etcd-snapshot-dir': ['/srv'],
    }
    const plan = input({ ...server, datastore: 'etcd', flags }, agent)
    expect(findingsOf(plan)).toEqual([
      'asks finding.adopt.s3-target cluster=home host=one target=s3://etcd --keep-last 48',
      'asks finding.adopt.snapshots-differ host=one options=etcd-snapshot-dir=/srv, etcd-snapshot-retention=48',
      'note finding.adopt.snapshots host=one keep=8 schedule=0 */6 * * * (UTC)',
    ])
    expect(findingsOf({ ...plan, spec: { ...plan.spec, snapshots: false } }).at(-1)).toMatch(
      /^asks finding.adopt.snapshots .*schedule=none/,
    )
  })

  it('the adoption check advises rotating both join tokens when one is world-readable', () => {
    const advice = checkAdoption(input({ ...server, exposed: ['/etc/default/k3s'] }, agent)).map((found) =>
      remedyFor(found.said),
    )
    expect(advice.join()).toMatch(/drover rotate server-token home, then drover rotate agent-token home$/)
  })

  it('adoption is refused when servers differ in flags that k3s requires to match', () => {
    const other: ExistingK3s = { ...server, node: 'two', ip: '10.0.0.12', flags: { disable: ['traefik'] } }
    const flags = { disable: ['servicelb'], 'flannel-backend': ['host-gw'], v: ['2'] }
    expect(findingsOf(input({ ...server, flags }, other))).toContain(
      'fatal finding.adopt.unlike options=disable, flannel-backend',
    )
  })

  it('rejects hosts from different clusters, and hosts without a running k3s', () => {
    expect(findingsOf(input(server, { ...agent, ca: 'd'.repeat(64) }))).toEqual([
      'fatal finding.adopt.other-ca host=two other=one',
    ])
    expect(findingsOf(input(server, null))).toEqual(['fatal finding.adopt.none host=two'])
    expect(findingsOf(input(null, agent, [TWO]))).toEqual(['fatal finding.adopt.none host=one'])
  })
})

it("a drop-in under another data-dir is taken over as the spec's file, so k3s needs no restart", () => {
  const dropIn = 'agent/etc/kubelet.conf.d/50-a.conf'
  const content = 'a: 1\n'
  const path = `/var/lib/rancher/k3s/${dropIn}`
  const files = [{ path: `/srv/k3s/${dropIn}`, option: 'drop-in', content }]
  const base = input({ ...server, flags: { 'data-dir': ['/srv/k3s'] }, files }, agent)
  const of = {
    ...base,
    spec: { ...base.spec, serverOptions: { 'data-dir': '/srv/k3s' }, files: [{ path, content }] },
  }
  expect(membersOf(of, 'server').flatMap((member) => adoptedFilesOf(of, member))).toMatchObject([{ path }])
  expect(findingsOf(of)).toEqual([])
})
