import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Order, STEPS, CAPABILITY_FLOOR, createMessage, encodeCapabilityLevel } from '@drover/protocol'
import { formatReleaseKey, openSignedRelease } from '@drover/protocol/node'
import { releaseIdOf } from '@drover/protocol/agent-update'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { sendDueAlerts } from '../../../packages/coordinator/src/health/notify/send-alerts.ts'
import { advanceRollouts } from '../../../packages/coordinator/src/automation/rollouts/advance-rollouts.ts'
import { readNotificationChannels } from '../../../packages/coordinator/src/store/notification-channels.ts'
import { createAgentUpdateTasks } from '../../../packages/coordinator/src/automation/rollouts/start-agent-update.ts'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '../../kit/coordinator/coordinator.ts'
import {
  advanceOneSecond,
  connectAllHosts,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '../../kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
  reportFacts,
  unstartedOrdersOf,
} from '../../kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '../../kit/coordinator/scripted-host-types.ts'
import {
  buildTestRelease,
  testReleaseKey,
  updateParamsOf,
  writeTestAssets,
} from '../../kit/release/agent-release.ts'
import { disconnectTimesOf } from '../../../packages/coordinator/src/hosts/sessions/flapping.ts'
import { makeAction } from '../../../packages/coordinator/src/core/planner/actions/action.ts'
import { submitOrder } from '../../../packages/coordinator/src/hosts/orders/submit-order.ts'
import { readOrderOutcome } from '../../../packages/coordinator/src/hosts/orders/await-order.ts'
import { buildAuthenticatedHello } from '../../kit/wire/greeting.ts'

const OLD = buildTestRelease('0.8.0')
const NEXT = buildTestRelease('0.8.1')
const OTHER_KEY = formatReleaseKey(testReleaseKey(9))
const signal = new AbortController().signal

type Agent = { release: string; key: string | null; denied: string | null }
const lab = {} as {
  folder: string
  coordinator: TestCoordinator
  token: string
  key: string
  hosts: [ScriptedHost, ScriptedHost, ...ScriptedHost[]]
  nodes: ScriptedFleet['nodes']
  tasks: ReturnType<typeof createAgentUpdateTasks>
}

const drover = (...argv: readonly string[]) => runCliAgainst(lab, argv)
const upgrade = (...argv: readonly string[]) =>
  drover('upgrade', 'agents', '--release', lab.folder, '--wave-wait', '0', ...argv)
const agentOf = (host: ScriptedHost): Agent => host.facts.agent as unknown as Agent
const setAgent = (host: ScriptedHost, agent: Partial<Agent>): void => {
  host.facts = { ...host.facts, agent: { ...agentOf(host), ...agent } as unknown as null }
}

const behave = (host: ScriptedHost, { kind, params }: Order): null => {
  if (kind === 'agent.rekey') setAgent(host, { key: STEPS[kind].params.parse(params).key })
  if (kind !== 'agent.update') return null
  const [release] = openSignedRelease(STEPS[kind].params.parse(params).signed)?.releases ?? []
  setAgent(host, { release: release === undefined ? '' : releaseIdOf(release) })
  return null
}

const addHost = async (name: string, agent: Partial<Agent> = {}, facts = {}): Promise<ScriptedHost> => {
  const number = lab.hosts.length + 1
  const labels = { role: ['server', 'worker'][number - 1] ?? 'none' }
  const host = makeScriptedHost({
    name,
    ip: `10.0.0.${String(10 + number)}`,
    labels,
    facts: { agentVersion: '0.8.0', ...facts },
  })
  setAgent(host, { release: OLD.id, key: lab.key, denied: null, ...agent })
  host.script = (order) => behave(host, order)
  lab.hosts.push(host)
  await enrolHost(lab.coordinator, host)
  return host
}

const tick = async (): Promise<void> => {
  for (const task of lab.tasks) if ('run' in task) await task.run(lab.coordinator.context, signal)
  await advanceRollouts(lab.coordinator.context, signal)
}
const pass = async (seconds: number): Promise<void> => {
  for (let second = 0; second < seconds; second += 1) {
    await tick()
    await advanceOneSecond(lab.coordinator, lab)
  }
}
const updatesOf = ({ ledger }: ScriptedHost): number =>
  ledger.filter(({ kind }) => kind === 'agent.update').length
