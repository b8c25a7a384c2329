import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import {
  type ClusterClaim,
  ClusterNameSchema,
  type HostId,
  HostIdSchema,
  KUBELET_SYSCTLS,
  NameSchema,
  OrderIdSchema,
  RequestIdSchema,
  toMemberListDigest,
  rulesDigest,
  toRulesetParams,
  EXAMPLE_RULESET,
  type Snapshot,
  type StepKind,
  type StepParams,
  STEPS,
  SYSCTL_NAMES,
  textDigest,
  type TypedOrder,
} from '@drover/protocol'
import { generateEncryptionKeyPair, toBase64Url } from '@drover/protocol/node'
import type { HostWriter } from '@drover/agent'
import { encodeEtcd } from '../../kit/builders/datastore-file.ts'
import { createFakeHost, fakeK3sBinary, type FakeHostOptions } from '../../kit/fake-host/fake-host.ts'
import { setAvailableMemory } from '../../kit/fake-host/sim-drill.ts'
import { installSimUfw } from '../../kit/fake-host/sim-ufw.ts'
import { writeK3sTokenFiles } from '../../kit/fake-host/k3s-token-files.ts'
import { keepSetting, makeK3sUnmanaged } from '../../kit/fake-host/unmanaged-k3s.ts'
import { writeEtcdLog } from '../../kit/fake-host/etcd-log.ts'
import { simulateEtcdJoin } from '../../kit/fake-host/sim-etcd.ts'
import { updateHostState } from '../../kit/fake-host/host-state.ts'
import { AGENT_STEP_PARAMS, AGENT_STEP_SETUP, fakeAgentDownload } from './agent-update-cases.ts'
import { COPY_STEP_PARAMS, COPY_STEP_SETUP, fakeCopyDownload } from './copy-cases.ts'
import { CHART_STEP_PARAMS, CHART_STEP_SETUP } from './chart-cases.ts'
import { MAINTENANCE_STEP_PARAMS, MAINTENANCE_STEP_SETUP } from './maintenance-cases.ts'
import { ETCD_STEP_PARAMS, ETCD_STEP_SETUP } from './etcd-cases.ts'
import { fakeManifestDownload, MANIFEST } from './manifest-cases.ts'
import { putNamespaceExport } from './namespace-cases.ts'
import { PREREQUISITES, RUNNING } from './prerequisites.ts'
import { REJOIN_CASE, REJOIN_PARAMS } from './rejoin-case.ts'
import { VOLUME_STEP_PARAMS, VOLUME_STEP_SETUP } from './volume-cases.ts'

/** The host that all step test cases run on. */
export const STEP_TEST_HOST_ID: HostId = HostIdSchema.parse('h-aaaaaaaaaaaaaaaa')
/** Another host of the cluster, and its Node. */
const OTHER: HostId = HostIdSchema.parse('h-bbbbbbbbbbbbbbbb')
const TWO = NameSchema.parse('two')
const CLUSTER = ClusterNameSchema.parse('home')
const REQUEST = RequestIdSchema.parse('req-aaaaaaaaaaaaaaaa')
const VERSION = 'v1.36.2+k3s1'
const NEXT_VERSION = 'v1.36.9+k3s1'
const CLAIM: ClusterClaim = { cluster: CLUSTER, incarnation: 1, seed: STEP_TEST_HOST_ID }
const IMAGE = new TextEncoder().encode('images')
const CHART = new TextEncoder().encode('chart')
const RULESET = EXAMPLE_RULESET
const MEMBERS = { nodes: [...RULESET.nodes.slice(1), '10.0.0.13', 'fd00::13'], servers: RULESET.servers }
const sha = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
/** The content of a pre-existing snapshot, for steps that need one. */
const OLDER = new TextEncoder().encode('an older snapshot')
const EMPTY_ETCD = encodeEtcd([])

/** The secrets that are sent with the steps in these tests. */
export const STEP_TEST_SECRETS = {
  'server-token': 'server-token-of-the-case',
  'agent-token': 'agent-token-of-the-case',
  'snapshot-key': 'A'.repeat(43),
  'backup-token': 'backup-token-of-the-case',
  'repository-password': 'password-of-the-case',
  ticket: 'ticket-of-the-case',
} as const

