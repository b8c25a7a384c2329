import { generateToken, tokenSigningKey } from '@drover/protocol/node'
import type { Context } from '../../../packages/coordinator/src/fleet/context.ts'
import { createContext } from '../../../packages/coordinator/src/app/startup/create-context.ts'
import { createHostAdmission } from '../../../packages/coordinator/src/hosts/enrolment/admit-host.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import type { Hub, HubSession } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { createMessageHandlers } from '../../../packages/coordinator/src/api/agent-messages.ts'
import { createConnectionHandlers } from '../../../packages/coordinator/src/hosts/sessions/session-events.ts'
import { expireOrders } from '../../../packages/coordinator/src/hosts/orders/expire-orders.ts'
import { reconcileCluster } from '../../../packages/coordinator/src/clusters/reconciler/reconcile-cluster.ts'
import { insertApiToken } from '../../../packages/coordinator/src/store/auth/api-tokens.ts'
import { flushHostReports } from '../../../packages/coordinator/src/fleet/host-reports.ts'
import { insertJoinToken } from '../../../packages/coordinator/src/store/auth/join-tokens.ts'
import { AUTO_APPROVING_TASKS } from '../../../packages/coordinator/src/automation/policies/tasks.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { createMemoryLog } from '../coordinator/memory-log.ts'
import { buildAuthenticatedHello } from '../wire/greeting.ts'
import type { SimAgent } from './agent-state.ts'
import { type SimFrame, hangUp, type SimLink, createLinkEndpoint, sendFrame } from './link.ts'
import { answerEvacuationCheck } from '../coordinator/answer-evacuation.ts'
import { helloFactsOf } from './report-facts.ts'
import { countCall, type Simulation } from './simulation.ts'

type Session = { readonly session: HubSession; readonly link: SimLink }

/**
 * One process lifetime of the real coordinator, with its real database, planner, dispatch and session
 * handlers.
 */
export type SimCoordinator = {
  readonly context: Context
  /** Runs work as the coordinator. Returns null if the coordinator is dead or is killed during the work. */
  readonly runIfAlive: <T>(work: () => Promise<T>) => Promise<T | null>
  readonly accept: (agent: SimAgent, link: SimLink) => Promise<boolean>
  readonly enrol: (agent: SimAgent, labels: Readonly<Record<string, string>>) => Promise<void>
  readonly kill: () => Promise<void>
  readonly isDead: () => boolean
}

/**
 * `onPlan` is called after each reconcile. `onCommit` is called from the commit hook, and kills the
 * coordinator there by returning true.
 */
export type SimCoordinatorOptions = {
  readonly state: Simulation
  readonly root: string
  readonly onPlan: (context: Context) => void
  readonly onCommit: () => boolean
  readonly onDeath: () => void
}

const RECONCILE_DELAY_MS = 250
const TICK_MS = 5_000
/** How often the coordinator runs its background tasks. */
const TASK_INTERVAL_MS = 30_000
const DAY_MS = 86_400_000

type Inner = {
  readonly state: Simulation
  readonly sessions: Map<string, Session>
  readonly watched: { context: Context | null }
  isDead: boolean
  isPlanned: boolean
  readonly options: SimCoordinatorOptions
}

class Dead extends Error {}

const contextOf = ({ watched }: Inner): Context => {
  if (watched.context === null) throw new Error('the coordinator is not up yet')
  return watched.context
}

/** A session hub without sockets. Each session is one end of a simulated link. */
const hubOf = ({ sessions }: Inner): Hub => ({
  handleUpgrade: () => undefined,
  sessions: () => [...sessions.values()].map(({ session }) => session),
  session: (id) => sessions.get(id)?.session,
  close: (id, code) => {
    const found = sessions.get(id)
    found?.session.close(code)
    return found !== undefined
  },
  stop: () => sessions.clear(),
})

type Opened = Awaited<ReturnType<typeof createContext>>