const rolloutStates = (): string[] =>
  [...lab.coordinator.context.state.rollouts.values()].map(({ state }) => state)

const start = async (more: { root?: string; clock?: TestCoordinator['clock'] } = {}): Promise<void> => {
  lab.coordinator = await startTestCoordinator({ assetsFolder: join(lab.folder, 'assets'), ...more })
  lab.tasks = createAgentUpdateTasks()
}
const restart = async (): Promise<void> => {
  const { root, clock, stop } = lab.coordinator
  await stop()
  await start({ root, clock })
  await connectAllHosts(lab.coordinator, lab)
}

beforeEach(async () => {
  lab.folder = mkdtempSync(join(tmpdir(), 'drover-update-'))
  vi.stubEnv('DROVER_RELEASE_KEY_FILE', join(lab.folder, 'key'))
  writeTestAssets(lab.folder, NEXT)
  await start()
  Object.assign(lab, { token: await lab.coordinator.token('admin'), hosts: [], nodes: {} })
  lab.key = (
    JSON.parse((await drover('release-key', 'create', '-o', 'json')).out) as { publicKey: string }
  ).publicKey
  await addHost('node-1')
  await addHost('node-2')
})
afterEach(async () => {
  vi.unstubAllEnvs()
  await lab.coordinator.remove()
  rmSync(lab.folder, { recursive: true })
})

const createCluster = async (): Promise<void> => {
  const { coordinator, token } = lab
  const { json } = await callApi(coordinator, 'POST /api/v1/clusters/home/forecast', {
    token,
    body: { spec: SMALL_SPEC },
  })
  await callApi(coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
    token,
    body: { hash: json['hash'] },
  })
  while (runStateOf(coordinator) !== 'done') await advanceOneSecond(coordinator, lab)
}

it('the release key is private and never overwritten, and every join command pins its public half', async () => {
  const path = join(lab.folder, 'key')
  const text = readFileSync(path, 'utf8')
  expect(statSync(path).mode & 0o777).toBe(0o600)
  expect(await drover('release-key', 'create')).toMatchObject({
    code: 1,
    err: expect.stringContaining('never overwritten') as string,
  })
  expect(readFileSync(path, 'utf8')).toBe(text)
  const { json } = await callApi(lab.coordinator, 'POST /api/v1/tokens', { token: lab.token, body: {} })
  expect(String(json['line']).split(' ').slice(-2)).toEqual(['--release-key', lab.key])
  await callApi(lab.coordinator, 'PUT /api/v1/agent-updates/key', {
    token: lab.token,
    body: { key: OTHER_KEY },
  })
  const { out, err } = await drover('join-command', '-q')
  expect([out.match(/drvr1_\w+/g), err]).toEqual([[lab.key], expect.stringContaining(OTHER_KEY)])
  writeFileSync(path, `\uFEFF${text.replaceAll('\n', ' \r\n')}`)
  expect((await drover('release-key', 'show')).out).toBe(`${lab.key}\n`)
  writeFileSync(path, text.replace('drvrs1_', 'drvrs1_a'))
  expect((await drover('release-key', 'show')).err).toContain('is damaged')
  chmodSync(path, 0o644)
  expect((await drover('release-key', 'show')).err).toContain('chmod 600')
})

it('hosts in and outside clusters are updated once each, across a restart of the coordinator', async () => {
  await createCluster()
  await addHost('spare')
  expect(await upgrade('--dry-run')).toMatchObject({
    code: 0,
    out: expect.stringContaining(`Drover agent ${NEXT.id}`) as string,
  })
  expect(await upgrade()).toMatchObject({ code: 3, err: expect.stringContaining('--yes') as string })
  expect(rolloutStates()).toEqual([])
  expect(await upgrade('--yes')).toMatchObject({ code: 0 })
  await tick()
  await tick()
  expect(
    lab.hosts.map((host) => unstartedOrdersOf(lab.coordinator, host).length).toSorted((a, b) => a - b),
  ).toEqual([0, 0, 1])
  await restart()
  await pass(40)
  expect(lab.hosts.map((host) => [agentOf(host).release, updatesOf(host)])).toEqual(
    lab.hosts.map(() => [NEXT.id, 1]),
  )
  expect(rolloutStates()).toEqual([])
  expect((await upgrade('--yes')).out).toContain('Nothing to do')
})