const OLDER_SNAPSHOT: Snapshot = {
  name: 'older',
  cluster: CLUSTER,
  incarnation: 1,
  datastore: 'sqlite',
  at: 1,
  bytes: OLDER.length,
  sha256: sha(OLDER),
  grade: 'consistent',
  objects: 2,
  version: VERSION,
  token: sha(new TextEncoder().encode(`${STEP_TEST_SECRETS['server-token']}\n`)).slice(0, 12),
}

const DRILL_PARAMS: StepParams<'backup.drill'> = {
  snapshot: { ...OLDER_SNAPSHOT, datastore: 'etcd' },
  k3s: { arch: 'amd64', sha256: sha(fakeK3sBinary(VERSION)), origin: 'release' },
}

/** Typical parameters for each step kind, for a host that becomes a server. */
export const STEP_TEST_PARAMS: { readonly [K in StepKind]: StepParams<K> } = {
  'binary.install': {
    version: VERSION,
    arch: 'amd64',
    sha256: sha(fakeK3sBinary(VERSION)),
    origin: 'release',
    images: [{ name: 'k3s-airgap-images-amd64.tar.zst', sha256: sha(IMAGE) }],
  },
  'binary.prepare': {
    version: NEXT_VERSION,
    arch: 'amd64',
    sha256: sha(fakeK3sBinary(NEXT_VERSION)),
    origin: 'release',
    images: [],
    unpack: true,
    pull: [],
  },
  'folders.link': { data: '/srv/k3s', kubelet: '/srv/kubelet' },
  'sysctl.set': { values: KUBELET_SYSCTLS },
  'k3s.config': {
    role: 'server',
    claim: CLAIM,
    config: { 'node-name': 'one', 'node-ip': '10.0.0.11', disable: ['traefik'] },
  },
  'k3s.adopt': {
    role: 'server',
    claim: CLAIM,
    config: { 'node-name': 'one', 'node-ip': '10.0.0.11', disable: ['traefik'] },
    kept: { 'write-kubeconfig-mode': '644' },
    version: VERSION,
    sha256: sha(fakeK3sBinary(VERSION)),
    datastore: 'sqlite',
    tells: true,
  },
  'route.keep': { services: '10.43.0.0/16', iface: 'eth0' },
  'k3s.start': { role: 'server', cluster: CLUSTER, incarnation: 1, initialises: true, datastore: 'sqlite' },
  'k3s.rotate': { cluster: CLUSTER, incarnation: 1, what: 'server-token', to: 1 },
  'k3s.to-etcd': {
    cluster: CLUSTER,
    incarnation: 1,
    config: { 'node-name': 'one', 'node-ip': '10.0.0.11', disable: ['traefik'], 'cluster-init': true },
  },
  'etcd.promote': { cluster: CLUSTER, incarnation: 1, member: OTHER, node: TWO, ip: '10.0.0.12' },
  'node.drain': { cluster: CLUSTER, incarnation: 1, member: OTHER, node: TWO, returns: true },
  'node.uncordon': { cluster: CLUSTER, incarnation: 1, member: OTHER, node: TWO },
  ...MAINTENANCE_STEP_PARAMS,
  'node.label': {
    cluster: CLUSTER,
    incarnation: 1,
    member: OTHER,
    node: TWO,
    given: ['tier=web', 'dedicated=web:NoSchedule'],
  },
  'node.delete': { cluster: CLUSTER, incarnation: 1, member: OTHER, node: TWO, role: 'server' },
  'etcd.remove': { cluster: CLUSTER, incarnation: 1, member: OTHER, node: TWO, ip: '10.0.0.12', only: 'any' },
  'kubeconfig.read': { request: REQUEST, server: 'https://10.0.0.11:6443', context: 'home' },
  'kubeconfig.issue': STEPS['kubeconfig.issue'].example,
  'kubeconfig.revoke': { ...STEPS['kubeconfig.revoke'].example, expiredAt: 2_000_000_000_000 },
  'tokens.read': { cluster: CLUSTER, incarnation: 1 },
  'k3s.uninstall': { role: 'server', cluster: CLUSTER, request: REQUEST },
  'k3s.merge-settings': STEPS['k3s.merge-settings'].example,
  'k3s.release': { role: 'server', cluster: CLUSTER, request: REQUEST },
  'snapshot.take': { name: 'first', cluster: CLUSTER, incarnation: 1, datastore: 'sqlite' },
  'snapshot.copy': { snapshot: OLDER_SNAPSHOT },
  ...COPY_STEP_PARAMS,
  ...AGENT_STEP_PARAMS,
  'snapshot.delete': { name: 'older', cluster: CLUSTER },
  'snapshot.tidy': { cluster: CLUSTER, keep: 1, days: 7 },
  'k3s.restore': {
    cluster: CLUSTER,
    incarnation: 2,
    seed: STEP_TEST_HOST_ID,
    datastore: 'sqlite',
    snapshot: 'older',
    sha256: sha(OLDER),
    request: REQUEST,
    stopsPods: true,
  },
  'etcd.discard': { cluster: CLUSTER, incarnation: 1 },
  'etcd.leave': { cluster: CLUSTER, incarnation: 1, ip: '10.0.0.99' },
  'etcd.stop': { cluster: CLUSTER, incarnation: 2, seed: STEP_TEST_HOST_ID, log: { term: 2, index: 3 } },
  'k3s.set-aside': { cluster: CLUSTER, incarnation: 2, seed: OTHER, stopsPods: true },
  'k3s.stop-pods': { cluster: CLUSTER, incarnation: 2, seed: OTHER },
  'snapshot.fetch': { snapshot: OLDER_SNAPSHOT, request: REQUEST },
  'backup.drill': DRILL_PARAMS,
  'namespace.read': {
    ...STEPS['namespace.read'].example,
    ...DRILL_PARAMS,
    snapshot: { ...DRILL_PARAMS.snapshot, name: 'empty', bytes: EMPTY_ETCD.length, sha256: sha(EMPTY_ETCD) },
  },
  'namespace.restore': STEPS['namespace.restore'].example,
  'schedule.set': {
    cluster: CLUSTER,
    schedules: [
      {
        name: 'snapshot',
        cron: '0 */6 * * *',
        timeZone: 'Europe/Berlin',
        jitterS: 300,
        kind: 'snapshot.take',
        params: { datastore: 'sqlite' },
        keep: 8,
      },
    ],
  },
  'manifests.set': {
    cluster: CLUSTER,
    files: [{ name: 'web', sha256: textDigest(MANIFEST), chart: sha(CHART) }],
  },
  'vip.set': {
    cluster: CLUSTER,
    vip: { address: '10.0.0.50', iface: 'eth0', self: '10.0.0.11', peers: ['10.0.0.12', '10.0.0.13'] },
  },
  'packages.install': { addon: 'longhorn' },
  'packages.add': STEPS['packages.add'].example,
  'packages.upgrade': { ...STEPS['packages.upgrade'].example, install: 'all' },
  ...ETCD_STEP_PARAMS,
  ...CHART_STEP_PARAMS,
  ...VOLUME_STEP_PARAMS,
  'firewall.stage': { ...toRulesetParams(RULESET), windowMs: 60_000, keep: [{ proto: 'tcp', port: 22 }] },
  'firewall.commit': { rules: rulesDigest(RULESET) },
  'firewall.members': { rules: rulesDigest(RULESET), members: toMemberListDigest(MEMBERS), list: MEMBERS },
  'firewall.remove': {},
  'firewall.replace': { frontEnd: 'ufw', turn: 'off' },
}

