import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { presentEpochStatement, signEpochStatement } from '@drover/protocol/node'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { runConnectCommand } from '../../../packages/agent/src/main/connect.ts'
import { runInitCommand } from '../../../packages/coordinator/src/app/commands/init.ts'
import { runPromoteCommand } from '../../../packages/coordinator/src/app/commands/promote.ts'
import { type RunningCoordinator, start } from '../../../packages/coordinator/src/app/start.ts'
import { openDatabase } from '../../../packages/coordinator/src/app/startup/open-database.ts'
import { dataDirAt, readSettings } from '../../../packages/coordinator/src/system/data-dir.ts'
import { markDatabaseRecovered } from '../../../packages/coordinator/src/failover/takeover/take-over.ts'
import {
  COMPARE_EPOCHS_TASK,
  SHARE_HOLDERS_TASK,
} from '../../../packages/coordinator/src/failover/takeover/tasks.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { applyChanges } from '../../../packages/coordinator/src/fleet/state/apply-changes.ts'
import { createClient } from '../../../packages/cli/src/client/client.ts'
import { createSuccessorFinder } from '../../../packages/cli/src/client/successor.ts'
import { newManifestKeys, writeTestArchive } from '../../kit/coordinator/archives.ts'
import { createMemoryLog } from '../../kit/coordinator/memory-log.ts'
import { freePort } from '../../kit/free-port.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import {
  type ResidentAgent,
  type ResidentAgentOptions,
  startResidentAgent,
} from '../../kit/wire/resident-agent.ts'

/** The loopback address of each coordinator. The hosts' own machine is 127.0.0.1. */
const ADDRESSES = { old: '127.0.0.2', own: '127.0.0.1', holder: '127.0.0.3', elsewhere: '127.0.0.4' } as const
type Place = keyof typeof ADDRESSES

const fixture = {} as {
  root: string
  port: number
  login: Awaited<ReturnType<typeof runInitCommand>>
  running: Map<Place, RunningCoordinator>
  agents: ResidentAgent[]
}

const urlOf = (place: Place): string => `https://${ADDRESSES[place]}:${String(fixture.port)}`
const dataDirOf = (place: Place) => dataDirAt(join(fixture.root, place))
const startAt = async (place: Place): Promise<RunningCoordinator> => {
  const unlimited = { perSecond: 1000, burst: 1000 }
  const running = await start({
    dataDir: dataDirOf(place),
    assetsFolder: fixture.root,
    version: '0.5.0',
    log: createMemoryLog().log,
    policy: { signatures: { perAddress: unlimited, all: unlimited } },
  })
  fixture.running.set(place, running)
  return running
}
const stopAt = async (place: Place): Promise<void> => {
  await fixture.running.get(place)?.stop()
  fixture.running.delete(place)
}
const contextAt = (place: Place) => (fixture.running.get(place) as RunningCoordinator).context
const clientAt = (place: Place) => {
  const { pin, key, token } = fixture.login
  return createClient(
    { version: 1, url: urlOf(place), pin, key, token },
    { err: () => undefined, sleep: async () => undefined },
  )
}

/** Stops the old coordinator, and starts a recovered copy of it at another address. */
const recoverAt = async (place: Place, previousUrls = [urlOf('old')]): Promise<void> => {
  await stopAt('old')
  const dataDir = dataDirOf(place)
  cpSync(dataDirOf('old').root, dataDir.root, { recursive: true })
  const listen = { host: ADDRESSES[place], port: fixture.port }
  writeFileSync(
    dataDir.settings,
    JSON.stringify({ ...readSettings(dataDir), listen, advertise: [urlOf(place)] }),
  )
  const { db, close } = await openDatabase(dataDir, { now: Date.now() })
  await markDatabaseRecovered(db, { highestEpoch: 0, previousUrls, now: Date.now() })
  await close()
  await startAt(place)
}