it("hosts that can't update themselves are named with their next step, and get no order", async () => {
  await addHost('bare', { key: null })
  await addHost('foreign', { key: OTHER_KEY })
  await addHost('vetoed', { denied: 'the file /etc/drover/VETO exists' })
  await addHost('ahead', {}, { agentVersion: '0.9.0' })
  await addHost('ancient', {}, { agentVersion: '0.7.0', takes: ['capability.7'] })
  const { code, out } = await upgrade('--yes')
  expect(code).toBe(3)
  expect(out).toMatch(/bare: no release key is pinned.*\n.*drover add host root@10\.0\.0\.13\n/)
  expect(out).toMatch(/ancient: a Drover agent older than 0\.8\.0.*\n.*drover add host root@10\.0\.0\.17\n/)
  for (const text of ['foreign: another release key', 'vetoed: the host forbids it', 'ahead: 0.9.0 is newer'])
    expect(out).toContain(text)
  await pass(6)
  expect(lab.hosts.map(updatesOf)).toEqual([1, 1, 0, 0, 0, 0, 0])
  expect((await upgrade('--host', 'node1')).err).toContain('Did you mean node-1?')
})

it("nothing is signed if the coordinator's files differ from the operator's copy", async () => {
  writeTestAssets(lab.folder, buildTestRelease('0.8.1', { 'agent.cjs': 'the real one' }))
  expect(await upgrade('--yes')).toMatchObject({
    code: 3,
    err: expect.stringContaining(`the coordinator offers the Drover agent ${NEXT.id}`) as string,
  })
  expect((await drover('upgrade', 'agents', '--yes')).err).toContain('has no Drover agent for amd64')
  expect(JSON.parse((await drover('upgrade', 'policy', '-o', 'json')).out)).toMatchObject({ signed: null })
  expect((await drover('upgrade', 'agents', '--trust-coordinator', '--yes')).out).toContain('UNCHECKED')
})

it('the coordinator serves each file by its hash, and refuses a signature that it has no use for', async () => {
  const { signed, downloads } = updateParamsOf(NEXT)
  const sha256 = downloads[1]?.sha256 ?? ''
  const file = await lab.coordinator.app.inject({
    url: `/artifacts/sha256/${sha256}`,
    headers: { host: '10.0.0.1:8443' },
  })
  expect(file.rawPayload).toEqual(NEXT.part(sha256))
  const codeOf = async (body: object) =>
    (await callApi(lab.coordinator, 'POST /api/v1/agent-updates', { token: lab.token, body })).json['code']
  expect(await codeOf({ signed: { ...signed, key: OTHER_KEY } })).toBe('update.signature')
  expect(await codeOf({ signed: updateParamsOf(OLD).signed })).toBe('update.release')
  expect(await codeOf({ signed: updateParamsOf(NEXT, { expiresAt: 1 }).signed })).toBe('update.expired')
})

it('a rollback stops the rollout and the policy, and is repeated only on request', async () => {
  const [first, second] = lab.hosts
  for (const host of lab.hosts) host.script = () => ({ code: 'update.failed', message: `${NEXT.id} crashed` })
  await drover('upgrade', 'policy', 'auto')
  await upgrade('--yes')
  await pass(5)
  await restart()
  await pass(3)
  expect([updatesOf(first), updatesOf(second), rolloutStates()]).toEqual([1, 0, ['stopped']])
  expect((await drover('upgrade', 'policy')).out).toContain('is stopped')
  second.script = (order) => behave(second, order)
  expect((await upgrade('--yes', '--host', 'node-2')).code).toBe(0)
  await pass(25)
  expect([updatesOf(first), updatesOf(second), rolloutStates()]).toEqual([1, 1, []])
  expect((await upgrade('--yes')).out).toContain(`node-1: its last update failed: ${NEXT.id} crashed`)
  await pass(3)
  expect(updatesOf(first)).toBe(2)
})

