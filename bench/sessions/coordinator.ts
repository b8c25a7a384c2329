// Coordinator for the sessions benchmark. It runs in its own process, so its CPU time and memory can be
// measured from outside.
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { formatPublicKey, generateToken, tokenSigningKey, formatToken } from '@drover/protocol/node'
import { API_LIMITS } from '../../packages/coordinator/src/api/middleware/limits.ts'
import { tokenDigest } from '../../packages/coordinator/src/api/middleware/authenticate.ts'
import type { Context } from '../../packages/coordinator/src/context/context.ts'
import { dataDirAt, initDataDir } from '../../packages/coordinator/src/system/data-dir.ts'
import { createLog } from '../../packages/coordinator/src/system/log.ts'
import { start } from '../../packages/coordinator/src/start.ts'
import { insertApiToken } from '../../packages/coordinator/src/store/api-tokens.ts'
import { insertJoinToken } from '../../packages/coordinator/src/store/join-tokens.ts'
import type { EventLoopDelay, CoordinatorEndpoint } from './messages.ts'
import { freePort } from '../../test/kit/free-port.ts'

const DAY_MS = 86_400_000

/** Creates a join token that admits `uses` hosts, and an operator API token. */
const makeTokens = async (
  { db }: Context,
  uses: number,
): Promise<Pick<CoordinatorEndpoint, 'token' | 'api'>> => {
  const [api, join] = [generateToken('api'), generateToken('join')]
  const [created_at, expires_at] = [Date.now(), Date.now() + DAY_MS]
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

/**
 * Raises the per-IP rate limit on host connections (normally 20 a second) to the global limit, because all
 * simulated hosts connect from one IP address.
 */
const policy = {
  isKnownAddress: () => true,
  signatures: { perAddress: { perSecond: 300, burst: 300 }, all: { perSecond: 300, burst: 300 } },
}

/** An API rate limit high enough for the benchmark, which sends far more requests than a user would. */
const HIGH_RATE_LIMIT = { perSecond: 1_000, burst: 1_000_000, description: '' }

/** Replies to each IPC message with the longest event-loop delay since the previous message. */
const reportEventLoopDelay = (): void => {
  const delay = monitorEventLoopDelay({ resolution: 5 })
  delay.enable()
  process.on('message', () => {
    const held: EventLoopDelay = { heldMs: delay.max / 1e6 }
    delay.reset()
    process.send?.(held)
  })
}

const serve = async (root: string, uses: number, nativeBinding?: string): Promise<void> => {
  const dataDir = dataDirAt(root)
  const port = await freePort()
  await initDataDir(dataDir, {
    version: 1,
    listen: { host: '127.0.0.1', port },
    advertise: [`https://127.0.0.1:${String(port)}`],
  })
  const { context, url } = await start({
    dataDir,
    assetsFolder: join(root, 'assets'),
    version: '0.0.0',
    log: createLog('info'),
    ...(nativeBinding === undefined ? {} : { nativeBinding }),
    policy,
    limits: { ...API_LIMITS, budgets: { ...API_LIMITS.budgets, general: HIGH_RATE_LIMIT } },
  })
  reportEventLoopDelay()
  const endpoint: CoordinatorEndpoint = {
    url,
    pin: context.keys.pin,
    key: formatPublicKey(context.keys.signing.publicKey),
    ...(await makeTokens(context, uses)),
  }
  process.send?.(endpoint)
}

const [root = '', uses = '0', native] = process.argv.slice(2)
await serve(root, Number(uses), native)