const startAgent = async (name: string, options?: ResidentAgentOptions): Promise<ResidentAgent> => {
  const agent = await startResidentAgent(join(fixture.root, name), options)
  fixture.agents.push(agent)
  return agent
}
const reaches = (agent: ResidentAgent, place: Place) =>
  eventually(`connected to ${place}`, () => agent.connectedTo() === urlOf(place))
const storedBy = (name: string, file = 'coordinator.json'): string => {
  const path = join(fixture.root, name, file)
  return existsSync(path) ? readFileSync(path, 'utf8') : ''
}
const enrol = async (name: string, options: ResidentAgentOptions = {}): Promise<ResidentAgent> => {
  const { line } = await clientAt('old').call('token.make', { body: {} })
  const folder = join(fixture.root, name)
  const { url, key, pin } = fixture.login
  mkdirSync(folder)
  writeFileSync(join(folder, 'agent.json'), JSON.stringify({ urls: [url], key, pin }))
  writeFileSync(join(folder, 'join-token'), /drvj1_\S+/.exec(line)?.[0] ?? '', { mode: 0o600 })
  const agent = await startAgent(name, options)
  await reaches(agent, 'old')
  await eventually('a statement', () => options.isOld === true || storedBy(name).includes('statement'))
  return agent
}

/** Makes an offline host at the holder's address the holder of a backup of the coordinator. */
const addHolder = async (): Promise<void> => {
  const context = contextAt('old')
  const [row] = context.state.hosts.values()
  if (row === undefined) throw new Error('enrol a host first')
  const host = 'h-aaaaaaaaaaaaaaaa' as typeof row.id
  applyChanges(context.state, { hosts: [{ ...row, id: host, name: 'holder', address: ADDRESSES.holder }] })
  const copy = await writeTestArchive(fixture.root, context.keys, { cluster: null })
  const location = { kind: 'host', host, name: 'holder', checkedAt: null, error: null } as const
  const read = (): never => expect.unreachable()
  context.state.backupLocations.set(`host/${host}`, {
    ...location,
    read,
    copies: new Map([[copy.manifest.id, copy]]),
  })
  await runTask(context, SHARE_HOLDERS_TASK)
}

/** Accepts connections at the old address and never answers, like a machine that drops packets. */
const silenceOldAddress = async (): Promise<void> => {
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => undefined)))
  await new Promise<void>((resolve) => server.listen(fixture.port, ADDRESSES.old, resolve))
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
}

beforeEach(async () => {
  Object.assign(fixture, {
    root: mkdtempSync(join(tmpdir(), 'takeover-')),
    port: await freePort(),
    running: new Map(),
    agents: [],
  })
  const args = ['--advertise', urlOf('old'), '--listen', new URL(urlOf('old')).host]
  fixture.login = await runInitCommand(args, { dataDir: dataDirOf('old'), now: Date.now() })
  await startAt('old')
})
afterEach(async () => {
  await Promise.all(fixture.agents.map((agent) => agent.stop()))
  for (const place of fixture.running.keys()) await stopAt(place)
  rmSync(fixture.root, { recursive: true, force: true })
})

it('agents find a coordinator recovered on a holder, while the old address hangs and their backoff is long', async () => {
  const current = await enrol('current')
  await addHolder()
  await eventually('the holder is stored', () => storedBy('current').includes(urlOf('holder')))
  await current.stop()
  expect(JSON.parse(storedBy('current', 'enrolment.json'))).toMatchObject({ endpoints: [urlOf('old')] })
  await stopAt('old')
  await startAt('old')
  await recoverAt('holder', [])
  await silenceOldAddress()
  await reaches(
    await startAgent('current', { times: { connect: 3_600_000, retry: () => 3_600_000 } }),
    'holder',
  )
  expect(JSON.parse(storedBy('current'))).toMatchObject({ url: urlOf('holder') })
})