it('the policy updates a late-comer until the signature expires', async () => {
  await upgrade('--yes', '--sign-only', '--valid-for', '1h')
  await pass(2)
  expect(lab.hosts.map(updatesOf)).toEqual([0, 0])
  await drover('upgrade', 'policy', 'auto')
  await pass(3)
  await addHost('late')
  await pass(30)
  lab.coordinator.clock.advance(3_600_000)
  await addHost('too-late')
  await pass(3)
  expect(lab.hosts.map(updatesOf)).toEqual([1, 1, 1, 0])
  expect((await drover('upgrade', 'policy')).out).toContain('the signature expired')
})

it("an update waits for a host's running step, and its disconnection raises no alert", async () => {
  await createCluster()
  const {
    coordinator,
    token,
    hosts: [server],
    nodes,
  } = lab
  await callApi(coordinator, 'POST /api/v1/receivers', {
    token,
    body: { name: 'hook', to: 'http://127.0.0.1:1/' },
  })
  await callApi(coordinator, 'POST /api/v1/clusters/home/snapshots', { token, body: {} })
  await coordinator.plan()
  await upgrade('--yes', '--host', 'node-1')
  const sent = () => unstartedOrdersOf(coordinator, server).map(({ kind }) => kind)
  for (let times = 0; times < 3; times += 1) await tick()
  expect(sent()).toEqual(['snapshot.take'])
  await advanceOneSecond(coordinator, lab)
  while (!sent().includes('agent.update')) {
    await advanceOneSecond(coordinator, lab)
    await tick()
  }
  for (let times = 0; times < 3; times += 1) {
    await connectHost(coordinator, server, nodes)
    await disconnectHost(coordinator, server)
  }
  const alertsAfter = async (seconds: number) => {
    coordinator.clock.advance(seconds * 1000)
    await reportFacts(coordinator, lab.hosts[1], nodes)
    await sendDueAlerts(coordinator.context)
    const kinds = (await readNotificationChannels(coordinator.context.db)).flatMap(({ notices }) => notices)
    return kinds.filter(({ cause }) => cause.about.includes('node-1')).map(({ cause }) => cause.kind)
  }
  expect([await alertsAfter(120), disconnectTimesOf(coordinator.context.state).size]).toEqual([[], 0])
  expect(await alertsAfter(200)).toEqual(['silent'])
  await tick()
  await tick()
  expect(rolloutStates()).toEqual(['stopped'])
})

it('a rotation reaches a host that was offline, and the old key can no longer sign', async () => {
  const [first, second] = lab.hosts
  await disconnectHost(lab.coordinator, second)
  await drover('release-key', 'rotate')
  const rotated = JSON.parse((await drover('release-key', 'rotate', '-o', 'json')).out) as {
    publicKey: string
    previous: { file: string }
  }
  await pass(2)
  expect([agentOf(first).key, agentOf(second).key]).toEqual([rotated.publicKey, lab.key])
  await connectHost(lab.coordinator, second)
  await pass(2)
  expect([agentOf(second).key, second.ledger.length]).toEqual([rotated.publicKey, 1])
  vi.stubEnv('DROVER_RELEASE_KEY_FILE', rotated.previous.file)
  expect((await upgrade('--yes', '--sign-only')).err).toContain('has been rotated')
  expect((await drover('release-key', 'register')).code).toBe(1)
})

/** Disconnects the last host, and waits until it counts as unreachable. */
const loseLastHost = async (): Promise<void> => {
  for (const host of lab.hosts.splice(-1)) await disconnectHost(lab.coordinator, host)
  lab.coordinator.clock.advance(200_000)
  await pass(1)
}