/**
 * A case in the step contract suite: a step kind, or a variant that behaves differently with etcd or with
 * other parameters.
 */
export type StepTestCase =
  | StepKind
  | 'vip.set for other servers'
  | 'vip.set for none'
  | 'snapshot.take on etcd'
  | 'k3s.start for new certificates'
  | typeof REJOIN_CASE

const VARIANT_PARAMS: { readonly [C in Exclude<StepTestCase, StepKind>]: object } = {
  'snapshot.take on etcd': { ...STEP_TEST_PARAMS['snapshot.take'], datastore: 'etcd' },
  'k3s.start for new certificates': { ...STEP_TEST_PARAMS['k3s.start'], certificates: 1 },
  'vip.set for other servers': {
    cluster: CLUSTER,
    vip: { address: '10.0.0.50', iface: 'eth0', self: '10.0.0.11', peers: ['10.0.0.12'] },
  },
  'vip.set for none': { cluster: CLUSTER, vip: null },
  [REJOIN_CASE]: { ...STEP_TEST_PARAMS['k3s.start'], ...REJOIN_PARAMS },
}

export const CRASH_TEST_CASES: readonly StepTestCase[] = [
  ...(Object.keys(STEPS) as StepKind[]),
  ...(Object.keys(VARIANT_PARAMS) as Exclude<StepTestCase, StepKind>[]),
]

