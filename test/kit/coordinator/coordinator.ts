import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ApiRole } from '@drover/protocol'
import { generateToken, formatToken } from '@drover/protocol/node'
import { tokenDigest } from '../../../packages/coordinator/src/api/middleware/authenticate.ts'
import { UNDECLARED_ERROR_MESSAGE } from '../../../packages/coordinator/src/api/middleware/error-handler.ts'
import { API_LIMITS, type ApiLimits } from '../../../packages/coordinator/src/api/middleware/limits.ts'
import type { Api } from '../../../packages/coordinator/src/api/types.ts'
import { buildApp } from '../../../packages/coordinator/src/api/app.ts'
import type { Context } from '../../../packages/coordinator/src/fleet/context.ts'
import { createContext } from '../../../packages/coordinator/src/app/startup/create-context.ts'
import { createHostAdmission } from '../../../packages/coordinator/src/hosts/enrolment/admit-host.ts'
import { type DataDir, dataDirAt, initDataDir } from '../../../packages/coordinator/src/system/data-dir.ts'
import { createMessageHandlers } from '../../../packages/coordinator/src/api/agent-messages.ts'
import { createConnectionHandlers } from '../../../packages/coordinator/src/hosts/sessions/session-events.ts'
import { reconcileCluster } from '../../../packages/coordinator/src/clusters/reconciler/reconcile-cluster.ts'
import { insertApiToken } from '../../../packages/coordinator/src/store/auth/api-tokens.ts'
import { readDatabaseUrl, writeDatabaseUrl } from '../../../packages/coordinator/src/store/database-url.ts'
import type { OpenDatabaseOptions } from '../../../packages/coordinator/src/store/sqlite/open.ts'
import { createTestDatabase, dropTestDatabase, isOnPostgres } from '../postgres/test-databases.ts'
import { createTestClock, type TestClock } from './clock.ts'
import { createMemoryLog, type LogLine } from './memory-log.ts'
import { writeMigratedDatabase } from './migrated-database.ts'
import { createStubHub, type StubHub } from './stub-hub.ts'

/**
 * A coordinator with a real database and real routes, but no sockets. The test controls sessions and the
 * clock, and it only reconciles when `plan` is called.
 */
export type TestCoordinator = {
  readonly root: string
  readonly context: Context
  readonly app: Api
  readonly hub: StubHub
  readonly clock: TestClock
  readonly lines: LogLine[]
  readonly decide: ReturnType<typeof createHostAdmission>
  readonly handlers: ReturnType<typeof createMessageHandlers>
  readonly events: ReturnType<typeof createConnectionHandlers>
  /** Creates an API token with the given role. `owner` defaults to `<role>-person`. */
  readonly token: (
    role: ApiRole,
    more?: {
      readonly owner?: string
      readonly expiresAt?: number
      readonly revokedAt?: number
      readonly cluster?: string
    },
  ) => Promise<string>
  /** Reconciles each cluster once. */
  readonly plan: () => Promise<void>
  /**
   * Closes the app and database but leaves the directory, so another coordinator can start on it. Throws if
   * any route returned an error that it doesn't declare.
   */
  readonly stop: () => Promise<void>
  /** Stops the coordinator and removes its directory. */
  readonly remove: () => Promise<void>
}

/**
 * `root` reuses the directory of an earlier coordinator, and `onCommit` observes each commit. API rate limits
 * are off unless `limits` is set.
 */
export type TestCoordinatorOptions = {
  readonly root?: string
  readonly clock?: TestClock
  readonly onCommit?: OpenDatabaseOptions['onCommit']
  readonly assetsFolder?: string
  readonly limits?: ApiLimits
  readonly freeBytes?: Context['freeBytes']
}

/** On PostgreSQL, neither a starved machine nor fake timers may cost a test its lock. */
const PATIENT_HEARTBEAT = { everyMs: 1_000, silenceMs: 600_000, answerMs: 600_000, maxStallMs: 600_000 }