it('an offline host is postponed while the rest of its cluster is updated, also as the named canary', async () => {
  await createCluster()
  const [server, worker] = lab.hosts
  await loseLastHost()
  await upgrade('--yes', '--canary', 'home')
  await pass(10)
  expect([updatesOf(server), updatesOf(worker), rolloutStates()]).toEqual([1, 0, ['postponed']])
  lab.hosts.push(worker)
  await connectHost(lab.coordinator, worker, lab.nodes)
  await pass(10)
  expect([lab.hosts.map(updatesOf), rolloutStates()]).toEqual([[1, 1], []])
})

it('a postponed host belongs to the newest rollout only, and to none once the signature has expired', async () => {
  const [, away] = lab.hosts
  await loseLastHost()
  for (let times = 0; times < 2; times += 1) {
    await upgrade('--yes', '--valid-for', '1h')
    await pass(5)
    expect(rolloutStates()).toEqual(['postponed'])
  }
  lab.coordinator.clock.advance(3_600_000)
  await connectHost(lab.coordinator, away)
  await pass(3)
  expect([updatesOf(away), rolloutStates()]).toEqual([0, []])
})

/** Lets a host connect with this capability level. */
const reconnectAs = async (host: ScriptedHost, capability: number): Promise<void> => {
  await disconnectHost(lab.coordinator, host)
  host.keys.facts.takes = [encodeCapabilityLevel(capability)]
  await lab.coordinator.decide.resume({ ...buildAuthenticatedHello(host.keys), claimed: null })
  await connectHost(lab.coordinator, host, lab.nodes)
}

it('a Drover agent below the floor is named once, and gets nothing but a new key and its update', async () => {
  await createCluster()
  const free = await addHost('free')
  for (const host of lab.hosts) await reconnectAs(host, CAPABILITY_FLOOR - 1)
  const before = lab.hosts.map(({ ledger }) => ledger.length)
  lab.coordinator.hub.sent.clear()
  expect((await drover('status', 'home')).out).toMatch(/drover\s+upgrade\s+agents/)
  const cluster = await callApi(lab.coordinator, 'GET /api/v1/clusters/home', { token: lab.token })
  expect(cluster.text.match(/finding\.old-agents/g)).toHaveLength(1)
  expect((await drover('describe', 'host', free.name)).out).toContain('drover upgrade agents')
  expect((await drover('logs', 'node-1')).err).toContain('drover upgrade agents')
  const why = createMessage('why.kubeconfig', { who: 'anna' })
  const { context } = lab.coordinator
  const id = await context.withLock(() =>
    submitOrder(context, makeAction(['host.reboot', free.id], { boot: 'any' }, why), {
      cluster: null,
      by: 'anna',
    }),
  )
  expect(await readOrderOutcome(context, id)).toMatchObject({ kind: 'refused', code: 'host.old-agent' })
  await drover('release-key', 'rotate')
  await pass(3)
  await upgrade('--yes')
  await pass(90)
  expect(lab.hosts.map(({ ledger }, at) => ledger.slice(before[at]).map(({ kind }) => kind))).toEqual(
    lab.hosts.map(() => ['agent.rekey', 'agent.update']),
  )
  expect(new Set([...lab.coordinator.hub.sent.values()].flat().map(({ t }) => t))).toEqual(new Set(['order']))
})

it("the update of a Drover agent below the floor isn't held up by a run that waits for it", async () => {
  await createCluster()
  const [, old] = lab.hosts
  expect(await drover('reboot', 'node-2', '--yes', '--no-drain')).toMatchObject({ code: 0 })
  await reconnectAs(old, CAPABILITY_FLOOR - 1)
  await upgrade('--yes')
  const states: unknown[] = []
  while (updatesOf(old) === 0 && states.length < 90) {
    await pass(1)
    states.push(runStateOf(lab.coordinator))
  }
  expect([updatesOf(old), new Set(states)]).toEqual([1, new Set(['waiting'])])
})

it("the update of a Drover agent below the floor isn't held up by an unreachable server", async () => {
  await createCluster()
  const [server, old] = lab.hosts
  await disconnectHost(lab.coordinator, server)
  await reconnectAs(old, CAPABILITY_FLOOR - 1)
  await upgrade('--yes')
  await pass(70)
  expect(updatesOf(old)).toBe(1)
})
