import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { createMessage } from '@drover/protocol'
import { buildSampleConditions } from '@drover/test/kit/cli/conditions.ts'
import {
  SAMPLE_CLUSTER,
  SAMPLE_HOST,
  SAMPLE_IDS,
  SAMPLE_PLAN,
  SAMPLE_RUN,
} from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { CliError } from '../cli-error.ts'

const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** Each secret, and a log line that contains it in place of `%`. */
const SECRETS: readonly (readonly [secret: string, line: string])[] = [
  ['k3sserverpassword', `joining with K10${'ab'.repeat(32)}::server:%`],
  ['plainagenttoken', 'K3S_TOKEN=% k3s agent'],
  ['abcdef.0123456789abcdef', 'bootstrap %'],
  [`drvj1_${'j'.repeat(10)}_${'k'.repeat(52)}`, 'join %'],
  [`drvp1_${'p'.repeat(10)}_${'q'.repeat(52)}`, 'API %'],
  ['eyJhbGciOiJSUzI1.eyJpc3MiOiJr.c2lnbmF0', 'service account %'],
  ['MHcCAQEEIPrivate', '-----BEGIN EC PRIVATE KEY-----\n%\n-----END EC PRIVATE KEY-----'],
  [base64('a line of a private key without a header'), 'k3s[1]: %'],
  [base64('-----BEGIN kubeconfig'), 'client-key-data: %'],
  ['T01/B02/slackpath', 'POST https://hooks.slack.com/services/% failed'],
  ['ntfy-topic', 'Post "https://ntfy.example.com:8443/%": timeout'],
  ['urlpassword', 'proxy http://anna:%@proxy:3128'],
  ['urltoken', 'clone https://%@github.com/a/b'],
  ['oidcvalue', 'kube-apiserver --oidc-client-secret=%'],
  ['tskey-vpn', 'name=tailscale,joinKey=%'],
  ['s3-secret-option', 'S3 rejects %'],
  ['argument-secret', 'invalid value %'],
  ['grafana-pw', 'helm: cannot use %'],
  ['value-under-a-plain-key', 'helm: cannot use %'],
  ['manifest-string', 'apply failed for %'],
  ['manifest-data', 'apply failed for %'],
  [base64('manifest-data'), 'illegal base64 %'],
]
/** Secrets that only the spec or a plan's diff holds. */
const OTHER_SECRETS = ['short', '918273', 'inconfigmap', 'earlier-value']
const LEAK = SECRETS.map(([secret, line]) => line.replace('%', secret)).join('\n')
const USEFUL =
  'Get "https://10.0.0.11:6443/readyz": refused, see /var/lib/rancher/k3s/agent/containerd/containerd.log'

const SPEC = {
  ...SAMPLE_CLUSTER.spec,
  options: { 'etcd-s3-secret-key': 's3-secret-option', disable: ['traefik'] },
  serverOptions: { 'kube-apiserver-arg': ['some-password=argument-secret', 'v=2'] },
  addons: [
    {
      name: 'monitoring',
      values: {
        grafana: { adminPassword: 'grafana-pw', a: ['value-under-a-plain-key', 'short'], pin: 918_273 },
      },
    },
    {
      name: 'mine',
      manifest: `kind: Secret\nstringData: { a: manifest-string }\ndata: { b: ${base64('manifest-data')} }\n---\nkind: ConfigMap\ndata: { c: inconfigmap }`,
    },
  ],
}

const OUTLINE = {
  id: SAMPLE_IDS.forecast,
  cluster: 'home',
  createdAt: 1,
  createdBy: 'admin',
  state: 'approved',
  does: [],
  before: null,
  after: null,
  steps: 1,
  right: 'operate',
  isFinal: false,
  hasSpec: true,
  run: null,
}
const EVENT = {
  id: '1',
  at: 1,
  who: null,
  from: null,
  text: LEAK,
  cluster: 'home',
  forecast: null,
  refused: null,
}

const answersFor = (hosts: number): Record<string, unknown> => {
  const report = buildSampleConditions(hosts, (host) => host === `node-${String(hosts)}`)
  const members = report.hosts.map(({ name: host }) => ({
    ...SAMPLE_CLUSTER.members[0],
    host,
    online: host !== 'node-2',
  }))
  const findings = [{ level: 'asks', on: [], said: createMessage('finding.addon-late.why', { why: LEAK }) }]
  const logs = members.flatMap(({ host }) =>
    ['k3s', 'drover-agent'].map((unit) => [
      `GET /api/v1/hosts/${host}/logs?unit=${unit}&lines=999`,
      { host, unit, lines: [...LEAK.split('\n'), USEFUL] },
    ]),
  )
  return {
    ...(Object.fromEntries(logs) as object),
    'GET /api/v1/clusters/home': { ...SAMPLE_CLUSTER, spec: SPEC, members, findings },
    'POST /api/v1/clusters/home/conditions/check': {
      ...report,
      conditions: report.conditions.map((one) => ({ ...one, evidence: LEAK })),
    },
    'GET /api/v1/hosts': [{ ...SAMPLE_HOST, k3s: { state: 'failed', version: null, lastFatal: LEAK } }],
    'GET /api/v1/versions': [],
    'GET /api/v1/health': { status: 'ok', version: '0.4.0', epoch: 1, hosts, online: 1, database: 'ok' },
    'GET /api/v1/tasks': new CliError(3, 'your token is limited to home', { code: 'auth.forbidden' }),
    'GET /api/v1/forecasts?cluster=home&limit=5': [OUTLINE],
    [`GET /api/v1/forecasts/${SAMPLE_IDS.forecast}`]: {
      ...SAMPLE_PLAN,
      diffs: { spec: [{ name: 'spec', lines: ['- a: earlier-value'], omitted: 0 }], files: [] },
    },
    'GET /api/v1/runs?cluster=home&limit=5': [
      { ...SAMPLE_RUN, orders: SAMPLE_RUN.orders.map((order) => ({ ...order, evidence: LEAK })) },
    ],
    'GET /api/v1/log?cluster=home': { entries: [EVENT], earlier: '1-1' },
    'GET /api/v1/log?cluster=home&before=1-1': { entries: [EVENT], earlier: null },
  }
}