const openContext = async (inner: Inner): Promise<Opened | null> => {
  const { state: sim, options } = inner
  const onCommit = (): void => {
    inner.isDead ||= options.onCommit()
    if (inner.isDead) throw new Dead('killed at a commit')
  }
  const { ahead } = sim.clock
  sim.clock.served = ahead
  const { log } = createMemoryLog()
  const opened = await createContext({
    dataDir: dataDirAt(options.root),
    assetsFolder: `${options.root}/assets`,
    version: '0.1.0',
    log,
    now: () => Math.floor(sim.timeline.now() + ahead), // `now` above is rounded down to whole milliseconds, like a real clock.
    hostWaitTimeoutMs: 0,
    freeBytes: async () => 1e12,
    onCommit,
  }).catch((error: unknown) => {
    if (!inner.isDead) throw error
    return null
  })
  await opened?.loop.stop()
  return opened
}

/** Starts a coordinator on its existing data directory. Returns null if it is killed during startup. */
export const startSimCoordinator = async (options: SimCoordinatorOptions): Promise<SimCoordinator | null> => {
  const inner: Inner = {
    state: options.state,
    sessions: new Map(),
    watched: { context: null },
    isDead: false,
    isPlanned: false,
    options,
  }
  const opened = await openContext(inner)
  if (opened === null) return null
  opened.setHub(hubOf(inner))
  const runIfAlive = createRunIfAlive(inner, opened)
  const context: Context = { ...opened.context, wake: () => planSoon(inner, runIfAlive, RECONCILE_DELAY_MS) }
  inner.watched.context = context
  const tick = async (): Promise<void> => {
    if (inner.isDead) return
    planSoon(inner, runIfAlive, 0)
    options.state.timeline.after(TICK_MS, tick)
    await runIfAlive(() => flushHostReports(context))
    await runIfAlive(() => expireOrders(context))
  }
  await tick()
  const runTasks = async (): Promise<void> => {
    if (inner.isDead) return
    options.state.timeline.after(TASK_INTERVAL_MS, runTasks)
    for (const task of AUTO_APPROVING_TASKS) await runIfAlive(() => runTask(context, task))
    const inspected = { context, hub: context.hub(), handlers: createMessageHandlers(context, new WeakMap()) }
    for (const { nodeId } of inspected.hub.sessions())
      await runIfAlive(() => answerEvacuationCheck(inspected, nodeId))
  }
  options.state.timeline.after(TASK_INTERVAL_MS, runTasks)
  return {
    context,
    runIfAlive,
    accept: async (agent, link) =>
      (await runIfAlive(() => accept(inner, { agent, link, runIfAlive }))) ?? false,
    enrol: (agent, labels) => enrol(context, agent, labels),
    isDead: () => inner.isDead,
    kill: async () => {
      await runIfAlive(async () => {
        inner.isDead = true
        return Promise.resolve()
      })
    },
  }
}

type RunIfAlive = SimCoordinator['runIfAlive']

const isOver = (after: { readonly isOver: boolean }): boolean => after.isOver

/** If the coordinator is killed during the work, its sessions are cut and uncommitted changes are lost. */
const createRunIfAlive = (inner: Inner, { opened }: Opened): RunIfAlive => {
  const after = { isOver: false }
  return async (work) => {
    if (after.isOver) return null
    try {
      const result = await work()
      return inner.isDead ? null : result
    } catch (error) {
      if (!inner.isDead) throw error
      return null
    } finally {
      if (inner.isDead && !isOver(after)) {
        after.isOver = true
        for (const { link } of inner.sessions.values())
          hangUp(inner.state, link, { side: 'coordinator', notifiesPeer: true })
        inner.sessions.clear()
        await opened.close().catch(() => undefined)
        inner.options.onDeath()
      }
    }
  }
}

const planSoon = (inner: Inner, runIfAlive: RunIfAlive, ms: number): void => {
  if (inner.isPlanned) return
  inner.isPlanned = true
  inner.state.timeline.after(ms, async () => {
    inner.isPlanned = false
    const context = contextOf(inner)
    for (const name of context.state.clusters.keys()) {
      countCall(inner.state, 'planner.round')
      await runIfAlive(() => context.withLock(() => reconcileCluster(context, name)))
      if (!inner.isDead) inner.options.onPlan(context)
    }
  })
}

