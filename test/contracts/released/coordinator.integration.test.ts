import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { extname, join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished } from 'vitest'
import type { Finding, HostId, HostResponse, Message } from '@drover/protocol'
import { isAdvice } from '@drover/protocol/summary'
import { runRotateKeyCommand } from '../../../packages/coordinator/src/app/commands/rotate-key.ts'
import { convertBackups } from '../../../packages/coordinator/src/backups/snapshots/convert-backups.ts'
import { verifyBackup } from '../../../packages/coordinator/src/backups/snapshots/open-backup.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { runClusterLifecycle } from '../../kit/coordinator/cluster-lifecycle.ts'
import { checkGetRoutes } from './check-get-routes.ts'
import { readReleasedApiSchemas } from './released-api.ts'
import { RELEASED_FIXTURES_DIR, unpackReleaseFixture, RELEASED_VERSIONS } from './unpack.ts'

const folders: string[] = []
const unpackTemporarily = (version: string, archive: string): string => {
  const root = unpackReleaseFixture(version, archive)
  folders.push(root)
  return root
}
afterEach(() => folders.splice(0).forEach((root) => rmSync(root, { recursive: true, force: true })))

type RecordedResponses = { readonly at: number; readonly answers: Readonly<Record<string, unknown>> }

/** The event log formats its lines when it is read, so a reworded message changes old entries too. */
const withCurrentWording = (recorded: string): string =>
  recorded
    .replaceAll('the coordinator has copied snapshot', 'the coordinator has backed up snapshot')
    .replaceAll('and checked that the copy opens', 'and verified the backup')

const withRotationRight = (value: Record<string, unknown> | null): unknown =>
  value?.['id'] === 'fc-kdosrmxcnzh7tk54' && 'right' in value ? { ...value, right: 'operate' } : value

/**
 * Applies four corrections to a recorded response. An unreachable host, as every host is here, shows
 * `unknown` instead of its last state. The plan that replaced `five` doesn't list it among the servers, and
 * the snapshots on its lost disk aren't listed. An operator may approve the plan that rotated the token. What
 * a plan does has a test of its own, because it now comes from the plan's steps.
 */
const corrected = (path: string, recorded: unknown): unknown =>
  JSON.parse(JSON.stringify(recorded), (key, value: Record<string, unknown> | null) => {
    if (path.endsWith('/fc-yzmt6zxrhbkilt3c') ? key === 'roles' : path === '/api/v1/snapshots' && key === '')
      return (value as unknown as { host: string }[]).filter(({ host }) => host !== 'five')
    if (path.startsWith('/api/v1/forecasts') && key === 'does' && Array.isArray(value)) return undefined
    if (value?.['online'] !== false) return withRotationRight(value)
    const { k3s } = value
    if (typeof k3s === 'string') return { ...value, k3s: 'unknown', node: 'unknown' }
    return 'fingerprint' in value
      ? { ...value, etcd: null, node: null, k3s: k3s && { ...(k3s as object), state: 'unknown' } }
      : value
  })

const isAdded = (message: Message): boolean => isAdvice(message) || message.code === 'finding.old-agents'

/**
 * Parses a response, and drops what those releases didn't give: standing advice, and the finding on their own
 * agents.
 */
const withoutAdvice = (text: string): unknown =>
  JSON.parse(text, (key, value: unknown) =>
    key === 'findings'
      ? (value as (Finding | Message)[]).filter((one) => !isAdded('said' in one ? one.said : one))
      : value,
  )

const BACKUPS: Readonly<Record<string, readonly string[]>> = {
  '0d90f54': ['before-etcd-1 alone', 'manual-3astyz6x6jzhtqms asked', 'restored-2 alone'],
  '3312bca9': ['manual-un34tfcejxp5gflv asked'],
}

it('the plans that an older release has stored get their effects from their steps', async () => {
  const root = join(unpackTemporarily('3312bca9', 'coordinator-home.tar.gz'), 'coordinator')
  const { at } = JSON.parse(
    readFileSync(join(RELEASED_FIXTURES_DIR, '3312bca9', 'answers.json'), 'utf8'),
  ) as RecordedResponses
  const coordinator = await startTestCoordinator({ root, clock: createTestClock(at) })
  const { text } = await callApi(coordinator, 'GET /api/v1/forecasts?approved=yes', {
    token: await coordinator.token('admin'),
    headers: { host: '10.0.0.2:8443' },
  })
  await coordinator.stop()
  const outlines = JSON.parse(text) as readonly { readonly does: readonly Message[] }[]
  expect(outlines.map(({ does }) => does.map((phrase) => phrase.text).join('; '))).toMatchInlineSnapshot(`
    [
      "removes five; adds 1 server (two); turns on the firewall on two; updates the k3s settings on four, one, three; updates the snapshot schedule on one, three",
      "replaces the server token; restarts k3s on five, one, three",
      "upgrades k3s from v1.36.2+k3s1 to v1.36.2+k3s2 on five, four, one, three",
      "creates home with 3 servers and 1 agent; turns on the firewall on five, four, one, three; installs hello",
    ]
  `)
})