const fixture = {} as { folder: string; path: string }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-doctor-'))
  fixture.path = join(fixture.folder, 'report.tar.gz')
  writeFileSync(join(fixture.folder, 'journalctl'), `#!/bin/sh\ncat <<'END'\n${LEAK}\nEND\n`, { mode: 0o755 })
  vi.stubEnv('PATH', `${fixture.folder}:${process.env['PATH'] ?? ''}`)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(fixture.folder, { recursive: true })
})

const doctor = (answers: Record<string, unknown>, path = fixture.path): ReturnType<typeof runCliCommand> =>
  runCliCommand(['doctor', 'home', '--bundle', path], { answers })
const names = (): readonly string[] =>
  String(execFileSync('tar', ['-tzf', fixture.path]))
    .trim()
    .split('\n')
const fileText = (name: string): string =>
  String(execFileSync('tar', ['-xzOf', fixture.path, `drover/${name}`]))
const missing = (): unknown => (JSON.parse(fileText('about.json')) as { missing: unknown }).missing

it('a bundle contains none of the secrets planted in logs, spec, plans, runs, events and facts', async () => {
  expect((await doctor(answersFor(3))).code).toBe(3)
  const all = gunzipSync(readFileSync(fixture.path)).toString()
  const planted = [...SECRETS.map(([secret]) => secret), ...OTHER_SECRETS]
  expect(planted.filter((secret) => all.includes(secret))).toEqual([])
  expect(fileText('hosts/node-1/k3s.log')).toContain(USEFUL)
  expect(JSON.parse(fileText('clusters/home/spec.json'))).toMatchObject({
    options: { disable: ['traefik'] },
    serverOptions: { 'kube-apiserver-arg': ['some-password=[secret]', 'v=2'] },
  })
  expect(statSync(fixture.path).mode & 0o777).toBe(0o600)
  expect(names()).toMatchInlineSnapshot(`
    [
      "drover/about.json",
      "drover/clusters/home/cluster.json",
      "drover/clusters/home/conditions.json",
      "drover/clusters/home/events.json",
      "drover/clusters/home/plans.json",
      "drover/clusters/home/runs.json",
      "drover/clusters/home/spec.json",
      "drover/coordinator/findings.json",
      "drover/coordinator/health.json",
      "drover/coordinator/journal.log",
      "drover/hosts.json",
      "drover/hosts/node-1/drover-agent.log",
      "drover/hosts/node-1/k3s.log",
      "drover/hosts/node-3/drover-agent.log",
      "drover/hosts/node-3/k3s.log",
      "drover/versions.json",
    ]
  `)
})

it('a bundle has the logs of 20 hosts, the failing one among them, and notes what is left out', async () => {
  await doctor(answersFor(30))
  expect(names().filter((name) => name.endsWith('/k3s.log'))).toHaveLength(20)
  expect(names()).toContain('drover/hosts/node-30/k3s.log')
  expect(missing()).toEqual([
    'coordinator/tasks.json: your token is limited to home',
    'logs of node-2: unreachable',
    'logs of node-21 to node-29: a bundle has the logs of at most 20 hosts',
  ])
})

it("while the coordinator is down, the bundle still has this machine's journal of it", async () => {
  const down = new CliError(1, "can't reach the coordinator")
  const paths = ['clusters/home', 'hosts', 'versions', 'health', 'tasks', 'findings']
  const { code } = await doctor(Object.fromEntries(paths.map((path) => [`GET /api/v1/${path}`, down])))
  expect([code, names()]).toEqual([1, ['drover/about.json', 'drover/coordinator/journal.log']])
})

it('an existing file or a missing folder is refused before any request is sent', async () => {
  writeFileSync(fixture.path, 'mine')
  for (const path of [fixture.path, join(fixture.folder, 'no', 'report.tar.gz')])
    expect(await doctor({}, path)).toMatchObject({ code: 2, sent: [] })
  expect([readFileSync(fixture.path, 'utf8'), existsSync(join(fixture.folder, 'no'))]).toEqual([
    'mine',
    false,
  ])
})
