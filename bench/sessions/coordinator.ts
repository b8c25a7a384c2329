// Coordinator for the sessions benchmark. It runs in its own process, so its CPU time and memory can be
// measured from outside.
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { formatPublicKey, generateToken, tokenSigningKey, formatToken } from '@drover/protocol/node'
import { API_LIMITS } from '../../packages/coordinator/src/api/middleware/limits.ts'
import { tokenDigest } from '../../packages/coordinator/src/api/middleware/authenticate.ts'
import type { Context } from '../../packages/coordinator/src/fleet/context.ts'
import { dataDirAt, initDataDir } from '../../packages/coordinator/src/system/data-dir.ts'
import { createLog } from '../../packages/coordinator/src/system/log.ts'
import { startListeningFirst } from '../../packages/coordinator/src/app/startup/start-listening-first.ts'
import { insertApiToken } from '../../packages/coordinator/src/store/auth/api-tokens.ts'
import { insertJoinToken } from '../../packages/coordinator/src/store/auth/join-tokens.ts'
import type {
  CoordinatorCommand,
  CoordinatorEndpoint,
  CoordinatorOptions,
  CoordinatorStatus,
} from './messages.ts'
import { freePort } from '../../test/kit/free-port.ts'
import { applyChanges } from '../../packages/coordinator/src/fleet/state/apply-changes.ts'
import { snapshotsOnHost } from '../../packages/coordinator/src/backups/snapshots/reported-snapshots.ts'
import { overviewFeedOf } from '../../packages/coordinator/src/health/overview/feed.ts'
import { CONVERT_BACKUPS_TASK } from '../../packages/coordinator/src/backups/snapshots/convert-backups.ts'

const DAY_MS = 86_400_000

/** Creates a join token that admits `uses` hosts, and an operator API token. */
const makeTokens = async (
  { db }: Context,
  uses: number,
): Promise<Pick<CoordinatorEndpoint, 'token' | 'api'>> => {
  const api = generateToken('api')
  const join = generateToken('join')
  const created_at = Date.now()
  const expires_at = Date.now() + DAY_MS
  await insertApiToken(db, {
    id: api.id,
    digest: tokenDigest(api.secret),
    role: 'operator',
    owner: 'bench',
    created_at,
    expires_at,
    revoked_at: null,
  })
  const open = { role: 'any', cluster: null, cidrs: [], labels: {}, approve: 'auto', replaces: null } as const
  const made = { createdBy: 'bench', createdAt: created_at, expiresAt: expires_at, revokedAt: null }
  await insertJoinToken(db, {
    id: join.id,
    publicKey: tokenSigningKey(join).publicKey,
    usesLeft: uses,
    ...open,
    ...made,
  })
  return { token: formatToken(join), api: formatToken(api) }
}

/** An API rate limit high enough for the benchmark, which sends far more requests than a user would. */
const HIGH_RATE_LIMIT = { perSecond: 1_000, burst: 1_000_000, description: '' }

type WriteProfiles = (path: string) => Promise<void>

/** Returns a function that writes the CPU profile since its last call, and the profile of the live heap. */
const startProfiling = async (): Promise<WriteProfiles> => {
  const session = new Session()
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.setSamplingInterval', { interval: 2_000 })
  await session.post('Profiler.start')
  await session.post('HeapProfiler.startSampling')
  return async (path) => {
    writeFileSync(`${path}.cpuprofile`, JSON.stringify((await session.post('Profiler.stop')).profile))
    const { profile } = await session.post('HeapProfiler.getSamplingProfile')
    writeFileSync(`${path}.heapprofile`, JSON.stringify(profile))
    await session.post('Profiler.start')
  }
}

const answerCommands = (context: Context, writeProfiles: WriteProfiles | null): void => {
  const delay = monitorEventLoopDelay({ resolution: 20 })
  delay.enable()
  const answer = async ({ profile }: CoordinatorCommand): Promise<void> => {
    if (profile !== undefined) await writeProfiles?.(profile)
    const { clusters } = await overviewFeedOf(context).current()
    const status: CoordinatorStatus = {
      heapBytes: process.memoryUsage().heapUsed,
      heldMs: delay.max / 1e6,
      online: [...context.state.live.values()].filter(({ online }) => online).length,
      healthy: clusters.filter(({ conditions }) => conditions?.length === 0).length,
    }
    delay.reset()
    process.send?.(status)
  }
  process.on('message', (command: CoordinatorCommand) => void answer(command))
}

/** Lists the backups only in memory, after the checks at the start. The next check comes after the run. */
const addBackups = async ({ state }: Context): Promise<void> => {
  while (['check-backups', CONVERT_BACKUPS_TASK].some((name) => !state.tasks.get(name)?.lastRun))
    await wait(10)
  const backups = [...state.clusters.values()].flatMap(({ resolved: { seed } }) =>
    snapshotsOnHost(state, seed).map(({ opens: _opens, ...snapshot }) => ({
      snapshot,
      since: snapshot.at,
      from: seed,
      word: 'shared' as const,
      checkedAt: Date.now(),
    })),
  )
  applyChanges(state, { backups })
}

const serve = async (options: CoordinatorOptions, nativeBinding?: string): Promise<void> => {
  const { root, uses, port = await freePort() } = options
  const writeProfiles = options.isProfiled === true ? await startProfiling() : null
  const dataDir = dataDirAt(root)
  await initDataDir(dataDir, {
    version: 1,
    listen: { host: '127.0.0.1', port },
    advertise: [`https://127.0.0.1:${String(port)}`],
  })
  const { context, url, stop } = await startListeningFirst({
    dataDir,
    assetsFolder: join(root, 'assets'),
    version: '0.0.0',
    log: createLog('info'),
    ...(nativeBinding === undefined ? {} : { nativeBinding }),
    limits: { ...API_LIMITS, budgets: { ...API_LIMITS.budgets, general: HIGH_RATE_LIMIT } },
  })
  process.once('SIGTERM', () => void stop().then(() => process.exit(0)))
  process.once('disconnect', () => process.exit(1))
  if (options.hasBackups === true) await addBackups(context)
  answerCommands(context, writeProfiles)
  const endpoint: CoordinatorEndpoint = {
    url,
    pin: context.keys.pin,
    key: formatPublicKey(context.keys.signing.publicKey),
    ...(await makeTokens(context, uses)),
  }
  process.send?.(endpoint)
}

const [options = '{}', native] = process.argv.slice(2)
await serve(JSON.parse(options) as CoordinatorOptions, native)