it('a host finds a coordinator with a new address on its own network, and not a stranger at the old one', async () => {
  const lan = { lo: '127.0.0.1/29' }
  const agent = await enrol('local', { lan })
  const routed = await enrol('routed', { lan: { lo: '127.0.0.5/30' } })
  await stopAt('old')
  const listenAt = (place: Place) => ['--advertise', urlOf(place), '--listen', new URL(urlOf(place)).host]
  await runInitCommand(listenAt('old'), { dataDir: dataDirOf('holder'), now: Date.now() })
  await startAt('holder')
  await runInitCommand(listenAt('elsewhere'), { dataDir: dataDirOf('old'), now: Date.now() })
  await startAt('old')
  await reaches(agent, 'elsewhere')
  expect(JSON.parse(storedBy('local'))).toMatchObject({ url: urlOf('elsewhere'), lanInterface: 'lo' })
  expect(JSON.parse(storedBy('routed'))).not.toHaveProperty('lanInterface')
  expect(routed.connectedTo()).toBeNull()
})

/** Restarts the coordinator whose data is that of `place` at another address. */
const moveCoordinator = async (place: Place, to: Place): Promise<void> => {
  await stopAt(place)
  const args = ['--advertise', urlOf(to), '--listen', new URL(urlOf(to)).host]
  await runInitCommand(args, { dataDir: dataDirOf(place), now: Date.now() })
  await startAt(place)
}

it('the search of its network goes past a replaced coordinator that is nearer to the host', async () => {
  const agent = await enrol('local', { lan: { lo: '127.0.0.1/29' } })
  await recoverAt('holder', [])
  await reaches(agent, 'holder')
  await agent.stop()
  await moveCoordinator('holder', 'elsewhere')
  await startAt('old')
  await reaches(await startAgent('local', { lan: { lo: '127.0.0.1/29' } }), 'elsewhere')
  expect(JSON.parse(storedBy('local'))).toMatchObject({ url: urlOf('elsewhere') })
})

it('a host whose interface has another name searches the network there', async () => {
  await (await enrol('local', { lan: { 'eth-before': '127.0.0.1/29' } })).stop()
  await moveCoordinator('old', 'elsewhere')
  await reaches(await startAgent('local', { lan: { 'eth-after': '127.0.0.1/29' } }), 'elsewhere')
  expect(JSON.parse(storedBy('local'))).toMatchObject({ lanInterface: 'eth-after' })
})

it('a replaced coordinator names its successor, which the CLI uses only once it has answered with the same key', async () => {
  await recoverAt('own')
  await startAt('old')
  await runTask(contextAt('own'), COMPARE_EPOCHS_TASK)
  const listHostsAtOld = async () => {
    const { pin, key, token } = fixture.login
    const seen = { saved: [] as string[], text: '' }
    const hooks = { err: (text: string) => void (seen.text += text), sleep: async () => undefined }
    const onReplaced = createSuccessorFinder({ ...hooks, save: ({ url }) => void seen.saved.push(url) })
    const client = createClient({ version: 1, url: urlOf('old'), pin, key, token }, { ...hooks, onReplaced })
    await client.call('host.list')
    return { ...seen, status: (await client.call('health.read')).status }
  }
  expect(await listHostsAtOld()).toMatchObject({ saved: [urlOf('own')], status: 'ok' })
  await stopAt('own')
  const args = ['--advertise', urlOf('own'), '--listen', new URL(urlOf('own')).host]
  await runInitCommand(args, { dataDir: dataDirOf('holder'), now: Date.now() })
  await startAt('holder')
  expect(await listHostsAtOld()).toEqual({
    saved: [],
    status: 'degraded',
    text: `warning: the coordinator at ${urlOf('old')} has been replaced, so what it reports is out of date. To use the new one: drover recovery connect ${urlOf('own')}\n`,
  })
})