type IncomingConnection = {
  readonly agent: SimAgent
  readonly link: SimLink
  readonly runIfAlive: RunIfAlive
}

const accept = async (inner: Inner, { agent, link, runIfAlive }: IncomingConnection): Promise<boolean> => {
  const { state: sim, sessions } = inner
  const context = contextOf(inner)
  const { keys, machine } = agent
  const greeting = buildAuthenticatedHello(keys, {
    from: machine.ip,
    wallTime: sim.timeline.now(),
    facts: await helloFactsOf(agent),
  })
  const decision = await createHostAdmission(context).resume({ ...greeting, claimed: null })
  if (!decision.ok) return false
  const events = createConnectionHandlers(context)
  const isOpen = (): boolean => sessions.get(machine.id)?.session === session && link.ends.coordinator.isOpen
  const shut = async (code: number): Promise<void> => {
    if (sessions.get(machine.id)?.session === session) sessions.delete(machine.id)
    await runIfAlive(async () => {
      events.onClose?.(session, code)
      await context.withLock(() => Promise.resolve())
    })
  }
  const session: HubSession = {
    nodeId: machine.id,
    state: decision.state,
    address: machine.ip,
    sealPub: keys.sealPub,
    hello: greeting.body,
    droppedLogs: () => 0,
    idleMs: () => 0,
    send: async (t, body) => {
      if (!isOpen()) throw new Error('session is closed')
      return Promise.resolve(sendFrame(sim, link, { to: 'agent', frame: { t, body: structuredClone(body) } }))
    },
    close: (code) => {
      hangUp(sim, link, { side: 'coordinator', notifiesPeer: true })
      sim.timeline.after(0, () => shut(code))
    },
  }
  sessions.get(machine.id)?.session.close(1001)
  const handlers = createMessageHandlers(context, new WeakMap())
  link.ends.coordinator = createLinkEndpoint(sim, {
    closed: () => shut(1006),
    take: async (frame) => {
      await runIfAlive(() => handleFrame({ state: sim, link, handlers, session }, frame))
    },
  })
  sessions.set(machine.id, { session, link })
  events.onOpen?.(session)
  await context.withLock(() => Promise.resolve())
  return true
}

type FrameContext = {
  readonly state: Simulation
  readonly link: SimLink
  readonly handlers: ReturnType<typeof createMessageHandlers>
  readonly session: HubSession
}

const handleFrame = async (
  { state: sim, link, handlers, session }: FrameContext,
  { t, body }: SimFrame,
): Promise<void> => {
  if (t === 'heartbeat')
    return handlers.heartbeat(
      session,
      { uptimeS: 1, wallTime: sim.timeline.now(), openOrders: 0 },
      { id: 'h', waitedMs: 0 },
    )
  const { id, body: inside } = body as { readonly id: number; readonly body: never }
  await handlers[t as 'facts'](session, inside, { id: String(id), waitedMs: 0 })
  if (t === 'report' && link.ends.coordinator.isOpen)
    sendFrame(sim, link, { to: 'agent', frame: { t: 'ack', body: id } })
}

const enrol = async (
  context: Context,
  { keys, machine }: SimAgent,
  labels: Readonly<Record<string, string>>,
): Promise<void> => {
  const now = context.now()
  const token = generateToken('join')
  const api = generateToken('api')
  await insertApiToken(context.db, {
    id: api.id,
    digest: new Uint8Array(32) as never,
    role: 'operator',
    owner: 'somebody',
    created_at: now,
    expires_at: now + DAY_MS,
    revoked_at: null,
  })
  await insertJoinToken(context.db, {
    id: token.id,
    publicKey: tokenSigningKey(token).publicKey,
    usesLeft: 1,
    role: 'any',
    cluster: null,
    cidrs: [],
    labels,
    approve: 'auto',
    replaces: null,
    createdBy: 'somebody',
    createdAt: now,
    expiresAt: now + 60_000,
    revokedAt: null,
  })
  const greeting = buildAuthenticatedHello(keys, { from: machine.ip, wallTime: now })
  const decision = await createHostAdmission(context).enrol({ ...greeting, tokenId: token.id })
  if (!decision.ok) throw new Error(`not let in: ${decision.code}`)
}