/** A rejoin isn't undone, because etcd never takes a removed member back, so only the crash tests run it. */
export const STEP_TEST_CASES: readonly StepTestCase[] = CRASH_TEST_CASES.filter((of) => of !== REJOIN_CASE)

export const stepKindOf = (of: StepTestCase): StepKind => of.replace(/ (?:on|for) .*$/, '') as StepKind

/** Returns the steps that must run on a host before a case. */
export const prerequisiteStepsOf = (of: StepTestCase): readonly StepKind[] => {
  if (of.startsWith('k3s.start for ')) return RUNNING
  return of.startsWith('vip.set for ')
    ? [...PREREQUISITES['vip.set'], 'vip.set']
    : PREREQUISITES[stepKindOf(of)]
}

/** The etcd member that the `etcd.promote` case promotes. */
export const JOINING_ETCD_MEMBER = {
  id: '14335973555231798580',
  name: 'two-f4edddc2',
  ip: '10.0.0.12',
} as const

const ANSWER_TO = toBase64Url(generateEncryptionKeyPair().publicKey)
const LETTERS = 'abcdefghijklmnopqrstuvwxyz234567'
const lettersOf = (at: number): string => LETTERS.charAt(Math.floor(at / 32)) + LETTERS.charAt(at % 32)

/**
 * Builds the order (the message that tells a host to run a step) for a test case. Pass a different `index` to
 * get another order ID.
 */
export const orderForCase = (of: StepTestCase, index = 0): TypedOrder =>
  ({
    id: OrderIdSchema.parse(
      `ord-${'a'.repeat(12)}${lettersOf(CRASH_TEST_CASES.indexOf(of))}${lettersOf(index)}`,
    ),
    run: null,
    request: null,
    cluster: CLUSTER,
    audience: STEP_TEST_HOST_ID,
    kind: stepKindOf(of),
    params: { ...STEP_TEST_PARAMS, ...VARIANT_PARAMS }[of],
    incarnation: 1,
    epoch: 1,
    fence: { resource: 'home', value: 1 },
    attempt: 1,
    createdAt: 0,
    notAfter: 1_000_000,
    ttlMs: 60_000,
    forecast: null,
    requestedBy: 'test',
    sealed: {},
    answerTo: ANSWER_TO,
  }) as TypedOrder

/** Returns the bytes served at a download URL, or null if the URL is unknown. */
export const fakeDownload = (url: string): Uint8Array | null => {
  if (url.endsWith('/v1.36.2%2Bk3s1/k3s')) return fakeK3sBinary(VERSION)
  if (url.endsWith('/v1.36.9%2Bk3s1/k3s')) return fakeK3sBinary(NEXT_VERSION)
  if (url.endsWith('/snapshots/copies/home/older/file')) return OLDER
  if (url.endsWith('/snapshots/copies/home/older/drill')) return OLDER
  if (url.endsWith('/snapshots/copies/home/empty/drill')) return EMPTY_ETCD
  if (url.endsWith(`/artifacts/sha256/${sha(CHART)}`)) return CHART
  return url.endsWith('.tar.zst')
    ? IMAGE
    : (fakeManifestDownload(url) ?? fakeCopyDownload(url) ?? fakeAgentDownload(url))
}

/** Use tmpfs if possible. These tests kill processes but never cut power, so a real disk adds nothing. */
const folder = (): string => (existsSync('/dev/shm') ? '/dev/shm' : tmpdir())

/** Creates a fake host in a temporary directory, with the files of a fresh system that runs the Drover agent. */
export const createFakeHostDir = (): string => {
  const root = join(mkdtempSync(join(folder(), 'drover-step-')), 'root')
  for (const folder of [
    '/etc/systemd/system',
    '/usr/local/bin',
    '/var/lib/drover/undo',
    '/run/drover',
    '/sys/class/net/lo',
    '/proc/net',
  ]) {
    mkdirSync(`${root}${folder}`, { recursive: true })
  }
  writeFileSync(
    `${root}/proc/net/route`,
    'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT\n',
  )
  writeFileSync(`${root}/etc/hostname`, 'one\n')
  mkdirSync(`${root}/etc/drover`, { recursive: true })
  for (const path of ['/usr/sbin/keepalived', '/usr/bin/curl', '/usr/bin/apt-get']) {
    mkdirSync(dirname(`${root}${path}`), { recursive: true })
    writeFileSync(`${root}${path}`, '')
  }
  for (const name of SYSCTL_NAMES) {
    const path = `${root}/proc/sys/${name.replaceAll('.', '/')}`
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, '0\n')
  }
  return root
}