it('with the hosts split, the old coordinator stops, sends its hosts over, and stays stopped for ten restarts', async () => {
  const moved = await enrol('moved')
  await (await enrol('current')).stop()
  await (await enrol('released', { isOld: true })).stop()
  await recoverAt('own')
  await reaches(moved, 'own')
  await stopAt('own')
  await moved.stop()
  await startAt('old')
  const stayed = [await startAgent('current'), await startAgent('released', { isOld: true })]
  for (const agent of stayed) await reaches(agent, 'old')

  const { epoch } = (await startAt('own')).context
  for (const agent of stayed) await reaches(agent, 'own')
  for (let restart = 0; restart < 10; restart += 1) {
    await stopAt('old')
    const { context } = await startAt('old')
    expect(context.state.recovery.superseded).toMatchObject({ epoch, endpoints: [urlOf('own')] })
  }
  await runTask(contextAt('own'), COMPARE_EPOCHS_TASK)
  expect(contextAt('own').state.recovery.superseded).toBeNull()
  expect(stayed.map((agent) => agent.connectedTo())).toEqual([urlOf('own'), urlOf('own')])
  expect(await clientAt('old').call('health.read')).toMatchObject({ status: 'degraded', online: 0 })
})

it('an agent that knows the recovered coordinator stops the old one, and returns to it only after promote', async () => {
  const agent = await enrol('one')
  const before = storedBy('one')
  await recoverAt('own', [])
  await reaches(agent, 'own')
  await eventually(
    'the new statement',
    () =>
      !storedBy('one').includes((JSON.parse(before) as { signed: { statement: string } }).signed.statement),
  )
  await stopAt('own')
  const enrolment = storedBy('one', 'enrolment.json')
  const seen = agent.states.length
  const { context } = await startAt('old')
  await eventually('the old one is told', () => context.state.recovery.superseded)
  expect(await clientAt('old').call('recovery.read')).toMatchObject({
    superseded: { addresses: [urlOf('own')] },
  })
  expect(agent.states.slice(seen).map(({ kind }) => kind)).not.toContain('open')
  expect(storedBy('one', 'enrolment.json')).toBe(enrolment)

  expect(await runPromoteCommand({ dataDir: dataDirOf('old'), now: Date.now() })).toContain('takes over')
  await stopAt('old')
  await startAt('old')
  await reaches(agent, 'old')
  await startAt('own')
  await runTask(contextAt('old'), COMPARE_EPOCHS_TASK)
  expect(contextAt('own').state.recovery.superseded).toMatchObject({ endpoints: [urlOf('old')] })
  expect(contextAt('old').state.recovery.superseded).toBeNull()
})

it("a lying host can't stop the coordinator, with a number or with a statement of its own", async () => {
  const honest = await enrol('honest')
  await (await enrol('liar')).stop()
  const epoch = Math.floor(Date.now() / 1000) * 1e6
  const liar = await startAgent('liar', { claimedEpoch: epoch })
  await eventually('it is turned away', () =>
    liar.states.some((state) => state.kind === 'waiting' && state.cause.code === 'refused'),
  )
  const forged = signEpochStatement({ epoch, endpoints: [urlOf('elsewhere')] }, newManifestKeys())
  const options = { proxies: null, signal: new AbortController().signal }
  expect(await presentEpochStatement(new URL(urlOf('old')), forged, options)).toBeNull()
  expect([contextAt('old').state.recovery.superseded, honest.connectedTo()]).toEqual([null, urlOf('old')])
})

it('`connect URL` leads a host to a coordinator at an unknown address, and refuses one that is not there', async () => {
  await (await enrol('one')).stop()
  await recoverAt('elsewhere', [])
  expect((await clientAt('elsewhere').call('recovery.read')).missingHosts).toEqual([
    { host: 'host-1', command: expect.stringContaining(`agent.cjs connect ${urlOf('elsewhere')}`) as string },
  ])
  const state = join(fixture.root, 'one')
  const paths = { state, config: join(state, 'agent.json'), statusFile: join(state, 'status') }
  const connect = (url: string) =>
    runConnectCommand([url], { paths, restartAgent: () => undefined, print: () => undefined })
  await expect(connect('elsewhere:8443')).rejects.toThrow('usage')
  await expect(connect(urlOf('holder'))).rejects.toThrow(/can't reach .* Nothing was changed/)
  await connect(urlOf('elsewhere'))
  await reaches(await startAgent('one'), 'elsewhere')
})
