import { type ExistingK3s, NO_FIREWALL, remedyFor, type PlannerInput, formatMessage } from '@drover/protocol'
import {
  unmanagedK3sAgent as agent,
  unmanagedK3sServer as server,
} from '@drover/test/kit/builders/existing-k3s.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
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
  checkAdoption(of).map((found) => `${found.level} ${formatMessage(found.said)}`)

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
    ['fatal k3s runs on one as agent, and the spec gives it another role', { role: 'agent' }],
    ['fatal the Node of one is called other, and the spec gives it another name', { node: 'other' }],
    [
      'fatal one keeps the objects of its cluster in an external datastore, which Drover can neither back up nor restore; it manages SQLite and embedded etcd',
      { datastore: 'external' },
    ],
    ['fatal one runs k3s v1.35.1+k3s1, and the spec wants v1.36.2+k3s1', { version: 'v1.35.1+k3s1' }],
    [
      "fatal something else manages the k3s on one too: Rancher's system agent",
      { managers: ["Rancher's system agent"] },
    ],
    [
      "fatal these Nodes belong to the cluster, but their hosts aren't in the spec: three",
      { nodes: ['one', 'three'] },
    ],
    [
      "note settings in the config files of one aren't in effect, and Drover won't adopt them: tls-san",
      { pending: ['tls-san'] },
    ],
    [
      'note every user of one could read a token of cluster home, in /etc/systemd/system/k3s.service',
      { exposed: ['/etc/systemd/system/k3s.service'] },
    ],
    [
      "fatal k3s on one runs with values that Drover can't write to a config file: log",
      { flags: { log: ['-'] } },
    ],
    [
      'fatal on one, /etc/systemd/system/k3s.service.d/override.conf sets ExecStart for k3s, which overrides the spec',
      { serviceOverrides: { ExecStart: '/etc/systemd/system/k3s.service.d/override.conf' } },
    ],
    [
      "asks Drover's unit k3s on one doesn't have these settings of the current one: $GOGC, After",
      { serviceLosses: ['$GOGC', 'After'] },
    ],
    [
      "asks k3s on one reads /etc/rancher/k3s/registries.yaml, which isn't in the spec, so new hosts won't get it",
      { files: [{ path: '/etc/rancher/k3s/registries.yaml', option: 'registries' }] },
    ],
    [
      "asks the Drover agent on one is too old to report registries.yaml and k3s's other files, so the spec may lack them",
      { files: undefined },
    ],
    [
      'note at the next start of k3s on one, node-ip changes from 10.0.0.11, fd00::11 to 10.0.0.11',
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
      "fatal k3s on one runs with settings that Drover can't manage: https-listen-port",
    ])
  })

  it.each(['vpn-auth', 'vpn-auth-file'])('adoption is refused when k3s runs with the flag %s', (flag) => {
    expect(findingsOf(input({ ...server, flags: { [flag]: ['x'] } }, agent))).toContain(
      `fatal k3s on one runs with settings that Drover can't manage: ${flag}`,
    )
  })

  it('adoption is refused for a dual-stack host whose second address is unknown', () => {
    expect(findingsOf(input(server, { ...agent, dualStack: true }))).toEqual([
      'fatal the cluster is dual-stack, but the Node of two shows only the address 10.0.0.12',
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
      "asks Drover's backups of home replace the S3 uploads of k3s on one at its next start; to keep using the bucket, add it as a backup target: s3://etcd --keep-last 48",
      "asks Drover's snapshots replace those of k3s on one, and don't follow these settings: etcd-snapshot-dir=/srv, etcd-snapshot-retention=48",
      "note Drover's snapshots replace those of k3s on one: schedule 0 */6 * * * (UTC), keep 8",
    ])
    expect(findingsOf({ ...plan, spec: { ...plan.spec, snapshots: false } }).at(-1)).toMatch(
      /^asks .* schedule none/,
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
      'fatal the servers run with different settings where all must have the same, so no other server could join: disable, flannel-backend',
    )
  })

  it('rejects hosts from different clusters, and hosts without a running k3s', () => {
    expect(findingsOf(input(server, { ...agent, ca: 'd'.repeat(64) }))).toEqual([
      'fatal two belongs to another cluster than one',
    ])
    expect(findingsOf(input(server, null))).toEqual([
      "fatal two doesn't report a running k3s that Drover could adopt",
    ])
    expect(findingsOf(input(null, agent, [TWO]))).toEqual([
      "fatal one doesn't report a running k3s that Drover could adopt",
    ])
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