/** Pre-existing snapshots, keyed by the step that needs them. */
const EXISTING_SNAPSHOTS: Partial<Record<StepKind, readonly string[]>> = {
  'snapshot.delete': ['older'],
  'snapshot.copy': ['older'],
  'k3s.restore': ['older'],
  'snapshot.tidy': ['before-v1.35.1-k3s1-1', 'before-v1.36.1-k3s1-1'],
}

/** Setup done by something other than a Drover step, on the host or elsewhere in the cluster. */
const EXTERNAL_SETUP: Partial<Record<StepKind, (root: string) => void>> = {
  'etcd.promote': (root) => simulateEtcdJoin(root, JOINING_ETCD_MEMBER),
  'etcd.discard': (root) => rmSync(`${root}${SERVER}/db/etcd/member/wal`, { recursive: true }),
  'etcd.stop': writeEtcdLog,
  ...COPY_STEP_SETUP,
  ...AGENT_STEP_SETUP,
  ...ETCD_STEP_SETUP,
  ...CHART_STEP_SETUP,
  ...VOLUME_STEP_SETUP,
  ...MAINTENANCE_STEP_SETUP,
  'k3s.adopt': makeK3sUnmanaged,
  'k3s.merge-settings': keepSetting,
  'firewall.replace': installSimUfw,
  'backup.drill': setAvailableMemory,
  'namespace.read': setAvailableMemory,
  'namespace.restore': (root) => putNamespaceExport(root, STEP_TEST_SECRETS),
  'tokens.read': writeK3sTokenFiles,
}

/** Steps that need an existing Node. */
const HAVE_NODE: ReadonlySet<StepKind> = new Set(['node.drain', 'node.delete', 'node.label'])

/**
 * Creates preconditions that no step produces: older snapshots, rollback copies from restores, and a joining
 * server.
 */
export const createStepPreconditions = (root: string, kind: StepKind): void => {
  EXTERNAL_SETUP[kind]?.(root)
  if (kind === 'etcd.remove')
    updateHostState(root, ({ etcd }) => void etcd?.members.push({ ...JOINING_ETCD_MEMBER, learner: false }))
  if (HAVE_NODE.has(kind)) updateHostState(root, (state) => void (state.nodes['two'] = false))
  if (kind === 'node.uncordon')
    updateHostState(root, (state) => void ((state.nodes['two'] = true), state.marked.push('two')))
  for (const name of EXISTING_SNAPSHOTS[kind] ?? []) putSnapshot(root, name)
  if (kind !== 'snapshot.tidy') return
  for (const incarnation of [2, 3]) putRollbackCopy(root, incarnation)
  writeFileSync(`${root}/var/lib/drover/claim.json`, JSON.stringify({ ...CLAIM, incarnation: 3 }))
}

const SERVER = '/var/lib/rancher/k3s/server'

const putRollbackCopy = (root: string, incarnation: number): void => {
  const folder = `${root}${SERVER}/db.before-${String(incarnation)}`
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  writeFileSync(`${folder}/state.db`, 'data before', { mode: 0o600 })
  for (const path of [`${folder}/state.db`, folder]) utimesSync(path, incarnation, incarnation)
}

const putSnapshot = (root: string, name: string): void => {
  const folder = `${root}/var/lib/drover/snapshots/${name}`
  mkdirSync(`${folder}`, { recursive: true, mode: 0o700 })
  writeFileSync(`${folder}/state.db`, OLDER, { mode: 0o600 })
  writeFileSync(`${folder}/meta.json`, `${JSON.stringify({ ...OLDER_SNAPSHOT, name })}\n`, { mode: 0o600 })
}

/** Returns the fake host rooted at a directory. */
export const fakeHostAt = (root: string, answer?: FakeHostOptions['answer']): HostWriter =>
  createFakeHost({ root, origin: fakeDownload, ...(answer === undefined ? {} : { answer }) })

/** Removes a fake host's root directory and the files next to it. */
export const removeFakeHostDir = (root: string): void =>
  rmSync(join(root, '..'), { recursive: true, force: true })