const DAY_MS = 86_400_000
const UNLIMITED_BUDGET = { perSecond: 0, burst: 1_000_000, description: '' }
const UNLIMITED: ApiLimits = {
  ...API_LIMITS,
  budgets: {
    general: UNLIMITED_BUDGET,
    download: UNLIMITED_BUDGET,
    plan: UNLIMITED_BUDGET,
    apply: UNLIMITED_BUDGET,
    kubeconfig: UNLIMITED_BUDGET,
    'personal-kubeconfig': UNLIMITED_BUDGET,
    'join-token': UNLIMITED_BUDGET,
    copy: UNLIMITED_BUDGET,
    'sign-in': UNLIMITED_BUDGET,
  },
}

const initTestDataDir = async (dataDir: DataDir): Promise<void> => {
  await initDataDir(dataDir, {
    version: 1,
    listen: { host: '127.0.0.1', port: 8443 },
    advertise: ['https://10.0.0.1:8443'],
  })
  if (isOnPostgres()) writeDatabaseUrl(dataDir, await createTestDatabase())
  else await writeMigratedDatabase(dataDir.database)
}

const removeTestDataDir = async (dataDir: DataDir): Promise<void> => {
  const url = isOnPostgres() ? readDatabaseUrl(dataDir) : undefined
  if (url !== undefined) await dropTestDatabase(url)
  rmSync(dataDir.root, { recursive: true, force: true })
}

/** Starts a test coordinator, by default in a new temporary directory. */
export const startTestCoordinator = async (
  options: TestCoordinatorOptions = {},
): Promise<TestCoordinator> => {
  const root = options.root ?? mkdtempSync(join(tmpdir(), 'drover-coordinator-'))
  const clock = options.clock ?? createTestClock()
  const dataDir = dataDirAt(root)
  if (options.root === undefined) await initTestDataDir(dataDir)
  const { log, lines } = createMemoryLog()
  const { onCommit, freeBytes } = options
  const opened = await createContext({
    dataDir,
    assetsFolder: options.assetsFolder ?? join(root, 'assets'),
    version: '0.1.0',
    log,
    now: clock.now,
    wallTime: clock.wallTime,
    hostWaitTimeoutMs: 300,
    lock: { timing: PATIENT_HEARTBEAT },
    ...(onCommit === undefined ? {} : { onCommit }),
    ...(freeBytes === undefined ? {} : { freeBytes }),
  })
  await opened.loop.stop()
  const hub = createStubHub(clock.now)
  opened.setHub(hub)
  const { context } = opened
  const app = await buildApp(context, options.limits ?? UNLIMITED)
  const stop = async (): Promise<void> => {
    await app.close()
    await opened.opened.close()
    const undeclared = lines.filter(({ sentence }) => sentence === UNDECLARED_ERROR_MESSAGE)
    if (undeclared.length > 0)
      throw new Error(
        `${UNDECLARED_ERROR_MESSAGE}: ${undeclared.map(({ fields }) => `${String(fields.route)} ${String(fields.code)}`).join(', ')}`,
      )
  }
  return {
    root,
    context,
    app,
    hub,
    clock,
    lines,
    stop,
    decide: createHostAdmission(context),
    handlers: createMessageHandlers(context, new WeakMap()),
    events: createConnectionHandlers(context),
    token: async (role, more = {}) => {
      const token = generateToken('api')
      const {
        owner = `${role}-person`,
        expiresAt = clock.now() + DAY_MS,
        revokedAt = null,
        cluster = null,
      } = more
      await insertApiToken(context.db, {
        id: token.id,
        digest: tokenDigest(token.secret),
        role,
        owner,
        created_at: clock.now(),
        expires_at: expiresAt,
        revoked_at: revokedAt,
        cluster,
      })
      return formatToken(token)
    },
    plan: async () => {
      for (const name of context.state.clusters.keys())
        await context.withLock(() => reconcileCluster(context, name))
    },
    remove: async () => {
      try {
        await stop()
      } finally {
        await removeTestDataDir(dataDir)
      }
    },
  }
}