describe.each(RELEASED_VERSIONS)('data directory written by the coordinator of release %s', (version) => {
  it("given an older release's data, the API responses have everything that they had in that release", async () => {
    const { at, answers } = JSON.parse(
      withCurrentWording(readFileSync(join(RELEASED_FIXTURES_DIR, version, 'answers.json'), 'utf8')),
    ) as RecordedResponses
    const root = join(unpackTemporarily(version, 'coordinator-home.tar.gz'), 'coordinator')
    const coordinator = await startTestCoordinator({ root, clock: createTestClock(at) })
    const token = await coordinator.token('admin')
    const headers = { host: '10.0.0.2:8443' }
    for (const [path, expected] of Object.entries(answers)) {
      const { status, text } = await callApi(coordinator, `GET ${path}`, { token, headers })
      expect([path, status, withoutAdvice(text)]).toMatchObject([path, 200, corrected(path, expected)])
    }
    const stored = [...coordinator.context.state.hosts.values()].map(({ name, facts }) => [
      name,
      [facts?.value.facts.k3s?.state, facts?.value.facts.etcd?.id],
    ])
    const hosts = answers['/api/v1/hosts'] as readonly HostResponse[]
    expect(Object.fromEntries(stored)).toMatchObject(
      Object.fromEntries(hosts.map(({ name, k3s, etcd }) => [name, [k3s?.state, etcd?.id]])),
    )
    await coordinator.plan()
    expect(coordinator.lines.filter(({ level }) => level === 'error')).toEqual([])
    await coordinator.stop()
  })

  it('the stored default API level is ignored, and a request that names none is answered in full', async () => {
    const root = join(unpackTemporarily(version, 'coordinator-home.tar.gz'), 'coordinator')
    const coordinator = await startTestCoordinator({ root })
    onTestFinished(() => coordinator.stop())
    const { db, state } = coordinator.context
    const stored = await db.selectFrom('setting').select('value').where('key', '=', 'api-level').execute()
    expect(stored).toEqual([{ value: version === '0d90f54' ? '1' : '2' }])
    await coordinator.plan()
    const token = await coordinator.token('admin')
    const { faults, servedShare } = await checkGetRoutes(readReleasedApiSchemas('5977d934'), state, (path) =>
      callApi(coordinator, `GET ${path}`, { token, headers: { host: '10.0.0.2:8443' } }),
    )
    expect(faults).toEqual([])
    expect(servedShare).toBeGreaterThan(0.7)
  })

  it('every backup from an older release names the host that uploaded it, and can be decrypted', async () => {
    const root = join(unpackTemporarily(version, 'coordinator-home.tar.gz'), 'coordinator')
    const coordinator = await startTestCoordinator({ root })
    const { context } = coordinator
    const copies = [...context.state.backups.values()]
    expect(copies.map(({ snapshot, word }) => `${snapshot.name} ${word}`).toSorted()).toEqual(
      BACKUPS[version],
    )
    for (const backup of copies) {
      expect(context.state.hosts.has(backup.from as HostId)).toBe(true)
      await verifyBackup(context, backup)
    }
    await coordinator.stop()
  })
})

describe('data directory of release 0d90f54 only', () => {
  const version = '0d90f54'

  it("an older release's backups become archives with their tokens, which replace the old files", async () => {
    const root = join(unpackTemporarily(version, 'coordinator-home.tar.gz'), 'coordinator')
    const extensions = (): string[] => readdirSync(join(root, 'snapshots/home')).map(extname).toSorted()
    const coordinator = await startTestCoordinator({ root })
    const { context } = coordinator
    expect(extensions()).toEqual(['.copy', '.copy', '.copy'])
    await convertBackups(context, new AbortController().signal)
    expect(extensions()).toEqual(['.age', '.age', '.age', '.manifest', '.manifest', '.manifest'])
    for (const backup of context.state.backups.values()) {
      expect(backup.lacksToken).toBe(false)
      await verifyBackup(context, backup)
    }
    await coordinator.stop()
  })

  it('TLS key rotation is refused, naming the hosts whose Drover agents are too old to accept a new key', async () => {
    const dataDir = dataDirAt(join(unpackTemporarily(version, 'coordinator-home.tar.gz'), 'coordinator'))
    const before = readFileSync(dataDir.tlsKey, 'utf8')
    await expect(runRotateKeyCommand(['tls'], { dataDir, now: Date.now() })).rejects.toThrow(
      /too old to accept a new key.*: node-1, /,
    )
    expect(readFileSync(dataDir.tlsKey, 'utf8')).toBe(before)
  })

  it('the coordinator finishes a plan that an older release began, once its agents are updated, without starting any step twice', async () => {
    const ledger = await runClusterLifecycle(unpackTemporarily(version, 'half-run.tar.gz'))
    expect(ledger).toEqual([
      ...['binary.install', 'k3s.config', 'k3s.start', 'kubeconfig.read', 'k3s.uninstall'].map(
        (kind) => `node-1 ${kind}`,
      ),
      ...['binary.install', 'k3s.config', 'k3s.start', 'k3s.uninstall'].map((kind) => `node-2 ${kind}`),
    ])
  })
})
