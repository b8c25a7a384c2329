import type { AuditCheckpoint, HostAuditCheckpoints } from '@drover/protocol'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import { type HubSession, takesMessage } from '../../fleet/hub/index.ts'
import { readAuditHead } from '../../store/auth/audit.ts'
import type { HostRow } from '../../store/hosts.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { tryQueryHost } from './query-host.ts'

type Deps = QueryDeps & Pick<Context, 'db'>

/** Minimum time between two audit log hashes sent to one host, because each is a write to its disk. */
const HEAD_INTERVAL_MS = 300_000
/**
 * How many hosts are asked for the audit log hashes that they have stored. The longest-enrolled ones are
 * chosen.
 */
const MAX_QUERIED_HOSTS = 5

const auditCapableHosts = ({
  state,
  hub,
}: Deps): { readonly host: HostRow; readonly session: HubSession }[] =>
  [...state.hosts.values()].flatMap((host) => {
    const session = host.state === 'active' ? hub().session(host.id) : undefined
    return session !== undefined && takesMessage(session, 'audit.keep') ? [{ host, session }] : []
  })

/**
 * Returns a function that sends the hash of the newest audit log entry (the head) to each connected host that
 * doesn't have it yet.
 */
export const createAuditHashSender = (context: Deps): (() => Promise<void>) => {
  const lastSent = new WeakMap<HubSession, AuditCheckpoint>()
  return async () => {
    const head = { ...(await readAuditHead(context.db)), at: context.now() }
    if (head.seq === 0) return
    await mapYielding(auditCapableHosts(context), ({ session }) => {
      const { seq = 0, at = -Infinity } = lastSent.get(session) ?? {}
      if (head.seq === seq || head.at - at < HEAD_INTERVAL_MS) return
      lastSent.set(session, head)
      session.send('audit.keep', head).catch(() => undefined) // On failure, the hash is resent when the host reconnects.
    })
  }
}

/**
 * Asks a host for its stored audit log hashes, or returns null if it doesn't answer. Hashes from before it
 * enrolled are dropped, because they belong to another coordinator's log.
 */
const headsOf = (context: Deps, host: HostRow): Promise<AuditCheckpoint[] | null> =>
  tryQueryHost(context, host, {
    t: 'audit.read',
    body: {},
    take: ({ heads }) => heads.filter(({ at }) => at >= host.enrolledAt),
  })

/** Asks a few hosts for the audit log hashes that they have stored. */
export const queryAuditHashesOnHosts = (context: Deps): Promise<HostAuditCheckpoints[]> =>
  Promise.all(
    auditCapableHosts(context)
      .toSorted((a, b) => a.host.enrolledAt - b.host.enrolledAt)
      .slice(0, MAX_QUERIED_HOSTS)
      .map(async ({ host }) => ({ host: host.name, heads: await headsOf(context, host) })),
  )
